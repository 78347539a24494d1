package io.raftkv.raft.transport;

import io.raftkv.raft.Bytes;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Sends frames between servers. A frame contains the messages of all groups from one server to another in one loop
 * iteration. Its bytes are opaque to the transport.
 *
 * <p>A transport may lose and delay frames, and may repeat or reorder them between links. It must not corrupt frames.
 * It must deliver a frame only if the sender is authentic, that is, has the stated server id and the same cluster id.
 *
 * <p>Threads: {@link #send} is called on any event loop and must not block. If the queue for a server is full, the
 * transport drops the frame; Raft repeats it.
 */
public interface Transport extends AutoCloseable {
    /** Starts the transport. Called once, before any {@link #send}. */
    void start(Receiver receiver);

    /**
     * Sends {@code frame}, from its position to its limit. The transport owns the buffer from now on. An implementation
     * with only one connection may use it for both lanes, but then snapshots delay all other messages.
     */
    void send(long server, Lane lane, ByteBuffer frame);

    /** Sends a frame in two pieces. The tail is a large entry, for whose copy the heap may have no room. */
    default void send(long server, Lane lane, ByteBuffer head, Bytes tail) {
        ByteBuffer frame = ByteBuffer.allocate(head.remaining() + tail.length()).put(head);
        tail.putTo(frame);
        send(server, lane, frame.flip());
    }

    /**
     * Returns the bytes in the queue of {@link Lane#CONTROL} to {@code server}. Above a limit, the driver creates no
     * new appends for that server.
     */
    long queuedBytes(long server);

    /**
     * Returns why frames cannot reach {@code server}, for people, such as "no address for server 2". Null if no reason is known.
     * Threads: any.
     */
    default @Nullable String whyUnreachable(long server) {
        return null;
    }

    @Override
    void close();

    /** Receives frames and link events. Threads: any; the implementation passes them to the event loops. */
    interface Receiver {
        /** A frame has arrived. The receiver owns the buffer from now on. */
        void received(long server, ByteBuffer frame);

        /**
         * Reserves the heap for a frame, before the transport allocates it. If this returns false, the transport should skip the frame. Otherwise
         * it must call {@link #release}: before {@link #received}, or when the link breaks. A transport need not reserve.
         */
        default boolean reserve(int frameBytes) {
            return true;
        }

        /** Ends a reservation. */
        default void release(int frameBytes) {}

        /** The link to {@code server} was opened or lost. This is only a hint. */
        void linkChanged(long server, boolean up);
    }
}
