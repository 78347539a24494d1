package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;
import java.util.EnumSet;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The first word of an error of a KV server, and what it means for another attempt (docs/protocol.md).
 *
 * <p>A script can write, and then reply with an error of its choice. So a further temporary code can make clients execute a script twice.
 * For this reason the table has no codes of the coordinator or of Redis that KV servers do not use for commands on keys.
 *
 * <p>Threads: immutable.
 */
@Internal
public enum ErrorCode {
    // The columns: temporary, perhaps executed.
    MOVED(true, false),
    CLUSTERDOWN(true, false),
    TRYAGAIN(true, false),
    BUSY(true, false),
    LOADING(true, false),
    UNKNOWN(true, true),
    SESSIONEXPIRED(false, true),
    ALREADYACKED(false, true),
    REPLYDROPPED(false, true),
    /** Not temporary, because the session stores this reply. See {@link WrongShard}. */
    WRONGSHARD(false, false),
    OOM(false, false),
    CROSSSLOT(false, false),
    NOAUTH(false, false),
    NOPERM(false, false),
    ERR(false, false),
    /** An error with any other code. */
    OTHER(false, true),
    /** No error. */
    NONE(false, true);

    private static final Map<String, ErrorCode> BY_NAME = EnumSet.complementOf(EnumSet.of(OTHER, NONE)).stream()
            .collect(Collectors.toUnmodifiableMap(ErrorCode::name, code -> code));

    private static final Pattern NOT_EXECUTED = Pattern.compile("; (nothing was|the command was not) executed");

    private final boolean isTemporary;
    private final boolean isPerhapsExecuted;

    ErrorCode(boolean isTemporary, boolean isPerhapsExecuted) {
        this.isTemporary = isTemporary;
        this.isPerhapsExecuted = isPerhapsExecuted;
    }

    /** Returns the code of an error, or {@link #NONE} for any other reply and for null. */
    public static ErrorCode of(@Nullable RespValue reply) {
        return reply instanceof RespValue.Error error ? named(error.code()) : NONE;
    }

    /**
     * Like {@link #of}, for the reply to a script. Redis has no sessions, so applications may use their codes for other errors. A session of
     * any release states in its text that it has not executed the command.
     */
    public static ErrorCode ofScript(RespValue.Error error) {
        ErrorCode code = of(error);
        boolean isOfSessions = code == BUSY || code == SESSIONEXPIRED;
        return isOfSessions && !NOT_EXECUTED.matcher(error.message()).find() ? OTHER : code;
    }

    /** Returns the code with this name, or {@link #OTHER}. */
    public static ErrorCode named(String word) {
        return BY_NAME.getOrDefault(word, OTHER);
    }

    /** Returns whether the same request may succeed later. That suffices only for a request that may be executed twice. */
    public boolean isTemporary() {
        return isTemporary;
    }

    /** Returns whether the request may have been executed, or may still be. */
    public boolean isPerhapsExecuted() {
        return isPerhapsExecuted;
    }

    /** Returns whether this attempt has executed nothing, and another one may succeed. */
    public boolean isSafeToRepeat() {
        return isTemporary && !isPerhapsExecuted;
    }
}
