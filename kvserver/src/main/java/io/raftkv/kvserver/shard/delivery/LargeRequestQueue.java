package io.raftkv.kvserver.shard.delivery;

import io.raftkv.kvserver.apply.WriteStops;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.resources.SideThread;
import io.raftkv.kvserver.shard.ShardFinder;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the {@linkplain RequestSize#isLarge large} writes of a server, one at a time, because each exists several times in memory. They
 * are encoded in the background, because that would stop an event loop for too long.
 *
 * <p>Each request has reserved its copies in the ledger before it arrives here.
 *
 * <p>Threads: the loops of the connections.
 */
public final class LargeRequestQueue {
    private static final Logger LOG = LoggerFactory.getLogger(LargeRequestQueue.class);

    private static final int PAUSE_MS = 500;

    private final ShardFinder directory;
    private final Executor encoder = SideThread.named("large-writes");

    /** Completes when all writes have their reply. Guarded by this object. */
    private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);

    public LargeRequestQueue(ShardFinder directory) {
        this.directory = directory;
    }

    /** Executes a write after the earlier requests of its connection, and before the later ones. */
    public void submit(PipelineOrder order, ShardWrite write, Delivery.@Nullable Forwarding forwarding, Reply reply) {
        order.barrier(reply::nil, done -> {
            Reply ending = andThen(reply, done);
            // Only after this write has left the queue, because the forwarded one may have to enter it.
            submitBesidePause(
                    write,
                    forwarding == null
                            ? ending
                            : new ForwardedReply(ending) {
                                @Override
                                public void send(RespValue value) {
                                    if (Delivery.isRedirection(value)) {
                                        forwarding.forward(value, ending::send);
                                    } else {
                                        ending.send(value);
                                    }
                                }
                            });
        });
    }

    /** Repeats a write during a pause of the writes. It waits outside the queue, where it would hold up those of other servers. */
    private void submitBesidePause(ShardWrite write, Reply reply) {
        submit(write, new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                if (value == WriteStops.PAUSED && !connection().isClosing()) {
                    connection()
                            .eventLoop()
                            .schedule(() -> submitBesidePause(write, reply), PAUSE_MS, TimeUnit.MILLISECONDS);
                } else {
                    reply.send(value);
                }
            }
        });
    }

    /** Executes a write. The caller keeps the order of the client's commands. */
    public synchronized void submit(ShardWrite write, Reply reply) {
        CompletableFuture<Void> replied = new CompletableFuture<>();
        last.thenRunAsync(
                () -> {
                    Runnable start = prepare(write, andThen(reply, () -> replied.complete(null)));
                    reply.connection().eventLoop().execute(start);
                },
                encoder);
        last = replied;
    }

    /** Returns the task that submits the write, or replies with an error. */
    private Runnable prepare(ShardWrite write, Reply reply) {
        try {
            return new Delivery(directory, write.toTask(), reply)::submit;
        } catch (CommandException e) {
            return () -> reply.send(e.reply());
        } catch (RuntimeException e) {
            LOG.error("a large write could not be encoded; the client receives an error", e);
            return () -> reply.error("ERR the write failed on the server and was not executed, see its log: " + e);
        }
    }

    private static Reply andThen(Reply reply, Runnable task) {
        return new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                try {
                    reply.send(value);
                } finally {
                    task.run();
                }
            }
        };
    }
}
