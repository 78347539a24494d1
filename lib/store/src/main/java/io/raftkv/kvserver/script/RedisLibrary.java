package io.raftkv.kvserver.script;

import io.raftkv.lua.LuaCall;
import io.raftkv.lua.LuaError;
import io.raftkv.lua.LuaFunction;
import io.raftkv.lua.LuaGlobals;
import io.raftkv.lua.LuaRun;
import io.raftkv.lua.LuaString;
import io.raftkv.lua.LuaTable;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RedisVersion;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The table {@code redis} of scripts: everything that scripts of Redis find there. As in Valkey, its second name is {@code server}.
 *
 * <p>Threads: all; a run belongs to one thread.
 */
final class RedisLibrary {
    private static final Logger LOG = LoggerFactory.getLogger("io.raftkv.script");

    private static final LuaString ERR = ScriptValues.ERR;
    private static final LuaString OK = ScriptValues.OK;
    private static final String WRONG_ARGUMENTS = "wrong number or type of arguments";
    private static final Object[] NOTHING = {};
    private static final List<String> OPTIONS = List.of("function_name", "description", "callback", "flags");
    /** The rest of a line is cut. */
    private static final int MAX_LOGGED_BYTES = 1_000;
    /** Limits the lines that one script can write. */
    private static final int LOG_STEPS = 10_000;
    /** For a line that the log omits by default. */
    private static final int DEBUG_STEPS = 50;
    /** The least work of a command or a digest. */
    private static final int CALL_STEPS = 20;

    private static final int ARGUMENT_BYTES_PER_STEP = 64;
    /** The objects for a registered function, or for one of its flags. */
    private static final int REGISTERED_BYTES = 200;

    /** {@code os.clock} counts steps, because all replicas must get the same result. */
    private static final double STEPS_PER_SECOND = 1e8;

    private static final LuaGlobals FOR_SCRIPTS = globals(false, false);
    private static final LuaGlobals FOR_FUNCTIONS = globals(true, false);
    private static final LuaGlobals FOR_EARLY_SCRIPTS = globals(false, true);
    private static final LuaGlobals FOR_EARLY_FUNCTIONS = globals(true, true);

    /** All that Redis or Valkey offers a library outside its functions. */
    static final LuaGlobals FOR_LOADING = loadingGlobals();

    private RedisLibrary() {}

    static LuaGlobals forScripts(int level) {
        return Feature.REDIS_8.isIn(level) ? FOR_SCRIPTS : FOR_EARLY_SCRIPTS;
    }

    static LuaGlobals forFunctions(int level) {
        return Feature.REDIS_8.isIn(level) ? FOR_FUNCTIONS : FOR_EARLY_FUNCTIONS;
    }

    private static LuaGlobals globals(boolean forFunctions, boolean isRedis7) {
        LuaGlobals globals = new LuaGlobals();
        LuaTable redis = globals.table();
        LuaTable commands = forFunctions ? globals.table() : redis;
        set(commands, "call", call -> call(call, true));
        set(commands, "pcall", call -> call(call, false));
        set(commands, "setresp", RedisLibrary::setResp);
        set(commands, "replicate_commands", call -> true);
        set(commands, "set_repl", call -> null);
        set(commands, "breakpoint", call -> false);
        set(commands, "debug", call -> null);
        set(commands, "acl_check_cmd", RedisLibrary::checkCommand);
        set(redis, "error_reply", RedisLibrary::errorReply);
        set(redis, "status_reply", RedisLibrary::statusReply);
        set(redis, "sha1hex", RedisLibrary::sha1);
        set(redis, "log", RedisLibrary::log);
        setLogLevels(redis);
        List<String> targets = List.of("REPL_NONE", "REPL_AOF", "REPL_SLAVE", "REPL_ALL");
        targets.forEach(target -> redis.set(LuaString.of(target), (double) targets.indexOf(target)));
        redis.set(LuaString.of("REPL_REPLICA"), 2.0);
        setVersion(redis, isRedis7);
        if (forFunctions) {
            set(redis, "register_function", RedisLibrary::registerFunction);
            LuaTable metatable = globals.table();
            set(metatable, "__index", call -> function(commands, call));
            redis.setMetatable(metatable);
        }
        if (!isRedis7) {
            LuaTable os = globals.table();
            set(os, "clock", call -> call.run().steps() / STEPS_PER_SECOND);
            globals.set("os", os).set("server", redis);
        }
        return globals.set("redis", redis)
                .set("pcall", LuaFunction.of(RedisLibrary::protectedCall))
                .protect();
    }

