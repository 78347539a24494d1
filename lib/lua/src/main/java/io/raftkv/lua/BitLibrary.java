package io.raftkv.lua;

import java.util.HexFormat;
import java.util.Locale;
import java.util.function.IntBinaryOperator;

/**
 * The library {@code bit}: operations with 32 bits.
 *
 * <p>Threads: all.
 */
final class BitLibrary {
    /** 2^52 + 2^51. The sum with a number has its low 32 bits in the low bits of the mantissa. */
    private static final double SHIFT = 6755399441055744.0;

    private static final int MAX_DIGITS = 8;

    private BitLibrary() {}

    static LuaTable create(LuaGlobals globals) {
        return globals.library()
                .add("arshift", shift((x, n) -> x >> n))
                .add("band", combine((x, y) -> x & y))
                .add("bnot", call -> (double) ~bits(call, 1))
                .add("bor", combine((x, y) -> x | y))
                .add("bswap", call -> (double) Integer.reverseBytes(bits(call, 1)))
                .add("bxor", combine((x, y) -> x ^ y))
                .add("lshift", shift((x, n) -> x << n))
                .add("rol", shift(Integer::rotateLeft))
                .add("ror", shift(Integer::rotateRight))
                .add("rshift", shift((x, n) -> x >>> n))
                .add("tobit", call -> (double) bits(call, 1))
                .add("tohex", BitLibrary::hexadecimal)
                .table();
    }

    private static int bits(LuaCall call, int argument) {
        return (int) Numbers.bits(call.number(argument) + SHIFT);
    }

    private static LuaFunction.Body shift(IntBinaryOperator operation) {
        return call -> {
            int value = bits(call, 1);
            return (double) operation.applyAsInt(value, bits(call, 2) & 31);
        };
    }

    private static LuaFunction.Body combine(IntBinaryOperator operation) {
        return call -> {
            int result = bits(call, 1);
            for (int i = call.count(); i > 1; i--) {
                result = operation.applyAsInt(result, bits(call, i));
            }
            return (double) result;
        };
    }

    /** Returns the last digits. A negative number of digits selects capital letters. */
    private static Object hexadecimal(LuaCall call) {
        String digits = HexFormat.of().toHexDigits(bits(call, 1));
        int count = call.count() < 2 ? MAX_DIGITS : bits(call, 2);
        boolean upper = count < 0;
        int size = count == Integer.MIN_VALUE ? MAX_DIGITS : Math.min(Math.abs(count), MAX_DIGITS);
        String shown = digits.substring(MAX_DIGITS - size);
        call.run.budget.allocateLive(LuaString.SHORT_BYTES);
        return LuaString.owned(upper ? shown.toUpperCase(Locale.ROOT) : shown);
    }
}
