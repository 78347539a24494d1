package io.raftkv.transfer.text;

import java.util.Locale;

/**
 * Formats numbers for people, with two or three digits and a unit.
 *
 * <p>Threads: any; no state.
 */
public final class Units {
    private static final String[] PREFIXES = {"", "k", "M", "G", "T"};

    private Units() {}

    /** Returns such as {@code 2.8 GB}. */
    public static String bytes(double bytes) {
        return scaled(bytes, " ", "B");
    }

    /** Returns such as {@code 950} or {@code 12k}. */
    public static String count(double count) {
        return scaled(count, "", "");
    }

    private static String scaled(double value, String blank, String unit) {
        double rest = value;
        int prefix = 0;
        while (rest >= 999.5 && prefix < PREFIXES.length - 1) {
            rest /= 1_000;
            prefix++;
        }
        return digits(rest, prefix > 0) + blank + PREFIXES[prefix] + unit;
    }

    private static String digits(double value, boolean isScaled) {
        return String.format(Locale.ROOT, isScaled && value < 9.95 ? "%.1f" : "%.0f", value);
    }

    /** Returns a duration of a request, such as {@code 350 µs} or {@code 1.2 ms}; "-" for 0. */
    public static String latency(double seconds) {
        if (seconds == 0) {
            return "-";
        }
        return seconds < 0.9995e-3
                ? digits(seconds * 1e6, false) + " µs"
                : seconds < 0.9995 ? digits(seconds * 1e3, true) + " ms" : digits(seconds, true) + " s";
    }

    /** Returns the age of something, such as {@code 45s}, {@code 12m} or {@code 3d 4h}. */
    public static String age(double seconds) {
        long whole = Math.max(0, Math.round(seconds));
        if (whole < 60) {
            return whole + "s";
        } else if (whole < 3_600) {
            return whole / 60 + "m";
        } else if (whole < 86_400) {
            return whole / 3_600 + "h " + whole % 3_600 / 60 + "m";
        }
        return whole / 86_400 + "d " + whole % 86_400 / 3_600 + "h";
    }

    /** Returns such as {@code 31%}. */
    public static String percent(double part) {
        return Math.round(100 * part) + "%";
    }
}
