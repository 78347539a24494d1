package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireReader;

/** What the operator wants of a process of {@code raftkv node}. Logs and snapshots contain the ordinal number. */
public enum NodeGoal {
    SERVE,
    /** The node gives up its shards as soon as a group of three can have them. */
    RETIRE,
    /** The same, also if its group shrinks. */
    RETIRE_BY_FORCE;

    static NodeGoal read(WireReader in) {
        int number = in.u8();
        if (number >= values().length) {
            throw new WireException("no goal of a node has the number " + number);
        }
        return values()[number];
    }
}
