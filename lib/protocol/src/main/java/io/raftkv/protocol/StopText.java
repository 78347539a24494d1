package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Describes a {@link WriteStop} for people. Neither the log nor a session contains these texts.
 *
 * <p>Threads: any; no state.
 */
@Internal
public final class StopText {
    private static final String REFUSED = "READONLY the command was not executed, because ";

    private StopText() {}

    /** Returns a sentence that says since when, by whom, and how the stop ends. */
    public static String of(WriteStop stop) {
        String origin =
                "since " + Instant.ofEpochMilli(stop.sinceMs()).truncatedTo(ChronoUnit.SECONDS) + " by " + stop.owner();
        return stop.isLasting()
                ? "writes have been stopped " + origin + "; to end that, run: raftkv ctl writes resume"
                : "writes have been paused " + origin + "; they continue soon after that program has ended";
    }

    /** Returns the reply to a write during a lasting stop. Clients of Redis know its code from a master that was demoted. */
    public static RespValue refusal(WriteStop stop) {
        return RespValue.error(REFUSED + of(stop));
    }

    public static boolean isRefusal(RespValue reply) {
        return reply instanceof RespValue.Error error && error.message().startsWith(REFUSED);
    }
}
