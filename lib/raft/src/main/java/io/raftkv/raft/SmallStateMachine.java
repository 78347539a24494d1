package io.raftkv.raft;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * A state machine with a small state (up to some megabytes), which is copied as a whole for each snapshot.
 *
 * <pre>{@code
 * final class Counter implements SmallStateMachine {
 *     private long value;
 *
 *     public Object apply(EntryInfo entry, Bytes command) {
 *         value += Long.parseLong(command.toUtf8());
 *         return value;
 *     }
 *
 *     public byte[] save() {
 *         return ByteBuffer.allocate(8).putLong(value).array();
 *     }
 *
 *     public void restore(byte[] state) {
 *         value = ByteBuffer.wrap(state).getLong();
 *     }
 *
 *     long value() {
 *         return value;
 *     }
 * }
 * }</pre>
 *
 * <p>Threads: every method runs on the event loop of the group, so the state needs no locks. {@link #save} and
 * {@link #restore} block that loop.
 */
public interface SmallStateMachine extends StateMachine {
    /** Returns the whole state as bytes. The array is copied, so later commands may change it. */
    byte[] save();

    /**
     * Replaces the whole state by one that {@link #save} returned, here or on another replica. Called before the first
     * command when a replica starts, and later whenever the replica has received a snapshot from its leader.
     *
     * @throws RuntimeException stops the replica, because it has no state
     */
    void restore(byte[] state);

    @Override
    default FrozenState freeze() {
        byte[] state = save().clone();
        return new FrozenState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                out.write(state);
            }

            @Override
            public void close() {}
        };
    }

    @Override
    default Runnable load(InputStream in) throws IOException {
        byte[] state = in.readAllBytes();
        return () -> restore(state);
    }
}
