package io.raftkv.lua;

import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleUnaryOperator;

/**
 * The library {@code math}. {@link StrictMath} has the same results on all processors.
 *
 * <p>Threads: all.
 */
final class MathLibrary {
    /** The steps of a function such as the power or the sine. */
    static final int FUNCTION_STEPS = 3;

    private MathLibrary() {}

    static LuaTable create(LuaGlobals globals) {
        return globals.library()
                .add("abs", of(Math::abs))
                .add("acos", slow(of(StrictMath::acos)))
                .add("asin", slow(of(StrictMath::asin)))
                .add("atan", slow(of(StrictMath::atan)))
                .add("atan2", slow(of(StrictMath::atan2)))
                .add("ceil", of(Math::ceil))
                .add("cos", slow(of(StrictMath::cos)))
                .add("cosh", slow(of(StrictMath::cosh)))
                .add("deg", of(x -> x / (Math.PI / 180)))
                .add("exp", slow(of(StrictMath::exp)))
                .add("floor", of(Math::floor))
                .add("fmod", MathLibrary::remainder)
                .add("frexp", MathLibrary::mantissa)
                .add("huge", Double.POSITIVE_INFINITY)
                .add("ldexp", of((x, exponent) -> Math.scalb(x, (int) LuaCall.toInteger(exponent))))
                .add("log", slow(of(StrictMath::log)))
                .add("log10", slow(of(StrictMath::log10)))
                .add("max", call -> extreme(call, 1))
                .add("min", call -> extreme(call, -1))
                .add("mod", MathLibrary::remainder)
                .add("modf", MathLibrary::fraction)
                .add("pi", Math.PI)
                .add("pow", slow(of((x, y) -> Operations.calculate(Op.POW, x, y))))
                .add("rad", of(x -> x * (Math.PI / 180)))
                .add("random", MathLibrary::random)
                .add("randomseed", call -> {
                    call.run.random.seed((int) call.integer(1));
                    return LuaCall.NO_VALUES;
                })
                .add("sin", slow(of(StrictMath::sin)))
                .add("sinh", slow(of(StrictMath::sinh)))
                .add("sqrt", of(Math::sqrt))
                .add("tan", slow(of(StrictMath::tan)))
                .add("tanh", slow(of(StrictMath::tanh)))
                .table();
    }

    private static LuaFunction.Body of(DoubleUnaryOperator function) {
        return call -> function.applyAsDouble(call.number(1));
    }

    /** The C compiler evaluates the second argument first, so its error comes first. */
    private static LuaFunction.Body of(DoubleBinaryOperator function) {
        return call -> {
            double second = call.number(2);
            return function.applyAsDouble(call.number(1), second);
        };
    }

    private static LuaFunction.Body slow(LuaFunction.Body function) {
        return call -> {
            call.run.budget.stepLive(FUNCTION_STEPS);
            return function.call(call);
        };
    }

    /** The time of a remainder grows with the bits of the quotient. */
    private static Object remainder(LuaCall call) {
        double divisor = call.number(2);
        double dividend = call.number(1);
        call.run.budget.stepLive(Math.max(0, Math.getExponent(dividend) - Math.getExponent(divisor)) >> 3);
        return dividend % divisor;
    }

    private static Object extreme(LuaCall call, int sign) {
        double best = call.number(1);
        for (int i = 2; i <= call.count(); i++) {
            double next = call.number(i);
            if (sign > 0 ? next > best : next < best) {
                best = next;
            }
        }
        return best;
    }

    private static Object mantissa(LuaCall call) {
        double value = call.number(1);
        if (value == 0 || Double.isNaN(value) || Double.isInfinite(value)) {
            return new Object[] {value, 0.0};
        }
        int exponent = Math.getExponent(value);
        if (exponent < Double.MIN_EXPONENT) {
            exponent = Math.getExponent(value * 0x1p54) - 54;
        }
        return new Object[] {Math.scalb(value, -exponent - 1), exponent + 1.0};
    }

    private static Object fraction(LuaCall call) {
        double value = call.number(1);
        double whole = value > 0 ? Math.floor(value) : Math.ceil(value);
        return new Object[] {
            whole, Double.isInfinite(value) ? Math.copySign(0.0, value) : Math.copySign(value - whole, value)
        };
    }

    private static Object random(LuaCall call) {
        double random = call.run.random.next();
        if (call.count() == 0) {
            return random;
        }
        if (call.count() > 2) {
            throw call.error("wrong number of arguments");
        }
        int low = call.count() == 1 ? 1 : (int) call.integer(1);
        int high = (int) call.integer(call.count());
        if (low > high) {
            throw call.badArgument(call.count(), "interval is empty");
        }
        return Math.floor(random * ((double) high - low + 1)) + low;
    }
}
