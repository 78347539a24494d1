package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Handlers;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.SubcommandTable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Executes CLUSTER, by which the clients of Redis Cluster find the servers of their keys. Threads: any. */
final class ClusterCommands {

    private static final int MAX_KEYS = 10_000;

    private final LocalShards shards;
    private final ShardTable table;
    private final CommandStatistics statistics;
    private volatile @Nullable ClusterText cached;

    ClusterCommands(LocalShards shards, CommandStatistics statistics) {
        this.shards = shards;
        this.table = shards.table;
        this.statistics = statistics;
    }

    SubcommandTable table() {
        CommandHandler none = (connection, args, reply) -> reply.send(RespValue.array());
        CommandHandler replicas =
                (connection, args, reply) -> reply.send(text().replicas(new String(args[2], StandardCharsets.UTF_8)));
        return new SubcommandTable(KvCommands.get("cluster"))
                .on("slots", (connection, args, reply) -> reply.send(text().slots()))
                .on("nodes", (connection, args, reply) -> reply.send(new RespValue.Verbatim("txt", text().nodes())))
                .on("shards", (connection, args, reply) -> reply.send(text().shards()))
                .on("info", (connection, args, reply) -> reply.send(new RespValue.Verbatim("txt", text().info())))
                .on(
                        "myid",
                        (connection, args, reply) -> reply.send(RespValue.bulk(Topology.nodeIdOf(table.serverId()))))
                .on("myshardid", (connection, args, reply) -> reply.send(RespValue.bulk(masterId())))
                .on("links", none)
                .on("replicas", replicas)
                .on("slaves", replicas)
                .on("keyslot", (connection, args, reply) -> reply.integer(KeySlot.of(args[2])))
                .on("countkeysinslot", Handlers.checked(this::count))
                .on("getkeysinslot", Handlers.checked(this::keys))
                .on("slot-stats", new SlotStatistics(table, statistics)::command);
    }

    private String masterId() {
        Topology topology = shards.topology();
        return Objects.requireNonNullElse(topology.master(), topology.self()).id();
    }

    /** Returns the replies for the current topology. They are cached, because all clients ask at once after a change. */
    @SuppressWarnings("ReferenceEquality") // To compare thousands of shards would cost what the cache saves.
    private ClusterText text() {
        Topology topology = shards.topology();
        ClusterText current = cached;
        if (current == null || current.topology() != topology) {
            current = new ClusterText(topology);
            cached = current;
        }
        return current;
    }

    private void count(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        long slot = Decimal.parse(args[2]);
        if (slot < 0 || slot >= KeySlot.SLOTS) {
            throw new CommandException("ERR Invalid slot");
        }
        read(
                connection,
                (int) slot,
                reply,
                RespValue.integer(0),
                view -> RespValue.integer(view.count(Position.firstOf((int) slot), Position.firstOf((int) slot + 1))));
    }

    private void keys(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        long slot = Decimal.parse(args[2]);
        long count = Decimal.parse(args[3]);
        if (slot < 0 || slot >= KeySlot.SLOTS || count < 0) {
            throw new CommandException("ERR Invalid slot or number of keys");
        }
        read(connection, (int) slot, reply, RespValue.array(), view -> {
            List<RespValue> keys = new ArrayList<>();
            if (count > 0) {
                view.scan(
                        Position.firstOf((int) slot),
                        Position.firstOf((int) slot + 1),
                        (int) Math.min(count, MAX_KEYS),
                        key -> keys.add(RespValue.bulk(key.bytes())));
            }
            return RespValue.array(keys);
        });
    }

    /**
     * Reads the replica of this server, as Redis does, even if another server leads the shard. Earlier writes of the connection are
     * finished before. After RKV.ACROSS, the client expects the whole cluster, so only the leader replies.
     */
    private void read(
            RespConnection connection, int slot, Reply reply, RespValue nothing, Function<View, RespValue> read) {
        if (ClientState.of(connection).spansSlots) {
            shards.inOrder(ShardTask.readShard(slot, 0, read::apply), reply).submit();
            return;
        }
        ClientState.orderOf(connection).barrier(reply::nil, done -> {
            ShardGroup group = table.groupOf(slot);
            Consumer<RespValue> result = value -> connection.eventLoop().execute(() -> {
                reply.send(value);
                done.run();
            });
            if (group == null) {
                result.accept(nothing);
            } else {
                group.readLocally(read, result);
            }
        });
    }
}
