package io.raftkv.kvserver.service;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.KeyWalk;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.command.key.KeyCount;
import io.raftkv.kvserver.command.key.KeysRequest;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.TooManyStepsException;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.route.VisibleShards;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Executes SCAN, KEYS and DBSIZE over the {@link VisibleShards}, and RKV.SCAN over the shard of the cursor (docs/adr/0001). A walk waits at
 * a slot that is on its way to another shard.
 *
 * <p>Threads: the loops of the connections and of the shards.
 */
final class ScanCommands {
    private static final RespValue TOO_MANY_KEYS = RespValue.error(
            "ERR the scan has reached too many keys with the same hash, which must be returned together");

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ShardTable table;
    private final LocalShards local;

    ScanCommands(LocalShards local) {
        this.table = local.table;
        this.local = local;
    }

    void scan(RespConnection connection, byte[][] args, Reply reply) {
        try {
            ScanRequest request = ScanRequest.parse(args, !Feature.REDIS_8.isIn(local.levels.level()));
            ClientState.orderOf(connection)
                    .barrier(reply::nil, done -> new Scan(request, reply, done).from(request.cursor()));
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    void keys(RespConnection connection, byte[][] args, Reply reply) {
        ClientState.orderOf(connection).barrier(reply::nil, done -> keys(args[1], reply, done));
    }

    private void keys(byte[] pattern, Reply reply, Runnable done) {
        long most = reply.connection().maxReplyBytes();
        long bytes = new VisibleShards(local)
                .all().stream().mapToLong(group -> group.engine().bytes()).sum();
        // The keys take less memory than the data. Their number is not known before the walk.
        if (reply.reserve(Math.min(bytes, most), () -> keys(pattern, reply, done), error -> {
            reply.send(error);
            done.run();
        })) {
            new Scan(new KeysRequest(pattern, most), reply, done).from(0);
        }
    }

    void clusterScan(RespConnection connection, byte[][] args, Reply reply) {
        try {
            ScanRequest request = ScanRequest.parse(args, true);
            page(table, request.cursor(), (view, end) -> request.answer(request.walkAnew(view, end)), reply);
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    /** Reads at a position, in the shard that has it. The read also gets the position at which the slots of this shard end. */
    static void page(ShardTable table, long position, BiFunction<View, Long, RespValue> read, Reply reply) {
        int hashSlot = Position.hashSlotOf(position);
        ShardRead page = new ShardRead() {
            private long end;

            @Override
            public void servedBy(Ownership shard) {
                end = Position.firstOf(shard.endOfRun(hashSlot));
            }

            @Override
            public RespValue read(View view) {
                return read.apply(view, end);
            }
        };
        new Delivery(ClientState.orderOf(reply.connection()), table, ShardTask.readShard(hashSlot, 0, page), reply)
                .submit();
    }

    void count(RespConnection connection, byte[][] args, Reply reply) {
        ClientState.orderOf(connection).barrier(reply::nil, done -> {
            VisibleShards shards = new VisibleShards(local);
            if (shards.areFollowed() || shards.areMigrating()) {
                new Scan(new KeyCount(), reply, done).from(0);
            } else {
                send(
                        reply,
                        RespValue.integer(shards.all().stream()
                                .mapToLong(group -> group.engine().size(0))
                                .sum()),
                        done);
            }
        });
    }

    /** Scans shard after shard, each on its own loop. */
    private final class Scan implements Completion {
        private final KeyWalk request;
        private final Reply reply;
        private final Runnable done;
        private final VisibleShards shards;
        private long at;
        private @Nullable ShardGroup current;
        /** How long the walk has waited at its position. */
        private long waitedNanos;

        Scan(KeyWalk request, Reply reply, Runnable done) {
            this.request = request;
            this.reply = reply;
            this.done = done;
            this.shards = new VisibleShards(local);
        }

        void from(long position) {
            at = position;
            ShardGroup next = skipToVisible();
            if (next == null || !request.wantsMore()) {
                finish(request.answer(at));
            } else {
                current = next;
                shards.read(next, view -> walk(next.ownership(), view), this);
            }
        }

        private @Nullable ShardGroup skipToVisible() {
            SlotOwners owners = table.owners();
            while (at != Position.END) {
                SlotRange range = owners.rangeAt(Position.hashSlotOf(at));
                ShardGroup group = table.group(range.shard());
                if (group != null && shards.contains(group)) {
                    return group;
                }
                at = Position.firstOf(range.last() + 1);
            }
            return null;
        }

        /** Returns the next position, or null if the shard does not serve the present one. */
        private @Nullable Long walk(Ownership shard, View view) {
            int slot = Position.hashSlotOf(at);
            return shard.elsewhere(slot) != null
                    ? null
                    : request.walk(view, at, Position.firstOf(shard.endOfRun(slot)));
        }

        @Override
        public void succeeded(@Nullable Object position) {
            EventLoop loop = Objects.requireNonNull(current).group().loop();
            if (position != null) {
                waitedNanos = 0;
                loop.execute(() -> from((long) position)); // Other clients have their turn first.
            } else if (waitedNanos < PATIENCE_NANOS) {
                waitedNanos += PAUSE_NANOS;
                loop.schedule(PAUSE_NANOS, () -> from(at));
            } else {
                finish(Delivery.NO_OWNER);
            }
        }

        @Override
        public void failed(RaftException failure) {
            if (failure instanceof RaftException.NotLeader && !shards.areFollowed()) {
                // This server no longer leads the shard.
                from(Position.firstOf(
                        table.owners().runFrom(Position.hashSlotOf(at)).last() + 1));
            } else if (failure instanceof RaftException.QueryFailed) {
                finish(
                        failure.getCause() instanceof TooManyStepsException
                                ? TOO_MANY_KEYS
                                : RespValue.error("ERR the scan failed on the server: " + failure.getCause()));
            } else if (shards.areFollowed()) {
                finish(VisibleShards.interrupted(Objects.requireNonNull(current)));
            } else {
                finish(RespValue.error(
                        "BUSY the scan was interrupted; repeat it with the same cursor: " + failure.getMessage()));
            }
        }

        private void finish(RespValue value) {
            send(reply, value, done);
        }
    }

    /** Sends the reply to a barrier, and ends the barrier. Threads: any. */
    static void send(Reply reply, RespValue value, Runnable done) {
        Runnable delivery = () -> {
            reply.send(value);
            done.run();
        };
        if (reply.connection().eventLoop().inEventLoop()) {
            delivery.run();
        } else {
            reply.connection().eventLoop().execute(delivery);
        }
    }
}
