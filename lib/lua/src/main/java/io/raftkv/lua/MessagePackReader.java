package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * Reads values of MessagePack.
 *
 * <p>Threads: one at a time.
 */
final class MessagePackReader {
    /** Limits the recursion. */
    private static final int MAX_DEPTH = 1000;

    private final LuaCall call;
    private final byte[] data;
    private int position;
    private int depth;

    MessagePackReader(LuaCall call, byte[] data, int position) {
        this.call = call;
        this.data = data;
        this.position = position;
    }

    double position() {
        return position;
    }

    /** Reads a value after this number of others. */
    @Nullable
    Object read(int before) {
        if (before >= BaseLibrary.MAX_RESULTS) {
            throw tooMany();
        }
        try {
            return value();
        } catch (LuaError e) {
            call.run.unwinds(depth);
            throw e;
        }
    }

    private LuaError tooMany() {
        return call.error("stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)");
    }

    /** Reads an unsigned number of this many bytes. */
    private long number(int size) {
        require(size);
        long number = 0;
        for (int i = 0; i < size; i++) {
            number = number << 8 | data[position++] & 0xff;
        }
        return number;
    }

    private void require(long size) {
        if (data.length - position < size) {
            throw call.error("Missing bytes in input.");
        }
    }

    private @Nullable Object value() {
        call.run.budget.step(1);
        if (depth > MAX_DEPTH) {
            throw tooMany();
        }
        int code = (int) number(1);
        if (code < 0x80 || code >= 0xe0) {
            return (double) (byte) code;
        }
        if (code < 0x90) {
            return map(code & 15);
        }
        if (code < 0xa0) {
            return array(code & 15);
        }
        if (code < 0xc0) {
            return string(code & 31);
        }
        return switch (code) {
            case 0xc0 -> null;
            case 0xc2 -> false;
            case 0xc3 -> true;
            case 0xca -> (double) Float.intBitsToFloat((int) number(4));
            case 0xcb -> Double.longBitsToDouble(number(8));
            case 0xcc, 0xcd, 0xce, 0xcf -> (double) number(1 << code - 0xcc);
            case 0xd0 -> (double) (byte) number(1);
            case 0xd1 -> (double) (short) number(2);
            case 0xd2 -> (double) (int) number(4);
            case 0xd3 -> (double) number(8);
            case 0xd9, 0xda, 0xdb -> string(number(1 << code - 0xd9));
            case 0xdc, 0xdd -> array(number(2 << code - 0xdc));
            case 0xde, 0xdf -> map(number(2 << code - 0xde));
            default -> throw call.error("Bad data format in input.");
        };
    }

    private LuaString string(long length) {
        require(length);
        int from = position;
        position += (int) length;
        return call.run.budget.hold(call.run.part(data, from, position));
    }

    private LuaTable array(long length) {
        depth++;
        LuaTable table = call.run.table();
        for (long i = 1; i <= length; i++) {
            table.set((int) i, value());
        }
        depth--;
        return table;
    }

    private LuaTable map(long length) {
        depth++;
        LuaTable table = call.run.table();
        for (long i = 0; i < length; i++) {
            Object key = value();
            Operations.rawSet(table, key, value());
        }
        depth--;
        return table;
    }
}
