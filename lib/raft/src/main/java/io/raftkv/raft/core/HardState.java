package io.raftkv.raft.core;

import io.raftkv.raft.ReplicaId;
import org.jspecify.annotations.Nullable;

/** The state that a replica must not lose (Raft §3.8): its term and its vote in that term. */
public record HardState(long term, @Nullable ReplicaId votedFor) {
    public static final HardState INITIAL = new HardState(0, null);

    public HardState {
        if (term < 0) {
            throw new IllegalArgumentException("term " + term);
        }
    }
}