    private static LuaGlobals loadingGlobals() {
        LuaGlobals globals = LuaGlobals.empty();
        LuaTable redis = globals.table();
        set(redis, "register_function", RedisLibrary::registerFunction);
        set(redis, "log", call -> NOTHING); // The run with all globals follows, and writes the line.
        setLogLevels(redis);
        setVersion(redis, false);
        LuaTable commands = globals.table();
        LuaTable metatable = globals.table();
        set(metatable, "__index", call -> function(commands, call));
        redis.setMetatable(metatable);
        return globals.set("server", redis).set("redis", redis).protect();
    }

    private static void setLogLevels(LuaTable redis) {
        List<String> levels = List.of("LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING");
        levels.forEach(level -> redis.set(LuaString.of(level), (double) levels.indexOf(level)));
    }

    private static void setVersion(LuaTable redis, boolean isRedis7) {
        redis.set(LuaString.of("REDIS_VERSION"), LuaString.of(isRedis7 ? EarlyScripts.VERSION : RedisVersion.TEXT));
        redis.set(LuaString.of("REDIS_VERSION_NUM"), (double)
                (isRedis7 ? EarlyScripts.VERSION_NUMBER : RedisVersion.NUMBER));
    }

    private static void set(LuaTable table, String name, LuaFunction.Body body) {
        table.set(LuaString.of(name), LuaFunction.of(body));
    }

    private static ScriptRun run(LuaCall call) {
        return (ScriptRun) Objects.requireNonNull(call.run().host());
    }

    /** Returns an error as commands raise it: a table with the message, to which no position is added. */
    static LuaError error(LuaCall call, String message) {
        return new LuaError(ScriptValues.field(call.run(), ERR, call.run().string(message)));
    }

    /** Returns a function of the library, unless it is still registering its functions. */
    private static @Nullable Object function(LuaTable commands, LuaCall call) {
        Object function = run(call).registers() ? null : call.run().get(commands, call.get(2));
        if (function == null) {
            throw call.error("Script attempted to access nonexistent global variable '" + call.text(2) + "'");
        }
        return function;
    }

    private static @Nullable Object call(LuaCall call, boolean raises) {
        RespValue reply;
        if (call.count() == 0) {
            reply = RespValue.error("ERR Please specify at least one argument for this redis lib call");
        } else {
            byte[][] args = arguments(call);
            reply = args == null
                    ? RespValue.error("ERR Lua redis lib command arguments must be strings or integers")
                    : run(call).command(call.run(), args);
        }
        Object value = ScriptValues.toLua(call.run(), reply, run(call).protocol());
        if (raises && reply.isError()) {
            throw new LuaError(value);
        }
        return value;
    }

    private static byte @Nullable [][] arguments(LuaCall call) {
        byte[][] args = new byte[call.count()][];
        long bytes = 0;
        for (int i = 0; i < args.length; i++) {
            Object value = call.get(i + 1);
            if (value instanceof LuaString text) {
                args[i] = text.bytes();
            } else if (value instanceof Double number) {
                args[i] = ScriptValues.text(call.run(), number).bytes();
            } else {
                return null;
            }
            bytes += args[i].length;
        }
        stepLive(call, CALL_STEPS + bytes / ARGUMENT_BYTES_PER_STEP);
        return args;
    }

    /** Counts work that has no steps before feature level 4. */
    private static void stepLive(LuaCall call, long steps) {
        if (call.run().countsLiveBytes()) {
            call.run().step(steps);
        }
    }

