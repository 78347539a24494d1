package io.raftkv.lua;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes numbers as strtod and printf of the C library do. {@code Double.toString} differs between Java versions.
 *
 * <p>Threads: all.
 */
final class Numbers {
    /** Longer texts are no numbers. */
    private static final int MAX_LENGTH = 2000;
    /** Exact powers of ten. */
    private static final double[] POWERS = new double[23];

    static {
        double power = 1;
        for (int i = 0; i < POWERS.length; i++) {
            POWERS[i] = power;
            power *= 10;
        }
    }

    private static final String[] WORDS = {"infinity", "inf", "nan"};
    private static final Predicate<String> IS_EXPONENT =
            java.util.regex.Pattern.compile("[+-]?[0-9]{1,9}").asMatchPredicate();

    static final int MAX_FORMAT_STEPS = 2000;
    private static final int FORMAT_STEPS = 50;
    /** Binary exponents for which {@link #leadingDigits} works. */
    private static final int SMALL_EXPONENT = 25;

    private Numbers() {}

    /** Returns a number as {@code tostring} shows it ("%.14g"). */
    static String format(double value) {
        long whole = (long) value;
        if (whole == value && Math.abs(value) < 1e14 && (whole != 0 || 1 / value > 0)) {
            return Long.toString(whole);
        }
        return general(value, 14, false);
    }

    /** Formats as "%.{precision}g". With {@code alternative}, zeros at the end remain ("%#g"). */
    static String general(double value, int precision, boolean alternative) {
        if (Double.isNaN(value) || Double.isInfinite(value)) {
            return special(value);
        }
        int digits = Math.max(precision, 1);
        String sign = negative(value) ? "-" : "";
        if (value == 0) {
            return sign + (alternative ? "0." + "0".repeat(digits - 1) : "0");
        }
        if (!alternative && value == (long) value && Math.abs(value) < POWERS[Math.min(digits, 18)]) {
            return Long.toString((long) value);
        }
        int exponent = exponent(Math.abs(value));
        long leading = digits <= 14 ? leadingDigits(Math.abs(value), exponent, digits) : 0;
        StringBuilder text;
        if (leading != 0) {
            text = new StringBuilder(Long.toString(leading));
        } else {
            BigDecimal rounded = new BigDecimal(Math.abs(value)).round(new MathContext(digits, RoundingMode.HALF_EVEN));
            text = new StringBuilder(rounded.unscaledValue().toString());
            exponent = text.length() - 1 - rounded.scale();
        }
        while (text.length() < digits) {
            text.append('0');
        }
        text.setLength(digits);
        boolean scientific = exponent < -4 || exponent >= digits;
        if (!scientific && exponent < 0) {
            text.insert(0, "0".repeat(-exponent));
        }
        int point = scientific ? 1 : Math.max(exponent, 0) + 1;
        if (point < text.length() || alternative) {
            text.insert(point, '.');
            if (!alternative) {
                trim(text);
            }
        }
        return sign + text + (scientific ? exponent(exponent) : "");
    }

    /** Returns an estimate of the decimal exponent, which can be wrong near a power of ten. */
    private static int exponent(double size) {
        int exponent = 0;
        if (size >= 1) {
            while (exponent < POWERS.length - 1 && size >= POWERS[exponent + 1]) {
                exponent++;
            }
            return exponent;
        }
        while (exponent < POWERS.length - 1 && size * POWERS[exponent] < 1) {
            exponent++;
        }
        return -exponent;
    }

    /** Returns the first digits, rounded, or 0 if a calculation with doubles is not precise enough. */
    private static long leadingDigits(double size, int exponent, int digits) {
        int shift = digits - 1 - exponent;
        if (Math.abs(shift) >= POWERS.length) {
            return 0;
        }
        double scaled = shift >= 0 ? size * POWERS[shift] : size / POWERS[-shift];
        // The error of the product is below 0.01, because it has at most 14 digits.
        boolean clear = Math.abs(scaled - Math.floor(scaled) - 0.5) > 0.02;
        long rounded = (long) Math.rint(scaled);
        return clear && rounded >= POWERS[digits - 1] && rounded < POWERS[digits] ? rounded : 0;
    }

    /** Returns the steps for {@link #format}. The exact value of a fraction has as many digits as its exponent says. */
    static int formatSteps(double value) {
        return value == (long) value && Math.abs(value) < 1e14 ? 2 : exactSteps(value);
    }

    /** Returns the steps for a conversion that begins with all digits of a number. */
    static int exactSteps(double value) {
        return 20 + (value == 0 ? 0 : Math.abs(Math.getExponent(value)) / 4);
    }

    /** Returns the steps for {@link #parse}. */
    static int parseSteps(byte[] text, int from, int to) {
        int length = to - from;
        return smallInteger(text, from, to) != null ? 2 : 8 + Math.min(length, MAX_LENGTH) + (length >> 4);
    }

