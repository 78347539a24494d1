package io.raftkv.kvserver.route;

import io.raftkv.kvserver.cluster.RoutingSettings;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.resources.ServerDisk;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.delivery.LargeRequestQueue;
import io.raftkv.kvserver.shard.delivery.ShardWrite;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.raft.pace.Pacer;
import io.raftkv.resp.Reply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Submits the requests of clients to the shards of this server, and has what those shards share.
 *
 * <p>Threads: the loops of the connections.
 */
public final class LocalShards {
    /** Memory that is reserved for the reply of a write that returns values. */
    static final int UNKNOWN_REPLY_BYTES = 64 * 1024;

    public final ShardTable table;
    public final ServerMemory memory;
    public final ServerDisk disk = new ServerDisk();
    public final RoutingSettings routing = new RoutingSettings();
    public final BackgroundSave save = new BackgroundSave();
    public final DisabledGate disabled = new DisabledGate();
    public final Limits limits;
    public final UpgradeGate levels;
    public final Writes writes;
    private final LargeRequestQueue large;
    private volatile @Nullable Topology withMasters;

    /** Until the Raft server has started, a pacer that sees no requests. */
    private volatile Pacer pacer = new Pacer(List.of(), () -> 0, () -> 0, () -> 0);

    public LocalShards(ShardTable table, ServerMemory memory, Limits limits) {
        this.memory = memory;
        this.table = table;
        this.limits = limits;
        this.levels = new UpgradeGate(table);
        this.writes = new Writes(table, limits, levels);
        this.large = new LargeRequestQueue(table);
    }

    /**
     * Returns the cluster as clients of Redis Cluster see it. They see replicas only if one server leads all shards of its group. The result
     * stays the same object until a change.
     */
    public Topology topology() {
        Topology topology = table.topology();
        if (!routing.leadersTogether()) {
            return topology;
        }
        Topology cached = withMasters;
        if (cached == null || cached.change() != topology.change()) {
            cached = topology.withMasters();
            withMasters = cached;
        }
        return cached;
    }

    public static void expectValue(Command command, byte[][] args, Reply reply) {
        if (command.returnsValue(args)) {
            reply.expect(UNKNOWN_REPLY_BYTES);
        }
    }

    /** Returns a request in the order of its connection. The caller must submit it. */
    public Delivery inOrder(ShardTask task, Reply reply) {
        return new Delivery(ClientState.orderOf(reply.connection()), table, task, reply);
    }

    /** Submits a write in the order of its connection. */
    public void writeInOrder(ShardWrite write, Reply reply) throws CommandException {
        writeInOrder(write, null, reply);
    }

    /** @param forwarding see {@link Delivery#insteadOfRedirection}; or null */
    public void writeInOrder(ShardWrite write, Delivery.@Nullable Forwarding forwarding, Reply reply)
            throws CommandException {
        if (write.size().isLarge()) {
            large.submit(ClientState.orderOf(reply.connection()), write, forwarding, reply);
        } else {
            Delivery request = inOrder(write.toTask(), reply);
            request.insteadOfRedirection(forwarding);
            request.setUsesSlot(write.usesSlot());
            request.submit();
        }
    }

    /** Submits a task. The caller keeps the order of the client's commands. */
    void submit(ShardTask task, Reply reply) {
        new Delivery(table, task, reply).submit();
    }

    /** Submits a write. The caller keeps the order of the client's commands. */
    void write(ShardWrite write, Reply reply) throws CommandException {
        if (write.size().isLarge()) {
            large.submit(write, reply);
        } else {
            submit(write.toTask(), reply);
        }
    }

    /** Returns the pacer for the background work of this server. */
    public Pacer pacer() {
        return pacer;
    }

    /** Sets the pacer of the Raft server. */
    public void setPacer(Pacer ofRaft) {
        pacer = ofRaft;
    }
}
