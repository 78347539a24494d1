package io.raftkv.resp;

import java.math.BigInteger;

/**
 * Few decimal digits from which a {@code double} is read again, by the algorithm Grisu2 (Florian Loitsch, "Printing Floating-Point Numbers
 * Quickly and Accurately with Integers", 2010). For one number in a thousand there is a shorter text. Redis and Valkey use this algorithm,
 * and clients compare their texts.
 *
 * @param exponent the number is {@code digits * 10^exponent}
 */
record ShortDigits(long digits, int exponent) {

    private static final int FIRST_POWER = -348;
    private static final int POWER_STEP = 8;

    /** Powers of ten, each {@code SIGNIFICANDS[i] * 2^EXPONENTS[i]} with 64 bits. */
    private static final long[] SIGNIFICANDS = new long[87];

    private static final int[] EXPONENTS = new int[SIGNIFICANDS.length];

    /** The bits behind the point after the multiplication. So the integer part has 32 bits, and ten times the fraction fits. */
    private static final int MIN_FRACTION_BITS = 32;

    private static final int MAX_FRACTION_BITS = 60;
    private static final long HIDDEN_BIT = 1L << 52;

    static {
        int scale = 1_300; // 2^scale / 10^348 has more than 64 bits.
        for (int i = 0; i < SIGNIFICANDS.length; i++) {
            int power = FIRST_POWER + i * POWER_STEP;
            BigInteger ten = BigInteger.TEN.pow(Math.abs(power));
            BigInteger scaled = power < 0 ? BigInteger.ONE.shiftLeft(scale).divide(ten) : ten.shiftLeft(scale);
            int dropped = scaled.bitLength() - Long.SIZE;
            SIGNIFICANDS[i] = scaled.shiftRight(dropped).longValue() + (scaled.testBit(dropped - 1) ? 1 : 0);
            EXPONENTS[i] = dropped - scale;
        }
    }

    /** @param value finite and above 0 */
    static ShortDigits of(double value) {
        long bits = Double.doubleToRawLongBits(value);
        int biased = (int) (bits >>> 52);
        long mantissa = bits & HIDDEN_BIT - 1 | (biased == 0 ? 0 : HIDDEN_BIT);

        // The value, and the middles between it and its neighbours, as multiples of 2^exponent.
        int shift = Long.numberOfLeadingZeros(mantissa);
        int exponent = Math.max(biased, 1) - 1_075 - shift;
        long exact = mantissa << shift;
        long above = exact + (1L << shift - 1);
        long below = exact - (1L << shift - (mantissa == HIDDEN_BIT ? 2 : 1));

        int i = powerFor(exponent);
        long upper = multiply(above, SIGNIFICANDS[i]) - 1; // Each product may be wrong by 1.
        long lower = multiply(below, SIGNIFICANDS[i]) + 1;
        long distance = upper - multiply(exact, SIGNIFICANDS[i]);
        return generate(upper, upper - lower, distance, fractionBits(exponent, i), -(FIRST_POWER + i * POWER_STEP));
    }

    private static int fractionBits(int exponent, int power) {
        return -(exponent + EXPONENTS[power] + Long.SIZE);
    }

    private static int powerFor(int exponent) {
        int i = ((int) (-(exponent + SIGNIFICANDS.length) * 0.30102999566398114) - FIRST_POWER) / POWER_STEP;
        while (fractionBits(exponent, i) > MAX_FRACTION_BITS) {
            i++;
        }
        while (fractionBits(exponent, i) < MIN_FRACTION_BITS) {
            i--;
        }
        return i;
    }

    /** Returns the rounded high half of the product of two unsigned numbers. */
    private static long multiply(long a, long b) {
        return Math.unsignedMultiplyHigh(a, b) + (a * b >>> 63);
    }

    /**
     * Takes digits of the upper bound until the rest is within the interval.
     *
     * @param width of the interval
     * @param distance of the value from the upper bound
     */
    private static ShortDigits generate(long upper, long width, long distance, int bits, int power) {
        long integer = upper >>> bits;
        long one = 1L << bits;
        long rest = upper & one - 1;
        // If the fraction alone is too much to drop, no digit of the integer part can be dropped.
        boolean mayDropFraction = Long.compareUnsigned(rest, width) <= 0;
        int place = mayDropFraction ? 9 : -1;
        for (long unit = 1_000_000_000; place >= 0; unit /= 10, place--) {
            long dropped = (integer % unit << bits) + rest;
            if (Long.compareUnsigned(dropped, width) <= 0) {
                return new ShortDigits(integer / unit - excess(dropped, width, unit << bits, distance), power + place);
            }
        }
        long digits = integer;
        for (long factor = 10; ; factor *= 10, place--) {
            digits = 10 * digits + (10 * rest >>> bits);
            rest = 10 * rest & one - 1;
            if (Long.compareUnsigned(rest, width * factor) < 0) {
                return new ShortDigits(digits - excess(rest, width * factor, one, distance * factor), power + place);
            }
        }
    }

    /** Returns by how many units the last digit must fall to come closest to the value, without leaving the interval. */
    private static int excess(long dropped, long width, long unit, long distance) {
        int units = 0;
        for (long at = dropped;
                isBelow(at, distance)
                        && !isBelow(width - at, unit)
                        && (isBelow(at + unit, distance) || isBelow(at + unit - distance, distance - at));
                at += unit) {
            units++;
        }
        return units;
    }

    private static boolean isBelow(long a, long b) {
        return Long.compareUnsigned(a, b) < 0;
    }
}
