package io.raftkv.kvserver.plain;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.plain.Sessions.Session;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.kvserver.shard.delivery.PipelineOrder;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.kvserver.shard.request.TriedWrite;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.List;
import java.util.function.Consumer;

/**
 * Executes commands in one shard, wherever its leader is. A write is executed once, even if the leader changes or replies are lost.
 *
 * <p>Threads: one event loop.
 */
public final class ShardClient {

    public static final int TIMEOUT_MS = LeaderCall.TIMEOUT_MS;

    private static final int READS_OF_FULL_SIZE = 4;
    private static final int LEAST_READ_BYTES = 16 << 10;
    /** A connection takes a reply of this size for each command, also if it has no room. */
    private static final int BYTES_WITHOUT_ROOM = 1 << 10;

    private final NettyLoop loop;
    private final LeaderLink link;
    private final Sessions sessions;
    private final TryOdds odds;
    /** The reads that wait for the leader. */
    private int reads;

    /** @param leader executes work if this server leads the shard */
    public ShardClient(ShardTable table, int shard, EventLoop loop, LeaderLink.Leader leader) {
        this(new LeaderLink(table, shard, loop, leader, new HashMap<>(), null), loop);
    }

    ShardClient(LeaderLink link, EventLoop loop) {
        this(new NettyLoop(loop), link, new Sessions(link, loop), new TryOdds());
    }

    private ShardClient(NettyLoop loop, LeaderLink link, Sessions sessions, TryOdds odds) {
        this.odds = odds;
        this.loop = loop;
        this.link = link;
        this.sessions = sessions;
    }

    /** Returns the access of a client with a cache to the same shard. It uses the same sessions, and a connection of its own. */
    ShardClient forCache(PlainCache cache) {
        return new ShardClient(loop, link.forCache(cache), sessions, odds);
    }

    boolean isLedHere() {
        return link.leads();
    }

    /** Connects to the leader if this is another server. */
    void connect() {
        link.connect();
    }

    /**
     * Executes commands that only read, in one database.
     *
     * @param reply of the first command; counts the memory
     * @param result receives an array with the replies to the first commands, or an error for all
     */
    public void read(List<Queued> commands, Reply reply, Consumer<RespValue> result) {
        read(new ShardWork.Read(smallReplyBytes(reply, 1), commands), reply, result);
    }

    /**
     * Returns the size of a result for which the caller reserves no memory. It shrinks with the number of reads that may all end at once.
     *
     * @param shards how many send a result for this reply
     */
    public long smallReplyBytes(Reply reply, int shards) {
        return reply.connection().hasRoomForReplies()
                ? Math.max(LEAST_READ_BYTES, ShardWork.Read.SMALL_BYTES / (1 + reads / READS_OF_FULL_SIZE) / shards)
                : BYTES_WITHOUT_ROOM;
    }

    /** Executes work that reads. The caller reserves the memory for a large reply. */
    public void look(ShardWork work, Reply reply, Consumer<RespValue> result) {
        reads++;
        LeaderCall.repeat(link, loop, work, reply, value -> {
            reads--;
            result.accept(value);
        });
    }

    /** Reserves the memory for a large reply before the leader sends it. */
    private void read(ShardWork.Read work, Reply reply, Consumer<RespValue> result) {
        look(work, reply, value -> {
            long bytes = ShardWork.Read.bytesOfLarge(value);
            if (bytes == 0) {
                result.accept(value);
                return;
            }
            if (!link.leads()) {
                reply.willBeCopied();
            }
            long most = reply.connection().maxReplyBytes();
            Runnable again = () -> read(new ShardWork.Read(bytes, work.commands()), reply, result);
            if (bytes > most) {
                result.accept(ShardRead.tooLarge(bytes, most));
            } else if (reply.reserve(bytes, again, result)) {
                again.run();
            }
        });
    }

    /** Executes work that may be executed twice, until the leader replies. */
    public void repeat(ShardWork work, Reply reply, Consumer<RespValue> result) {
        LeaderCall.repeat(link, loop, work, reply, result);
    }

    /** Like {@link #repeat(ShardWork, Reply, Consumer)}, for a caller that can do without the result after some time. */
    public void repeat(ShardWork work, int timeoutMs, Reply reply, Consumer<RespValue> result) {
        LeaderCall.repeat(link, loop, timeoutMs, work, reply, result);
    }

    /** Executes commands in their order. The parameters are those of {@link #read}. */
    public void write(List<Queued> commands, Reply reply, Consumer<RespValue> result) {
        tryFirst(
                List.of(),
                commands,
                (session, sequence) -> new ShardWork.Write(session, sequence, commands),
                reply,
                result);
    }

