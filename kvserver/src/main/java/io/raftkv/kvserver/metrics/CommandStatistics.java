package io.raftkv.kvserver.metrics;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.apply.CallCounts;
import io.raftkv.kvserver.shard.request.DatabaseKey;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.CommandObserver;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.RespConnection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;

/**
 * The statistics of all commands of a server: numbers and times, errors, slow commands and hot keys. The time of a command begins when the
 * server has read it from the socket, and ends with its reply. So it contains the work of the other servers.
 *
 * <p>Threads: any.
 */
public final class CommandStatistics {
    /** Codes of errors with which a server refuses a command before it is executed. */
    private static final Set<String> REJECTIONS = Set.of(
            "ASK", "CLUSTERDOWN", "CROSSSLOT", "LOADING", "MOVED", "NOAUTH", "NOPERM", "OOM", "READONLY", "TRYAGAIN");

    private static final Set<String> DENIALS = Set.of("DENIED", "NOAUTH", "NOPERM");

    private static final String WRONG_ARITY = "ERR wrong number of arguments for '";

    /** Scripts may return any error code. */
    private static final int MAX_CODES = 128;

    private static final int MAX_CODE_LENGTH = 32;

    private final List<Runnable> onReset = new CopyOnWriteArrayList<>();

    /** By the name of the command. Both ports use the same ones. */
    private final Map<String, CommandMeter> meters = new HashMap<>();

    /** Those of the meters whose commands are not internal. */
    private final List<CommandMeter> ofClients = new ArrayList<>();

    private final Map<EventLoop, LoopStatistics> loops = new ConcurrentHashMap<>();
    private final Map<String, LongAdder> errors = new ConcurrentHashMap<>();
    private final LongAdder allErrors = new LongAdder();
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final SlowLog slowLog = new SlowLog();
    private final LatencyEvents latency = new LatencyEvents();
    private volatile long slowNanos;

    public CommandStatistics() {
        thresholdsChanged();
    }

    public SlowLog slowLog() {
        return slowLog;
    }

    public LatencyEvents latency() {
        return latency;
    }

    /** Measures all commands that are in the table now. */
    public void observe(CommandTable commands) {
        commands.observe(this::meter, (connection, args, nanos, error) -> countError(String.valueOf(error)));
    }

    private CommandObserver meter(CommandSpec command) {
        return meters.computeIfAbsent(command.name(), name -> {
            CommandMeter meter = new CommandMeter(command, meters.size(), this);
            if (!command.flags().contains("internal")) {
                ofClients.add(meter);
            }
            return meter;
        });
    }

    /** Returns the counters for the connections of an event loop. */
    public LoopStatistics of(EventLoop loop) {
        return loops.computeIfAbsent(loop, created -> new LoopStatistics(meters.size()));
    }

    private static String codeOf(String error) {
        int end = error.indexOf(' ');
        return end < 0 ? error : error.substring(0, end);
    }

    /** Returns whether a command was refused before its execution. */
    static boolean isRejection(String error) {
        return REJECTIONS.contains(codeOf(error)) || error.startsWith(WRONG_ARITY);
    }

    static boolean deniesAccess(String error) {
        return DENIALS.contains(codeOf(error));
    }

    void countError(String error) {
        countErrors(codeOf(error), 1);
    }

    private void countErrors(String fullCode, long number) {
        String code = fullCode.substring(0, Math.min(MAX_CODE_LENGTH, fullCode.length()));
        allErrors.add(number);
        LongAdder count = errors.get(code);
        if (count == null && errors.size() < MAX_CODES && code.matches("[A-Za-z0-9_-]+")) {
            count = errors.computeIfAbsent(code, added -> new LongAdder());
        }
        if (count != null) {
            count.add(number);
        }
    }

    /** Adds the commands inside a transaction or a script. Their time belongs to EXEC or to the script. */
    public void add(CallCounts counts) {
        for (CallCounts.Count count : counts.commands()) {
            CommandMeter meter = meters.get(count.name());
            if (meter != null) {
                meter.calledInside(count.calls(), count.failures());
            }
        }
        counts.errors().forEach(this::countErrors);
        looked(counts.hits(), counts.misses());
    }

    /** Returns the time from which on {@link #slow} must be called. */
    long slowNanos() {
        return slowNanos;
    }

    /** Must be called after a change in {@link #slowLog} or {@link #latency}. */
    public void thresholdsChanged() {
        slowNanos = Math.min(slowLog.thresholdNanos(), latency.thresholdNanos());
    }

