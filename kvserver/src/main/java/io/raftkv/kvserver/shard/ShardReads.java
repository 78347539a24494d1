package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.TooManyStepsException;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.shard.request.Request;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.kvserver.shard.request.TriedWrite;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.kvserver.shard.upkeep.KeyEviction;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.RaftGroup;
import io.raftkv.resp.RespValue;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the reads of one shard on its present state.
 *
 * <p>Threads: the loop of the shard.
 */
final class ShardReads {
    private static final Logger LOG = LoggerFactory.getLogger(ShardReads.class);

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final LongReads longReads;
    private final KeyEviction eviction;

    ShardReads(RaftGroup group, ShardStateMachine state, KeyEviction eviction, Ledger ledger) {
        this.eviction = eviction;
        this.group = group;
        this.state = state;
        this.longReads = new LongReads(group.loop(), ledger);
    }

    /** Returns the data at a cluster time, unless the request repeats an earlier attempt. */
    View view(Request request, long nowMs) {
        Engine engine = state.engine();
        engine.offer(eviction);
        long timeMs = request.timeMs() == 0 ? nowMs : request.timeMs();
        return engine.read(request.task.database(), Math.max(timeMs, engine.lastTimeMs()));
    }

    /**
     * Returns the reply to a read, or null if the caller must not touch the request any more: it has an error, continues in the background, or
     * starts again when there is memory for its reply.
     */
    @Nullable
    RespValue read(Request request, View view) {
        ShardRead read = Objects.requireNonNull(request.task.read());
        Engine engine = state.engine();
        read.servedBy(state.log().ownership());
        long most = request.reply().connection().maxReplyBytes();
        long bytes = replyBytes(read, view, most, engine);
        if (bytes > most) {
            request.replyWith(ShardRead.tooLarge(bytes, most));
            return null;
        } else if (!request.reserveReply(bytes)) {
            return null;
        }
        RespValue reply = reply(read, view, most, engine);
        if (reply == null) {
            longReads.start(request, read, engine, most);
        }
        return reply;
    }

    /** Returns whether writes change nothing in the present state, which no majority has confirmed. */
    boolean looksLikeRead(Request request, TriedWrite tried) {
        Engine engine = state.engine();
        View view = view(request, group.clusterTimeMs());
        engine.limitDiskReads(true);
        try {
            boolean isRead = tried.looksLikeRead(state, view);
            if (engine.readAheadOfLog()) {
                tried.forgetResult();
            }
            return isRead;
        } catch (RuntimeException e) {
            LOG.error("shard {}: a try failed; the log executes the write", ShardIds.shardOf(group.id()), e);
            return false;
        } finally {
            engine.limitDiskReads(false);
        }
    }

    /** Returns the size of a reply, or {@code most} if only the background can find the size, or if the read fails. */
    private long replyBytes(ShardRead read, View view, long most, Engine engine) {
        engine.limitDiskReads(longReads.hasRoom());
        view.limitMemory(most, ShardReads::leaveLoop);
        try {
            return read.replyBytes(view);
        } catch (RuntimeException e) {
            return most;
        } finally {
            engine.limitDiskReads(false);
        }
    }

    /**
     * Returns the reply, or null if the read takes too many steps, bytes or pages of the disk for the loop. An exception in a read is a defect of that
     * command alone. Thrown from a completion, it would stop the server.
     */
    private @Nullable RespValue reply(ShardRead read, View view, long most, Engine engine) {
        engine.limitDiskReads(longReads.hasRoom());
        view.limitMemory(most, ShardReads::leaveLoop);
        try {
            return read.read(view);
        } catch (TooManyStepsException e) {
            return null;
        } catch (RuntimeException e) {
            LOG.error("shard {}: a read failed; the client receives an error", ShardIds.shardOf(group.id()), e);
            return RespValue.error("ERR the read failed on the server, see its log: " + e);
        } finally {
            engine.limitDiskReads(false);
        }
    }

    private static long leaveLoop(long neededBytes) {
        throw TooManyStepsException.INSTANCE;
    }
}
