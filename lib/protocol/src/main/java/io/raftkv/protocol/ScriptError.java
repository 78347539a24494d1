package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;

/**
 * Marks an error as the result of a script. A script can write, and then reply with any error. Without the mark, its TRYAGAIN would ask for
 * another attempt.
 *
 * <p>A server adds the mark when it takes the result from a shard, so neither the log nor a session contains it. The server removes the mark
 * again unless the connection has sent {@link #ASK}.
 *
 * <p>Threads: any; no state.
 */
@Internal
public final class ScriptError {
    /** The command by which a connection asks for the marks. Releases up to 0.4 do not have it. */
    public static final String ASK = "RKV.MARK";

    private static final String MARK = "RKV.RESULT ";

    private ScriptError() {}

    /** Returns the result of a script, with the mark if a receiver could mistake it. */
    public static RespValue marked(RespValue result) {
        return ErrorCode.of(result).isAboutDelivery() || isMarked(result)
                ? RespValue.error(MARK + result.errorMessage())
                : result;
    }

    /** Returns whether a reply has the mark. */
    public static boolean isMarked(RespValue reply) {
        return reply instanceof RespValue.Error error && error.message().startsWith(MARK);
    }

    /** Reverses {@link #marked}. */
    public static RespValue unmarked(RespValue reply) {
        return isMarked(reply) ? RespValue.error(reply.errorMessage().substring(MARK.length())) : reply;
    }
}
