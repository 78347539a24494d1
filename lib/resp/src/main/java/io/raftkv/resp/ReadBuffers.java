package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Chooses the size of reads for the connections of a server. A connection that pauses keeps its last read, of up to 64 KiB. Thousands of these
 * could fill the direct memory, so above a limit all reads are short. A record of TLS and an inline command can be longer all the same,
 * so a second limit refuses those.
 *
 * <p>Threads: any.
 */
final class ReadBuffers extends AdaptiveRecvByteBufAllocator {
    static final int SHORT_BYTES = 2048;

    /** As Netty sets it for its own allocator. */
    private static final int READS_AT_ONCE = 16;

    /** Leaves room for the short reads of as many connections as a server accepts, so that only longer rests reach the second limit. */
    private static final int SECOND_LIMIT_FACTOR = 3;

    private final long maxBytes;
    private final LongSupplier room;
    private final AtomicLong kept = new AtomicLong();

    /** @param room see {@link DirectMemory#roomBytes} */
    ReadBuffers(long maxBytes, LongSupplier room) {
        this.maxBytes = maxBytes;
        this.room = room;
        maxMessagesPerRead(READS_AT_ONCE);
    }

    /** Changes the memory of the input that connections have read and not decoded; {@code bytes} may be negative. */
    void add(long bytes) {
        kept.addAndGet(bytes);
    }

    long keptBytes() {
        return kept.get();
    }

    boolean isFull() {
        return kept.get() >= maxBytes || room.getAsLong() <= 0;
    }

    /** Returns whether a connection must not keep so many bytes, which are counted already. */
    boolean refuses(int bytes) {
        return bytes > SHORT_BYTES && kept.get() > (room.getAsLong() > 0 ? SECOND_LIMIT_FACTOR * maxBytes : maxBytes);
    }

    @Override
    @SuppressWarnings("deprecation") // Netty has no other way.
    public Handle newHandle() {
        return new Reads((ExtendedHandle) super.newHandle());
    }

    private final class Reads extends DelegatingHandle implements ExtendedHandle {
        private final ExtendedHandle usual;

        Reads(ExtendedHandle usual) {
            super(usual);
            this.usual = usual;
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            return allocator.ioBuffer(isFull() ? Math.min(guess(), SHORT_BYTES) : guess());
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier hasMoreBytes) {
            return usual.continueReading(hasMoreBytes);
        }
    }
}
