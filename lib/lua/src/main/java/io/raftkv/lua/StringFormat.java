package io.raftkv.lua;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;

/**
 * The function {@code string.format}: the conversions of printf that Lua 5.1 allows.
 *
 * <p>Threads: one at a time.
 */
final class StringFormat {
    private static final String FLAGS = "-+ #0";
    /** Longer strings are added without a conversion if there is no precision. */
    private static final int LONG_STRING = 100;

    private final LuaCall call;
    private final byte[] format;
    private int position;

    /** The flags, the width and the precision of the present conversion, -1 without precision. */
    private String flags = "";

    private int width;
    private int precision;

    private StringFormat(LuaCall call, byte[] format) {
        this.call = call;
        this.format = format;
    }

    static Object format(LuaCall call) {
        return new StringFormat(call, call.string(1).bytes).format();
    }

    private int at(int index) {
        return index < format.length ? format[index] : 0;
    }

    private LuaString format() {
        Bytes result = new Bytes(call.run.budget);
        call.run.budget.scan(format.length);
        int argument = 1;
        while (position < format.length) {
            int c = format[position++];
            if (c != '%') {
                result.add(c);
            } else if (at(position) == '%') {
                result.add('%');
                position++;
            } else {
                if (++argument > call.count()) {
                    throw call.badArgument(argument, "no value");
                }
                readFlags();
                call.run.budget.step(4);
                convert(result, at(position++), argument);
            }
        }
        return result.toLuaString();
    }

    private void readFlags() {
        int start = position;
        while (at(position) != 0 && FLAGS.indexOf(at(position)) >= 0) {
            position++;
        }
        if (position - start > FLAGS.length()) {
            throw call.error("invalid format (repeated flags)");
        }
        flags = new String(format, start, position - start, StandardCharsets.ISO_8859_1);
        width = number();
        precision = -1;
        if (at(position) == '.') {
            position++;
            precision = number();
        }
        if (at(position) >= '0' && at(position) <= '9') {
            throw call.error("invalid format (width or precision too long)");
        }
    }

    /** Reads at most two digits. */
    private int number() {
        int value = 0;
        for (int i = 0; i < 2 && at(position) >= '0' && at(position) <= '9'; i++) {
            value = 10 * value + at(position++) - '0';
        }
        return value;
    }

    private boolean flag(char flag) {
        return flags.indexOf(flag) >= 0;
    }

    private void convert(Bytes result, int conversion, int argument) {
        switch (conversion) {
            case 'c' -> {
                int c = (int) call.integer(argument) & 0xff;
                // A zero byte ends the converted text.
                pad(
                        result,
                        c == 0 ? LuaString.EMPTY : new LuaString(new byte[] {(byte) c}),
                        c == 0 ? width - 1 : width);
            }
            case 'd', 'i' -> {
                long value = call.integer(argument);
                String digits = value < 0 ? Long.toString(value).substring(1) : Long.toString(value);
                integer(result, value < 0 ? "-" : sign(), digits);
            }
            case 'u' -> integer(result, "", Long.toUnsignedString(unsigned(argument)));
            case 'o' -> {
                String digits = Long.toOctalString(unsigned(argument));
                integer(result, "", flag('#') && !digits.startsWith("0") ? "0" + digits : digits);
            }
            case 'x', 'X' -> {
                long value = unsigned(argument);
                String digits = Long.toHexString(value);
                String prefix = flag('#') && value != 0 ? "0x" : "";
                boolean upper = conversion == 'X';
                integer(
                        result,
                        upper ? prefix.toUpperCase(Locale.ROOT) : prefix,
                        upper ? digits.toUpperCase(Locale.ROOT) : digits);
            }
            case 'e', 'E', 'f', 'g', 'G' -> floating(result, conversion, call.number(argument));
            case 'q' -> quote(result, call.string(argument));
            case 's' -> {
                LuaString text = call.string(argument);
                if (precision < 0 && text.length() >= LONG_STRING) {
                    result.add(text);
                } else {
                    string(result, text);
                }
            }
            default ->
                throw call.error(
                        "invalid option '%" + (conversion == 0 ? "" : (char) (conversion & 0xff)) + "' to 'format'");
        }
    }

    private long unsigned(int argument) {
        return LuaCall.toUnsigned(call.number(argument));
    }

    private String sign() {
        return flag('+') ? "+" : flag(' ') ? " " : "";
    }

    private void integer(Bytes result, String prefix, String digits) {
        String text = digits;
        if (precision >= 0) {
            text = precision == 0 && digits.equals("0")
                    ? ""
                    : "0".repeat(Math.max(0, precision - digits.length())) + digits;
        }
        number(result, prefix, text, precision < 0);
    }

    private void floating(Bytes result, int conversion, double value) {
        int digits = precision < 0 ? 6 : precision;
        Budget budget = call.run.budget;
        budget.step(budget.isFixed() ? Numbers.MAX_FORMAT_STEPS : Numbers.exactSteps(value) + digits);
        String text =
                switch (conversion) {
                    case 'e', 'E' -> Numbers.scientific(value, digits, flag('#'));
                    case 'f' -> Numbers.fixed(value, digits, flag('#'));
                    default -> Numbers.general(value, digits, flag('#'));
                };
        if (conversion < 'a') {
            text = text.toUpperCase(Locale.ROOT);
        }
        boolean negative = text.startsWith("-");
        boolean finite = !Double.isNaN(value) && !Double.isInfinite(value);
        number(result, negative ? "-" : sign(), negative ? text.substring(1) : text, finite);
    }

    private void number(Bytes result, String prefix, String digits, boolean zeros) {
        int missing = width - prefix.length() - digits.length();
        boolean fill = zeros && flag('0') && !flag('-') && missing > 0;
        pad(result, LuaString.of(prefix + (fill ? "0".repeat(missing) : "") + digits), width);
    }

    /** Converts a string, which ends at a zero byte as in C. */
    private void string(Bytes result, LuaString text) {
        int length = 0;
        while (length < text.length() && text.bytes[length] != 0 && length != precision) {
            length++;
        }
        pad(result, new LuaString(Arrays.copyOf(text.bytes, length)), width);
    }

    private void pad(Bytes result, LuaString text, int size) {
        String spaces = " ".repeat(Math.max(0, size - text.length()));
        if (!flag('-')) {
            result.add(spaces);
        }
        result.add(text);
        if (flag('-')) {
            result.add(spaces);
        }
    }

    private void quote(Bytes result, LuaString text) {
        call.run.budget.scan(text.length());
        result.add('"');
        for (byte b : text.bytes) {
            switch (b) {
                case '"', '\\', '\n' -> {
                    result.add('\\');
                    result.add(b);
                }
                case '\r' -> result.add("\\r");
                case 0 -> result.add("\\000");
                default -> result.add(b);
            }
        }
        result.add('"');
    }
}
