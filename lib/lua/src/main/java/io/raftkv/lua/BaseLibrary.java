package io.raftkv.lua;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The functions without a library, as far as scripts of Redis 7.0 have them.
 *
 * <p>Threads: all.
 */
final class BaseLibrary {
    static final int MAX_RESULTS = 8000;

    private static final LuaString METATABLE = LuaString.of("__metatable");
    private static final LuaString TO_STRING = LuaString.of("__tostring");
    private static final LuaString TRUE = LuaString.constant("true");
    private static final LuaString FALSE = LuaString.constant("false");
    private static final LuaString NULL = LuaString.constant("userdata: (nil)");
    /** Results of {@code collectgarbage}, which has no effect. */
    private static final Map<String, Object> COLLECTOR =
            Map.of("stop", 0.0, "restart", 0.0, "collect", 0.0, "step", false, "setpause", 200.0, "setstepmul", 200.0);

    private BaseLibrary() {}

    static void addTo(LuaGlobals globals) {
        LuaFunction next = LuaFunction.of(BaseLibrary::next);
        LuaFunction nextIndex = LuaFunction.of(BaseLibrary::nextIndex);
        globals.set("_VERSION", LuaString.of("Lua 5.1"))
                .set("assert", LuaFunction.of(BaseLibrary::assertTrue))
                .set("collectgarbage", LuaFunction.of(BaseLibrary::collectGarbage))
                .set("error", LuaFunction.of(BaseLibrary::error))
                .set("gcinfo", LuaFunction.of(call -> (double) (call.run.bytes() >> 10)))
                .set("getmetatable", LuaFunction.of(BaseLibrary::getMetatable))
                .set("ipairs", LuaFunction.of(call -> new Object[] {nextIndex, call.table(1), 0.0}))
                .set("load", LuaFunction.of(BaseLibrary::load))
                .set("loadstring", LuaFunction.of(BaseLibrary::loadString))
                .set("next", next)
                .set("pairs", LuaFunction.of(call -> new Object[] {next, call.table(1), null}))
                .set("pcall", LuaFunction.of(call -> call.run.protect(call.any(1), null, call.from(2))))
                .set("rawequal", LuaFunction.of(BaseLibrary::rawEqual))
                .set("rawget", LuaFunction.of(call -> call.run.get(call.table(1), call.any(2))))
                .set("rawset", LuaFunction.of(BaseLibrary::rawSet))
                .set("select", LuaFunction.of(BaseLibrary::select))
                .set("setmetatable", LuaFunction.of(BaseLibrary::setMetatable))
                .set("tonumber", LuaFunction.of(BaseLibrary::toNumber))
                .set("tostring", LuaFunction.of(call -> toString(call.run, call.any(1))))
                .set("type", LuaFunction.of(call -> Operations.typeName(call.any(1))))
                .set("unpack", LuaFunction.of(BaseLibrary::unpack))
                .set("xpcall", LuaFunction.of(call -> call.run.protect(call.any(1), call.any(2))));
    }

    private static Object assertTrue(LuaCall call) {
        if (Operations.truth(call.any(1))) {
            return call.from(1);
        }
        LuaString message = call.get(2) == null ? LuaString.of("assertion failed!") : call.string(2);
        throw new LuaError(Operations.concat(call.run, call.run.position(1), message));
    }

    private static Object collectGarbage(LuaCall call) {
        String option = call.get(1) == null ? "collect" : call.text(1);
        if (option.equals("count")) {
            return call.run.bytes() / 1024.0;
        }
        Object result = COLLECTOR.get(option);
        if (result == null) {
            throw call.badArgument(1, "invalid option '" + option + "'");
        }
        return result;
    }

    private static Object error(LuaCall call) {
        Object value = call.get(1);
        int level = (int) call.integer(2, 1);
        if (value instanceof LuaString || value instanceof Double) {
            if (level > 0) {
                throw new LuaError(Operations.concat(call.run, call.run.position(level), call.string(1)));
            }
        }
        throw new LuaError(value);
    }

    private static @Nullable Object getMetatable(LuaCall call) {
        LuaTable metatable = call.run.metatable(call.any(1));
        Object shown = metatable == null ? null : metatable.get(METATABLE);
        return shown == null ? metatable : shown;
    }

    private static Object setMetatable(LuaCall call) {
        LuaTable table = call.table(1);
        if (call.count() < 2 || !(call.get(2) == null || call.get(2) instanceof LuaTable)) {
            throw call.badArgument(2, "nil or table expected");
        }
        if (table.metatable != null && table.metatable.get(METATABLE) != null) {
            throw call.error("cannot change a protected metatable");
        }
        table.setMetatable((LuaTable) call.get(2));
        return table;
    }

