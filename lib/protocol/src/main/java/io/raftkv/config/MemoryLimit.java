package io.raftkv.config;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A limit for memory, in percent of the heap or in bytes.
 *
 * <p>Threads: immutable.
 *
 * @param percent 1 to 90 percent of the heap; 0 if the limit is in bytes
 * @param bytes at least 1 MiB; 0 if the limit is in percent
 */
public record MemoryLimit(int percent, long bytes) {
    private static final Pattern TEXT = Pattern.compile("([0-9]{1,15})(%|kb|mb|gb|)");
    private static final int MAX_PERCENT = 90;
    static final String ALLOWED = "allowed: 1% to " + MAX_PERCENT
            + "% of the heap, or a number of bytes from 1mb on, with the unit kb, mb, gb or none";

    /** Checks the range. */
    public MemoryLimit {
        boolean isPercent = percent >= 1 && percent <= MAX_PERCENT && bytes == 0;
        if (!isPercent && (percent != 0 || bytes < 1 << 20)) {
            throw new IllegalArgumentException(percent + "% and " + bytes + " bytes; " + ALLOWED);
        }
    }

    /** Returns a limit in percent of the heap. */
    public static MemoryLimit percent(int percent) {
        return new MemoryLimit(percent, 0);
    }

    /**
     * Reads a text such as {@code 70%}, {@code 2gb} or {@code 500000000}.
     *
     * @throws IllegalArgumentException if the text has another form; the message lists the allowed forms
     */
    public static MemoryLimit parse(String text) {
        Matcher matcher = TEXT.matcher(text.toLowerCase(Locale.ROOT));
        if (!matcher.matches()) {
            throw new IllegalArgumentException("'" + text + "' is not an amount of memory; " + ALLOWED);
        }
        long number = Long.parseLong(matcher.group(1));
        try {
            return switch (matcher.group(2)) {
                case "%" -> new MemoryLimit(Math.toIntExact(number), 0);
                case "kb" -> new MemoryLimit(0, Math.multiplyExact(number, 1L << 10));
                case "mb" -> new MemoryLimit(0, Math.multiplyExact(number, 1L << 20));
                case "gb" -> new MemoryLimit(0, Math.multiplyExact(number, 1L << 30));
                default -> new MemoryLimit(0, number);
            };
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("'" + text + "' is too large; " + ALLOWED, e);
        }
    }

    /** Returns the limit in bytes for a heap of {@code heapBytes}, at most 90 percent of the heap. */
    public long of(long heapBytes) {
        return Math.min(percent > 0 ? heapBytes / 100 * percent : bytes, heapBytes / 100 * MAX_PERCENT);
    }

    /** Returns the text that {@link #parse} reads. */
    @Override
    public String toString() {
        return percent > 0 ? percent + "%" : Long.toString(bytes);
    }
}
