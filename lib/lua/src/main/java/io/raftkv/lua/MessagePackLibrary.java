package io.raftkv.lua;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The library {@code cmsgpack}.
 *
 * <p>Threads: all.
 */
final class MessagePackLibrary {
    /** Tables at this depth are written as nil, so that a table may contain itself. */
    private static final int MAX_WRITTEN_DEPTH = 16;

    private MessagePackLibrary() {}

    static LuaTable create(LuaGlobals globals) {
        return globals.library()
                .add("pack", MessagePackLibrary::pack)
                .add("unpack", call -> unpack(call, 0, 0))
                .add("unpack_one", call -> unpack(call, 1, (int) call.integer(2, 0)))
                .add("unpack_limit", call -> unpack(call, (int) call.integer(2), (int) call.integer(3, 0)))
                .add("_NAME", LuaString.of("cmsgpack"))
                .add("_VERSION", LuaString.of("lua-cmsgpack 0.4.0"))
                .add("_COPYRIGHT", LuaString.of("Copyright (C) 2012, Salvatore Sanfilippo"))
                .add("_DESCRIPTION", LuaString.of("MessagePack C implementation for Lua"))
                .table();
    }

    private static Object pack(LuaCall call) {
        if (call.count() == 0) {
            throw call.badArgument(0, "MessagePack pack needs input.");
        }
        Bytes result = new Bytes(call.run.budget);
        for (int i = 1; i <= call.count(); i++) {
            write(call, result, call.get(i), 0);
        }
        return result.toLuaString();
    }

    private static void write(LuaCall call, Bytes target, @Nullable Object value, int depth) {
        call.run.budget.step(1);
        if (value instanceof LuaString text) {
            if (text.length() > 31 && text.length() <= 0xff) {
                target.add(0xd9);
                target.add(text.length());
            } else {
                header(target, text.length(), 0xa0, 31, 0xda);
            }
            target.add(text);
        } else if (value instanceof Boolean on) {
            target.add(on ? 0xc3 : 0xc2);
        } else if (value instanceof Double number) {
            number(target, number);
        } else if (value instanceof LuaTable table && depth < MAX_WRITTEN_DEPTH) {
            table(call, target, table, depth);
        } else {
            target.add(0xc0);
        }
    }

    /** Writes a length in the first byte if it is small, else in two or four bytes after the code or the next code. */
    private static void header(Bytes target, int length, int small, int maxSmall, int code) {
        if (length <= maxSmall) {
            target.add(small | length);
        } else if (length <= 0xffff) {
            target.add(code);
            bytes(target, length, 2);
        } else {
            target.add(code + 1);
            bytes(target, length, 4);
        }
    }

    private static void bytes(Bytes target, long value, int count) {
        for (int i = count - 1; i >= 0; i--) {
            target.add((int) (value >> 8 * i));
        }
    }

    private static void number(Bytes target, double number) {
        long whole = (long) number;
        if (whole == number && number < 0x1p63) {
            integer(target, whole);
        } else if (number == (float) number) {
            target.add(0xca);
            bytes(target, StructLibrary.floatBits((float) number), 4);
        } else {
            target.add(0xcb);
            bytes(target, Numbers.bits(number), 8);
        }
    }

    private static void integer(Bytes target, long number) {
        if (number >= -32 && number <= 127) {
            target.add((int) number);
            return;
        }
        int first = number > 0 ? 0xcc : 0xd0;
        int size = 0;
        // An unsigned number has one bit more than a signed one.
        long magnitude = number > 0 ? number >> 1 : ~number;
        while (size < 3 && magnitude >> (8 << size) - 1 != 0) {
            size++;
        }
        target.add(first + size);
        bytes(target, number, 1 << size);
    }

    private static void table(LuaCall call, Bytes target, LuaTable table, int depth) {
        int count = 0;
        double largest = 0;
        boolean array = true;
        for (int place = table.nextPlace(0); place != 0; place = table.nextPlace(place)) {
            count++;
            array &= table.key(place) instanceof Double key && key > 0 && (int) (double) key == key;
            largest = array && table.key(place) instanceof Double key ? Math.max(largest, key) : largest;
        }
        call.run.budget.step(count >> 1);
        if (array && largest == count) {
            header(target, count, 0x90, 15, 0xdc);
            for (int i = 1; i <= count; i++) {
                write(call, target, table.get(i), depth + 1);
            }
            return;
        }
        header(target, count, 0x80, 15, 0xde);
        for (int place = table.nextPlace(0); place != 0; place = table.nextPlace(place)) {
            write(call, target, table.key(place), depth + 1);
            write(call, target, table.value(place), depth + 1);
        }
    }

    private static Object unpack(LuaCall call, int limit, int offset) {
        byte[] data = call.string(1).bytes;
        if (offset < 0 || limit < 0) {
            throw call.error(
                    "Invalid request to unpack with offset of " + offset + " and limit of " + data.length + ".");
        }
        if (offset > data.length) {
            throw call.error("Start offset " + offset + " greater than input length " + data.length + ".");
        }
        boolean all = limit == 0 && offset == 0;
        MessagePackReader reader = new MessagePackReader(call, data, offset);
        List<@Nullable Object> values = new ArrayList<>();
        if (!all) {
            values.add(null);
        }
        for (int i = 0; reader.position() < data.length && (all || i < limit); i++) {
            values.add(reader.read(values.size()));
        }
        if (!all) {
            values.set(0, reader.position() == data.length ? -1.0 : reader.position());
        }
        return values.toArray();
    }
}
