package io.raftkv.config;

import io.raftkv.config.units.Sizes;

/**
 * A limit for memory, in percent of the heap or in bytes.
 *
 * <p>Threads: immutable.
 *
 * @param percent 1 to 90 percent of the heap; 0 if the limit is in bytes
 * @param bytes at least 1 MiB; 0 if the limit is in percent
 */
public record MemoryLimit(int percent, long bytes) {
    private static final int MAX_PERCENT = 90;
    static final String ALLOWED = "allowed: 1% to " + MAX_PERCENT + "% of the heap, or a size from 1mb on";

    /** Checks the range. */
    public MemoryLimit {
        boolean isPercent = percent >= 1 && percent <= MAX_PERCENT && bytes == 0;
        if (!isPercent && (percent != 0 || bytes < 1 << 20)) {
            String value =
                    percent == 0 ? bytes + " bytes" : percent + "%" + (bytes == 0 ? "" : " with " + bytes + " bytes");
            throw new IllegalArgumentException(value + " is out of range; " + ALLOWED);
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
        if (text.matches("0*[0-9]{1,9}%")) {
            return percent(Integer.parseInt(text.substring(0, text.length() - 1)));
        }
        long bytes;
        try {
            bytes = Sizes.parse(text);
        } catch (IllegalArgumentException e) {
            throw new SettingType.Refusal(
                    e.getMessage() + "; " + ALLOWED + ", such as 512mb or 2gb", "argument must be a memory value");
        }
        return new MemoryLimit(0, bytes);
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