    /** Executes a transaction. The result is null if a watched key has changed. */
    public void execute(List<Watched> watched, List<Queued> commands, Reply reply, Consumer<RespValue> result) {
        tryFirst(
                watched,
                commands,
                (session, sequence) -> new ShardWork.Exec(session, sequence, watched, commands),
                reply,
                result);
    }

    /** Executes writes as a read if they are likely to change nothing, and otherwise once. */
    private void tryFirst(
            List<Watched> watched, List<Queued> commands, NumberedWork work, Reply reply, Consumer<RespValue> result) {
        int kind = chooseTry(commands);
        if (kind == TryOdds.NO_TRY) {
            once(work, reply, result);
        } else {
            attempt(
                    kind,
                    new ShardWork.Try(smallReplyBytes(reply, 1), watched, commands),
                    reply,
                    () -> once(work, reply, result),
                    result);
        }
    }

    /** See {@link TryOdds#choose}. */
    public int chooseTry(List<Queued> commands) {
        return link.mayTry() ? odds.choose(commands) : TryOdds.NO_TRY;
    }

    /**
     * Tries writes that have no number in a session yet.
     *
     * @param kind from {@link #chooseTry}
     * @param inLog called instead of {@code result} if the writes need the log
     */
    public void attempt(int kind, ShardWork work, Reply reply, Runnable inLog, Consumer<RespValue> result) {
        look(work, reply, value -> {
            boolean needsLog = value.equals(TriedWrite.NEEDS_LOG);
            odds.note(kind, !needsLog);
            if (needsLog) {
                inLog.run();
            } else {
                result.accept(value);
            }
        });
    }

    /**
     * Executes a command as soon as its keys have something for it. No later command of the client is executed before.
     *
     * @param timeoutMs the longest time to wait, or {@link io.raftkv.kvserver.command.Command.Timeout#NONE}
     */
    public void await(PipelineOrder order, Queued command, long timeoutMs, Reply reply) {
        FollowingWait.start(
                order, (next, leftMs, result) -> waiting(next, leftMs, reply, result), command, timeoutMs, reply);
    }

    /** Returns a command that will wait in this shard. */
    public WaitingCommand waiting(Queued command, long timeoutMs, Reply reply, Consumer<RespValue> result) {
        return new WaitingCommand(sessions, loop, link, command, timeoutMs, reply, result);
    }

    /** Creates work with its number in a session. */
    public interface NumberedWork {
        ShardWork of(SessionToken session, long sequence);
    }

    /** Executes work once. */
    public void once(NumberedWork work, Reply reply, Consumer<RespValue> result) {
        takeTurn(
                reply,
                turn -> turn.send(
                        work.of(turn.session(), turn.sequence()), reply, () -> once(work, reply, result), result),
                result);
    }

    /** Reserves the number of a write. The receiver must send the write, or give the turn back. */
    public void takeTurn(Reply reply, Consumer<Turn> taken, Consumer<RespValue> refused) {
        sessions.take(link, reply, session -> taken.accept(new Turn(session)), refused);
    }

    /** The next number in a session, which no other write uses meanwhile. */
    public final class Turn {
        private final Session session;
        private final long sequence;

        private Turn(Session session) {
            this.session = session;
            this.sequence = ++session.sequence;
        }

        public SessionToken session() {
            return session.token;
        }

        public long sequence() {
            return sequence;
        }

        public TransactionId id() {
            return new TransactionId(session.token.group(), session.token.session(), sequence);
        }

        /** @param onExpired called instead of {@code result} if the session had expired, so that nothing was executed */
        public void send(ShardWork work, Reply reply, Runnable onExpired, Consumer<RespValue> result) {
            new SessionCall(sessions, session, link, loop, () -> work, reply, onExpired, result).start();
        }

        public void giveBack() {
            sessions.release(session, false);
        }
    }

    /** Receives the result of {@link #executeForAll}. */
    public interface PartResult {
        /** @param wasRepeated whether an earlier attempt may have been executed too */
        void ended(RespValue result, boolean wasRepeated);
    }

    /** Executes the part of this shard of a command for all shards, see {@link ShardWork.ForAllShards}. Must be the last call. */
    public void executeForAll(ShardWork.ForAllShards work, int timeoutMs, Reply reply, PartResult result) {
        new LeaderCall(link, loop, timeoutMs, () -> work, reply) {
            @Override
            void done(RespValue value) {
                link.close();
                result.ended(value, mayBeDone());
            }
        }.start();
    }
}
