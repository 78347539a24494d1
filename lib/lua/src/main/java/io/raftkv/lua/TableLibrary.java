package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * The library {@code table}.
 *
 * <p>Threads: all.
 */
final class TableLibrary {
    private TableLibrary() {}

    static LuaTable create(LuaGlobals globals) {
        return globals.library()
                .add("concat", TableLibrary::concat)
                .add("foreach", TableLibrary::forEach)
                .add("foreachi", TableLibrary::forEachIndex)
                .add("getn", call -> (double) call.table(1).length())
                .add("insert", TableLibrary::insert)
                .add("maxn", TableLibrary::largestKey)
                .add("remove", TableLibrary::remove)
                .add("setn", call -> {
                    call.table(1);
                    throw call.error("'setn' is obsolete");
                })
                .add("sort", TableSort::sort)
                .table();
    }

    private static Object concat(LuaCall call) {
        LuaString separator = call.get(2) == null ? LuaString.EMPTY : call.string(2);
        LuaTable table = call.table(1);
        int last = call.get(4) == null ? table.length() : (int) call.integer(4);
        Bytes result = new Bytes(call.run.budget);
        for (long i = (int) call.integer(3, 1); i <= last; i++) {
            Object value = call.run.get(table, (int) i);
            LuaString text = Operations.toText(call.run, value);
            if (text == null) {
                throw call.error(
                        "invalid value (" + Operations.type(value) + ") at index " + i + " in table for 'concat'");
            }
            call.run.budget.step(1);
            result.add(text);
            if (i < last) {
                result.add(separator);
            }
        }
        return result.toLuaString();
    }

    private static @Nullable Object forEach(LuaCall call) {
        LuaTable table = call.table(1);
        LuaFunction function = call.function(2);
        Object key = null;
        while (true) {
            int place = table.next(key);
            if (place < 0) {
                throw LuaError.unplaced("invalid key to 'next'");
            }
            if (place == 0) {
                return LuaCall.NO_VALUES;
            }
            key = table.key(place);
            Object result = LuaCall.first(call.run.invoke(function, key, table.value(place)));
            if (result != null) {
                return result;
            }
        }
    }

    private static @Nullable Object forEachIndex(LuaCall call) {
        LuaTable table = call.table(1);
        int length = table.length();
        LuaFunction function = call.function(2);
        for (int i = 1; i <= length; i++) {
            Object result = LuaCall.first(call.run.invoke(function, (double) i, table.get(i)));
            if (result != null) {
                return result;
            }
        }
        return LuaCall.NO_VALUES;
    }

    private static Object insert(LuaCall call) {
        LuaTable table = call.table(1);
        int end = table.length() + 1;
        if (call.count() == 2) {
            table.set(end, call.get(2));
        } else if (call.count() == 3) {
            int position = (int) call.integer(2);
            end = Math.max(end, position);
            call.run.budget.step((long) end - position >> 2);
            for (int i = end; i > position; i--) {
                table.set(i, table.get(i - 1));
            }
            table.set(position, call.get(3));
        } else {
            throw call.error("wrong number of arguments to 'insert'");
        }
        return LuaCall.NO_VALUES;
    }

    private static @Nullable Object remove(LuaCall call) {
        LuaTable table = call.table(1);
        int end = table.length();
        int position = (int) call.integer(2, end);
        if (position < 1 || position > end) {
            return LuaCall.NO_VALUES;
        }
        Object removed = table.get(position);
        call.run.budget.step(end - position >> 2);
        for (int i = position; i < end; i++) {
            table.set(i, table.get(i + 1));
        }
        table.set(end, null);
        return removed;
    }

    private static Object largestKey(LuaCall call) {
        LuaTable table = call.table(1);
        double largest = 0;
        long count = 0;
        for (int place = table.nextPlace(0); place != 0; place = table.nextPlace(place)) {
            if (table.key(place) instanceof Double key) {
                largest = Math.max(largest, key);
            }
            count++;
        }
        call.run.budget.step(count);
        return largest;
    }
}
