package io.raftkv.resp;

import java.io.IOException;

/** The connection was closed or broke before the reply arrived. */
public final class ConnectionLost extends IOException {
    private static final long serialVersionUID = 1L;

    private final boolean sent;

    ConnectionLost(String message, boolean sent) {
        super(message);
        this.sent = sent;
    }

    /** Returns whether the command may have reached the server. If false, the command was certainly not executed. */
    public boolean sent() {
        return sent;
    }

    // No stack trace: one exception is created for each command in flight, and its place of creation is always the
    // same.
    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
