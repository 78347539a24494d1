package io.raftkv.kvserver.shard;

import io.raftkv.protocol.ErrorCode;
import io.raftkv.resp.RespValue;

/**
 * Describes a shard that has lacked a majority with free disk space for some seconds. Neither the log nor a session contains these texts.
 *
 * <p>Threads: any; no state.
 */
public final class FullDiskText {
    private static final String CAUSE = " needs a server whose disk is nearly full; delete data or free some space";

    private FullDiskText() {}

    static String of(int shard) {
        return "shard " + shard + CAUSE;
    }

    /** Returns the reply to a write that adds data. */
    static RespValue refusal(int shard) {
        return RespValue.error("TRYAGAIN the command was not executed, because " + of(shard));
    }

    public static boolean isRefusal(RespValue reply) {
        return ErrorCode.of(reply) == ErrorCode.TRYAGAIN && reply.errorMessage().endsWith(CAUSE);
    }
}
