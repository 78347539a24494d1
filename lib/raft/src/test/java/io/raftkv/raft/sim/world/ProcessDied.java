package io.raftkv.raft.sim.world;

/** Thrown by a disk operation during which the process has died. It ends the running task. */
public final class ProcessDied extends Error {
    private static final long serialVersionUID = 1L;

    ProcessDied() {
        super("the process is dead", null, false, false);
    }
}
