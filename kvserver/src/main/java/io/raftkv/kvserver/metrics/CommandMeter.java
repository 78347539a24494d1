package io.raftkv.kvserver.metrics;

import io.raftkv.protocol.ConfigReport;
import io.raftkv.resp.CommandObserver;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespConnection;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Measures one command. It runs for each request, and allocates nothing.
 *
 * <p>Threads: the loops of the connections.
 */
final class CommandMeter implements CommandObserver {
    private final CommandSpec command;
    private final int number;
    /** Whether servers send the command to each other. RKV.CONFIG is not internal, because operators may send it too. */
    private final boolean isOfServers;

    private final CommandStatistics statistics;
    /** Of calls in transactions and scripts. Threads: any. */
    private final LongAdder callsInside = new LongAdder();

    private final LongAdder failuresInside = new LongAdder();

    CommandMeter(CommandSpec command, int number, CommandStatistics statistics) {
        this.command = command;
        this.number = number;
        this.isOfServers =
                command.flags().contains("internal") || ConfigReport.COMMAND.equalsIgnoreCase(command.name());
        this.statistics = statistics;
    }

    CommandSpec command() {
        return command;
    }

    int number() {
        return number;
    }

    void calledInside(long calls, long failures) {
        callsInside.add(calls);
        if (failures > 0) {
            failuresInside.add(failures);
        }
    }

    long callsInside() {
        return callsInside.sum();
    }

    void addCallsInside(CommandTimes times) {
        times.untimed(callsInside.sum(), failuresInside.sum());
    }

    void reset() {
        callsInside.reset();
        failuresInside.reset();
    }

    private void countReply(MeasuredClient client, @Nullable String error) {
        // Errors between servers, such as MOVED after an election, cause a retry, or count at the server of the client.
        if (isOfServers && (error == null || !CommandStatistics.deniesAccess(error))) {
            client.countAsServer();
        } else if (error != null) {
            statistics.countError(error);
        }
    }

    @Override
    public void refused(RespConnection connection, byte[][] args, String error) {
        MeasuredClient client = MeasuredClient.of(connection);
        countReply(client, error);
        client.statistics().of(number).rejected();
    }

    @Override
    public void replied(RespConnection connection, byte[][] args, long nanos, @Nullable String error) {
        if (error != null && CommandStatistics.isRejection(error)) {
            refused(connection, args, error);
            return;
        }
        MeasuredClient client = MeasuredClient.of(connection);
        countReply(client, error);
        CommandTimes times = client.statistics().of(number);
        times.executed(nanos);
        if (error != null) {
            times.failed();
        }
        if (nanos >= statistics.slowNanos()) {
            statistics.slow(command, connection, args, nanos);
        }
    }
}
