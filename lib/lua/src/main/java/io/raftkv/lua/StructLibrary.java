package io.raftkv.lua;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The library {@code struct}: values of C in strings. Sizes and byte order are those of x86-64.
 *
 * <p>Threads: all.
 */
final class StructLibrary {
    private static final int MAX_INTEGER = 32;
    private static final int MAX_ALIGNMENT = 8;

    private StructLibrary() {}

    static LuaTable create(LuaGlobals globals) {
        return globals.library()
                .add("pack", StructLibrary::pack)
                .add("size", StructLibrary::size)
                .add("unpack", StructLibrary::unpack)
                .table();
    }

    /** Reads a format, one option after the other. */
    private static final class Format {
        private final LuaCall call;
        private final byte[] text;
        private int position;
        private boolean bigEndian;
        private int alignment = 1;
        /** The present option, its size in bytes and the padding before it. */
        int option;

        int size;
        int padding;

        Format(LuaCall call) {
            this.call = call;
            this.text = call.string(1).bytes;
            call.run.budget.scan(text.length);
        }

        /** Reads the next option, which begins at this offset without padding. */
        boolean next(long offset) {
            if (position >= text.length || text[position] == 0) {
                return false;
            }
            call.run.budget.step(1);
            option = text[position++];
            size = optionSize();
            padding = 0;
            if (size > 0 && option != 'c') {
                int boundary = Math.min(size, alignment);
                padding = (int) (boundary - (offset & (boundary - 1)) & (boundary - 1));
            }
            return true;
        }

        private int optionSize() {
            switch (option) {
                case 'B', 'b', 'x':
                    return 1;
                case 'H', 'h':
                    return 2;
                case 'f':
                    return 4;
                case 'L', 'l', 'T', 'd':
                    return 8;
                case 'c':
                    return number(1);
                case 'i', 'I':
                    int integer = number(4);
                    if (integer > MAX_INTEGER) {
                        throw call.error("integral size " + integer + " is larger than limit of " + MAX_INTEGER);
                    }
                    return integer;
                default:
                    return 0;
            }
        }

        private int number(int ifMissing) {
            if (!digit()) {
                return ifMissing;
            }
            long number = 0;
            while (digit()) {
                number = 10 * number + text[position++] - '0';
                if (number > Integer.MAX_VALUE) {
                    throw call.error("integral size overflow");
                }
            }
            return (int) number;
        }

        private boolean digit() {
            return position < text.length && text[position] >= '0' && text[position] <= '9';
        }

        /** Executes an option without a value. */
        void control() {
            switch (option) {
                case ' ' -> {}
                case '>' -> bigEndian = true;
                case '<' -> bigEndian = false;
                case '!' -> {
                    int number = number(MAX_ALIGNMENT);
                    if (Integer.bitCount(number) != 1) {
                        throw call.error("alignment " + number + " is not a power of 2");
                    }
                    alignment = number;
                }
                default -> throw call.badArgument(1, "invalid format option '" + (char) (option & 0xff) + "'");
            }
        }

        void write(Bytes target, long value) {
            for (int i = 0; i < size; i++) {
                int place = bigEndian ? size - 1 - i : i;
                target.add(place < 8 ? (int) (value >> 8 * place) : 0);
            }
        }

        long read(byte[] data, int from) {
            long value = 0;
            for (int i = 0; i < size; i++) {
                int place = bigEndian ? size - 1 - i : i;
                value |= place < 8 ? (data[from + i] & 0xffL) << 8 * place : 0;
            }
            return value;
        }
    }

