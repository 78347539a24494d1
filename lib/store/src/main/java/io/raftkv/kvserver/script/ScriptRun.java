package io.raftkv.kvserver.script;

import io.raftkv.kvserver.engine.LargeArrays;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.Meter;
import io.raftkv.lua.LuaError;
import io.raftkv.lua.LuaFunction;
import io.raftkv.lua.LuaGlobals;
import io.raftkv.lua.LuaLimitExceeded;
import io.raftkv.lua.LuaRun;
import io.raftkv.lua.LuaScript;
import io.raftkv.lua.LuaString;
import io.raftkv.lua.LuaTable;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One execution of a script or a function. The {@link Meter} of its write limits it. Before {@link Feature#WHOLE_WRITES} there is none: the script ends
 * with an error at {@link #MAX_STEPS} or {@link #MAX_BYTES}, and what it has written stays.
 *
 * <p>Threads: the loop of the shard.
 */
public final class ScriptRun {
    /** Without a meter, and while a library is loaded. Both limits are a part of the log format: replicas must fail at the same place. */
    static final long MAX_STEPS = 5_000_000;

    /** All that a script allocates, whether or not it still uses it. */
    static final long MAX_BYTES = 64 << 20;

    /** A step of a command is some thousand times as long as an instruction of Lua at worst, and much shorter mostly. */
    public static final int STEPS_PER_COMMAND_STEP = 10;

    /** The least part of its live values that a script may allocate before they are counted again. */
    private static final int LEAST_GROWTH = 16;

    /** A byte that is no valid UTF-8 takes two bytes in a string, and three in each of up to four encoded copies. */
    private static final long BYTES_PER_TEXT_BYTE = 14;

    private final @Nullable ScriptHost host;
    private final @Nullable Meter meter;
    private final Map<String, Library.Function> functions = new LinkedHashMap<>();
    private final Map<String, LuaFunction> bodies = new LinkedHashMap<>();
    /** The run that reports to the meter. */
    private @Nullable LuaRun metered;
    /** The steps of the whole run, when it has ended. */
    private long steps;
    /** The part of them that its commands have counted already. */
    private long commandSteps;
    /** Whether a library registers its functions. Then it cannot call commands. */
    private boolean registers;
    /** The names of {@link #functions} in lower case. Null unless the library is checked, see {@link Library#of}. */
    private @Nullable Set<String> checkedNames;

    private boolean mayWrite = true;
    private boolean mayGrow = true;
    private boolean wasStopped;
    /** The protocol version in which the script sees replies. */
    private int protocol = 2;

    /** Creates an execution. Without a host it can only register functions. */
    public ScriptRun(@Nullable ScriptHost host) {
        this.host = host;
        this.meter = host == null ? null : host.meter();
    }

    /**
     * Executes a script.
     *
     * @param isReadOnly whether the caller refuses writes, as EVAL_RO does
     */
    public RespValue eval(Script script, List<byte[]> keys, List<byte[]> args, boolean isReadOnly)
            throws ScriptException {
        Script.Compiled compiled = script.compiled();
        mayWrite = !isReadOnly && !compiled.isReadOnly();
        LuaRun run = start(RedisLibrary.forScripts(Objects.requireNonNull(host).level()), compiled.flags());
        return reply(run, script.digest(), () -> {
            run.setGlobal("KEYS", strings(run, keys));
            run.setGlobal("ARGV", strings(run, args));
            return run.call(compiled.script());
        });
    }

    /** Executes a function of a library. */
    public RespValue call(Scripts scripts, String called, List<byte[]> keys, List<byte[]> args, boolean isReadOnly)
            throws ScriptException {
        int level = Objects.requireNonNull(host).level();
        String name = Feature.RESULTS_OF_REDIS_8_8.isIn(level) ? scripts.spellingOf(called) : called;
        Library library = scripts.libraryOf(name);
        Library.Function known = library == null ? null : library.function(name);
        if (library == null || known == null) {
            throw new ScriptException("ERR Function not found");
        } else if (isReadOnly && !known.isReadOnly()) {
            throw new ScriptException("ERR Can not execute a script with write flag using *_ro command.");
        }
        mayWrite = !known.isReadOnly();
        LuaRun run = start(RedisLibrary.forFunctions(level), known.flags());
        return reply(run, name, () -> {
            registers = true;
            run.call(library.script());
            registers = false;
            LuaFunction body = bodies.get(name);
            if (body == null) {
                throw new LuaError("the library did not register this function again");
            }
            return run.call(body, strings(run, keys), strings(run, args));
        });
    }

    /**
     * Above {@code maxmemory}, a script with flags runs only if they allow it. Any other one runs until it needs memory, as in Redis.
     *
     * @param flags null if the script declares none
     */
    private LuaRun start(LuaGlobals globals, @Nullable List<String> flags) throws ScriptException {
        if (host == null || meter == null) {
            return new LuaRun(globals, MAX_STEPS, MAX_BYTES, this);
        }
        mayGrow = !host.isMemoryFull() || flags != null && flags.contains("allow-oom");
        if (!mayGrow && mayWrite && flags != null) {
            throw host.noMemory();
        }
        LuaRun run = new LuaRun(globals, meter.stepsLeft() * STEPS_PER_COMMAND_STEP, live -> hold(meter, live), this);
        run.seed(host.seed());
        if (Feature.PADDED_ARRAYS.isIn(host.level())) {
            run.countPadding(LargeArrays::padding);
        }
        metered = run;
        return run;
    }

    /** Counts the live values, and what they can grow until the next count. Near the limit, that count comes sooner. */
    private void hold(Meter ofWrite, long live) {
        // For the garbage collector. The reserve of the heap suffices for what scripts could take before level 4.
        long margin = Math.max(0, live - MAX_BYTES) / 8;
        long free = ofWrite.roomForScript() - live - margin;
        long growth = Math.max(live / LEAST_GROWTH, Math.min(live / 2, free / 2));
        ofWrite.holdForScript(live + margin + growth);
        if (growth < live / 2) {
            Objects.requireNonNull(metered).reportWithin(growth);
        }
    }

    /** Returns whether a limit has ended the whole write. */
    public boolean wasStopped() {
        return wasStopped;
    }

    /** Runs the text of a library, and returns the functions that it has registered. */
    Map<String, Library.Function> register(LuaScript library, LuaGlobals globals, boolean checks)
            throws ScriptException {
        checkedNames = checks ? new TreeSet<>() : null;
        registers = true;
        LuaRun run = new LuaRun(globals, MAX_STEPS, MAX_BYTES, this);
        try {
            run.call(library);
        } catch (LuaError e) {
            throw new ScriptException("ERR Error registering functions: " + message(e));
        } catch (LuaLimitExceeded e) {
            String kind = checks && e.isOfSteps() ? "FUNCTION LOAD timeout: " : "";
            throw new ScriptException("ERR Error registering functions: " + kind + e.getMessage());
        }
        steps = run.steps();
        return functions;
    }

    private interface Body {
        @Nullable
        Object[] run();
    }

    private RespValue reply(LuaRun run, String name, Body body) {
        try {
            return result(run, name, body);
        } catch (LuaLimitExceeded e) {
            if (meter == null) {
                return RespValue.error("ERR " + e.getMessage() + "; what it has written before stays. script: " + name);
            }
            throw stop(meter, run, e.isOfSteps() ? LimitException.STEPS : LimitException.BYTES);
        } catch (LimitException e) {
            throw stop(Objects.requireNonNull(meter), run, e);
        } finally {
            steps = meter == null ? Math.min(run.steps(), MAX_STEPS) : run.steps();
            if (meter != null && !wasStopped) {
                meter.holdForScript(0);
            }
        }
    }

    private RespValue result(LuaRun run, String name, Body body) {
        try {
            @Nullable Object[] results = body.run();
            if (host != null && run.hasUsedChance()) {
                host.usedChance();
            }
            return ScriptReply.of(run, results.length == 0 ? null : results[0], protocol, this::text);
        } catch (LuaError e) {
            String place = e.line() < 0 ? "" : ", on " + e.source() + ":" + e.line() + ".";
            return RespValue.error(message(e) + " script: " + name + place);
        }
    }

    /** Decodes a line of the reply. Its memory counts until the write ends. */
    private String text(LuaString line) {
        if (meter != null && host != null && Feature.KEPT_RESULTS.isIn(host.level())) {
            meter.hold(BYTES_PER_TEXT_BYTE * line.length());
        }
        return line.toString();
    }

    private LimitException stop(Meter ofWrite, LuaRun run, LimitException limit) {
        wasStopped = true;
        ofWrite.stopAfter((run.steps() - commandSteps) / STEPS_PER_COMMAND_STEP);
        return limit;
    }

    /** Returns the message of an error with its code. Commands raise tables with the field {@code err}. */
    private String message(LuaError error) {
        if (error.value() instanceof LuaTable table) {
            return table.get(LuaString.of("err")) instanceof LuaString line ? text(line) : "ERR unknown error";
        } else if (error.value() instanceof LuaString line) {
            return "ERR " + text(line);
        }
        return "ERR " + (error.value() == null ? "nil" : error.getMessage());
    }

    private static LuaTable strings(LuaRun run, List<byte[]> values) {
        // Runs with fixed prices have paid for the growth of the table, and must do so again.
        LuaTable table = run.countsLiveBytes() ? run.list(new Object[values.size()]) : run.table();
        for (int i = 0; i < values.size(); i++) {
            table.set(i + 1, run.string(values.get(i)));
        }
        return table;
    }

    // For RedisLibrary

    boolean registers() {
        return registers;
    }

    boolean isChecked() {
        return checkedNames != null;
    }

    int protocol() {
        return protocol;
    }

    void setProtocol(int version) {
        protocol = version;
    }

    /** Executes a command. Its steps count as steps of the script. */
    RespValue command(LuaRun run, byte[][] args) {
        ScriptHost commands = Objects.requireNonNull(host);
        long before = commands.steps();
        RespValue reply = commands.call(args, mayWrite, mayGrow);
        long taken = (commands.steps() - before) * STEPS_PER_COMMAND_STEP;
        commandSteps += taken;
        run.step(taken);
        return reply;
    }

    /** Returns whether there is a command with this name. */
    boolean knows(byte[] command) {
        return host != null && host.knows(command);
    }

    /** Returns whether the user of the script may call a command. */
    boolean mayCall(byte[][] args) {
        return host != null && host.mayCall(args);
    }

    /** Adds a function that the library registers. Returns false if its name is in use. */
    boolean add(Library.Function function, LuaFunction body) {
        if (checkedNames != null && !checkedNames.add(Scripts.folded(function.name()))) {
            return false;
        }
        bodies.putIfAbsent(function.name(), body);
        return functions.putIfAbsent(function.name(), function) == null;
    }

    /** Returns the steps of the run, without those of its commands. */
    public long steps() {
        return Math.max(0, steps - commandSteps);
    }
}
