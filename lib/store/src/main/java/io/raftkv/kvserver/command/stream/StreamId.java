package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.CommandException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The id of an entry in a stream.
 *
 * @param ms without a sign; usually a time in ms since 1970
 * @param sequence without a sign; distinguishes entries with the same {@code ms}
 */
record StreamId(long ms, long sequence) implements Comparable<StreamId> {
    /** Below the id of any entry. */
    static final StreamId MIN = new StreamId(0, 0);

    static final StreamId MAX = new StreamId(-1, -1);

    private static final String INVALID = "ERR Invalid stream ID specified as stream command argument";
    private static final int MAX_CHARS = 127;

    /**
     * Reads {@code ms} or {@code ms-sequence}.
     *
     * @param missing the sequence if the text has none
     */
    static StreamId parse(byte[] text, long missing) throws CommandException {
        if (text.length > MAX_CHARS) {
            throw new CommandException(INVALID);
        }
        int dash = dash(text);
        long ms = number(text, 0, dash);
        return new StreamId(ms, dash == text.length ? missing : number(text, dash + 1, text.length));
    }

    /** Reads the first id of a range: inclusive, exclusive after a {@code (}, or {@code -}. */
    static StreamId parseFirst(byte[] text) throws CommandException {
        if (!isExclusive(text)) {
            return parseBound(text, 0);
        }
        StreamId before = parse(Arrays.copyOfRange(text, 1, text.length), 0);
        if (before.equals(MAX)) {
            throw new CommandException("ERR invalid start ID for the interval");
        }
        return before.next();
    }

    /** Reads the last id of a range: inclusive, exclusive after a {@code (}, or {@code +}. */
    static StreamId parseLast(byte[] text) throws CommandException {
        if (!isExclusive(text)) {
            return parseBound(text, -1);
        }
        StreamId after = parse(Arrays.copyOfRange(text, 1, text.length), -1);
        if (after.equals(MIN)) {
            throw new CommandException("ERR invalid end ID for the interval");
        }
        return after.previous();
    }

    private static boolean isExclusive(byte[] text) {
        return text.length > 1 && text[0] == '(';
    }

    /** Reads an id, {@code -} for the lowest one, or {@code +} for the highest one. */
    static StreamId parseBound(byte[] text, long missing) throws CommandException {
        if (text.length == 1 && (text[0] == '-' || text[0] == '+')) {
            return text[0] == '-' ? MIN : MAX;
        }
        return parse(text, missing);
    }

    /** Returns the index of the first dash, or the length of the text. */
    static int dash(byte[] text) {
        int dash = 0;
        while (dash < text.length && text[dash] != '-') {
            dash++;
        }
        return dash;
    }

    /** Reads digits. As in Redis, blanks, a plus and zeros may stand before them. */
    private static long number(byte[] text, int from, int to) throws CommandException {
        int at = from;
        while (at < to && (text[at] == ' ' || text[at] >= '\t' && text[at] <= '\r')) {
            at++;
        }
        at += at < to && text[at] == '+' ? 1 : 0;
        if (at == to) {
            throw new CommandException(INVALID);
        }
        long number = 0;
        for (; at < to; at++) {
            int digit = text[at] - '0';
            boolean overflows = number >>> 60 != 0 // Saves a division for most numbers.
                    && Long.compareUnsigned(number, Long.divideUnsigned(-1 - digit, 10)) > 0;
            if (digit < 0 || digit > 9 || overflows) {
                throw new CommandException(INVALID);
            }
            number = 10 * number + digit;
        }
        return number;
    }

    StreamId next() {
        return sequence == -1 ? new StreamId(ms + 1, 0) : new StreamId(ms, sequence + 1);
    }

    StreamId previous() {
        return sequence == 0 ? new StreamId(ms - 1, -1) : new StreamId(ms, sequence - 1);
    }

    boolean isAfter(StreamId other) {
        return compareTo(other) > 0;
    }

    @Override
    public int compareTo(StreamId other) {
        int order = Long.compareUnsigned(ms, other.ms);
        return order != 0 ? order : Long.compareUnsigned(sequence, other.sequence);
    }

    byte[] bytes() {
        return toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public String toString() {
        return Long.toUnsignedString(ms) + "-" + Long.toUnsignedString(sequence);
    }
}
