package io.raftkv.resp;

import io.netty.buffer.ByteBuf;

/** Reads lines, and numbers at their start. Used by both decoders. Threads: any; no state. */
final class HeaderReader {
    /** Returned if the line is not complete yet. The reader index is unchanged then. */
    static final long INCOMPLETE = Long.MIN_VALUE;

    /** The end of a line, as a big-endian number. */
    static final int CRLF = '\r' << Byte.SIZE | '\n';

    // Room for 20 digits, a sign and leading zeros. Longer numbers are refused, because the decoder would otherwise
    // wait for their end forever.
    private static final int MAX_NUMBER_BYTES = 32;

    private HeaderReader() {}

    /**
     * Reads {@code [+-]digits CRLF}.
     *
     * @param errorText message of the {@link ProtocolError} for anything else
     */
    static long number(ByteBuf in, String errorText) {
        // Each call of a buffer has its checks. Most numbers have one or two digits, and need only one call.
        int start = in.readerIndex();
        int four = in.writerIndex() - start < Integer.BYTES ? 0 : in.getInt(start);
        int first = (four >>> 24) - '0';
        int second = (four >>> 16 & 0xff) - '0';
        if (isDigit(first) && (four >>> 8 & 0xffff) == CRLF) {
            in.readerIndex(start + 3);
            return first;
        } else if (isDigit(first) && isDigit(second) && (four & 0xffff) == CRLF) {
            in.readerIndex(start + 4);
            return 10L * first + second;
        }
        return anyNumber(in, errorText);
    }

    private static boolean isDigit(int value) {
        return value >= 0 && value <= 9;
    }

    private static long anyNumber(ByteBuf in, String errorText) {
        int start = in.readerIndex();
        int available = in.writerIndex();
        int end = Math.min(available, start + MAX_NUMBER_BYTES);
        int at = start;
        byte sign = at < end ? in.getByte(at) : 0;
        if (sign == '-' || sign == '+') {
            at++;
        }
        int firstDigit = at;
        long value = 0; // Negative, because the range of negative numbers is larger by one.
        byte next = 0;
        while (at < end && (next = in.getByte(at)) >= '0' && next <= '9') {
            int digit = next - '0';
            if (value < Long.MIN_VALUE / 10 || value * 10 < Long.MIN_VALUE + digit) {
                throw new ProtocolError(errorText);
            }
            value = value * 10 - digit;
            at++;
        }
        if (at == available || next == '\r' && at + 1 == available) {
            return INCOMPLETE;
        }
        // Long.MIN_VALUE is refused too: it means INCOMPLETE, and no header needs it.
        boolean isNumber = at > firstDigit && at < end && value != Long.MIN_VALUE;
        if (!isNumber || next != '\r' || in.getByte(at + 1) != '\n') {
            throw new ProtocolError(errorText);
        }
        in.readerIndex(at + 2);
        return sign == '-' ? value : -value;
    }

    /** Returns the length of the line at the reader index without its CRLF, or -1 if the line is not complete yet. */
    static int lineLength(ByteBuf in, int maxBytes) {
        int start = in.readerIndex();
        int end = in.indexOf(start, Math.min(in.writerIndex(), start + maxBytes + 2), (byte) '\n');
        if (end < 0) {
            if (in.readableBytes() > maxBytes + 1) {
                throw new ProtocolError("too long line");
            }
            return -1;
        }
        if (end == start || in.getByte(end - 1) != '\r') {
            throw new ProtocolError("expected CRLF at the end of a line");
        }
        return end - 1 - start;
    }
}
