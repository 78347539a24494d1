package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Holds the input that a connection has received while it was paused, outside the heap. Owns its buffers.
 *
 * <p>Threads: the connection's loop.
 */
final class InputBacklog {
    private static final int CHUNK_BYTES = 64 * 1024;

    private final ArrayDeque<ByteBuf> chunks = new ArrayDeque<>(0);

    boolean isEmpty() {
        return chunks.isEmpty();
    }

    /** Appends a copy of {@code piece}, because a read buffer can be much larger than its content. */
    void add(ByteBuf piece, ByteBufAllocator allocator) {
        ByteBuf last = chunks.peekLast();
        if (last == null || last.readableBytes() + piece.readableBytes() > CHUNK_BYTES) {
            last = allocator.directBuffer(piece.readableBytes());
            chunks.add(last);
        }
        last.writeBytes(piece);
    }

    /** Removes the oldest bytes, which the caller owns then. Returns null if there are none. */
    @Nullable
    ByteBuf poll() {
        return chunks.poll();
    }

    void release() {
        chunks.forEach(ByteBuf::release);
        chunks.clear();
    }
}
