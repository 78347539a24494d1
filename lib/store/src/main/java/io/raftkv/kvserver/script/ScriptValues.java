package io.raftkv.kvserver.script;

import io.raftkv.lua.LuaRun;
import io.raftkv.lua.LuaString;
import io.raftkv.lua.LuaTable;
import io.raftkv.resp.NumberText;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts replies of commands to values of Lua, as Redis does. {@link ScriptReply} converts the results of scripts.
 *
 * <p>Threads: any; this class has no state.
 */
final class ScriptValues {
    static final LuaString OK = LuaString.constant("ok");
    static final LuaString ERR = LuaString.constant("err");
    static final LuaString DOUBLE = LuaString.constant("double");
    static final LuaString MAP = LuaString.constant("map");
    static final LuaString SET = LuaString.constant("set");
    static final LuaString BIG_NUMBER = LuaString.constant("big_number");
    static final LuaString VERBATIM = LuaString.constant("verbatim_string");
    static final LuaString FORMAT = LuaString.constant("format");
    static final LuaString STRING = LuaString.constant("string");

    private static final int NUMBER_STEPS = 10;

    private ScriptValues() {}

    /** Returns a reply as a script sees it that has chosen this protocol version. */
    static @Nullable Object toLua(LuaRun run, RespValue reply, int protocol) {
        run.step(1);
        if (reply instanceof RespValue.Bulk v) {
            return run.string(v.bytes());
        } else if (reply instanceof RespValue.Int v) {
            return (double) v.value();
        } else if (reply.isNull()) {
            return protocol == 3 ? null : Boolean.FALSE;
        } else if (reply instanceof RespValue.Simple v) {
            return field(run, OK, run.string(v.text()));
        } else if (reply instanceof RespValue.Error v) {
            return field(run, ERR, run.string(v.message()));
        } else if (reply instanceof RespValue.Pairs v) {
            return protocol == 3 ? pairs(run, v.flat(), 3) : list(run, v.flat(), protocol);
        } else if (reply instanceof RespValue.PairedMap v) {
            return protocol == 3 ? map(run, v.keysAndValues()) : pairs(run, v.keysAndValues(), protocol);
        } else if (protocol == 3) {
            return toLua3(run, reply);
        } else if (reply instanceof RespValue.DoubleValue v) {
            return text(run, v.value());
        } else if (reply instanceof RespValue.Bool v) {
            return v.value() ? 1.0 : 0.0;
        } else if (reply instanceof RespValue.Verbatim
                || reply instanceof RespValue.BigNumber
                || reply instanceof RespValue.DecimalText) {
            return run.string(reply.asText());
        }
        return list(run, reply.asList(), protocol);
    }

    private static @Nullable Object toLua3(LuaRun run, RespValue reply) {
        if (reply instanceof RespValue.DoubleValue v) {
            return field(run, DOUBLE, v.value());
        } else if (reply instanceof RespValue.DecimalText v) {
            return field(run, DOUBLE, Double.parseDouble(v.text()));
        } else if (reply instanceof RespValue.Bool v) {
            return v.value();
        } else if (reply instanceof RespValue.BigNumber v) {
            return field(run, BIG_NUMBER, run.string(v.value().toString()));
        } else if (reply instanceof RespValue.Verbatim v) {
            LuaTable text = field(run, STRING, run.string(v.text()));
            text.set(FORMAT, run.string(v.format()));
            return field(run, VERBATIM, text);
        } else if (reply instanceof RespValue.MapValue v) {
            return map(run, v.keysAndValues());
        } else if (reply instanceof RespValue.SetValue v) {
            LuaTable set = run.table();
            for (RespValue item : v.items()) {
                Object key = toLua(run, item, 3);
                if (key != null) {
                    set.set(key, true);
                }
            }
            return field(run, SET, set);
        }
        return list(run, reply.asList(), 3);
    }

    /** Returns a number as an argument of a command, or as a part of its reply. */
    static LuaString text(LuaRun run, double number) {
        if (!run.countsLiveBytes() || Double.isNaN(number)) {
            return run.string(number); // With 17 digits, before feature level 4.
        }
        run.step(NUMBER_STEPS);
        return run.string(NumberText.shortest(number + 0.0)); // The sum has no negative zero.
    }

    static LuaTable field(LuaRun run, LuaString name, Object value) {
        LuaTable table = run.table();
        table.set(name, value);
        return table;
    }

    private static LuaTable list(LuaRun run, List<RespValue> items, int protocol) {
        LuaTable list = run.table();
        for (int i = 0; i < items.size(); i++) {
            list.set(i + 1, toLua(run, items.get(i), protocol));
        }
        return list;
    }

    private static LuaTable map(LuaRun run, List<RespValue> keysAndValues) {
        LuaTable map = run.table();
        for (int i = 0; i < keysAndValues.size(); i += 2) {
            Object key = toLua(run, keysAndValues.get(i), 3);
            if (key != null) {
                map.set(key, toLua(run, keysAndValues.get(i + 1), 3));
            }
        }
        return field(run, MAP, map);
    }

    private static LuaTable pairs(LuaRun run, List<RespValue> flat, int protocol) {
        LuaTable list = run.table();
        for (int i = 0; i < flat.size(); i += 2) {
            list.set(i / 2 + 1, list(run, flat.subList(i, i + 2), protocol));
        }
        return list;
    }
}
