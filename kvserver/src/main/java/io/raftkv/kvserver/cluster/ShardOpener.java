package io.raftkv.kvserver.cluster;

import io.raftkv.protocol.Genesis;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Opens this server's replicas.
 *
 * <p>Threads: the control thread, and before it runs the thread that starts the server.
 */
public interface ShardOpener {
    /**
     * Starts the Raft server, unless it runs. Must be called before the first {@link #open}, always with the same key.
     *
     * @throws IOException if the data folder is damaged or belongs to another cluster
     */
    void start(String clusterKey) throws IOException;

    /**
     * Opens the replicas that these configurations assign to this server, except those that have left their groups since.
     *
     * @return what the replicas that cannot be opened yet wait for, by shard
     */
    Map<Integer, String> open(List<Genesis> shards) throws IOException;
}
