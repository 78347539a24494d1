package io.raftkv.kvserver.command.stream;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Reads what a {@link RowWriter} has written.
 *
 * <p>Threads: one.
 */
public final class RowReader {
    private final byte[] bytes;
    private int at;

    public RowReader(byte[] bytes) {
        this(bytes, 0);
    }

    /** @param from the index of the first byte to read */
    RowReader(byte[] bytes, int from) {
        this.bytes = bytes;
        this.at = from;
    }

    public long number() {
        int first = bytes[at++] & 0xff;
        if (first <= RowWriter.MAX_SHORT) {
            return first;
        }
        long number = 0;
        for (int count = first - RowWriter.MAX_SHORT; count > 0; count--) {
            number = number << Byte.SIZE | bytes[at++] & 0xff;
        }
        return number;
    }

    StreamId id() {
        long ms = number();
        return new StreamId(ms, number());
    }

    public byte[] text() {
        int length = (int) number();
        at += length;
        return Arrays.copyOfRange(bytes, at - length, at);
    }

    /** Reads all texts that follow. */
    public List<byte[]> texts() {
        List<byte[]> texts = new ArrayList<>();
        while (at < bytes.length) {
            texts.add(text());
        }
        return texts;
    }

    /** Skips all texts that follow. Returns their length, with {@code overhead} for each. */
    long skipTexts(int overhead) {
        long sum = 0;
        while (at < bytes.length) {
            int length = (int) number();
            at += length;
            sum += overhead + length;
        }
        return sum;
    }

    /** Reads a number that rows of earlier feature levels do not have. */
    long numberOr(long absent) {
        return at < bytes.length ? number() : absent;
    }

    /** Returns the bytes that were not read yet. */
    byte[] rest() {
        return Arrays.copyOfRange(bytes, at, bytes.length);
    }
}
