package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.ArrivingShards;
import io.raftkv.kvserver.cluster.RoomRequest;
import io.raftkv.kvserver.resources.SideThread;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Executes {@code RKV.RESERVE}, see {@link RoomRequest}, and updates the reservations while there are any.
 *
 * <p>Threads: the loops of the connections.
 */
final class ReserveCommand implements CommandHandler {
    /** Data that have arrived count twice for so long, and a cache evicts for them. */
    private static final int UPDATE_MS = 20;

    private final ArrivingShards arriving;
    private final AtomicBoolean isUpdateDue = new AtomicBoolean();
    private final Executor thread = SideThread.named("reservations");

    ReserveCommand(ArrivingShards arriving) {
        this.arriving = arriving;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        try {
            if (args.length == 2) {
                arriving.release(RoomRequest.shardOf(args), System.nanoTime());
                reply.ok();
            } else {
                reserve(RoomRequest.parse(args), connection.eventLoop(), reply);
            }
        } catch (IllegalArgumentException e) {
            reply.error("ERR use RKV.RESERVE shard [incarnation leader index bytes heap evictable begun]");
        }
    }

    private void reserve(RoomRequest request, ScheduledExecutorService loop, Reply reply) {
        CompletableFuture.supplyAsync(() -> arriving.reserve(request, System.nanoTime()), thread)
                .whenComplete((verdict, failure) -> {
                    reply.send(failure == null ? verdict.toReply() : RespValue.error("ERR internal error: " + failure));
                    updateSoon(loop);
                });
    }

    private void updateSoon(ScheduledExecutorService loop) {
        if (isUpdateDue.compareAndSet(false, true)) {
            loop.schedule(
                    () -> {
                        isUpdateDue.set(false);
                        if (arriving.update(System.nanoTime())) {
                            updateSoon(loop);
                        }
                    },
                    UPDATE_MS,
                    TimeUnit.MILLISECONDS);
        }
    }
}
