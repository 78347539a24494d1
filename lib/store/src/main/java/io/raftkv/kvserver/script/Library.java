package io.raftkv.kvserver.script;

import io.raftkv.lua.LuaError;
import io.raftkv.lua.LuaScript;
import io.raftkv.protocol.Feature;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A library of functions for FCALL. Each call runs the whole text first, which registers the functions. So variables outside of the
 * functions begin anew with each call, and no call depends on what happened before on this server.
 *
 * <p>Threads: immutable.
 */
public final class Library {
    private static final int FUNCTION_BYTES = 100;
    private static final int STEPS_PER_BYTE = 10;

    private final String name;
    private final byte[] text;
    private final LuaScript script;
    private final Map<String, Function> functions;
    private final long weight;

    /**
     * A function that a library registers.
     *
     * @param description null if there is none
     * @param flags such as {@code no-writes}
     */
    public record Function(String name, @Nullable String description, List<String> flags) {
        boolean isReadOnly() {
            return flags.contains("no-writes");
        }
    }

    private Library(String name, byte[] text, LuaScript script, Map<String, Function> functions, long weight) {
        this.name = name;
        this.text = text;
        this.script = script;
        this.functions = functions;
        this.weight = weight;
    }

    /**
     * @param level the feature level of the entry
     * @param isChecked whether to refuse what Redis refuses. Libraries that an earlier release has accepted lack these checks
     */
    static Library of(byte[] text, int level, boolean isChecked, ScriptCompiler compiler) throws ScriptException {
        if (text.length > Script.MAX_BYTES) {
            throw new ScriptException("ERR a library of " + text.length + " bytes is longer than the limit of "
                    + Script.MAX_BYTES + " bytes");
        }
        if (text.length < 2 || text[0] != '#' || text[1] != '!') {
            throw new ScriptException("ERR Missing library metadata");
        }
        Script.Shebang shebang = Script.Shebang.of(text, Feature.REDIS_8.isIn(level));
        String name = shebang.name() == null ? null : LibraryHead.unquoted(shebang.name(), level);
        if (name == null) {
            throw new ScriptException("ERR Library name was not given");
        } else if (!isName(name)) {
            throw new ScriptException(
                    "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one character long");
        }
        LuaScript script;
        try {
            script = compiler.compile(shebang.code(text), Script.digestOf(text), "@user_function");
        } catch (LuaError e) {
            throw new ScriptException("ERR Error compiling function: " + e.getMessage());
        }
        if (isChecked && Feature.LOAD_GLOBALS.isIn(level)) {
            // Only a trial: calls and snapshots cannot tell this library from an earlier one, and run both with all
            // globals.
            new ScriptRun(null).register(script, RedisLibrary.FOR_LOADING, true);
        }
        ScriptRun run = new ScriptRun(null);
        Map<String, Function> functions;
        try { // A snapshot has no level for a library. So each library that an early entry accepts must have the same
            // functions at all levels.
            functions = run.register(script, RedisLibrary.forFunctions(Feature.REDIS_7.level()), isChecked);
        } catch (ScriptException e) {
            if (!Feature.REDIS_8.isIn(level)) {
                throw e;
            }
            run = new ScriptRun(null);
            functions = run.register(script, RedisLibrary.forFunctions(Feature.REDIS_8.level()), isChecked);
        }
        if (functions.isEmpty()) {
            throw new ScriptException("ERR No functions registered");
        }
        long weight = text.length + run.steps() / STEPS_PER_BYTE;
        for (Function function : functions.values()) {
            weight += FUNCTION_BYTES + function.name().length();
            weight +=
                    function.description() == null ? 0 : function.description().length();
        }
        return new Library(name, text, script, functions, weight);
    }

    static boolean isName(String name) {
        return name.matches("[A-Za-z0-9_]+");
    }

    public String name() {
        return name;
    }

    public byte[] text() {
        return text;
    }

    /**
     * Returns the bytes that count for the limit of all libraries: the text, the functions, and the time to run the text, which each
     * replica needs when it loads a snapshot.
     */
    long weight() {
        return weight;
    }

    LuaScript script() {
        return script;
    }

    public List<Function> functions() {
        return List.copyOf(functions.values());
    }

    /** Returns the function with a name, or null. */
    @Nullable
    Function function(String function) {
        return functions.get(function);
    }
}