    private static Object pack(LuaCall call) {
        Format format = new Format(call);
        Bytes result = new Bytes(call.run.budget);
        // As in Redis, a missing argument is nil in error messages.
        call.addNil();
        int argument = 2;
        while (format.next(result.length())) {
            for (int i = 0; i < format.padding; i++) {
                result.add(0);
            }
            switch (format.option) {
                case 'b', 'B', 'h', 'H', 'l', 'L', 'T', 'i', 'I' ->
                    format.write(result, LuaCall.toUnsigned(call.number(argument++)));
                case 'x' -> result.add(0);
                case 'f' -> format.write(result, floatBits((float) call.number(argument++)));
                case 'd' -> format.write(result, Numbers.bits(call.number(argument++)));
                case 'c', 's' -> {
                    LuaString text = call.string(argument++);
                    int size = format.size == 0 ? text.length() : format.size;
                    if (text.length() < size) {
                        throw call.badArgument(argument, "string too short");
                    }
                    result.add(text.bytes, 0, size);
                    if (format.option == 's') {
                        result.add(0);
                    }
                }
                default -> format.control();
            }
        }
        return result.toLuaString();
    }

    /** All NaN have the same bits, as in {@link Numbers#bits}. */
    static int floatBits(float value) {
        return Float.isNaN(value) ? 0xffc00000 : Float.floatToRawIntBits(value);
    }

    private static Object size(LuaCall call) {
        Format format = new Format(call);
        long total = 0;
        while (format.next(total)) {
            if (format.option == 's') {
                throw call.badArgument(1, "option 's' has no fixed size");
            }
            if (format.option == 'c' && format.size == 0) {
                throw call.badArgument(1, "option 'c0' has no fixed size");
            }
            if (!Character.isLetterOrDigit(format.option)) {
                format.control();
            }
            total += format.padding + format.size;
        }
        return (double) total;
    }

    private static Object unpack(LuaCall call) {
        Format format = new Format(call);
        byte[] data = call.string(2).bytes;
        long position = call.integer(3, 1) - 1;
        if (position < 0) {
            throw call.badArgument(3, "offset must be 1 or greater");
        }
        List<@Nullable Object> values = new ArrayList<>();
        while (format.next(position)) {
            if (!call.run.budget.isFixed()) {
                requireData(call, data, position, 0); // The padding could overflow.
            }
            position += format.padding;
            requireData(call, data, position, format.size);
            int from = (int) position;
            int size = format.size;
            switch (format.option) {
                case 'b', 'h', 'l', 'i' -> {
                    int unused = Math.max(0, 64 - 8 * size);
                    values.add((double) (format.read(data, from) << unused >> unused));
                }
                case 'B', 'H', 'L', 'T', 'I' -> values.add(Numbers.unsigned(format.read(data, from)));
                case 'x' -> {}
                case 'f' -> values.add((double) Float.intBitsToFloat((int) format.read(data, from)));
                case 'd' -> values.add(Double.longBitsToDouble(format.read(data, from)));
                case 'c' -> {
                    if (size == 0) {
                        size = previousSize(call, values);
                        requireData(call, data, position, size);
                    }
                    values.add(call.run.budget.hold(call.run.part(data, from, from + size)));
                }
                case 's' -> {
                    int end = from;
                    while (end < data.length && data[end] != 0) {
                        end++;
                    }
                    call.run.budget.step(end - from >> 4);
                    if (end == data.length) {
                        throw call.error("unfinished string in data");
                    }
                    values.add(call.run.budget.hold(call.run.part(data, from, end)));
                    size = end - from + 1;
                }
                default -> format.control();
            }
            position += size;
            if (values.size() > BaseLibrary.MAX_RESULTS) {
                throw call.error("stack overflow (too many results)");
            }
        }
        values.add(position + 1.0);
        return values.toArray();
    }

    private static void requireData(LuaCall call, byte[] data, long position, int size) {
        if (size < 0 || position > data.length - size) {
            throw call.badArgument(2, "data string too short");
        }
    }

    /** Removes the previous value, which is the size of a string. */
    private static int previousSize(LuaCall call, List<@Nullable Object> values) {
        Double size = values.isEmpty() ? null : Operations.toNumber(call.run, values.remove(values.size() - 1));
        if (size == null) {
            throw call.error("format 'c0' needs a previous size");
        }
        return (int) Math.min(LuaCall.toInteger(size), Integer.MAX_VALUE);
    }
}
