package io.raftkv.callback;

/** The state of the session of a {@link ServiceClient}. */
public enum SessionState {
    /** The session is certain to exist. */
    ACTIVE,
    /** The coordinator has confirmed no recent heartbeat, so the session may end unnoticed. The client leads nothing, and holds no lock. */
    SUSPENDED,
    /** The session has ended, with its locks and owned slots. The client opens a new one, registers, and stands in its elections again. */
    LOST
}
