package io.raftkv.kvserver.route;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.Completion;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The shards that SCAN, KEYS, DBSIZE and RANDOMKEY cover at the cluster port: those that this server leads. A replica covers the shards of its
 * master. As in Redis, that needs no READONLY: Lettuce scans without it.
 *
 * <p>Threads: any.
 */
public final class VisibleShards {
    private final ShardTable table;
    private final Topology topology;
    /** Null unless this server is a replica. */
    private final Topology.@Nullable Node master;

    public VisibleShards(LocalShards shards) {
        this.table = shards.table;
        this.topology = shards.topology();
        this.master = topology.master();
    }

    /** Returns whether these are the shards of another server. */
    public boolean areFollowed() {
        return master != null;
    }

    /** Returns whether keys may be on their way between two shards, so that neither has them. */
    public boolean areMigrating() {
        return !table.state().map().layout().migrations().isEmpty();
    }

    public boolean contains(ShardGroup group) {
        return group.view().ready()
                || master != null
                        && master.equals(topology.shards().get(group.shard()).leader());
    }

    public List<ShardGroup> all() {
        return table.groups().stream().filter(this::contains).toList();
    }

    /** See {@link ShardGroup#read}. */
    public void read(ShardGroup group, Function<View, ? extends @Nullable Object> query, Completion completion) {
        group.read(areFollowed(), query, completion);
    }

    /** Returns the reply after a follower has failed to read a shard. */
    public static RespValue interrupted(ShardGroup group) {
        return RespValue.error(
                "TRYAGAIN this replica cannot read shard " + group.shard() + " now, because it moves or has no leader");
    }
}
