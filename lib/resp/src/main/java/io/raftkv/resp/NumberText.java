package io.raftkv.resp;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;

/**
 * Writes numbers with a fraction as Redis does, which uses {@link ShortDigits} and the formats of C. The result of {@link Double#toString} has other digits, and
 * differs between versions of Java.
 *
 * <p>Threads: any.
 */
public final class NumberText {
    /** Enough digits to read the same number again. */
    private static final int DIGITS = 17;

    private static final MathContext ROUNDED = new MathContext(DIGITS, RoundingMode.HALF_EVEN);
    /** Above all numbers with {@link #DIGITS} digits. */
    private static final long END = 100_000_000_000_000_000L;

    /** The powers of 5 that fit into 63 bits. */
    private static final long[] FIVES = new long[28];

    static {
        FIVES[0] = 1;
        for (int i = 1; i < FIVES.length; i++) {
            FIVES[i] = 5 * FIVES[i - 1];
        }
    }

    private NumberText() {}

    /** Returns a number with as few digits as Redis writes in a reply. */
    public static String shortest(double value) {
        if (!Double.isFinite(value) || value == 0) {
            return of(value);
        } else if (value == (long) value && Math.abs(value) <= 0x1p62) {
            return Long.toString((long) value);
        }
        ShortDigits number = ShortDigits.of(Math.abs(value));
        String digits = Long.toString(number.digits());
        int last = number.exponent();
        int first = last + digits.length() - 1;
        String sign = value < 0 ? "-" : "";
        if (last >= 0 ? last < 8 : last > -7 || Math.abs(first) < 4) {
            return sign + plain(digits, last);
        }
        return sign
                + digits.charAt(0)
                + (digits.length() > 1 ? "." : "")
                + digits.substring(1)
                + (first < 0 ? "e" : "e+")
                + first;
    }

    /** Returns {@code digits * 10^exponent} without an exponent. */
    private static String plain(String digits, int exponent) {
        int point = digits.length() + exponent;
        if (exponent >= 0) {
            return digits + "0".repeat(exponent);
        } else if (point <= 0) {
            return "0." + "0".repeat(-point) + digits;
        }
        return digits.substring(0, point) + '.' + digits.substring(point);
    }

    /** Returns a number with up to 17 digits, as the format {@code %.17g} of C. */
    public static String of(double value) {
        if (Double.isNaN(value)) {
            return "nan";
        } else if (Double.isInfinite(value)) {
            return value > 0 ? "inf" : "-inf";
        } else if (value == (long) value && Math.abs(value) < END) {
            return value == 0 && isNegative(value) ? "-0" : Long.toString((long) value);
        }
        double absolute = Math.abs(value);
        int exponent = (int) Math.floor(Math.log10(absolute) - 1e-9); // Too low by 1 for a power of 10.
        long digits;
        if (exponent >= -10 && absolute < END) {
            digits = scaled(absolute, DIGITS - 1 - exponent);
            if (digits >= END) {
                exponent++;
                digits = scaled(absolute, DIGITS - 1 - exponent);
            }
        } else {
            BigDecimal rounded = new BigDecimal(absolute).round(ROUNDED);
            exponent = rounded.precision() - rounded.scale() - 1;
            digits = rounded.movePointRight(DIGITS - 1 - exponent).longValueExact();
        }
        return text(isNegative(value), digits, exponent);
    }

    private static boolean isNegative(double value) {
        return Double.doubleToRawLongBits(value) < 0;
    }

    /**
     * Returns {@code value * 10^power}, rounded to an integer, and to the even one of two.
     *
     * @param value positive, with a fraction
     * @param power such that the result has at most about 17 digits, and the product loses fewer than 64 bits
     */
    private static long scaled(double value, int power) {
        long bits = Double.doubleToRawLongBits(value);
        long mantissa = bits & (1L << 52) - 1 | 1L << 52;
        int shift = 1_075 - (int) (bits >>> 52) - power; // value * 10^power = mantissa * 5^power / 2^shift
        long low = mantissa * FIVES[power];
        if (shift == 0) {
            return low;
        }
        long integer = Math.multiplyHigh(mantissa, FIVES[power]) << Long.SIZE - shift | low >>> shift;
        long rest = low << Long.SIZE - shift; // Its highest bit stands for a half.
        return rest < 0 && (rest != Long.MIN_VALUE || (integer & 1) == 1) ? integer + 1 : integer;
    }

    /** @param digits 17 digits, of which the first one stands for a multiple of {@code 10^exponent} */
    private static String text(boolean isNegative, long digits, int exponent) {
        String all = Long.toString(digits);
        int end = all.length();
        while (end > 1 && all.charAt(end - 1) == '0') {
            end--;
        }
        StringBuilder text = new StringBuilder(2 * DIGITS).append(isNegative ? "-" : "");
        if (exponent < -4 || exponent >= DIGITS) {
            int size = Math.abs(exponent);
            text.append(all, 0, 1)
                    .append(end > 1 ? "." : "")
                    .append(all, 1, end)
                    .append(exponent < 0 ? "e-" : "e+")
                    .append(size < 10 ? "0" : "")
                    .append(size);
        } else if (exponent < 0) {
            text.append("0.").append("0".repeat(-1 - exponent)).append(all, 0, end);
        } else {
            text.append(all, 0, exponent + 1)
                    .append(end > exponent + 1 ? "." : "")
                    .append(all, exponent + 1, Math.max(end, exponent + 1));
        }
        return text.toString();
    }

    /** Returns a number with this many digits behind the point, as the format {@code %.Nf} of C. */
    public static String fixed(double value, int fractionDigits) {
        if (!Double.isFinite(value)) {
            return of(value);
        }
        double absolute = Math.abs(value);
        boolean fitsLong = absolute >= 0.001 && absolute < 1e9 && fractionDigits <= 8;
        String text = fitsLong
                ? plain(Long.toString(scaled(absolute, fractionDigits)), -fractionDigits)
                : new BigDecimal(absolute)
                        .setScale(fractionDigits, RoundingMode.HALF_EVEN)
                        .toPlainString();
        return isNegative(value) ? "-" + text : text;
    }
}