    private static @Nullable Object next(LuaCall call) {
        LuaTable table = call.table(1);
        int place = table.next(call.get(2));
        if (place < 0) {
            throw LuaError.unplaced("invalid key to 'next'");
        }
        return place == 0 ? null : new Object[] {table.key(place), table.value(place)};
    }

    private static @Nullable Object nextIndex(LuaCall call) {
        int i = (int) call.integer(2) + 1;
        Object value = call.run.get(call.table(1), i);
        return value == null ? LuaCall.NO_VALUES : new Object[] {(double) i, value};
    }

    private static Object rawEqual(LuaCall call) {
        if (call.any(1) instanceof LuaString s) {
            call.run.budget.compare(s, call.get(2));
        }
        return Operations.rawEquals(call.any(1), call.any(2));
    }

    private static Object rawSet(LuaCall call) {
        LuaTable table = call.table(1);
        Operations.rawSet(table, call.any(2), call.any(3));
        return table;
    }

    private static @Nullable Object select(LuaCall call) {
        if (call.get(1) instanceof LuaString s && s.length() == 1 && s.bytes[0] == '#') {
            return (double) (call.count() - 1);
        }
        long number = call.integer(1);
        if (number < 0) {
            number += call.count();
        }
        if (number < 1) {
            throw call.badArgument(1, "index out of range");
        }
        return call.from((int) Math.min(number + 1, Integer.MAX_VALUE));
    }

    private static @Nullable Object toNumber(LuaCall call) {
        long base = call.integer(2, 10);
        if (base == 10) {
            return Operations.toNumber(call.run, call.any(1));
        }
        LuaString text = call.string(1);
        if (base < 2 || base > 36) {
            throw call.badArgument(2, "base out of range");
        }
        call.run.budget.string(text.length());
        call.run.budget.stepLive(text.length() >> 1);
        return Numbers.parseUnsigned(text.bytes, (int) base);
    }

    static @Nullable Object toString(LuaRun run, @Nullable Object value) {
        Object handler = Operations.metamethod(run, value, TO_STRING);
        if (handler != null) {
            return LuaCall.first(run.invoke(handler, value));
        }
        LuaString text = Operations.toText(run, value);
        if (text != null) {
            return text;
        }
        if (value == null || value instanceof Boolean) {
            return value == null ? Operations.typeName(null) : Operations.truth(value) ? TRUE : FALSE;
        }
        if (value == LuaGlobals.NULL) {
            return NULL;
        }
        return LuaString.owned(Operations.type(value) + ": " + run.address(value));
    }

    private static @Nullable Object unpack(LuaCall call) {
        LuaTable table = call.table(1);
        int from = (int) call.integer(2, 1);
        int to = call.get(3) == null ? table.length() : (int) call.integer(3);
        if (from > to) {
            return LuaCall.NO_VALUES;
        }
        long count = (long) to - from + 1;
        if (count + call.count() > MAX_RESULTS) {
            throw call.error("too many results to unpack");
        }
        call.run.budget.step(count >> 2);
        @Nullable Object[] values = new Object[(int) count];
        for (int i = 0; i < values.length; i++) {
            values[i] = call.run.get(table, from + i);
        }
        return values;
    }

    private static @Nullable Object loadString(LuaCall call) {
        LuaString text = call.string(1);
        return compile(call.run, text, call.get(2) == null ? text : call.string(2));
    }

    private static @Nullable Object load(LuaCall call) {
        LuaFunction reader = call.function(1);
        LuaString name = call.get(2) == null ? LuaString.of("=(load)") : call.string(2);
        Bytes text = new Bytes(call.run.budget);
        while (true) {
            Object part = LuaCall.first(call.run.invoke(reader));
            if (part == null || (part instanceof LuaString s && s.length() == 0)) {
                return compile(call.run, text.toLuaString(), name);
            }
            LuaString piece = Operations.toText(part);
            if (piece == null) {
                throw call.error("reader function must return a string");
            }
            text.add(piece);
        }
    }

    private static @Nullable Object compile(LuaRun run, LuaString text, LuaString chunk) {
        try {
            return run.compile(text.bytes, new String(chunk.bytes, StandardCharsets.ISO_8859_1));
        } catch (LuaError e) {
            return new Object[] {null, e.value()};
        }
    }
}
