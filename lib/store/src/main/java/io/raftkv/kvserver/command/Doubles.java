package io.raftkv.kvserver.command;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Numbers of 64 bits with a fraction, as the C function {@code strtod} reads them from text. */
public final class Doubles {
    private static final Pattern BLANKS = Pattern.compile("^\\s++");
    // Possessive, so that a match takes linear time.
    private static final Pattern DECIMAL =
            Pattern.compile("[+-]?+(?:[0-9]++(?:\\.[0-9]*+)?+|\\.[0-9]++)(?:[eE][+-]?+[0-9]++)?+");
    private static final Pattern HEXADECIMAL =
            Pattern.compile("[+-]?+0[xX](?:[0-9a-fA-F]++(?:\\.[0-9a-fA-F]*+)?+|\\.[0-9a-fA-F]++)([pP][+-]?+[0-9]++)?+");
    private static final Pattern INFINITE = Pattern.compile("[+-]?inf(?:inity)?", Pattern.CASE_INSENSITIVE);
    private static final Pattern ZERO = Pattern.compile("[+-]?+(?:0[xX])?+[0.]*+(?:[eEpP].*+)?+");

    /** The powers of 10 that a {@code double} contains exactly. */
    private static final double[] TENS = new double[23];

    /** Integers below are exact. */
    private static final long MAX_EXACT = 1L << 53;

    static {
        long power = 1;
        for (int i = 0; i < TENS.length; i++) {
            TENS[i] = i < 19 ? power : TENS[i - 1] * 10;
            power *= 10;
        }
    }

    private Doubles() {}

    /** Returns the number, or NaN if the text is no number or the number is out of range. */
    public static double parse(byte[] text) {
        double simple = parseSimple(text);
        if (!Double.isNaN(simple)) {
            return simple;
        }
        String number = withoutBlanks(text);
        double value = parse(number);
        boolean isInRange = value == 0
                ? ZERO.matcher(number).matches()
                : !Double.isInfinite(value) || INFINITE.matcher(number).matches();
        return isInRange ? value : Double.NaN;
    }

    /** Returns an argument that must be a number. Redis accepts no blanks there. */
    public static double parse(byte[] text, String error) throws CommandException {
        double value = text.length == 0 || text[0] <= ' ' ? Double.NaN : parse(text);
        if (Double.isNaN(value)) {
            throw new CommandException(error);
        }
        return value;
    }

    /** Returns the end of a range, as {@code strtod} reads it: an empty text is 0, and a number out of range is rounded. */
    public static double parseBound(byte[] text, String error) throws CommandException {
        double value = text.length == 0 ? 0 : parseSimple(text);
        value = Double.isNaN(value) ? parse(withoutBlanks(text)) : value;
        if (Double.isNaN(value)) {
            throw new CommandException(error);
        }
        return value;
    }

    /** Returns a decimal number whose digits are an exact integer, so that one division rounds it correctly. Returns NaN for all other texts. */
    private static double parseSimple(byte[] text) {
        boolean isNegative = text.length > 0 && text[0] == '-';
        long digits = 0;
        int count = 0;
        int point = -1;
        for (int i = isNegative ? 1 : 0; i < text.length; i++) {
            int digit = text[i] - '0';
            if (digit >= 0 && digit <= 9 && digits < MAX_EXACT / 10 - 1) {
                digits = 10 * digits + digit;
                count++;
            } else if (text[i] == '.' && point < 0) {
                point = count;
            } else {
                return Double.NaN;
            }
        }
        int fraction = point < 0 ? 0 : count - point;
        if (count == 0 || fraction >= TENS.length) {
            return Double.NaN;
        }
        double value = digits / TENS[fraction];
        return isNegative ? -value : value;
    }

    private static String withoutBlanks(byte[] text) {
        return BLANKS.matcher(new String(text, StandardCharsets.ISO_8859_1)).replaceFirst("");
    }

    private static double parse(String number) {
        Matcher hexadecimal = HEXADECIMAL.matcher(number);
        if (hexadecimal.matches()) {
            return Double.parseDouble(hexadecimal.group(1) == null ? number + "p0" : number);
        } else if (DECIMAL.matcher(number).matches()) {
            return Double.parseDouble(number);
        }
        double infinity = number.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        return INFINITE.matcher(number).matches() ? infinity : Double.NaN;
    }
}