    /** Returns the steps for {@link #format} at fixed prices. */
    static int fixedFormatSteps(double value) {
        if (value == (long) value) {
            return 1;
        }
        return Math.abs(Math.getExponent(value)) <= SMALL_EXPONENT ? FORMAT_STEPS : MAX_FORMAT_STEPS;
    }

    /** Returns the steps for {@link #parse} of a text with this length at fixed prices. */
    static int fixedParseSteps(int length) {
        return length <= 15 ? 2 : 16 * Math.min(length, MAX_LENGTH) + (length >> 4);
    }

    private static void trim(StringBuilder text) {
        int end = text.length();
        while (text.charAt(end - 1) == '0') {
            end--;
        }
        text.setLength(text.charAt(end - 1) == '.' ? end - 1 : end);
    }

    /** Formats as "%.{precision}e". */
    static String scientific(double value, int precision, boolean alternative) {
        if (Double.isNaN(value) || Double.isInfinite(value)) {
            return special(value);
        }
        String sign = negative(value) ? "-" : "";
        String text;
        int exponent = 0;
        if (value == 0) {
            text = "0".repeat(precision + 1);
        } else {
            BigDecimal rounded =
                    new BigDecimal(Math.abs(value)).round(new MathContext(precision + 1, RoundingMode.HALF_EVEN));
            text = rounded.unscaledValue().toString();
            exponent = text.length() - 1 - rounded.scale();
            text = text.length() > precision
                    ? text.substring(0, precision + 1)
                    : text + "0".repeat(precision + 1 - text.length());
        }
        String point = precision > 0 || alternative ? "." : "";
        return sign + text.charAt(0) + point + text.substring(1) + exponent(exponent);
    }

    private static String exponent(int exponent) {
        int size = Math.abs(exponent);
        return (exponent < 0 ? "e-" : "e+") + (size < 10 ? "0" : "") + size;
    }

    /** Formats as "%.{precision}f". */
    static String fixed(double value, int precision, boolean alternative) {
        if (Double.isNaN(value) || Double.isInfinite(value)) {
            return special(value);
        }
        String text = new BigDecimal(Math.abs(value))
                .setScale(precision, RoundingMode.HALF_EVEN)
                .toPlainString();
        return (negative(value) ? "-" : "") + text + (alternative && precision == 0 ? "." : "");
    }

    private static boolean negative(double value) {
        return value < 0 || (value == 0 && 1 / value < 0);
    }

    /** All NaN are "-nan", which is 0/0 in Redis on x86. The sign of a NaN depends on the processor. */
    private static String special(double value) {
        if (Double.isNaN(value)) {
            return "-nan";
        }
        return value > 0 ? "inf" : "-inf";
    }

    /** Returns the bits of a number in IEEE 754. All NaN have the same bits. */
    static long bits(double value) {
        return Double.isNaN(value) ? 0xfff8L << 48 : Double.doubleToRawLongBits(value);
    }

    /** Returns the number that a text contains with only space around it, or null. */
    static @Nullable Double parse(byte[] text, int from, int to) {
        int start = from;
        int end = to;
        while (start < end && space(text[start])) {
            start++;
        }
        while (end > start && space(text[end - 1])) {
            end--;
        }
        if (start == end) {
            return null;
        }
        Double whole = smallInteger(text, start, end);
        if (whole != null) {
            return whole;
        }
        boolean minus = text[start] == '-';
        if (minus || text[start] == '+') {
            start++;
        }
        String word = new String(text, start, Math.min(end - start, MAX_LENGTH), StandardCharsets.ISO_8859_1);
        Double size = end - start > MAX_LENGTH ? null : unsigned(word);
        return size == null ? null : (Double) (minus ? -size : size);
    }

    /** Returns the end of the longest number that begins here, as strtod does, or the start if there is none. */
    static int end(byte[] text, int start) {
        int p = start;
        if (p < text.length && (text[p] == '-' || text[p] == '+')) {
            p++;
        }
        for (String word : WORDS) {
            if (hasWord(text, p, word)) {
                return p + word.length();
            }
        }
        boolean hexadecimal = p + 2 < text.length && text[p] == '0' && (text[p + 1] | 0x20) == 'x';
        int base = hexadecimal ? 16 : 10;
        int from = hexadecimal ? p + 2 : p;
        int end = digits(text, from, base);
        int count = end - from;
        if (end < text.length && text[end] == '.') {
            int fraction = digits(text, end + 1, base);
            count += fraction - end - 1;
            end = count == 0 ? end : fraction;
        }
        if (count == 0) {
            return hexadecimal ? p + 1 : start;
        }
        if (end < text.length && (text[end] | 0x20) == (hexadecimal ? 'p' : 'e')) {
            int exponent = end + 1;
            if (exponent < text.length && (text[exponent] == '-' || text[exponent] == '+')) {
                exponent++;
            }
            int after = digits(text, exponent, 10);
            return after > exponent ? after : end;
        }
        return end;
    }

