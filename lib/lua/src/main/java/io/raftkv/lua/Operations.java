package io.raftkv.lua;

import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Operations with values of Lua: conversions, and what the interpreter does when an operand needs a metamethod.
 *
 * <p>Threads: all, if the values allow it.
 */
final class Operations {
    static final LuaString INDEX = LuaString.of("__index");
    static final LuaString CALL = LuaString.of("__call");
    private static final LuaString NEW_INDEX = LuaString.of("__newindex");
    private static final LuaString CONCAT = LuaString.of("__concat");
    private static final LuaString EQUAL = LuaString.of("__eq");
    private static final LuaString LESS = LuaString.of("__lt");
    private static final LuaString LESS_EQUAL = LuaString.of("__le");
    private static final LuaString LENGTH = LuaString.of("__len");
    private static final LuaString NEGATE = LuaString.of("__unm");
    /** For the instructions from ADD on. */
    private static final LuaString[] ARITHMETIC = {
        LuaString.of("__add"),
        LuaString.of("__sub"),
        LuaString.of("__mul"),
        LuaString.of("__div"),
        LuaString.of("__mod"),
        LuaString.of("__pow")
    };

    private static final Map<String, LuaString> TYPE_NAMES = Stream.of(
                    "nil", "number", "string", "table", "function", "boolean", "thread", "userdata")
            .collect(Collectors.toUnmodifiableMap(name -> name, LuaString::constant));

    private static final int MAX_LOOP = 100;

    private Operations() {}

    static boolean truth(@Nullable Object value) {
        return value != null && value != Boolean.FALSE;
    }

    static String type(@Nullable Object value) {
        if (value == null) {
            return "nil";
        }
        if (value instanceof Double) {
            return "number";
        }
        if (value instanceof LuaString) {
            return "string";
        }
        if (value instanceof LuaTable) {
            return "table";
        }
        if (value instanceof LuaFunction) {
            return "function";
        }
        if (value instanceof Boolean) {
            return "boolean";
        }
        return value instanceof Coroutine ? "thread" : "userdata";
    }

    static LuaString typeName(@Nullable Object value) {
        return Objects.requireNonNull(TYPE_NAMES.get(type(value)));
    }

    static boolean rawEquals(@Nullable Object x, @Nullable Object y) {
        if (x instanceof Double a) {
            return y instanceof Double b && (double) a == b;
        }
        return x == y || (x instanceof LuaString s && s.equals(y));
    }

    /** Returns the number in a number or a string, or null. Counts the work. */
    static @Nullable Double toNumber(LuaRun run, @Nullable Object value) {
        if (value instanceof Double number) {
            return number;
        }
        if (value instanceof LuaString s) {
            run.budget.parse(s.bytes, 0, s.bytes.length);
            return Numbers.parse(s.bytes, 0, s.bytes.length);
        }
        return null;
    }

    /** Returns the text of a string or a number, or null. Counts the work. */
    static @Nullable LuaString toText(LuaRun run, @Nullable Object value) {
        if (value instanceof Double number) {
            run.budget.format(number);
            run.budget.allocateLive(LuaString.SHORT_BYTES);
        }
        return toText(value);
    }

    /** Returns the text of a string or a number, or null. */
    static @Nullable LuaString toText(@Nullable Object value) {
        if (value instanceof LuaString string) {
            return string;
        }
        return value instanceof Double number ? LuaString.owned(Numbers.format(number)) : null;
    }

    /** Returns a message behind its position. Counts the bytes, because a script can keep the messages of many errors. */
    static LuaString concat(LuaRun run, LuaString position, LuaString message) {
        run.budget.string((long) position.length() + message.length());
        byte[] bytes = Arrays.copyOf(position.bytes, position.length() + message.length());
        System.arraycopy(message.bytes, 0, bytes, position.length(), message.length());
        return LuaString.owned(bytes);
    }

    /** Returns a metamethod, or null. */
    static @Nullable Object metamethod(LuaRun run, @Nullable Object value, LuaString event) {
        LuaTable metatable = run.metatable(value);
        return metatable == null ? null : metatable.get(event);
    }

    /** Returns an error for an operand of the present instruction, whose name the message shows. */
    static LuaError typeError(LuaRun run, @Nullable Object value, int operand, String action) {
        VariableNames.Name name = VariableNames.operand(run.top, operand);
        String type = type(value);
        return LuaError.unplaced(
                name == null
                        ? "attempt to " + action + " a " + type + " value"
                        : "attempt to " + action + " " + name.kind() + " '" + name.text() + "' (a " + type + " value)");
    }

