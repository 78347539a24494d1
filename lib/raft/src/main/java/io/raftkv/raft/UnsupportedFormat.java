package io.raftkv.raft;

import java.io.IOException;

/** A stored state is sound, but another kind or version of state machine has written it. Another attempt to load it is of no use. */
public final class UnsupportedFormat extends IOException {
    private static final long serialVersionUID = 1L;

    /** @param message names what the state contains, and which state machine can read it */
    public UnsupportedFormat(String message) {
        super(message);
    }
}
