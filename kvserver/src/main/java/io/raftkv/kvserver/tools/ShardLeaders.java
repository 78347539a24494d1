package io.raftkv.kvserver.tools;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.cluster.Topology;
import io.raftkv.kvserver.command.CommandException;
import java.util.List;

/** Finds the leaders for commands that read shards at other servers. Threads: any; no state. */
final class ShardLeaders {
    private ShardLeaders() {}

    /** Returns the cluster port of the leader of a shard. Throws if this server knows none. */
    static HostPort addressOf(ShardTable table, int shard) throws CommandException {
        List<Topology.Shard> known = table.topology().shards();
        Topology.Node leader = shard < known.size() ? known.get(shard).leader() : null;
        if (leader == null) {
            throw new CommandException(table.leaderless(shard, 0, false).errorMessage());
        }
        return leader.address();
    }
}
