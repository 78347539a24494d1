package io.raftkv.raft;

import org.jspecify.annotations.Nullable;

/**
 * Receives the result of one proposal or read. Exactly one of the two methods is called, exactly once.
 *
 * <p>An exception from either method is logged and has no other effect.
 *
 * <p>Threads: called on the event loop of the group, or on the caller's thread if that loop has ended. If the state machine
 * has a {@link StateMachine#executor}, the success of a proposal or a read is reported there.
 */
public interface Completion {
    /**
     * The request succeeded.
     *
     * @param result of {@link StateMachine#apply} for a command, of the query for a read
     */
    void succeeded(@Nullable Object result);

    /** The request failed. The type of {@code failure} states whether a command may still be applied. */
    void failed(RaftException failure);
}
