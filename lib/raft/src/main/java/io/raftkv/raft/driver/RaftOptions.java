package io.raftkv.raft.driver;

import io.raftkv.raft.core.CoreOptions;
import java.util.function.Consumer;

/**
 * The options of a server, as release 2e5ee30 has set them.
 *
 * <p>Threads: immutable; a builder belongs to one thread.
 *
 * @deprecated set the fields of {@link io.raftkv.raft.RaftOptions}
 */
@Deprecated
public final class RaftOptions {
    public static final RaftOptions DEFAULT = new RaftOptions(options -> {});

    private final Consumer<io.raftkv.raft.RaftOptions> changes;

    private RaftOptions(Consumer<io.raftkv.raft.RaftOptions> changes) {
        this.changes = changes;
    }

    public Builder with() {
        return new Builder(changes);
    }

    /**
     * Returns the same options in their present form.
     *
     * @throws IllegalArgumentException if a setting is out of its range
     */
    public io.raftkv.raft.RaftOptions toPresent() {
        return new io.raftkv.raft.RaftOptions().with(changes);
    }

    /** Each method sets fields of {@link io.raftkv.raft.RaftOptions}. */
    public static final class Builder {
        private Consumer<io.raftkv.raft.RaftOptions> changes;

        private Builder(Consumer<io.raftkv.raft.RaftOptions> changes) {
            this.changes = changes;
        }

        private Builder set(Consumer<io.raftkv.raft.RaftOptions> change) {
            changes = changes.andThen(change);
            return this;
        }

        public Builder core(CoreOptions value) {
            return set(value::applyTo);
        }

        public Builder maxBatchBytes(int value) {
            return set(options -> options.maxBatchBytes = value);
        }

        public Builder maxBatchCommands(int value) {
            return set(options -> options.maxBatchCommands = value);
        }

        public Builder maxCommandBytes(int value) {
            return set(options -> options.maxCommandBytes = value);
        }

        public Builder maxPendingBytes(long value) {
            return set(options -> options.maxPendingBytes = value);
        }

        public Builder maxLogQueueBytes(long value) {
            return set(options -> options.maxLogQueueBytes = value);
        }

        public Builder maxHeldBytes(long value) {
            return set(options -> options.maxHeldBytes = value);
        }

        public Builder maxCachedBytes(long value) {
            return set(options -> options.maxCachedBytes = value);
        }

        public Builder maxPeerQueueBytes(long value) {
            return set(options -> options.maxPeerQueueBytes = value);
        }

        public Builder snapshotThresholdBytes(long value) {
            return set(options -> options.snapshotThresholdBytes = value);
        }

        public Builder snapshotChunkBytes(int value) {
            return set(options -> options.snapshotChunkBytes = value);
        }

        public Builder applyBudgetBytes(int value) {
            return set(options -> options.applyBudgetBytes = value);
        }

        public Builder lifeStretchMs(int value) {
            return set(options -> options.bootEpochMs = value);
        }

        public RaftOptions build() {
            return new RaftOptions(changes);
        }
    }
}
