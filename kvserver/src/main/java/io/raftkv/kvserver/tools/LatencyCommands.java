package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.metrics.CommandTimes;
import io.raftkv.kvserver.metrics.LatencyEvents;
import io.raftkv.kvserver.metrics.LatencyEvents.Event;
import io.raftkv.kvserver.metrics.LatencyEvents.Sample;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.Fields;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.SubcommandTable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;

/** Executes LATENCY. Threads: the loops of the connections. */
final class LatencyCommands {
    private static final int GRAPH_ROWS = 4;
    /** Newer samples stand in the rightmost columns. */
    private static final int GRAPH_COLUMNS = 80;

    private final CommandStatistics statistics;
    private final LatencyEvents events;

    LatencyCommands(CommandStatistics statistics) {
        this.statistics = statistics;
        this.events = statistics.latency();
    }

    SubcommandTable table() {
        return new SubcommandTable(KvCommands.get("latency"))
                .on("latest", this::latest)
                .on("history", this::history)
                .on("reset", this::reset)
                .on("graph", this::graph)
                .on("doctor", this::doctor)
                .on("histogram", this::histogram);
    }

    private void latest(RespConnection connection, byte[][] args, Reply reply) {
        List<RespValue> rows = new ArrayList<>();
        events.all()
                .forEach((name, event) -> rows.add(RespValue.array(
                        RespValue.bulk(name),
                        RespValue.integer(event.last().seconds()),
                        RespValue.integer(event.last().ms()),
                        RespValue.integer(event.maxMs()))));
        reply.send(RespValue.array(rows));
    }

    private void history(RespConnection connection, byte[][] args, Reply reply) {
        Event event = events.all().get(text(args[2]));
        List<Sample> samples = event == null ? List.of() : event.samples();
        reply.send(RespValue.array(samples.stream()
                .map(sample -> RespValue.array(RespValue.integer(sample.seconds()), RespValue.integer(sample.ms())))
                .toList()));
    }

    private void reset(RespConnection connection, byte[][] args, Reply reply) {
        int removed = 0;
        if (args.length == 2) {
            for (String name : events.all().keySet()) {
                removed += events.remove(name) ? 1 : 0;
            }
        }
        for (int i = 2; i < args.length; i++) {
            removed += events.remove(text(args[i])) ? 1 : 0;
        }
        reply.integer(removed);
    }

    private void graph(RespConnection connection, byte[][] args, Reply reply) {
        String name = text(args[2]);
        Event event = events.all().get(name);
        if (event == null) {
            reply.error("ERR No samples available for event '" + name + "'");
        } else {
            reply.send(new RespValue.Verbatim("txt", graph(name, event)));
        }
    }

    private static String graph(String name, Event event) {
        List<Sample> all = event.samples();
        List<Sample> samples = all.subList(Math.max(0, all.size() - GRAPH_COLUMNS), all.size());
        long high = samples.stream().mapToLong(Sample::ms).max().orElse(0);
        long low = samples.stream().mapToLong(Sample::ms).min().orElse(0);
        StringBuilder text = new StringBuilder(name + " - high " + high + " ms, low " + low + " ms (all time high "
                + event.maxMs() + " ms)\n" + "-".repeat(GRAPH_COLUMNS) + "\n");
        for (int row = GRAPH_ROWS; row > 0; row--) {
            for (Sample sample : samples) {
                long height = high == low ? 1 : 1 + (sample.ms() - low) * (GRAPH_ROWS - 1) / (high - low);
                text.append(height == row ? '_' : height > row ? '|' : ' ');
            }
            text.append('\n');
        }
        long now = System.currentTimeMillis() / 1_000;
        return text.append("\nfrom ")
                .append(now - samples.get(0).seconds())
                .append(" s ago to ")
                .append(now - event.last().seconds())
                .append(" s ago\n")
                .toString();
    }

    private void doctor(RespConnection connection, byte[][] args, Reply reply) {
        SortedMap<String, Event> all = events.all();
        StringBuilder text = new StringBuilder();
        if (all.isEmpty()) {
            text.append(
                    events.thresholdMs() == 0
                            ? "Delays are not recorded. To record them: CONFIG SET latency-monitor-threshold"
                                    + " <milliseconds>\n"
                            : "No command took " + events.thresholdMs() + " ms or longer.\n");
        }
        all.forEach((name, event) -> text.append(name)
                .append(": ")
                .append(event.samples().size())
                .append(" seconds with delays, at most ")
                .append(event.maxMs())
                .append(" ms\n"));
        statistics.commands().entrySet().stream()
                .sorted(Comparator.comparingLong(
                        (Map.Entry<String, CommandTimes> row) -> -row.getValue().percentile(0.99)))
                .limit(3)
                .forEach(row -> text.append(row.getKey())
                        .append(": 99 % took at most ")
                        .append(row.getValue().percentile(0.99))
                        .append(" us\n"));
        text.append("These times contain the work of other servers. SLOWLOG GET shows single commands.\n");
        reply.send(new RespValue.Verbatim("txt", text.toString()));
    }

    private void histogram(RespConnection connection, byte[][] args, Reply reply) {
        Set<String> wanted = new HashSet<>();
        for (int i = 2; i < args.length; i++) {
            wanted.add(text(args[i]).toLowerCase(Locale.ROOT));
        }
        Fields fields = new Fields();
        statistics.commands().forEach((name, times) -> {
            // The name of a command with subcommands stands for all of them.
            if (wanted.isEmpty() || wanted.contains(name) || wanted.contains(name.replaceFirst("\\|.*", ""))) {
                add(fields, name, times);
            }
        });
        reply.send(fields.toReply());
    }

    private static void add(Fields fields, String name, CommandTimes times) {
        long calls = times.timedCalls();
        if (calls == 0) {
            return;
        }
        List<RespValue> counts = new ArrayList<>();
        long before = 0;
        for (long micros = 1; before < calls; micros *= 2) {
            long below = times.callsBelow(micros);
            if (below > before) {
                counts.add(RespValue.integer(micros));
                counts.add(RespValue.integer(below));
            }
            before = below;
        }
        fields.add(
                name,
                new Fields()
                        .add("calls", calls)
                        .add("histogram_usec", new RespValue.MapValue(counts))
                        .toReply());
    }

    private static String text(byte[] arg) {
        return new String(arg, StandardCharsets.UTF_8);
    }
}
