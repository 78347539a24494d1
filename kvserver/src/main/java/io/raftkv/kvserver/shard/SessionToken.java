package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The text by which a client names its session: {@code <group>-<number>}, both decimal. The number is unique only within its group.
 * With the group in the text, a session that is used with the wrong shard gets an error, instead of hitting another client's session.
 *
 * @param group the Raft group that stores the session
 * @param session the number of the session in this group
 */
public record SessionToken(long group, long session) {
    /** The length of two numbers of 64 bits and the dash between them. */
    private static final int MAX_CHARS = 39;

    private static final RespValue EXPIRED =
            RespValue.error("SESSIONEXPIRED the session was closed or was idle for too long; the command"
                    + " was not executed now, but may have been executed before");
    private static final RespValue ACKED = RespValue.error(
            "ALREADYACKED the client has acknowledged the reply to this command; nothing was executed now");
    /** The session no longer has the reply. */
    public static final RespValue DROPPED =
            RespValue.error("REPLYDROPPED the write was executed once, but its reply was dropped,"
                    + " because the sessions of the shard had too many unacknowledged replies");

    private static final RespValue WINDOW_FULL = RespValue.error(
            "BUSY the session has too many unacknowledged replies; nothing was executed, send the command again with a"
                    + " higher ackedBelow");
    /** The write was not executed, because the sessions have no room for its reply. */
    public static final RespValue GROUP_FULL = RespValue.error(
            "BUSY the sessions of the shard have too many unacknowledged replies; nothing was executed, send the command"
                    + " again later or with a higher ackedBelow");

    private static final RespValue TOO_MANY = RespValue.error(
            "BUSY the shard has the largest allowed number of sessions; close some, or retry when some have expired");

    /** Parses the text of a client. Returns null if the text is not a session token. */
    public static @Nullable SessionToken parse(byte[] text) {
        int dash = 0;
        while (dash < text.length && text[dash] != '-') {
            dash++;
        }
        if (text.length > MAX_CHARS || dash == 0 || dash + 1 >= text.length) {
            return null;
        }
        long group = number(text, 0, dash);
        long session = number(text, dash + 1, text.length);
        return group < 0 || session < 1 ? null : new SessionToken(group, session);
    }

    /** Returns the number in {@code text[from, to)}, or -1. */
    private static long number(byte[] text, int from, int to) {
        long number = 0;
        for (int i = from; i < to; i++) {
            int digit = text[i] - '0';
            if (digit < 0 || digit > 9 || number > (Long.MAX_VALUE - digit) / 10) {
                return -1;
            }
            number = number * 10 + digit;
        }
        return number;
    }

    /** Returns the shard of the session. */
    public int shard() {
        return ShardIds.shardOf(group);
    }

    /** Returns the text by which clients name the session. */
    public byte[] text() {
        return (group + "-" + session).getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Returns the reply to a command of a session. */
    static RespValue toReply(SessionReply reply, long group) {
        return switch (reply.status()) {
            case REGISTERED -> RespValue.bulk(new SessionToken(group, reply.session()).text());
            case EXECUTED, REPEATED -> (RespValue) Objects.requireNonNull(reply.result());
            case CLOSED, ACKNOWLEDGED -> RespValue.ok();
            case TOO_MANY_SESSIONS -> TOO_MANY;
            case NO_SESSION -> EXPIRED;
            case ALREADY_ACKED -> ACKED;
            case RESULT_DROPPED -> DROPPED;
            case WINDOW_FULL -> WINDOW_FULL;
            case GROUP_FULL -> GROUP_FULL;
            case SESSIONS_EXPIRED, MALFORMED ->
                throw new IllegalStateException("a command of a client returned " + reply);
        };
    }
}