    /** As the function of Lua, but of an error with the field {@code err} returns this text alone, as Redis does. */
    private static Object protectedCall(LuaCall call) {
        LuaRun run = call.run();
        if (!(call.get(1) instanceof LuaFunction function)) {
            throw call.badArgument(1, "value expected");
        }
        try {
            @Nullable Object[] results = run.call(function, call.from(2));
            @Nullable Object[] all = new Object[results.length + 1];
            all[0] = true;
            System.arraycopy(results, 0, all, 1, results.length);
            return all;
        } catch (LuaError e) {
            Object value = e.value();
            return new Object[] {
                false, value instanceof LuaTable table && table.get(ERR) instanceof LuaString text ? text : value
            };
        }
    }

    private static Object setResp(LuaCall call) {
        if (call.count() != 1) {
            throw error(call, "ERR redis.setresp() requires one argument.");
        }
        double version = call.number(1);
        if (version != 2 && version != 3) {
            throw error(call, "ERR RESP version must be 2 or 3.");
        }
        run(call).setProtocol((int) version);
        return NOTHING;
    }

    private static Object errorReply(LuaCall call) {
        if (call.count() != 1 || !(call.get(1) instanceof LuaString)) {
            return ScriptValues.field(call.run(), ERR, LuaString.of("ERR " + WRONG_ARGUMENTS));
        }
        String message = call.text(1).strip();
        String bare = message.startsWith("-") ? message.substring(1) : message;
        return ScriptValues.field(call.run(), ERR, LuaString.of(bare.indexOf(' ') < 0 ? "ERR " + bare : bare));
    }

    private static Object statusReply(LuaCall call) {
        if (call.count() != 1 || !(call.get(1) instanceof LuaString text)) {
            return ScriptValues.field(call.run(), ERR, LuaString.of("ERR " + WRONG_ARGUMENTS));
        }
        return ScriptValues.field(call.run(), OK, text);
    }

    private static Object sha1(LuaCall call) {
        if (call.count() != 1) {
            throw error(call, "ERR wrong number of arguments");
        }
        boolean isText = call.get(1) instanceof LuaString || call.get(1) instanceof Double;
        byte[] text = isText ? call.string(1).bytes() : new byte[0]; // As Redis does.
        call.run().step(text.length / 8);
        stepLive(call, CALL_STEPS);
        String digest = Script.digestOf(text);
        call.run().reserve(2L * digest.length());
        return LuaString.of(digest);
    }

    private static Object log(LuaCall call) {
        if (call.count() < 2) {
            throw error(call, "ERR redis.log() requires two arguments or more.");
        }
        if (!(call.get(1) instanceof Double severity)) {
            throw error(call, "ERR First argument must be a number (log level).");
        } else if (severity < 0 || severity > 3) {
            throw error(call, "ERR Invalid debug level.");
        }
        call.run().step(severity < 2 && call.run().countsLiveBytes() ? DEBUG_STEPS : LOG_STEPS);
        StringBuilder words = new StringBuilder();
        for (int i = 2; i <= call.count(); i++) {
            byte[] word = call.string(i).bytes();
            int room = Math.max(0, MAX_LOGGED_BYTES - words.length());
            words.append(i == 2 ? "" : " ")
                    .append(new String(word, 0, Math.min(word.length, room), StandardCharsets.UTF_8));
        }
        if (call.integer(1) == 3) {
            LOG.warn("a script logs: {}", printable(words));
        } else if (call.integer(1) == 2) {
            LOG.info("a script logs: {}", printable(words));
        } else if (LOG.isDebugEnabled()) {
            LOG.debug("a script logs: {}", printable(words));
        }
        return NOTHING;
    }

    private static String printable(StringBuilder words) {
        return words.toString().replaceAll("\\p{Cntrl}", " ");
    }

