package io.raftkv.kvserver.script;

import io.raftkv.lua.LuaLimitExceeded;
import io.raftkv.lua.LuaRun;
import io.raftkv.lua.LuaString;
import io.raftkv.lua.LuaTable;
import io.raftkv.resp.RespValue;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts the result of a script to a reply, as Redis does. A small table can contain the same value many times, so each occurrence
 * counts with its steps and its bytes.
 *
 * <p>Threads: one.
 */
final class ScriptReply {
    /** A table may contain itself. */
    private static final int MAX_DEPTH = 100;

    private static final int STEPS_PER_VALUE = 10;
    /** The object of a value, and its header when it is encoded. */
    private static final int BYTES_PER_VALUE = 32;
    /** A byte that is no valid UTF-8 becomes three. */
    private static final int BYTES_PER_TEXT_BYTE = 3;
    /** Servers store and forward a reply as one array, whatever their memory allows. */
    private static final long MAX_LIVE_BYTES = 1_000_000_000;

    private final LuaRun run;
    private final int protocol;
    private final Function<LuaString, String> decoder;
    private long bytes;

    private ScriptReply(LuaRun run, int protocol, Function<LuaString, String> decoder) {
        this.run = run;
        this.protocol = protocol;
        this.decoder = decoder;
    }

    static RespValue of(LuaRun run, @Nullable Object value, int protocol, Function<LuaString, String> decoder) {
        return new ScriptReply(run, protocol, decoder).of(value, 0);
    }

    private RespValue of(@Nullable Object value, int depth) {
        run.step(STEPS_PER_VALUE);
        count(0, BYTES_PER_VALUE);
        if (value instanceof LuaString text) {
            count(text.length(), text.length());
            return RespValue.bulk(text.bytes());
        } else if (value instanceof Double number) {
            return RespValue.integer(toLong(number));
        } else if (value instanceof Boolean truth) {
            if (protocol == 3) {
                return new RespValue.Bool(truth);
            }
            return truth ? RespValue.integer(1) : RespValue.nil();
        } else if (value instanceof LuaTable table) {
            return depth == MAX_DEPTH ? RespValue.error("ERR reached lua stack limit") : ofTable(table, depth + 1);
        }
        return RespValue.nil();
    }

    private String text(LuaString string) {
        count(string.length(), (long) string.length() * BYTES_PER_TEXT_BYTE);
        return decoder.apply(string);
    }

    /** Counts the first number in a run with a fixed limit, and the second one in a run that counts live bytes. */
    private void count(long content, long memory) {
        run.reserve(memory);
        bytes += run.countsLiveBytes() ? memory : content;
        if (bytes > (run.countsLiveBytes() ? MAX_LIVE_BYTES : ScriptRun.MAX_BYTES)) {
            throw new LuaLimitExceeded("bytes");
        }
    }

    /** Converts as a cast in C does: out of range, the result is the smallest integer. */
    private static long toLong(double number) {
        return number >= -0x1p63 && number < 0x1p63 ? (long) number : Long.MIN_VALUE;
    }

    private RespValue ofTable(LuaTable table, int depth) {
        if (table.get(ScriptValues.ERR) instanceof LuaString message) {
            return RespValue.error(text(message));
        } else if (table.get(ScriptValues.OK) instanceof LuaString text) {
            return RespValue.simple(text(text));
        } else if (table.get(ScriptValues.DOUBLE) instanceof Double number) {
            return new RespValue.DoubleValue(number);
        } else if (table.get(ScriptValues.MAP) instanceof LuaTable map) {
            List<RespValue> pairs = new ArrayList<>();
            map.forEach((key, item) -> {
                pairs.add(of(key, depth));
                pairs.add(of(item, depth));
            });
            return new RespValue.MapValue(pairs);
        } else if (table.get(ScriptValues.SET) instanceof LuaTable set) {
            List<RespValue> items = new ArrayList<>();
            set.forEach((key, item) -> items.add(of(key, depth)));
            return new RespValue.SetValue(items);
        } else if (table.get(ScriptValues.BIG_NUMBER) instanceof LuaString number) {
            return bigNumber(text(number));
        } else if (table.get(ScriptValues.VERBATIM) instanceof LuaTable verbatim
                && verbatim.get(ScriptValues.STRING) instanceof LuaString text
                && verbatim.get(ScriptValues.FORMAT) instanceof LuaString format
                && format.length() == 3) {
            return verbatim(format.toString(), text(text));
        }
        List<RespValue> items = new ArrayList<>();
        for (Object item = table.get(1); item != null; item = table.get(items.size() + 1)) {
            items.add(of(item, depth));
        }
        return RespValue.array(items);
    }

    /** A format must be three bytes also when it is encoded. */
    private RespValue verbatim(String format, String text) {
        return run.countsLiveBytes() && format.chars().anyMatch(c -> c > Byte.MAX_VALUE)
                ? RespValue.bulk(text)
                : new RespValue.Verbatim(format, text);
    }

    private static RespValue bigNumber(String digits) {
        return digits.matches("[+-]?[0-9]{1,1000}")
                ? new RespValue.BigNumber(new BigInteger(digits))
                : RespValue.bulk(digits);
    }
}
