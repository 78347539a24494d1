package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.kvserver.script.Script;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Reads and replaces the scripts that EVAL and EVALSHA name, also in their forms with {@code _RO} and with {@link ScriptRights}.
 *
 * <p>A shard refuses the whole request of a plain client if it lacks a script. The server of the client then repeats the request with the
 * text of the script, or with {@link #asUnknown} (docs/adr/0048).
 *
 * <p>Threads: any; no state.
 */
public final class ScriptDigests {
    /** Clients never receive it. The errors of scripts cannot be taken for it, because they are items of an array. */
    public static final RespValue.Error MISSING = new RespValue.Error("NEEDSCRIPT this shard lacks a script");

    private ScriptDigests() {}

    /** Returns whether the result of a request is {@link #MISSING}. Then nothing has changed. */
    public static boolean isMissing(RespValue result) {
        return result instanceof RespValue.Error error && error.code().equals(MISSING.code());
    }

    /** Returns whether a command needs a script that only another shard can have. */
    public static boolean lacks(Scripts scripts, Queued call) {
        String digest = digestIn(call);
        return digest != null && scripts.find(digest) == null && isDigest(digest);
    }

    /** Returns whether some script could have this name. */
    public static boolean isDigest(String name) {
        return name.length() == Script.DIGEST_CHARS && name.chars().allMatch(HexFormat::isHexDigit);
    }

    /** Returns the digest that EVALSHA names, in lower case; null for other commands. */
    public static @Nullable String digestIn(Queued call) {
        return nameOf(call).startsWith("evalsha") ? CommandSpec.lowerCase(call.args()[placeIn(call)]) : null;
    }

    /** Returns the text of EVAL; null for other commands. */
    public static byte @Nullable [] textIn(Queued call) {
        String name = nameOf(call);
        return name.equals("eval") || name.equals("eval_ro") ? call.args()[placeIn(call)] : null;
    }

    /** Turns EVALSHA into EVAL. */
    public static Queued withText(Queued call, byte[] text) {
        String name = nameOf(call).replace("sha", "");
        byte[][] args = call.args().clone();
        args[placeIn(call) - 1] = name.getBytes(StandardCharsets.US_ASCII);
        args[placeIn(call)] = text;
        return new Queued(
                call.database(),
                ScriptRights.hasRights(call.command()) ? call.command() : DataCommands.get(name),
                args);
    }

    /** Returns an EVALSHA that no shard refuses, and that has the reply for an unknown script. */
    public static Queued asUnknown(Queued call) {
        byte[][] args = call.args().clone();
        args[placeIn(call)] = "-".repeat(Script.DIGEST_CHARS).getBytes(StandardCharsets.US_ASCII);
        return new Queued(call.database(), call.command(), args);
    }

    private static String nameOf(Queued call) {
        return call.command().isScript() ? ScriptRights.nameOf(call.command(), call.args()) : "";
    }

    private static int placeIn(Queued call) {
        return ScriptRights.hasRights(call.command()) ? ScriptRights.ADDED + 1 : 1;
    }
}
