package io.raftkv.kvserver.plain;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The sessions with one shard. Each write in progress has a session of its own, which the next write takes over. So there are as many sessions
 * as there were writes at the same time, and no write waits for the acknowledgement of another one.
 *
 * <p>Threads: one event loop.
 */
final class Sessions {
    /** Sessions that were idle for longer are left to expire. Half of the default time to live, as a command may first wait for its keys. */
    private static final long MAX_IDLE_NANOS = TimeUnit.MINUTES.toNanos(5);
    /** All replicas keep a result until the next write of its session, which may never come. So the idle sessions keep this much, and an empty write follows further results. */
    private static final long KEPT_BYTES = 256 << 10;
    /** A shorter result is not worth a write. */
    private static final long SMALL_BYTES = 1 << 10;

    private final NettyLoop loop;
    private final LeaderLink ofAllClients;
    private final Reply noClient;
    /** Sessions without a write in progress. The one that was used last is first. */
    private final Deque<Session> idle = new ArrayDeque<>();
    /** The sum of their {@link Session#keptBytes}. */
    private long keptBytes;

    /** A session. {@code sequence} is the number of its last write. */
    static final class Session {
        /** For work that only reads. */
        static final Session NONE = new Session(new SessionToken(0, 1), 0);

        final SessionToken token;
        long sequence;
        /** When the shard executed its last write. */
        private long usedNanos;
        /** The size of its last result, unless that is small. */
        private long keptBytes;

        private Session(SessionToken token, long nowNanos) {
            this.token = token;
            this.usedNanos = nowNanos;
        }
    }

    Sessions(LeaderLink ofAllClients, EventLoop loop) {
        this.loop = new NettyLoop(loop);
        this.ofAllClients = ofAllClients;
        this.noClient = new OwnReply(loop);
    }

    /** Returns a session that {@link #release} takes back. */
    void take(LeaderLink link, Reply reply, Consumer<Session> taken, Consumer<RespValue> refused) {
        Session session = idle.poll();
        if (session != null && loop.nowNanos() - session.usedNanos < MAX_IDLE_NANOS) {
            keptBytes -= session.keptBytes;
            taken.accept(session);
            return;
        }
        expired();
        LeaderCall.repeat(link, loop, new ShardWork.Open(), reply, value -> {
            SessionToken token = value instanceof RespValue.Bulk bulk ? SessionToken.parse(bulk.bytes()) : null;
            if (token == null) {
                refused.accept(value);
            } else {
                taken.accept(new Session(token, loop.nowNanos()));
            }
        });
    }

    /**
     * Takes back a session whose last work has ended.
     *
     * @param isUsed whether the shard has executed the work
     */
    void release(Session session, boolean isUsed) {
        if (session == Session.NONE) {
            return;
        }
        keptBytes += session.keptBytes;
        if (isUsed) {
            session.usedNanos = loop.nowNanos();
            idle.addFirst(session);
        } else {
            idle.addLast(session);
        }
    }

    /** Takes back a session whose last work has ended with this result. */
    void release(Session session, RespValue result) {
        if (session == Session.NONE) {
            return;
        }
        long bytes = result.heapBytes();
        session.keptBytes = bytes < SMALL_BYTES ? 0 : bytes;
        if (bytes < SMALL_BYTES || keptBytes + bytes <= KEPT_BYTES) {
            release(session, !result.isNull());
            return;
        }
        session.keptBytes = 0;
        ShardWork nothing = new ShardWork.Write(session.token, ++session.sequence, List.of());
        LeaderCall.repeat(ofAllClients, loop, nothing, noClient, value -> {
            if (!value.isError()) { // Otherwise the session expires with its result.
                release(session, true);
            }
        });
    }

    /** Notes that a session has expired. The idle ones have been idle for longer. */
    void expired() {
        idle.clear();
        keptBytes = 0;
    }
}