    private static boolean hasWord(byte[] text, int from, String word) {
        int same = 0;
        while (same < word.length() && from + same < text.length && (text[from + same] | 0x20) == word.charAt(same)) {
            same++;
        }
        return same == word.length();
    }

    private static int digits(byte[] text, int from, int base) {
        int i = from;
        while (i < text.length && text[i] >= 0 && Character.digit(text[i], base) >= 0) {
            i++;
        }
        return i;
    }

    /** Returns the whole number with digits of a base, as strtoul does, or null. */
    static @Nullable Double parseUnsigned(byte[] text, int base) {
        String word = new String(text, StandardCharsets.ISO_8859_1);
        int start = 0;
        while (start < text.length && space(text[start])) {
            start++;
        }
        int end = text.length;
        while (end > start && space(text[end - 1])) {
            end--;
        }
        boolean minus = start < end && text[start] == '-';
        if (start < end && (minus || text[start] == '+')) {
            start++;
        }
        if (base == 16 && end - start > 2 && word.regionMatches(true, start, "0x", 0, 2)) {
            start += 2;
        }
        long value = 0;
        boolean overflow = false;
        for (int i = start; i < end; i++) {
            int digit = text[i] < 0 ? -1 : Character.digit(text[i], base);
            if (digit < 0) {
                return null;
            }
            overflow |= Long.compareUnsigned(value, Long.divideUnsigned(-1L - digit, base)) > 0;
            value = value * base + digit;
        }
        if (start >= end) {
            return null;
        }
        return unsigned(overflow ? -1L : minus ? -value : value);
    }

    /** Returns an unsigned number of 64 bits as a double. */
    static double unsigned(long value) {
        return value >= 0 ? value : (double) (value >>> 1 | value & 1) * 2;
    }

    private static boolean space(byte c) {
        return c == ' ' || (c >= 9 && c <= 13);
    }

    private static @Nullable Double smallInteger(byte[] text, int start, int end) {
        if (end - start > 15) {
            return null;
        }
        long number = 0;
        for (int i = start; i < end; i++) {
            int digit = text[i] - '0';
            if (digit < 0 || digit > 9) {
                return null;
            }
            number = 10 * number + digit;
        }
        return (double) number;
    }

    private static @Nullable Double unsigned(String word) {
        String lower = word.toLowerCase(Locale.ROOT);
        if (lower.startsWith("0x")) {
            return hexadecimal(lower.substring(2));
        }
        if (lower.equals("inf") || lower.equals("infinity")) {
            return Double.POSITIVE_INFINITY;
        }
        if (lower.equals("nan")) {
            return Double.NaN;
        }
        int i = digits(lower, 0);
        int count = i;
        if (i < lower.length() && lower.charAt(i) == '.') {
            int fraction = digits(lower, i + 1);
            count += fraction - i - 1;
            i = fraction;
        }
        if (count == 0) {
            return null;
        }
        if (i < lower.length() && lower.charAt(i) == 'e') {
            i++;
            if (i < lower.length() && (lower.charAt(i) == '+' || lower.charAt(i) == '-')) {
                i++;
            }
            int exponent = digits(lower, i);
            i = exponent == i ? -1 : exponent;
        }
        return i == lower.length() ? (Double) Double.parseDouble(lower) : null;
    }

    private static int digits(String text, int from) {
        int i = from;
        while (i < text.length() && text.charAt(i) >= '0' && text.charAt(i) <= '9') {
            i++;
        }
        return i;
    }

    /** Reads the part after "0x", for example "1f" or "1.8p3". */
    private static @Nullable Double hexadecimal(String text) {
        int exponentAt = text.indexOf('p');
        String mantissa = exponentAt < 0 ? text : text.substring(0, exponentAt);
        int point = mantissa.indexOf('.');
        String digits = point < 0 ? mantissa : mantissa.substring(0, point) + mantissa.substring(point + 1);
        for (int i = 0; i < digits.length(); i++) {
            if (Character.digit(digits.charAt(i), 16) < 0 || digits.charAt(i) > 'f') {
                return null;
            }
        }
        if (digits.isEmpty()) {
            return null;
        }
        if (exponentAt < 0 && point < 0) {
            return new BigInteger(digits, 16).doubleValue();
        }
        String exponent = exponentAt < 0 ? "0" : text.substring(exponentAt + 1);
        if (!IS_EXPONENT.test(exponent)) {
            return null;
        }
        return Double.parseDouble("0x" + mantissa + "p" + exponent);
    }
}
