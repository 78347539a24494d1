package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;
import java.util.EnumSet;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The first word of an error of a KV server, and what it means for another attempt (docs/reference/protocol.md).
 *
 * <p>A script can write, and then reply with an error of its choice. Without a {@link ScriptError} mark, a temporary code makes
 * clients execute it again. So the table has no codes of the coordinator or of Redis that KV servers do not use for commands on keys.
 *
 * <p>Threads: immutable.
 */
@Internal
public enum ErrorCode {
    MOVED,
    CLUSTERDOWN,
    TRYAGAIN,
    BUSY,
    LOADING,
    UNKNOWN,
    SESSIONEXPIRED,
    ALREADYACKED,
    REPLYDROPPED,
    /** Not temporary, because the session stores this reply. See {@link WrongShard}. */
    WRONGSHARD,
    OOM,
    READONLY,
    CROSSSLOT,
    NOAUTH,
    NOPERM,
    ERR,
    /** An error with any other code. */
    OTHER,
    /** No error. */
    NONE;

    private static final Map<String, ErrorCode> BY_NAME = EnumSet.complementOf(EnumSet.of(OTHER, NONE)).stream()
            .collect(Collectors.toUnmodifiableMap(ErrorCode::name, code -> code));

    /** Returns the code of an error, or {@link #NONE} for any other reply and for null. */
    public static ErrorCode of(@Nullable RespValue reply) {
        return reply instanceof RespValue.Error error ? named(error.code()) : NONE;
    }

    /** Returns the code with this name, or {@link #OTHER}. */
    public static ErrorCode named(String word) {
        return BY_NAME.getOrDefault(word, OTHER);
    }

    /** Returns whether the same request may succeed later. That suffices only for a request that may be executed twice. */
    public boolean isTemporary() {
        return isSafeToRepeat() || this == UNKNOWN;
    }

    /** Returns whether this attempt has executed nothing, and another one may succeed. */
    public boolean isSafeToRepeat() {
        return this == MOVED || this == CLUSTERDOWN || this == TRYAGAIN || this == BUSY || this == LOADING;
    }

    /** Returns whether clients act on this code, instead of returning the error as the result of their command. */
    boolean isAboutDelivery() {
        return isTemporary() || this == SESSIONEXPIRED || this == ALREADYACKED || this == REPLYDROPPED;
    }
}
