package io.raftkv.kvserver.metrics;

import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.resp.ClientSurvey;
import io.raftkv.resp.OpenConnections;
import io.raftkv.resp.RespConnection;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Measures what happens from second to second: rates, and the highest use of memory. Closes idle clients.
 *
 * <p>Threads: {@link #everySecond} one at a time; the other methods any.
 */
public final class ServerActivity {
    /** The rates of the last second. */
    public record Rates(long commands, double receivedKilobytes, double sentKilobytes) {}

    /** Stands for the connections until the server listens. */
    private static final OpenConnections NONE = new OpenConnections() {
        @Override
        public Collection<RespConnection> all() {
            return List.of();
        }

        @Override
        public int max() {
            return 0;
        }

        @Override
        public void setMax(int connections) {}

        @Override
        public int keepAliveSeconds() {
            return 0;
        }

        @Override
        public void setKeepAliveSeconds(int seconds) {}

        @Override
        public long maxReplyBytes() {
            return 0;
        }

        @Override
        public long rejected() {
            return 0;
        }

        @Override
        public long receivedBytes() {
            return 0;
        }

        @Override
        public long sentBytes() {
            return 0;
        }
    };

    private final CommandStatistics statistics;
    private final ServerMemory memory;
    private final LongAdder received = new LongAdder();
    private volatile OpenConnections connections = NONE;
    private volatile Rates rates = new Rates(0, 0, 0);
    private volatile long peakMemory;
    private volatile long timeoutSeconds;

    private long lastNanos = System.nanoTime();
    private long lastCommands;
    private long lastReceived;
    private long lastSent;

    public ServerActivity(CommandStatistics statistics, ServerMemory memory) {
        this.statistics = statistics;
        this.memory = memory;
    }

    public void opened(OpenConnections newConnections) {
        connections = newConnections;
    }

    /** A client has connected. */
    public void connected() {
        received.increment();
    }

    /** Returns the number of connections until now. */
    public long receivedConnections() {
        return received.sum();
    }

    public OpenConnections connections() {
        return connections;
    }

    public Rates rates() {
        return rates;
    }

    /** Returns the highest use of memory until now, in bytes. */
    public long peakMemory() {
        return Math.max(peakMemory, memory.usedBytes());
    }

    /** Sets after which time idle clients are closed; 0 for never. */
    public void setTimeoutSeconds(long seconds) {
        timeoutSeconds = seconds;
    }

    public void everySecond() {
        peakMemory = peakMemory();
        long now = System.nanoTime();
        double seconds = Math.max(1, now - lastNanos) / 1e9;
        long commands = statistics.executed();
        long receivedBytes = connections.receivedBytes();
        long sentBytes = connections.sentBytes();
        rates = new Rates(
                Math.max(0, Math.round((commands - lastCommands) / seconds)), // Negative after a reset.
                (receivedBytes - lastReceived) / seconds / 1024,
                (sentBytes - lastSent) / seconds / 1024);
        lastNanos = now;
        lastCommands = commands;
        lastReceived = receivedBytes;
        lastSent = sentBytes;
        if (timeoutSeconds > 0) {
            closeIdle(TimeUnit.SECONDS.toNanos(timeoutSeconds));
        }
    }

    private void closeIdle(long nanos) {
        ClientSurvey.ask(
                connections.all(),
                connection -> {
                    boolean waits = connection.pendingReplies() > 0
                            || MeasuredClient.of(connection).isListening();
                    return connection.idleNanos() > nanos && !waits ? connection : null;
                },
                idle -> idle.forEach(RespConnection::close));
    }
}
