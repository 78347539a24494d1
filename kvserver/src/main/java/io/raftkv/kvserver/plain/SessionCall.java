package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.apply.AcrossEntries;
import io.raftkv.kvserver.plain.Sessions.Session;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.raft.EventLoop;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Lets the leader of a shard do some work once, in a session. When the call has ended, the session is free for another one.
 *
 * <p>If the time runs out for a write that may be done, its result may be the only copy of a popped element. So the call goes on while the
 * client waits. But it only asks for the result, because a late write could undo newer ones: it sends an empty write with the same number. That
 * gets the kept result, or else takes the number, so that no earlier attempt can be executed any more.
 *
 * <p>Threads: one event loop.
 */
final class SessionCall extends LeaderCall {
    private static final RespValue MAYBE_DONE =
            RespValue.error("UNKNOWN the write may have been applied; its session expired before the leader replied");
    static final RespValue NOT_DONE = RespValue.error(
            "TRYAGAIN the command was not executed: the leader has not replied within " + TIMEOUT_MS + " ms");

    private final Sessions sessions;
    private final Session session;
    private final LeaderLink link;
    private final Runnable onExpired;
    private final Consumer<RespValue> result;
    private boolean onlyAsks;

    /**
     * @param work returns the work for each attempt, always with the same number in the session
     * @param onExpired called instead of {@code result} if the session had expired before the first attempt
     */
    SessionCall(
            Sessions sessions,
            Session session,
            LeaderLink link,
            EventLoop loop,
            Supplier<ShardWork> work,
            Reply reply,
            Runnable onExpired,
            Consumer<RespValue> result) {
        super(link, loop, work, reply);
        this.sessions = sessions;
        this.session = session;
        this.link = link;
        this.onExpired = onExpired;
        this.result = result;
    }

    @Override
    protected int overtimeMs() {
        int behindLongWrite = super.overtimeMs();
        if (behindLongWrite > 0 || !owesResult()) {
            return behindLongWrite;
        }
        onlyAsks = true;
        return TIMEOUT_MS;
    }

    @Override
    ShardWork nextWork() {
        return onlyAsks ? new ShardWork.Write(session.token, session.sequence, List.of()) : super.nextWork();
    }

    @Override
    void done(RespValue value) {
        ErrorCode code = ErrorCode.of(value);
        if (code != ErrorCode.SESSIONEXPIRED) {
            if (code != ErrorCode.UNKNOWN) {
                sessions.release(session, value);
            }
            result.accept(onlyAsks && isVoid(value) ? NOT_DONE : value);
            if (mayBeDone()) {
                // The result may be that of an earlier attempt, whose reads no leader tracks now.
                link.invalidateCache();
            }
        } else if (mayBeDone()) {
            result.accept(MAYBE_DONE);
        } else {
            sessions.expired();
            onExpired.run();
        }
    }

    /** Returns whether the empty write or a fence has taken the number. */
    private static boolean isVoid(RespValue kept) {
        return kept.equals(AcrossEntries.FENCED)
                || kept instanceof RespValue.Array array && array.items().isEmpty();
    }
}