    static @Nullable Object index(LuaRun run, @Nullable Object container, @Nullable Object key, int operand) {
        Object value = container;
        for (int i = 0; i < MAX_LOOP; i++) {
            Object handler;
            if (value instanceof LuaTable table) {
                Object found = run.get(table, key);
                if (found != null || table.metatable == null) {
                    return found;
                }
                handler = table.metatable.get(INDEX);
                if (handler == null) {
                    return null;
                }
            } else {
                handler = metamethod(run, value, INDEX);
                if (handler == null) {
                    throw typeError(run, value, i == 0 ? operand : -1, "index");
                }
            }
            if (handler instanceof LuaFunction function) {
                return LuaCall.first(run.invoke(function, value, key));
            }
            run.budget.stepLive(1);
            value = handler;
        }
        throw LuaError.unplaced("loop in gettable");
    }

    static void setIndex(
            LuaRun run, @Nullable Object container, @Nullable Object key, @Nullable Object newValue, int operand) {
        Object value = container;
        for (int i = 0; i < MAX_LOOP; i++) {
            Object handler = null;
            if (value instanceof LuaTable table) {
                if (table.metatable != null && run.get(table, key) == null) {
                    handler = table.metatable.get(NEW_INDEX);
                }
                if (handler == null) {
                    rawSet(table, key, newValue);
                    return;
                }
            } else {
                handler = metamethod(run, value, NEW_INDEX);
                if (handler == null) {
                    throw typeError(run, value, i == 0 ? operand : -1, "index");
                }
            }
            if (handler instanceof LuaFunction function) {
                run.invoke(function, value, key, newValue);
                return;
            }
            run.budget.stepLive(1);
            value = handler;
        }
        throw LuaError.unplaced("loop in settable");
    }

    static void rawSet(LuaTable table, @Nullable Object key, @Nullable Object value) {
        if (key == null) {
            throw LuaError.unplaced("table index is nil");
        }
        if (key instanceof Double d && d.isNaN()) {
            throw LuaError.unplaced("table index is NaN");
        }
        table.set(key, value);
    }

    static double calculate(int op, double x, double y) {
        return switch (op) {
            case Op.ADD -> x + y;
            case Op.SUB -> x - y;
            case Op.MUL -> x * y;
            case Op.DIV -> x / y;
            case Op.MOD -> modulo(x, y);
            default -> power(x, y);
        };
    }

    static double modulo(double x, double y) {
        return x - Math.floor(x / y) * y;
    }

    private static double power(double x, double y) {
        // C returns 1 where Java returns NaN.
        return x == 1 || (x == -1 && Double.isInfinite(y)) ? 1 : StrictMath.pow(x, y);
    }

    /** Calculates with operands that are not both numbers. */
    static @Nullable Object arithmetic(LuaRun run, long instruction, @Nullable Object x, @Nullable Object y) {
        int op = (int) instruction & 0xff;
        Double left = toNumber(run, x);
        Double right = toNumber(run, y);
        if (left != null && right != null) {
            return calculate(op, left, right);
        }
        Object handler = metamethod(run, x, ARITHMETIC[op - Op.ADD]);
        if (handler == null) {
            handler = metamethod(run, y, ARITHMETIC[op - Op.ADD]);
        }
        if (handler == null) {
            boolean first = left == null;
            int operand = first ? Op.b(instruction) : Op.c(instruction);
            throw typeError(run, first ? x : y, operand, "perform arithmetic on");
        }
        return LuaCall.first(run.invoke(handler, x, y));
    }

    static @Nullable Object negate(LuaRun run, @Nullable Object x, int operand) {
        Double number = toNumber(run, x);
        if (number != null) {
            return -number;
        }
        Object handler = metamethod(run, x, NEGATE);
        if (handler == null) {
            throw typeError(run, x, operand, "perform arithmetic on");
        }
        return LuaCall.first(run.invoke(handler, x, x));
    }

    /** Lua 5.1 has no metamethod for the length of tables. */
    static @Nullable Object length(LuaRun run, @Nullable Object x, int operand) {
        if (x instanceof LuaTable table) {
            return (double) table.length();
        }
        if (x instanceof LuaString string) {
            return (double) string.bytes.length;
        }
        Object handler = metamethod(run, x, LENGTH);
        if (handler == null) {
            throw typeError(run, x, operand, "get length of");
        }
        return LuaCall.first(run.invoke(handler, x));
    }

