package io.raftkv.kvserver;

import io.raftkv.config.Internal;
import io.raftkv.kvserver.script.ScriptCompiler;
import io.raftkv.kvserver.script.ScriptException;
import io.raftkv.kvserver.script.Scripts;
import org.jspecify.annotations.Nullable;

/**
 * Loads scripts and libraries as a shard would, for a tool that must change no cluster. Each method returns the error of the shard, or null.
 *
 * <p>Threads: one.
 */
@Internal
public final class ScriptTrial {
    private final Scripts scripts = new Scripts(ScriptCompiler.uncounted());
    private final int level;

    /** @param level the feature level of the cluster */
    public ScriptTrial(int level) {
        this.level = level;
    }

    /** Tries FUNCTION RESTORE with REPLACE, which accepts each library that FUNCTION LOAD does. */
    public @Nullable String loadLibrary(byte[] text) {
        try {
            scripts.loadLibrary(text, true, level);
            return null;
        } catch (ScriptException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /** Tries SCRIPT LOAD. */
    public @Nullable String loadScript(byte[] text) {
        try {
            scripts.load(text);
            return null;
        } catch (ScriptException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
