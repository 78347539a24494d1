package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.resources.SideThread;
import io.raftkv.kvserver.shard.request.Request;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.EventLoop;
import io.raftkv.resp.RespValue;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes reads that take many steps, such as HGETALL of a million fields, or many pages of a disk, on a frozen state in the background. The loop
 * of the shard serves other clients meanwhile.
 *
 * <p>Threads: the loop of the shard. One thread executes the long reads of all shards in the process. The thread ends when it is idle.
 */
final class LongReads {
    private static final Logger LOG = LoggerFactory.getLogger(LongReads.class);
    /** A frozen state keeps old values in memory. */
    private static final int MAX_WAITING = 64;

    private static final RespValue TOO_MANY =
            RespValue.error("TRYAGAIN " + MAX_WAITING + " long reads wait for this shard; nothing was executed");

    private static final Executor BACKGROUND = SideThread.named("long-reads");

    private final EventLoop loop;
    private final Ledger ledger;
    private int waiting;

    LongReads(EventLoop loop, Ledger ledger) {
        this.ledger = ledger;
        this.loop = loop;
    }

    /** Returns whether another read can start. */
    boolean hasRoom() {
        return waiting < MAX_WAITING;
    }

    /**
     * Replies to the request when the read has ended.
     *
     * @param maxBytes the reserved memory, or more
     */
    void start(Request request, ShardRead read, Engine engine, long maxBytes) {
        if (!hasRoom()) {
            request.replyWith(TOO_MANY);
            return;
        }
        waiting++;
        Engine.Frozen frozen = engine.freeze();
        BACKGROUND.execute(() -> {
            RespValue reply = reply(request, read, frozen, maxBytes);
            frozen.endReading();
            loop.execute(() -> {
                waiting--;
                frozen.close();
                request.replyWith(reply);
                read.repliedFromFrozenState();
            });
        });
    }

    private RespValue reply(Request request, ShardRead read, Engine.Frozen frozen, long maxBytes) {
        try (ReadRoom room = new ReadRoom(ledger, maxBytes)) {
            View view = frozen.read(request.task.database());
            room.guard(view, maxBytes);
            long bytes = read.replyBytes(view);
            room.guard(view, Math.min(bytes, maxBytes));
            return bytes > maxBytes ? ShardRead.tooLarge(bytes, maxBytes) : room.keep(read.read(view));
        } catch (LimitException e) {
            return RespValue.error(Objects.requireNonNull(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("a long read failed; the client receives an error", e);
            return RespValue.error("ERR the read failed on the server, see its log: " + e);
        }
    }
}
