package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Holds the bytes that a connection has received and not decoded yet, in at most one buffer, which it owns.
 *
 * <p>Threads: the connection's loop.
 */
final class InputAccumulator {
    private @Nullable ByteBuf buffer;

    /** Returns all undecoded bytes, or null. */
    @Nullable
    ByteBuf buffer() {
        return buffer;
    }

    /** Appends {@code piece} and takes ownership of it. Usually the accumulator is empty, and nothing is copied. */
    ByteBuf add(ByteBuf piece, ByteBufAllocator allocator) {
        ByteBuf before = buffer;
        if (before == null) {
            buffer = piece;
            return piece;
        }
        ByteBuf joined = before;
        if (before.writableBytes() < piece.readableBytes()) {
            // Twice the size, so that the copying of many pieces takes linear time.
            joined = allocator.buffer(2 * (before.readableBytes() + piece.readableBytes()));
            joined.writeBytes(before);
            before.release();
            buffer = joined;
        }
        joined.writeBytes(piece);
        piece.release();
        return joined;
    }

    /**
     * Releases the decoded bytes. A rest, which is part of a line, is copied so that it does not keep a whole read
     * buffer in memory.
     */
    void trim(ByteBufAllocator allocator) {
        ByteBuf consumed = buffer;
        if (consumed != null) {
            int rest = consumed.readableBytes();
            buffer = rest > 0 ? allocator.buffer(rest).writeBytes(consumed) : null;
            consumed.release();
        }
    }

    void release() {
        if (buffer != null) {
            buffer.release();
            buffer = null;
        }
    }
}
