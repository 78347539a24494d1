package io.raftkv.kvserver.service;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.KeyWalk;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.command.key.KeysRequest;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.TooManyStepsException;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.UpgradeGate;
import io.raftkv.kvserver.route.VisibleShards;
import io.raftkv.kvserver.shard.Delivery;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.ShardRead;
import io.raftkv.kvserver.shard.ShardTask;
import io.raftkv.protocol.KeySlot;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import org.jspecify.annotations.Nullable;

/**
 * Executes SCAN and KEYS over the {@link VisibleShards}, and RKV.SCAN over the shard of the cursor (docs/adr/0001).
 *
 * <p>Threads: the loops of the connections and of the shards.
 */
final class ScanCommands {
    private static final RespValue TOO_MANY_KEYS = RespValue.error(
            "ERR the scan has reached too many keys with the same hash, which must be returned together");

    private final ShardTable table;
    private final UpgradeGate levels;

    ScanCommands(ShardTable table, UpgradeGate levels) {
        this.table = table;
        this.levels = levels;
    }

    void scan(RespConnection connection, byte[][] args, Reply reply) {
        try {
            ScanRequest request = ScanRequest.parse(args, levels.level() < Args.CURRENT_LEVEL);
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
        long bytes = new VisibleShards(table)
                .all().stream().mapToLong(group -> group.engine().bytes()).sum();
        // The keys take less memory than the data. Their number is not known before the walk.
        if (reply.reserve(Math.min(bytes, most), () -> keys(pattern, reply, done))) {
            new Scan(new KeysRequest(pattern, most), reply, done).from(0);
        }
    }

    void clusterScan(RespConnection connection, byte[][] args, Reply reply) {
        try {
            ScanRequest request = ScanRequest.parse(args, true);
            int hashSlot = Position.hashSlotOf(request.cursor());
            ShardRead page = view -> {
                int shard = KeySlot.shardOf(hashSlot, table.shards());
                return request.answer(request.walk(view, request.cursor(), endOf(shard)));
            };
            new Delivery(ClientState.orderOf(connection), table, ShardTask.readShard(hashSlot, 0, page), reply)
                    .submit();
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    private long startOf(int shard) {
        return Position.firstOf(KeySlot.firstSlot(shard, table.shards()));
    }

    private long endOf(int shard) {
        return startOf(shard + 1);
    }

    /** Scans shard after shard, each on its own loop. */
    private final class Scan implements Completion {
        private final KeyWalk request;
        private final Reply reply;
        private final Runnable done;
        private final VisibleShards shards;
        private long at;
        private @Nullable ShardGroup current;
        /** The end of the current shard. */
        private long end;

        Scan(KeyWalk request, Reply reply, Runnable done) {
            this.request = request;
            this.reply = reply;
            this.done = done;
            this.shards = new VisibleShards(table);
        }

        void from(long position) {
            at = position;
            ShardGroup next = nextShard();
            if (next == null) {
                finish(request.answer(Position.END));
            } else if (!request.wantsMore()) {
                finish(request.answer(Math.max(at, startOf(next.shard()))));
            } else {
                at = Math.max(at, startOf(next.shard()));
                current = next;
                end = endOf(next.shard());
                walk(next);
            }
        }

        private @Nullable ShardGroup nextShard() {
            int count = table.shards();
            if (at == Position.END) {
                return null;
            }
            for (int shard = count == 0 ? 0 : KeySlot.shardOf(Position.hashSlotOf(at), count); shard < count; shard++) {
                ShardGroup group = table.group(shard);
                if (group != null && shards.contains(group)) {
                    return group;
                }
            }
            return null;
        }

        private void walk(ShardGroup shard) {
            shards.read(shard, view -> request.walk(view, at, end), this);
        }

        @Override
        public void succeeded(@Nullable Object position) {
            ShardGroup shard = current;
            if (shard == null || position == null) {
                throw new IllegalStateException("a scan of no shard succeeded");
            }
            at = (long) position;
            if (at == end) {
                from(end);
            } else if (request.wantsMore()) {
                shard.group().loop().execute(() -> walk(shard)); // Other clients have their turn first.
            } else {
                finish(request.answer(at));
            }
        }

        @Override
        public void failed(RaftException failure) {
            if (failure instanceof RaftException.NotLeader && current != null && !shards.areFollowed()) {
                from(end); // This server no longer leads the shard.
            } else if (failure instanceof RaftException.QueryFailed) {
                finish(
                        failure.getCause() instanceof TooManyStepsException
                                ? TOO_MANY_KEYS
                                : RespValue.error("ERR the scan failed on the server: " + failure.getCause()));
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
