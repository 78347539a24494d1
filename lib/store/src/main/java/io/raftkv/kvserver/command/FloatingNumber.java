package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.View;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A number with a fraction, as Redis computes it: with the 80-bit {@code long double} of x86 processors, which has 64 bits of precision.
 * Integer arithmetic makes the results equal on all replicas.
 *
 * <p>Threads: immutable.
 */
public final class FloatingNumber {
    public static final String NO_FLOAT = "ERR value is not a valid float";
    static final String INFINITE_SUM = "ERR increment would produce NaN or Infinity";

    public static final FloatingNumber ZERO = new FloatingNumber(BigInteger.ZERO, 0);
    private static final FloatingNumber INFINITY = new FloatingNumber(BigInteger.ONE, Integer.MAX_VALUE);

    /** Redis refuses longer texts. */
    public static final int MAX_CHARS = 5 * 1024 - 1;

    private static final int PRECISION = 64;
    /** The exponent of the lowest bit of the smallest numbers. */
    private static final int MIN_EXPONENT = -16_445;
    /** All numbers are below 2 to this power. */
    private static final int END_EXPONENT = 16_384;
    /** All numbers are below 10 to this power, and the inverse rounds to zero. */
    private static final int MAX_DECIMAL_EXPONENT = 4_960;

    /** Digits after the point in {@link #bytes}. */
    private static final int FRACTION_DIGITS = 17;

    /** The highest finite number. */
    public static final FloatingNumber MAX =
            new FloatingNumber(BigInteger.ONE.shiftLeft(PRECISION).subtract(BigInteger.ONE), END_EXPONENT - PRECISION);

    private static final BigInteger FRACTION = BigInteger.TEN.pow(FRACTION_DIGITS);

    // Possessive, so that a match takes linear time.
    private static final Pattern DECIMAL =
            Pattern.compile("[+-]?+([0-9]*+)(?:\\.([0-9]*+))?+(?:[eE]([+-]?+[0-9]++))?+");
    private static final Pattern HEXADECIMAL =
            Pattern.compile("[+-]?+0[xX]([0-9a-fA-F]*+)(?:\\.([0-9a-fA-F]*+))?+(?:[pP]([+-]?+[0-9]++))?+");
    private static final Pattern INFINITE = Pattern.compile("[+-]?inf(inity)?", Pattern.CASE_INSENSITIVE);

    /** The number is {@code mantissa * 2^exponent}. */
    private final BigInteger mantissa;

    private final int exponent;

    private FloatingNumber(BigInteger mantissa, int exponent) {
        this.mantissa = mantissa;
        this.exponent = exponent;
    }

    /** Like {@link #parse}, and counts the steps of a command that adds the number to another one. */
    public static FloatingNumber read(View view, byte[] text, String error) throws CommandException {
        view.step(steps(text.length));
        FloatingNumber number = parse(text, error);
        view.step(number.isInfinite() ? 0 : steps(number.exponent / 3)); // Nearly the number of decimal digits.
        return number;
    }

    /** The time for a conversion grows with the square of the digits. */
    private static long steps(long digits) {
        return digits * digits / 4_096;
    }

    /**
     * Parses what the C function {@code strtold} accepts: a decimal or hexadecimal number, or an infinity.
     *
     * @throws CommandException with {@code error} if the text is no number, or if the number is too large or too small
     */
    static FloatingNumber parse(byte[] text, String error) throws CommandException {
        FloatingNumber number = text.length > MAX_CHARS ? null : parse(new String(text, StandardCharsets.ISO_8859_1));
        if (number == null) {
            throw new CommandException(error);
        }
        return number;
    }

    private static @Nullable FloatingNumber parse(String text) {
        Matcher decimal = DECIMAL.matcher(text);
        if (decimal.matches()) {
            return parse(text, decimal, 10);
        }
        Matcher hexadecimal = HEXADECIMAL.matcher(text);
        if (hexadecimal.matches()) {
            return parse(text, hexadecimal, 16);
        }
        return INFINITE.matcher(text).matches() ? text.startsWith("-") ? INFINITY.negate() : INFINITY : null;
    }

    /** @param parts integer, fraction and exponent; missing ones are null or empty */
    private static @Nullable FloatingNumber parse(String text, Matcher parts, int radix) {
        String fraction = parts.group(2) == null ? "" : parts.group(2);
        String digits = parts.group(1) + fraction;
        if (digits.isEmpty()) {
            return null;
        }
        BigInteger value = new BigInteger(digits, radix);
        if (value.signum() == 0) {
            return ZERO;
        }
        int power = parts.group(3) == null ? 0 : power(parts.group(3));
        FloatingNumber number = radix == 10
                ? ofDecimal(value, power - fraction.length())
                : ofBinary(value, power - 4 * fraction.length());
        if (number == null || number.isInfinite() || number.mantissa.signum() == 0) {
            return null;
        }
        return text.startsWith("-") ? new FloatingNumber(number.mantissa.negate(), number.exponent) : number;
    }

