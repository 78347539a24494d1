package io.raftkv.transfer.share;

import io.netty.channel.EventLoopGroup;
import io.raftkv.config.HostPort;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.resp.RespClient;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.text.FailureText;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;

/**
 * Watches the commands at all servers, and collects those that would be refused if a database were shared. It reads in rounds. A round has all
 * that the servers have shown before its beginning.
 *
 * <p>Threads: one.
 */
public final class TrafficCheck implements AutoCloseable {
    private static final Duration ROUND_PAUSE = Duration.ofMillis(50);
    /** The calls of scripts that were sent before the beginning would count as undeclared. */
    private static final Duration WARM_UP = Duration.ofMillis(500);

    private final int database;
    private final Refusals refusals;
    private final List<Watched> watched = new ArrayList<>();
    private final List<String> gaps = new ArrayList<>();

    private record Watched(String server, ServerMonitor monitor, ClusterPortClients others) {}

    /**
     * What was seen.
     *
     * @param commands how many have used keys of the database
     * @param gaps describe the traffic that was not seen
     */
    public record Result(Duration time, long commands, List<Finding> findings, List<String> gaps) {}

    /** Sends MONITOR to the servers. */
    public TrafficCheck(
            int database,
            Collection<String> servers,
            ReplicaReader reader,
            EventLoopGroup loops,
            RespClient.Options options) {
        this.database = database;
        this.refusals = new Refusals(database);
        Map<String, CompletableFuture<ServerMonitor>> opened = new LinkedHashMap<>();
        servers.forEach(server -> opened.put(server, ServerMonitor.open(loops, HostPort.parse(server), options)));
        opened.forEach((server, monitor) -> {
            try {
                watched.add(new Watched(server, monitor.join(), new ClusterPortClients(reader, server)));
            } catch (CompletionException e) {
                gaps.add(server + " was not watched: " + reason(e));
            }
        });
    }

    private static String reason(CompletionException failure) {
        return failure.getCause() instanceof TimeoutException ? "no reply" : FailureText.of(failure);
    }

    /**
     * Watches for some time. An interrupt ends that early, and is cleared.
     *
     * @param begins is called when commands begin to count
     */
    public Result watch(Duration time, Runnable begins) {
        long begunNanos = System.nanoTime();
        if (rounds(WARM_UP, false) && !watched.isEmpty()) {
            begins.run();
            begunNanos = System.nanoTime();
            rounds(time, true);
        }
        Duration lasted = Duration.ofNanos(System.nanoTime() - begunNanos);
        round(false);
        List.copyOf(watched).forEach(this::end);
        return new Result(lasted, refusals.commands(), refusals.findings(), List.copyOf(gaps));
    }

    /** Returns false after an interrupt. */
    private boolean rounds(Duration time, boolean counts) {
        Poll poll = new Poll(ROUND_PAUSE, time);
        try {
            while (!watched.isEmpty() && poll.next()) {
                round(counts);
            }
            return true;
        } catch (InterruptedIOException e) {
            Thread.interrupted();
            round(counts);
            return false;
        }
    }

    private void round(boolean counts) {
        Map<Watched, CompletableFuture<List<String>>> replies = new LinkedHashMap<>();
        watched.forEach(server -> replies.put(server, server.monitor.lines()));
        replies.forEach((server, reply) -> {
            try {
                read(server, reply.join().stream().map(MonitorLine::parse).toList(), counts);
            } catch (CompletionException e) {
                gaps.add(server.server + " was not watched to the end: " + reason(e));
                end(server);
            }
        });
        refusals.endRound();
    }

    private void read(Watched server, List<MonitorLine> lines, boolean counts) {
        if (counts && database == 0) {
            server.others.update(lines);
        }
        for (MonitorLine line : lines) {
            if (counts && !server.others.contain(line.client())) {
                refusals.add(server.server, line);
            } else {
                refusals.declare(line);
            }
        }
    }

    private void end(Watched server) {
        watched.remove(server);
        server.monitor.close();
        if (server.monitor.dropped() > 0) {
            gaps.add(String.format(
                    Locale.ROOT,
                    "%,d commands of %s came too quickly, and were not checked",
                    server.monitor.dropped(),
                    server.server));
        }
    }

    @Override
    public void close() {
        watched.forEach(server -> server.monitor.close());
    }
}
