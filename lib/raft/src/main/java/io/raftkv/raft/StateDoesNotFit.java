package io.raftkv.raft;

/**
 * Thrown by {@link StateMachine#apply} or {@link StateMachine#load} if this server lacks the memory for the state. The replica stops,
 * and keeps its votes and entries. Its server continues. See {@link GroupFailure#lacksMemory}.
 *
 * <p>If the state on disk does not fit when a group is opened, the call returns a replica that has stopped.
 */
public final class StateDoesNotFit extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** @param message states what the state needs, what the server has, and the remedy */
    public StateDoesNotFit(String message) {
        super(message, null, false, false);
    }
}
