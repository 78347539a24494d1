package io.raftkv.kvclient;

import io.raftkv.callback.ClientConfig;

/**
 * The settings of a {@link KvClient}.
 *
 * <pre>{@code
 * KvClientConfig.of("10.0.0.1:50000").withRequestTimeoutMs(2_000).withWrites(Writes.AT_MOST_ONCE)
 * }</pre>
 *
 * <p>Threads: immutable.
 *
 * @param coordinator the addresses of coordinators, KV servers, or both. The client needs one that is alive to find all
 *     servers.
 * @param requestTimeoutMs milliseconds for one call, including all retries; 10,000 by default
 * @param connectTimeoutMs milliseconds for one connection to a server; 1,000 by default. A value below {@code
 *     requestTimeoutMs} leaves time to try other servers.
 * @param maxInFlight the largest number of open calls, over all servers; 4,096 by default. Further blocking calls wait,
 *     and further asynchronous ones fail with {@link KvException#BUSY}.
 * @param writes how often a write is executed when replies are lost; exactly once by default. Reads are always
 *     repeated. Writes across hash slots and transactions are executed at most once with each value.
 */
public record KvClientConfig(
        ClientConfig coordinator, int requestTimeoutMs, int connectTimeoutMs, int maxInFlight, Writes writes) {
    /** How often a write is executed when replies are lost. */
    public enum Writes {
        /**
         * A write with a reply was executed once, and a write that failed at most once. Writes are sent in sessions, and are
         * repeated until the reply or the deadline (docs/reference/protocol.md).
         */
        EXACTLY_ONCE,
        /**
         * A write is not repeated after its connection has broken, and fails. No sessions are used, so the first write to a shard
         * needs no additional round trip.
         */
        AT_MOST_ONCE,
        /** Writes are repeated without sessions, and may be executed several times. */
        AT_LEAST_ONCE
    }

    public KvClientConfig {
        if (requestTimeoutMs < 1 || connectTimeoutMs < 1 || maxInFlight < 1) {
            throw new IllegalArgumentException("timeouts and bounds must be positive: requestTimeoutMs "
                    + requestTimeoutMs + ", connectTimeoutMs " + connectTimeoutMs + ", maxInFlight " + maxInFlight);
        }
    }

    /** Returns the default settings for these addresses, with their request time-out. */
    public static KvClientConfig of(ClientConfig coordinator) {
        return new KvClientConfig(coordinator, coordinator.requestTimeoutMs(), 1_000, 4_096, Writes.EXACTLY_ONCE);
    }

    /** Returns the default settings for addresses in the form {@code ip:port,ip:port}. */
    public static KvClientConfig of(String addresses) {
        return of(ClientConfig.of(addresses));
    }

    /** Returns a copy with another {@link #requestTimeoutMs}. */
    public KvClientConfig withRequestTimeoutMs(int ms) {
        return new KvClientConfig(coordinator, ms, connectTimeoutMs, maxInFlight, writes);
    }

    /** Returns a copy with another {@link #maxInFlight}. */
    public KvClientConfig withMaxInFlight(int calls) {
        return new KvClientConfig(coordinator, requestTimeoutMs, connectTimeoutMs, calls, writes);
    }

    /** Returns a copy with another value of {@link #writes}. */
    public KvClientConfig withWrites(Writes other) {
        return new KvClientConfig(coordinator, requestTimeoutMs, connectTimeoutMs, maxInFlight, other);
    }
}