    /** Returns whether the user of the script may call a command. */
    private static Object checkCommand(LuaCall call) {
        if (call.count() == 0) {
            throw error(call, "ERR Please specify at least one argument for this redis.acl_check_cmd() call");
        }
        byte[][] args = arguments(call);
        if (args == null) {
            throw error(call, "ERR Lua redis lib command arguments must be strings or integers");
        } else if (!run(call).knows(args[0])) {
            throw error(call, "ERR Invalid command passed to redis.acl_check_cmd()");
        }
        return run(call).mayCall(args);
    }

    private static Object registerFunction(LuaCall call) {
        if (!run(call).registers()) {
            throw error(call, "ERR redis.register_function can only be called on FUNCTION LOAD command");
        } else if (call.count() < 1 || call.count() > 2) {
            throw error(call, "ERR wrong number of arguments to redis.register_function");
        } else if (call.count() == 2) {
            if (!(call.get(1) instanceof LuaString || call.get(1) instanceof Double)) {
                throw error(call, "ERR first argument to redis.register_function must be a string");
            }
            register(
                    call,
                    call.text(1),
                    null,
                    List.of(),
                    call.get(2),
                    "second argument to redis.register_function must be a function");
        } else if (call.get(1) instanceof LuaTable options) {
            registerNamed(call, options);
        } else {
            throw error(
                    call,
                    "ERR calling redis.register_function with a single argument is only applicable to Lua table"
                            + " (representing named arguments).");
        }
        return NOTHING;
    }

    private static void registerNamed(LuaCall call, LuaTable options) {
        LuaRun run = call.run();
        options.forEach((key, value) -> {
            if (!(key instanceof LuaString name) || !OPTIONS.contains(run.text(name))) {
                throw error(call, "ERR unknown argument given to redis.register_function");
            }
        });
        if (run(call).isChecked()) {
            checkType(
                    call,
                    options,
                    "function_name",
                    LuaString.class,
                    "function_name argument given to redis.register_function must be a string");
            checkType(
                    call,
                    options,
                    "callback",
                    LuaFunction.class,
                    "callback argument given to redis.register_function must be a function");
            checkType(
                    call,
                    options,
                    "flags",
                    LuaTable.class,
                    "flags argument to redis.register_function must be a table representing function flags");
        }
        if (!(options.get(LuaString.of("function_name")) instanceof LuaString name)) {
            throw error(call, "ERR redis.register_function must get a function name argument");
        }
        List<String> flags = new ArrayList<>();
        if (options.get(LuaString.of("flags")) instanceof LuaTable list) {
            list.forEach((place, value) -> {
                String flag = value instanceof LuaString text ? run.text(text) : "";
                if (!Script.FLAGS.contains(flag)) {
                    throw error(call, "ERR unknown flag given");
                }
                flags.add(flag);
            });
        }
        Object description = options.get(LuaString.of("description"));
        if (description != null && !(description instanceof LuaString)) {
            throw error(call, "ERR description argument given to redis.register_function must be a string");
        }
        register(
                call,
                run.text(name),
                description instanceof LuaString text ? run.text(text) : null,
                flags,
                options.get(LuaString.of("callback")),
                "redis.register_function must get a callback argument");
    }

    private static void checkType(LuaCall call, LuaTable options, String option, Class<?> type, String message) {
        Object value = options.get(LuaString.of(option));
        if (value != null && !type.isInstance(value)) {
            throw error(call, "ERR " + message);
        }
    }

    private static void register(
            LuaCall call,
            String name,
            @Nullable String description,
            List<String> flags,
            @Nullable Object body,
            String noFunction) {
        if (!(body instanceof LuaFunction function)) {
            throw error(call, "ERR " + noFunction);
        } else if (!Library.isName(name)) {
            throw error(
                    call,
                    "ERR Library names can only contain letters, numbers, or underscores(_)"
                            + " and must be at least one character long");
        }
        long texts = (long) name.length() + (description == null ? 0 : description.length());
        call.run().keep(function, 2 * texts + (1L + flags.size()) * REGISTERED_BYTES);
        if (!run(call).add(new Library.Function(name, description, flags), function)) {
            throw error(call, "ERR Function already exists in the library");
        }
    }
}
