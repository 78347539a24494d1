package io.raftkv.raft;

import org.jspecify.annotations.Nullable;

/**
 * Converts results of {@link StateMachine#apply} to bytes and back. {@link RaftGroup#forward} sends results to other
 * servers in this form, and {@link io.raftkv.raft.session.SessionMachine} stores them until the client has acknowledged
 * them.
 *
 * <p>Threads: the event loop of the group.
 */
public interface ResultCodec {
    /** For state machines whose results are {@link Bytes} or null. */
    ResultCodec BYTES = new ResultCodec() {
        @Override
        public Bytes encode(Object result) {
            return (Bytes) result;
        }

        @Override
        public Object decode(Bytes bytes) {
            return bytes;
        }
    };

    /**
     * Encodes a result. The bytes must be the same on every replica.
     *
     * @param result never null; the proposer receives this object afterwards, so do not keep or change it
     */
    Bytes encode(Object result);

    /**
     * Decodes a result of {@link #encode}, which may have run on another server.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    @Nullable
    Object decode(Bytes bytes);

    /**
     * Returns whether a {@link io.raftkv.raft.session.SessionMachine} keeps {@code result} for repetitions of its
     * command. Return false for a temporary refusal: the command has changed nothing, and a repetition is executed.
     */
    default boolean isKept(Object result) {
        return true;
    }
}
