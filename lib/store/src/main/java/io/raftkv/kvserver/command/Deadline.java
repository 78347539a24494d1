package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;

/** Reads and sets the time at which a key expires. */
public final class Deadline {
    private Deadline() {}

    /** Returns whether {@code option} is followed by a time. */
    public static boolean isUnit(String option) {
        return switch (option) {
            case "EX", "PX", "EXAT", "PXAT" -> true;
            default -> false;
        };
    }

    /**
     * Parses the time after an option of SET or GETEX, which must be positive.
     *
     * @param option EX and PX are relative to now, EXAT and PXAT are dates
     */
    public static long parse(String option, byte[] text, long nowMs, String command) throws CommandException {
        long time = Decimal.parse(text);
        if (time <= 0) {
            throw invalid(command);
        }
        return of(time, option.startsWith("EX"), !option.endsWith("AT"), nowMs, command);
    }

    /** Returns a deadline in ms since 1970. */
    public static long of(long time, boolean seconds, boolean relative, long nowMs, String command)
            throws CommandException {
        if (seconds && (time > Long.MAX_VALUE / 1_000 || time < Long.MIN_VALUE / 1_000)) {
            throw invalid(command);
        }
        long ms = seconds ? time * 1_000 : time;
        if (relative && ms > Long.MAX_VALUE - nowMs) {
            throw invalid(command);
        }
        return Math.min(View.NO_DEADLINE - 1, relative ? ms + nowMs : ms);
    }

    /** Sets the deadline of a key that exists. A deadline in the past removes the key. */
    public static void set(Tx tx, Key key, long deadlineMs) {
        if (deadlineMs <= tx.timeMs()) {
            tx.remove(key);
        } else {
            tx.expireAt(key, deadlineMs);
        }
    }

    private static CommandException invalid(String command) {
        return new CommandException("ERR invalid expire time in '" + command + "' command");
    }
}