    /** Returns an exponent. One that is far out of range is replaced by another one. */
    private static int power(String text) {
        BigInteger power = new BigInteger(text);
        return power.bitLength() < 30 ? power.intValue() : power.signum() << 30;
    }

    private static @Nullable FloatingNumber ofBinary(BigInteger value, int power) {
        int end = value.bitLength() + power;
        return end > END_EXPONENT || end < MIN_EXPONENT ? null : round(value, BigInteger.ONE, power);
    }

    private static @Nullable FloatingNumber ofDecimal(BigInteger value, int power) {
        long digits = value.bitLength() * 30_103L / 100_000; // log10(2) = 0.30103
        if (Math.abs(digits + power) > MAX_DECIMAL_EXPONENT) {
            return null;
        }
        BigInteger factor = BigInteger.TEN.pow(Math.abs(power));
        return power < 0 ? round(value, factor, 0) : round(value.multiply(factor), BigInteger.ONE, 0);
    }

    /** Returns the number nearest to {@code value / divisor * 2^exponent}. The divisor is positive. */
    private static FloatingNumber round(BigInteger value, BigInteger divisor, int exponent) {
        // The quotient has more bits than needed. Its last bit states whether further bits follow.
        int shift = Math.max(0, PRECISION + 2 - value.bitLength() + divisor.bitLength());
        BigInteger[] quotient = value.abs().shiftLeft(shift).divideAndRemainder(divisor);
        BigInteger bits = quotient[0].shiftLeft(1).add(BigInteger.valueOf(quotient[1].signum()));
        int lowest = exponent - shift - 1;
        int dropped = Math.max(0, Math.max(bits.bitLength() - PRECISION, MIN_EXPONENT - lowest));
        BigInteger mantissa = shiftRight(bits, dropped);
        if (mantissa.bitLength() + lowest + dropped > END_EXPONENT) {
            return INFINITY;
        }
        return new FloatingNumber(value.signum() < 0 ? mantissa.negate() : mantissa, lowest + dropped);
    }

    /** Divides a positive number by a power of 2. Rounds to the nearest integer, and to the even one of two. */
    private static BigInteger shiftRight(BigInteger value, int bits) {
        BigInteger result = value.shiftRight(bits);
        boolean isUp = bits > 0 && value.testBit(bits - 1) && (result.testBit(0) || value.getLowestSetBit() < bits - 1);
        return isUp ? result.add(BigInteger.ONE) : result;
    }

    /** Returns whether this is an infinity, of any sign. */
    public boolean isInfinite() {
        return exponent == Integer.MAX_VALUE;
    }

    /** @throws CommandException if the sum is infinite or not defined */
    public FloatingNumber plus(FloatingNumber other) throws CommandException {
        FloatingNumber sum = isInfinite() || other.isInfinite() ? INFINITY : sum(other);
        if (sum.isInfinite()) {
            throw new CommandException(INFINITE_SUM);
        }
        return sum;
    }

    /** Returns the sum of two finite numbers, which may be infinite. */
    public FloatingNumber sum(FloatingNumber other) {
        int lowest = Math.min(exponent, other.exponent);
        BigInteger sum = mantissa.shiftLeft(exponent - lowest).add(other.mantissa.shiftLeft(other.exponent - lowest));
        FloatingNumber rounded = round(sum, BigInteger.ONE, lowest);
        return rounded.isInfinite() && sum.signum() < 0 ? rounded.negate() : rounded;
    }

    public FloatingNumber negate() {
        return new FloatingNumber(mantissa.negate(), exponent);
    }

    public boolean isAbove(FloatingNumber other) {
        if (isInfinite() || other.isInfinite()) {
            return (isInfinite() ? mantissa.signum() : 0) > (other.isInfinite() ? other.mantissa.signum() : 0);
        }
        return sum(other.negate()).mantissa.signum() > 0;
    }

    /** Returns the number as text, rounded to 17 digits after the point. The number must not be infinite. */
    public byte[] bytes() {
        return text().getBytes(StandardCharsets.ISO_8859_1);
    }

    private String text() {
        if (exponent >= 0) {
            return mantissa.shiftLeft(exponent).toString();
        }
        BigInteger scaled = shiftRight(mantissa.abs().multiply(FRACTION), -exponent);
        return new BigDecimal(mantissa.signum() < 0 ? scaled.negate() : scaled, FRACTION_DIGITS)
                .stripTrailingZeros()
                .toPlainString();
    }

    @Override
    public String toString() {
        return isInfinite() ? "infinity" : mantissa + " * 2^" + exponent;
    }
}
