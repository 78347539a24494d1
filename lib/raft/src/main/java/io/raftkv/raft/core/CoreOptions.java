package io.raftkv.raft.core;

import io.raftkv.raft.RaftOptions;
import java.util.function.Consumer;

/**
 * The times and limits of replication, as release 2e5ee30 has set them.
 *
 * <p>Threads: immutable; a builder belongs to one thread.
 *
 * @deprecated set the fields of {@link RaftOptions}
 */
@Deprecated
public final class CoreOptions {
    public static final CoreOptions DEFAULT = new CoreOptions(options -> {});

    private final Consumer<RaftOptions> changes;

    private CoreOptions(Consumer<RaftOptions> changes) {
        this.changes = changes;
    }

    public Builder with() {
        return new Builder(changes);
    }

    /** Sets the fields that differ from {@link #DEFAULT}. */
    public void applyTo(RaftOptions options) {
        changes.accept(options);
    }

    /** Each method sets one field of {@link RaftOptions}. */
    public static final class Builder {
        private Consumer<RaftOptions> changes;

        private Builder(Consumer<RaftOptions> changes) {
            this.changes = changes;
        }

        private Builder set(Consumer<RaftOptions> change) {
            changes = changes.andThen(change);
            return this;
        }

        public Builder heartbeatMs(int value) {
            return set(options -> options.heartbeatMs = value);
        }

        public Builder electionMinMs(int value) {
            return set(options -> options.electionMinMs = value);
        }

        public Builder electionMaxMs(int value) {
            return set(options -> options.electionMaxMs = value);
        }

        public Builder sleepAfterMs(int value) {
            return set(options -> options.hibernateAfterMs = value);
        }

        public Builder diskStallMs(int value) {
            return set(options -> options.diskStallMs = value);
        }

        public Builder diskDeadMs(int value) {
            return set(options -> options.diskDeadMs = value);
        }

        public Builder maxJoining(int value) {
            return set(options -> options.maxJoining = value);
        }

        public Builder maxAppendBytes(int value) {
            return set(options -> options.maxAppendBytes = value);
        }

        public Builder maxInflightMessages(int value) {
            return set(options -> options.maxInflightMessages = value);
        }

        public Builder maxInflightBytes(long value) {
            return set(options -> options.maxInflightBytes = value);
        }

        public Builder maxUncommittedBytes(long value) {
            return set(options -> options.maxUncommittedBytes = value);
        }

        public Builder maxUnappliedBytes(long value) {
            return set(options -> options.maxUnappliedBytes = value);
        }

        public Builder cacheBytes(long value) {
            return set(options -> options.cacheBytes = value);
        }

        public Builder tailBytes(long value) {
            return set(options -> options.tailBytes = value);
        }

        public Builder lagBytes(long value) {
            return set(options -> options.lagBytes = value);
        }

        public CoreOptions build() {
            return new CoreOptions(changes);
        }
    }
}
