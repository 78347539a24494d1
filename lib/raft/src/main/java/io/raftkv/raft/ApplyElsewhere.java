package io.raftkv.raft;

import java.util.concurrent.Executor;

/**
 * Thrown by {@link StateMachine#apply} for a command that takes too long for the present thread, before the command has any effect.
 * The group calls {@code apply} with the same command again, on another executor. Calls that already wait may follow there.
 *
 * <p>Only a state machine with an {@link StateMachine#executor} may throw it. In any other, it stops the replica.
 */
public final class ApplyElsewhere extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Executor executor;

    /** @param executor runs the next attempt */
    public ApplyElsewhere(Executor executor) {
        super("only a state machine with an executor can apply a command elsewhere", null, false, false);
        this.executor = executor;
    }

    /** Returns the executor of the next attempt. */
    public Executor executor() {
        return executor;
    }
}