    static boolean equals(LuaRun run, @Nullable Object x, @Nullable Object y) {
        if (x == y || !(x instanceof LuaTable a && y instanceof LuaTable b)) {
            if (x instanceof LuaString s && x != y) {
                run.budget.compare(s, y);
            }
            return rawEquals(x, y);
        }
        Object handler = common(run, a.metatable, b.metatable, EQUAL);
        return handler != null && truth(LuaCall.first(run.invoke(handler, x, y)));
    }

    /** Returns the metamethod for a comparison, which both operands must have. */
    private static @Nullable Object common(LuaRun run, @Nullable LuaTable x, @Nullable LuaTable y, LuaString event) {
        Object handler = x == null ? null : x.get(event);
        if (handler instanceof LuaString string) {
            run.budget.scan(string.length());
        }
        return handler != null && y != null && rawEquals(handler, y.get(event)) ? handler : null;
    }

    static boolean less(LuaRun run, @Nullable Object x, @Nullable Object y) {
        if (x instanceof Double a && y instanceof Double b) {
            return a < b;
        }
        if (x instanceof LuaString a && y instanceof LuaString b) {
            run.budget.compare(a, b);
            return a.compareTo(b) < 0;
        }
        Object handler = order(run, x, y, LESS);
        if (handler == null) {
            throw notComparable(x, y);
        }
        return truth(LuaCall.first(run.invoke(handler, x, y)));
    }

    static boolean lessOrEqual(LuaRun run, @Nullable Object x, @Nullable Object y) {
        if (x instanceof Double a && y instanceof Double b) {
            return a <= b;
        }
        if (x instanceof LuaString a && y instanceof LuaString b) {
            run.budget.compare(a, b);
            return a.compareTo(b) <= 0;
        }
        Object handler = order(run, x, y, LESS_EQUAL);
        if (handler != null) {
            return truth(LuaCall.first(run.invoke(handler, x, y)));
        }
        handler = order(run, y, x, LESS);
        if (handler == null) {
            throw notComparable(x, y);
        }
        return !truth(LuaCall.first(run.invoke(handler, y, x)));
    }

    private static @Nullable Object order(LuaRun run, @Nullable Object x, @Nullable Object y, LuaString event) {
        return type(x).equals(type(y)) ? common(run, run.metatable(x), run.metatable(y), event) : null;
    }

    private static LuaError notComparable(@Nullable Object x, @Nullable Object y) {
        String left = type(x);
        String right = type(y);
        return LuaError.unplaced(
                left.equals(right)
                        ? "attempt to compare two " + left + " values"
                        : "attempt to compare " + left + " with " + right);
    }

    /** Concatenates registers, from right to left. Changes them. */
    static @Nullable Object concat(LuaRun run, @Nullable Object[] r, int first, int last) {
        int end = last;
        while (end > first) {
            int start = end;
            long length = 0;
            while (start >= first && (r[start] instanceof LuaString || r[start] instanceof Double)) {
                LuaString text = Objects.requireNonNull(toText(run, r[start]));
                r[start--] = text;
                length += text.bytes.length;
            }
            start++;
            if (start < end) {
                r[start] = join(run, r, start, end, length);
                end = start;
            } else {
                r[end - 1] = concatByMetamethod(run, r, end - 1);
                end--;
            }
        }
        return r[first];
    }

    private static LuaString join(LuaRun run, @Nullable Object[] r, int first, int last, long length) {
        run.budget.string(length);
        if (length > Integer.MAX_VALUE - 16) {
            throw LuaError.unplaced("string length overflow");
        }
        byte[] bytes = new byte[(int) length];
        int position = 0;
        for (int i = first; i <= last; i++) {
            byte[] part = ((LuaString) Objects.requireNonNull(r[i])).bytes;
            System.arraycopy(part, 0, bytes, position, part.length);
            position += part.length;
        }
        return LuaString.owned(bytes);
    }

    private static @Nullable Object concatByMetamethod(LuaRun run, @Nullable Object[] r, int left) {
        Object x = r[left];
        Object y = r[left + 1];
        Object handler = metamethod(run, x, CONCAT);
        if (handler == null) {
            handler = metamethod(run, y, CONCAT);
        }
        if (handler == null) {
            boolean second = x instanceof LuaString || x instanceof Double;
            throw typeError(run, second ? y : x, second ? left + 1 : left, "concatenate");
        }
        return LuaCall.first(run.invoke(handler, x, y));
    }
}
