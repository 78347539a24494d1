package io.raftkv.kvserver.script;

import io.raftkv.protocol.Feature;
import java.nio.charset.StandardCharsets;

/**
 * Checks the first line of a library for FUNCTION LOAD, with the errors of Redis. Early entries accept more, and their libraries must still
 * be read from snapshots. So {@link Library} itself does not make these checks.
 */
final class LibraryHead {

    private static final String NAME = "name=";

    private LibraryHead() {}

    /** Returns the name of the library. */
    static String check(byte[] text, int level) throws ScriptException {
        String all = new String(text, 0, Math.min(text.length, Script.MAX_BYTES), StandardCharsets.ISO_8859_1);
        if (!all.startsWith("#!")) {
            throw new ScriptException("ERR Missing library metadata");
        } else if (all.indexOf('\n') < 0) {
            throw new ScriptException("ERR Invalid library metadata");
        }
        String[] words = all.substring(0, all.indexOf('\n')).trim().split(" +");
        String name = null;
        for (int i = 1; i < words.length; i++) {
            if (!words[i].regionMatches(true, 0, NAME, 0, NAME.length())) {
                throw new ScriptException("ERR Invalid metadata value given: " + words[i]);
            } else if (name != null) {
                throw new ScriptException("ERR Invalid metadata value, name argument was given multiple times");
            }
            name = words[i].substring(NAME.length());
        }
        if (name == null) {
            throw new ScriptException("ERR Library name was not given");
        } else if (!words[0].equalsIgnoreCase("#!lua")) {
            throw new ScriptException("ERR Engine '" + words[0].substring(2) + "' not found");
        }
        return unquoted(name, level);
    }

    /** Returns a name without the quotes that it may have in the first line. */
    static String unquoted(String name, int level) {
        boolean isQuoted = Feature.RESULTS_OF_REDIS_8_8.isIn(level) && name.matches("\".*\"|'.*'");
        return isQuoted ? name.substring(1, name.length() - 1) : name;
    }
}
