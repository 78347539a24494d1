package io.raftkv.raft.sim;

/** Thrown when a check of a run fails. */
public final class SimFailure extends AssertionError {
    private static final long serialVersionUID = 1L;

    public SimFailure(String what) {
        super(what);
    }

    public SimFailure(String what, Throwable cause) {
        super(what, cause);
    }
}
