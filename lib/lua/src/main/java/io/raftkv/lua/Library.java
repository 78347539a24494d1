package io.raftkv.lua;

import java.util.function.Function;

/**
 * Fills the table of a library.
 *
 * <p>Threads: one at a time.
 */
record Library(LuaTable table, Function<LuaFunction.Body, LuaFunction> functions) {
    Library add(String name, LuaFunction.Body body) {
        return add(name, functions.apply(body));
    }

    Library add(String name, Object value) {
        table.set(LuaString.of(name), value);
        return this;
    }
}