    /** A command took long. */
    void slow(CommandSpec command, RespConnection connection, byte[][] args, long nanos) {
        if (nanos >= slowLog.thresholdNanos()
                && slowLog.hasRoom()
                && !command.flags().contains("skip_slowlog")
                && !command.flags().contains("internal")) {
            slowLog.add(connection, args, nanos);
        }
        if (nanos >= latency.thresholdNanos()) {
            latency.add(command.flags().contains("fast") ? "fast-command" : "command", nanos);
        }
    }

    /** Counts the keys that a read has looked for. */
    public void looked(long found, long missed) {
        if (found > 0) {
            hits.add(found);
        }
        if (missed > 0) {
            misses.add(missed);
        }
    }

    private CommandTimes timesOf(CommandMeter meter) {
        CommandTimes sum = new CommandTimes();
        for (LoopStatistics loop : loops.values()) {
            CommandTimes times = loop.find(meter.number());
            if (times != null) {
                sum.addAll(times);
            }
        }
        return sum;
    }

    /** Returns the counts of all commands that were used, by name. */
    public SortedMap<String, CommandTimes> commands() {
        SortedMap<String, CommandTimes> result = new TreeMap<>();
        meters.forEach((name, meter) -> {
            CommandTimes times = timesOf(meter);
            meter.addCallsInside(times);
            if (times.calls() + times.rejections() > 0) {
                result.put(name, times);
            }
        });
        return result;
    }

    /**
     * Returns the counts of all commands with a flag, such as {@code write}, together. Commands that wait for their keys are omitted, as
     * their times say nothing about the server. So are those of other servers, which have counted them for their clients.
     */
    public CommandTimes withFlag(String flag) {
        CommandTimes sum = new CommandTimes();
        for (CommandMeter meter : meters.values()) {
            Set<String> flags = meter.command().flags();
            if (flags.contains(flag) && !flags.contains("blocking") && !flags.contains("internal")) {
                sum.addAll(timesOf(meter));
            }
        }
        return sum;
    }

    /** Returns the number of executed commands, without those of other servers. */
    public long executed() {
        long sum = 0;
        for (CommandMeter meter : ofClients) {
            sum += meter.callsInside();
        }
        for (LoopStatistics loop : loops.values()) {
            for (CommandMeter meter : ofClients) {
                CommandTimes times = loop.find(meter.number());
                sum += times == null ? 0 : times.calls();
            }
        }
        return sum;
    }

    /** Returns how many keys reads have found. */
    public long hits() {
        return hits.sum();
    }

    /** Returns how many keys reads have not found. */
    public long misses() {
        return misses.sum();
    }

    public long errors() {
        return allErrors.sum();
    }

    /** Visits the numbers of errors by their code, such as ERR. */
    public void forEachError(BiConsumer<String, Long> visitor) {
        new TreeMap<>(errors).forEach((code, count) -> visitor.accept(code, count.sum()));
    }

    /** Returns estimates of the commands per second for the keys that are used most. */
    public Map<DatabaseKey, Double> hotKeys() {
        Map<DatabaseKey, Double> rates = new HashMap<>();
        loops.values().forEach(loop -> loop.hotKeys.addTo(rates));
        rates.replaceAll((key, samples) -> samples * LoopStatistics.COMMANDS_PER_SAMPLE);
        return rates;
    }

    /** Returns an estimate of the bytes of all commands on keys of a hash slot, at one port. */
    public long receivedBytes(int slot, boolean isPlain) {
        long bytes = 0;
        for (LoopStatistics loop : loops.values()) {
            bytes += loop.sampledBytes(slot, isPlain);
        }
        return bytes * LoopStatistics.COMMANDS_PER_SAMPLE;
    }

    /** Returns an estimate of the commands of cluster clients since the start, by hash slot. */
    public long[] commandsBySlot() {
        long[] commands = new long[KeySlot.SLOTS];
        for (LoopStatistics loop : loops.values()) {
            Arrays.setAll(
                    commands, slot -> commands[slot] + loop.slotSamples.get(slot) * LoopStatistics.COMMANDS_PER_SAMPLE);
        }
        return commands;
    }

    /** Sets all counters to 0, as CONFIG RESETSTAT does. A command that ends at this moment may be lost. */
    public void reset() {
        onReset.forEach(Runnable::run);
        loops.values().forEach(LoopStatistics::reset);
        meters.values().forEach(CommandMeter::reset);
        errors.clear();
        allErrors.reset();
        hits.reset();
        misses.reset();
    }

    /** Adds to what {@link #reset} does besides. */
    public void onReset(Runnable listener) {
        onReset.add(listener);
    }
}
