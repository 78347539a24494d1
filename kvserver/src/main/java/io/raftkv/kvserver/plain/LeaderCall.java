package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.apply.KeptAnswer;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.apply.WriteStops;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.metrics.MeasuredClient;
import io.raftkv.kvserver.shard.FullDiskText;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.session.BoundedResults;
import io.raftkv.raft.session.RetriedCall;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the leader of a shard do some work, and repeats the request while there is no leader. The work may be executed twice, because it only
 * reads or because it belongs to a session.
 *
 * <p>Threads: one event loop.
 */
abstract class LeaderCall extends RetriedCall {
    /**
     * Longer than any election or restart, and as long as a session keeps a lost result. A client that does not want to wait for so long has a
     * time-out of its own.
     */
    static final int TIMEOUT_MS = (int) BoundedResults.KEPT_MS;

    /** Longer than an election, and than the first pauses of a closed replica. After that, the shard needs an operator. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(4);

    /** Each attempt to fetch a large result costs its whole size. */
    private static final int FETCH_PAUSE_MS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(LeaderCall.class);

    private final EventLoop loop;
    private final LeaderLink link;
    private final Supplier<ShardWork> work;
    private final Reply reply;
    private final int timeoutMs;
    /** Whether the last attempt was refused because of a write stop, a database that is being shared, or full sessions. So no attempt was executed. */
    private boolean isPaused;

    /** When the attempts began to be refused for a lack of heap or of files; empty if the last one had another result. */
    private OptionalLong lacksSinceNanos = OptionalLong.empty();

    /** How often this server or the leader had no heap for the result of the write. */
    private int skippedResults;

    /** @param work returns the work for each attempt */
    LeaderCall(LeaderLink link, EventLoop loop, Supplier<ShardWork> work, Reply reply) {
        this(link, loop, TIMEOUT_MS, work, reply);
    }

    LeaderCall(LeaderLink link, EventLoop loop, int timeoutMs, Supplier<ShardWork> work, Reply reply) {
        super(loop, timeoutMs, reply.connection().id());
        this.loop = loop;
        this.link = link;
        this.work = work;
        this.reply = reply;
        this.timeoutMs = timeoutMs;
    }

    /** The call has ended with a result, or with an error that another attempt would return too. */
    abstract void done(RespValue result);

    /** Returns the work for the next attempt. */
    ShardWork nextWork() {
        return work.get();
    }

    /** Returns whether the work is a write that may be done, and whose client still waits for the reply. */
    final boolean owesResult() {
        return mayBeDone()
                && work.get().mayAskForResult()
                && reply.connection().<@Nullable MeasuredClient>attachment() != null
                && !reply.connection().hasClientLeft();
    }

    @Override
    protected final void attempt() {
        MeasuredClient client = reply.connection().<@Nullable MeasuredClient>attachment();
        // A late write would undo those that the client has made on another connection since then.
        boolean wasPaused = isPaused;
        isPaused = false;
        if (client != null && client.isDismissed()) {
            giveUp(new RaftException.OutcomeUnknown("the client was sent to another server"));
        } else if (wasPaused && reply.connection().isClosing() || followsDroppedWrite(client)) {
            if (client != null) {
                client.dropWrites();
            }
            giveUp(new RaftException.Busy("the client has left while its writes were paused", 0));
        } else {
            send(nextWork());
        }
    }

    private boolean followsDroppedWrite(@Nullable MeasuredClient client) {
        return client != null
                && client.dropsWrites()
                && !isRepeated()
                && work.get().isWrite();
    }

    private void send(ShardWork next) {
        if (next instanceof ShardWork.Wait && reply.connection().hasClientLeft()) {
            // A further attempt could take a new element, which would then be lost.
            giveUp(new RaftException.OutcomeUnknown("the client has left while it waited"));
        } else {
            link.send(next, reply, this);
        }
    }

