package io.raftkv.kvserver.script;

import io.raftkv.lua.LuaError;
import io.raftkv.lua.LuaScript;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The text of a script, and what it is compiled to.
 *
 * <p>Threads: immutable.
 */
public final class Script {
    /** Longer texts would delay the other clients of the shard while they are compiled. */
    public static final int MAX_BYTES = 1 << 20;

    /** The length of a {@linkplain #digestOf digest}. */
    public static final int DIGEST_CHARS = 40;

    static final List<String> FLAGS =
            List.of("no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys");

    private final String digest;
    private final byte[] text;
    private final Compiled compiled;

    /**
     * @param flags of the first line; null if it is no shebang
     */
    record Compiled(LuaScript script, @Nullable List<String> flags) {
        boolean isReadOnly() {
            return flags != null && flags.contains("no-writes");
        }
    }

    private Script(String digest, byte[] text, Compiled compiled) {
        this.digest = digest;
        this.text = text;
        this.compiled = compiled;
    }

    /** @throws ScriptException if the text is no valid script */
    static Script of(byte[] text, ScriptCompiler compiler) throws ScriptException {
        if (text.length > MAX_BYTES) {
            throw new ScriptException(
                    "ERR a script of " + text.length + " bytes is longer than the limit of " + MAX_BYTES + " bytes");
        }
        Shebang shebang = Shebang.of(text, false);
        if (shebang.name() != null) {
            throw new ScriptException("ERR Unknown lua shebang option: name=" + shebang.name());
        }
        String digest = digestOf(text);
        try {
            LuaScript code = compiler.compile(shebang.code(text), digest, "@user_script");
            return new Script(digest, text, new Compiled(code, shebang.length() == 0 ? null : shebang.flags()));
        } catch (LuaError e) {
            throw new ScriptException("ERR Error compiling script (new function): " + e.getMessage());
        }
    }

    /** Returns the SHA-1 of a text, which is the name of the script in Redis. */
    public static String digestOf(byte[] text) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(text));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("each Java runtime has SHA-1", e);
        }
    }

    /** Returns whether EVAL stores a text. Threads: any. */
    public static boolean compiles(byte[] text) {
        try {
            of(text, ScriptCompiler.uncounted());
            return true;
        } catch (ScriptException invalid) {
            return false;
        }
    }

    String digest() {
        return digest;
    }

    public byte[] text() {
        return text;
    }

    LuaScript code() {
        return compiled.script;
    }

    Compiled compiled() {
        return compiled;
    }

    /**
     * The first line of a script, such as {@code #!lua flags=no-writes}.
     *
     * @param length the bytes of this line without its end; 0 if the text has no such line
     * @param name of a function library
     */
    record Shebang(int length, @Nullable String name, List<String> flags) {
        /** @param ignoresCase of the engine and of {@code name=}, as Redis does for libraries */
        static Shebang of(byte[] text, boolean ignoresCase) throws ScriptException {
            if (text.length < 2 || text[0] != '#' || text[1] != '!') {
                return new Shebang(0, null, List.of());
            }
            int end = 0;
            while (end < text.length && text[end] != '\n') {
                end++;
            }
            if (end == text.length) {
                throw new ScriptException("ERR Invalid script shebang");
            }
            String[] words =
                    new String(text, 0, end, StandardCharsets.ISO_8859_1).trim().split(" +");
            if (!(ignoresCase ? words[0].equalsIgnoreCase("#!lua") : words[0].equals("#!lua"))) {
                throw new ScriptException("ERR Unexpected engine in script shebang: " + words[0]);
            }
            String name = null;
            List<String> flags = List.of();
            for (int i = 1; i < words.length; i++) {
                if (words[i].startsWith("flags=")) {
                    flags = flags(words[i].substring("flags=".length()));
                } else if (words[i].regionMatches(ignoresCase, 0, "name=", 0, "name=".length())) {
                    name = words[i].substring("name=".length());
                } else {
                    throw new ScriptException("ERR Unknown lua shebang option: " + words[i]);
                }
            }
            return new Shebang(end, name, flags);
        }

        private static List<String> flags(String list) throws ScriptException {
            List<String> flags = list.isEmpty() ? List.of() : List.of(list.split(","));
            for (String flag : flags) {
                if (!FLAGS.contains(flag)) {
                    throw new ScriptException("ERR Unexpected flag in script shebang: " + flag);
                }
            }
            return flags;
        }

        /** Returns the text behind this line. The end of the line remains, so that the numbers of the lines do. */
        byte[] code(byte[] text) {
            return length == 0 ? text : Arrays.copyOfRange(text, length, text.length);
        }
    }
}
