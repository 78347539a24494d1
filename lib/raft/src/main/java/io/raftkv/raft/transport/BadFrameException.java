package io.raftkv.raft.transport;

/** A frame was damaged, or its sender is not RaftKV. */
public final class BadFrameException extends Exception {
    private static final long serialVersionUID = 1L;

    BadFrameException(String message) {
        super(message);
    }
}