    @Override
    protected final @Nullable RaftException refusal(@Nullable Object result) {
        if (result instanceof RespValue.Error error && isSkippedResult(error) && fetchesAgain(error)) {
            return new RaftException.OutcomeUnknown(error.message());
        }
        boolean waitsForOthers = WriteStops.PAUSED.equals(result) || SessionToken.GROUP_FULL.equals(result);
        if (waitsForOthers) {
            restartTimeout(); // The owner of the stop, or of the kept results, decides how long writes wait.
        }
        isPaused = waitsForOthers || Sharing.PAUSED.equals(result);
        return result instanceof RespValue.Error error && ErrorCode.of(error).isSafeToRepeat() && !needsOperator(error)
                ? new RaftException.Busy(error.message(), 0)
                : null;
    }

    /** A long write may take any time, as in Redis. Only a caller with a shorter time-out can do without its result. */
    @Override
    protected int overtimeMs() {
        return timeoutMs >= TIMEOUT_MS && !isPaused && link.isHeldUp() ? TIMEOUT_MS : 0;
    }

    private static boolean isSkippedResult(RespValue error) {
        return KeptAnswer.NO_HEAP.equals(error)
                || ErrorCode.of(error) == ErrorCode.REPLYDROPPED && !SessionToken.DROPPED.equals(error);
    }

    /** The result may be the only copy of a popped element. So a client gets it whenever there is heap, and each attempt lets its session keep it. */
    private boolean fetchesAgain(RespValue.Error error) {
        MeasuredClient client = reply.connection().<@Nullable MeasuredClient>attachment();
        if (!work.get().isWrite() || client != null && client.isClosed()) {
            return false;
        } else if (client != null && timeoutMs >= TIMEOUT_MS) {
            restartTimeout();
        }
        if (++skippedResults == 2) {
            LOG.warn("{} waits for the reply to a write: {}", reply.connection(), error.message());
        }
        return true;
    }

    @Override
    protected final int leastPauseMs() {
        return skippedResults > 1 ? FETCH_PAUSE_MS : 0;
    }

    /** Returns whether the client should get an error that names the remedy, before its own time-out hides it. */
    private boolean needsOperator(RespValue error) {
        if (!mayBeDone() && FullDiskText.isRefusal(error)) {
            return true; // The leader has already waited. Further attempts would delay the deletions of the client.
        }
        if (mayBeDone() || !ShardTable.isAboutHeap(error) && !PeerConnector.isAboutRoom(error.errorMessage())) {
            lacksSinceNanos = OptionalLong.empty();
            return false;
        }
        long sinceNanos = lacksSinceNanos.orElse(loop.nowNanos());
        lacksSinceNanos = OptionalLong.of(sinceNanos);
        return loop.nowNanos() - sinceNanos >= PATIENCE_NANOS;
    }

    @Override
    protected final void ended(@Nullable Object result) {
        done((RespValue) Objects.requireNonNull(result));
    }

    @Override
    protected void gaveUp(RaftException failure) {
        boolean hasNoReply = failure instanceof RaftException.OutcomeUnknown;
        boolean isLate = hasNoReply && !reply.connection().hasClientLeft();
        done(RespValue.error((hasNoReply && work.get().isWrite()
                        ? "UNKNOWN the write may have been applied, or may still be: "
                        : "TRYAGAIN the command was not executed: ")
                + (isLate ? "the leader has not replied within " + timeoutMs + " ms" : failure.getMessage())));
    }

    /** Executes work that may be executed twice. */
    static void repeat(LeaderLink link, EventLoop loop, ShardWork work, Reply reply, Consumer<RespValue> result) {
        repeat(link, loop, TIMEOUT_MS, work, reply, result);
    }

    static void repeat(
            LeaderLink link, EventLoop loop, int timeoutMs, ShardWork work, Reply reply, Consumer<RespValue> result) {
        new LeaderCall(link, loop, timeoutMs, () -> work, reply) {
            @Override
            void done(RespValue value) {
                result.accept(value);
            }
        }.start();
    }
}
