package io.raftkv.resp;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads one bulk string and the CRLF after it, from input that can be split anywhere. The array grows with the received
 * bytes. So a peer that announces a large bulk and sends nothing costs almost no memory.
 *
 * <p>Threads: the connection's loop.
 */
final class BulkReader {
    static final byte[] EMPTY = {};

    private static final int FIRST_PIECE_BYTES = 64 * 1024;

    /** The length of the array after the first piece. After this one, it gets its whole length. So little is copied. */
    private static final int SECOND_PIECE_BYTES = 4 * 1024 * 1024;

    private byte[] bytes = EMPTY;
    private int length;
    private int filled;

    /** Starts a bulk. The caller has checked its length against the limits. */
    void begin(int byteCount) {
        length = byteCount;
        filled = 0;
        bytes = byteCount == 0 ? EMPTY : new byte[Math.min(byteCount, FIRST_PIECE_BYTES)];
    }

    /** Drops an incomplete bulk, and returns how many of its bytes were consumed. */
    int drop() {
        bytes = EMPTY;
        return filled;
    }

    /** Returns the size of the allocated array. */
    int capacity() {
        return bytes.length;
    }

    /** Consumes the available bytes. Returns the bulk when it is complete, otherwise null. */
    byte @Nullable [] read(ByteBuf in) {
        while (filled < length && in.isReadable()) {
            if (filled == bytes.length) {
                bytes = Arrays.copyOf(
                        bytes, filled < SECOND_PIECE_BYTES ? Math.min(length, SECOND_PIECE_BYTES) : length);
            }
            int count = Math.min(in.readableBytes(), bytes.length - filled);
            in.readBytes(bytes, filled, count);
            filled += count;
        }
        if (filled < length || in.readableBytes() < 2) {
            return null;
        }
        readEnd(in, length);
        byte[] complete = bytes;
        bytes = EMPTY; // The caller owns the array now.
        return complete;
    }

    /** Reads a bulk that has arrived with its CRLF. */
    static byte[] whole(ByteBuf in, int length) {
        byte[] whole = length == 0 ? EMPTY : new byte[length];
        in.readBytes(whole);
        readEnd(in, length);
        return whole;
    }

    private static void readEnd(ByteBuf in, int length) {
        if (in.readShort() != HeaderReader.CRLF) {
            throw new ProtocolError("expected CRLF after a bulk of " + length + " bytes");
        }
    }
}
