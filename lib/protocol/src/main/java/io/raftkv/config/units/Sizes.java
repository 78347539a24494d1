package io.raftkv.config.units;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and writes numbers of bytes with the units of Redis: {@code 1k} is 1,000 bytes, and {@code 1kb} is 1,024. */
public final class Sizes {
    private static final Pattern TEXT = Pattern.compile("([0-9]{1,18})([kmg]?b?)", Pattern.CASE_INSENSITIVE);

    private Sizes() {}

    /**
     * Returns the bytes of a text such as {@code 4096}, {@code 100m} or {@code 2GB}.
     *
     * @throws IllegalArgumentException if the text has another form, or the result is no {@code long}
     */
    public static long parse(String text) {
        Matcher matcher = TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException("'" + text + "' is not a size");
        }
        long factor =
                switch (matcher.group(2).toLowerCase(Locale.ROOT)) {
                    case "k" -> 1_000;
                    case "kb" -> 1 << 10;
                    case "m" -> 1_000_000;
                    case "mb" -> 1 << 20;
                    case "g" -> 1_000_000_000;
                    case "gb" -> 1 << 30;
                    default -> 1;
                };
        long number = Long.parseLong(matcher.group(1));
        if (number > Long.MAX_VALUE / factor) {
            throw new IllegalArgumentException("'" + text + "' is too large");
        }
        return number * factor;
    }

    /** Returns the exact size in the largest of {@code gb}, {@code mb} and {@code kb} that divides it, or else in bytes. */
    public static String text(long bytes) {
        int steps = bytes == 0 ? 0 : Math.min(3, Long.numberOfTrailingZeros(bytes) / 10);
        return (bytes >> (10 * steps)) + (steps == 0 ? "" : "kmg".charAt(steps - 1) + "b");
    }
}
