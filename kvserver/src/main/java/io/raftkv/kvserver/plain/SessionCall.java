package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.plain.Sessions.Session;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.raft.EventLoop;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Lets the leader of a shard do some work once, in a session. When the call has ended, the session is free for another one.
 *
 * <p>Threads: one event loop.
 */
final class SessionCall extends LeaderCall {
    private static final RespValue MAYBE_DONE =
            RespValue.error("UNKNOWN the write may have been applied; its session expired before the leader replied");

    private final Sessions sessions;
    private final Session session;
    private final LeaderLink link;
    private final Runnable onExpired;
    private final Consumer<RespValue> result;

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
    void done(RespValue value) {
        ErrorCode code = ErrorCode.of(value);
        if (code != ErrorCode.SESSIONEXPIRED) {
            if (code != ErrorCode.UNKNOWN) {
                sessions.release(session, value);
            }
            result.accept(value);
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
}
