package io.raftkv.kvserver.service;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The shards that SCAN, KEYS, DBSIZE and RANDOMKEY cover at the cluster port: those that this server leads. A replica covers the shards of its
 * master, for clients that have sent READONLY.
 *
 * <p>Threads: any.
 */
final class VisibleShards {
    private final ShardTable table;
    private final Topology topology;
    /** Null unless the client reads from a replica. */
    private final Topology.@Nullable Node master;

    VisibleShards(ShardTable table, RespConnection connection) {
        this.table = table;
        this.topology = table.topology();
        this.master = ClientState.of(connection).readsAtFollowers ? topology.master() : null;
    }

    /** Returns whether these are the shards of another server. */
    boolean areFollowed() {
        return master != null;
    }

    boolean contains(ShardGroup group) {
        return group.view().ready()
                || master != null
                        && master.equals(topology.shards().get(group.shard()).leader());
    }

    List<ShardGroup> all() {
        return table.groups().stream().filter(this::contains).toList();
    }

    /** See {@link ShardGroup#read}. */
    void read(ShardGroup group, Function<View, ? extends @Nullable Object> query, Completion completion) {
        group.read(areFollowed(), query, completion);
    }

    /** Returns the reply after a read has failed. */
    static RespValue interrupted(RaftException failure) {
        return RespValue.error("TRYAGAIN this replica cannot read now: " + failure.getMessage());
    }
}
