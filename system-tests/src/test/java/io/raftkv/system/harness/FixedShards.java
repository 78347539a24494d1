package io.raftkv.system.harness;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.HostPort;
import io.raftkv.config.ReadPolicy;
import io.raftkv.kvserver.KvServer;
import io.raftkv.kvserver.cluster.ClusterFiles;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.ShardMap;
import io.raftkv.raft.server.ServerFolder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** Prepares servers that run without a coordinator. Their data folders get the state that they would have received from it. */
public final class FixedShards {
    private static final HostPort NO_COORDINATOR = HostPort.parse("127.0.0.1:1");

    private FixedShards() {}

    public static TestCluster cluster(Path root, int size, int shards) throws IOException {
        return cluster(root, size, shards, ReadPolicy.STRICT);
    }

    public static TestCluster cluster(Path root, int size, int shards, ReadPolicy reads) throws IOException {
        return cluster(root, size, 0, shards, reads);
    }

    public static TestCluster cluster(Path root, int size, int others, int shards, ReadPolicy reads)
            throws IOException {
        return cluster(root, size, others, shards, reads, DatabaseLayout.TOGETHER);
    }

    /** @param others the number of further servers, which have no shards */
    public static TestCluster cluster(
            Path root, int size, int others, int shards, ReadPolicy reads, DatabaseLayout databases)
            throws IOException {
        TestCluster cluster = new TestCluster(root, size + others)
                .set("coordinator", List.of(NO_COORDINATOR))
                .set("requestTimeoutMs", 500)
                .set("heartbeatMs", 50);
        List<Genesis.Voter> voters = new ArrayList<>();
        TreeMap<String, Long> ids = new TreeMap<>();
        for (int i = 0; i < size + others; i++) {
            String address = cluster.address(i).toString();
            try (ServerFolder folder = ServerFolder.open(cluster.folder(i), KvServer.PROGRAM)) {
                ids.put(address, folder.serverId());
            }
            if (i < size) {
                voters.add(new Genesis.Voter(ids.get(address), 1, address));
            }
        }
        TreeMap<Integer, List<String>> groups = new TreeMap<>();
        groups.put(
                1,
                cluster.addresses().stream().limit(size).map(HostPort::toString).toList());
        ShardMap map =
                new ShardMap(1, IntStream.range(0, shards).mapToObj(shard -> 1).toList(), groups);
        List<Genesis> genesis = IntStream.range(0, shards)
                .mapToObj(shard -> new Genesis(shard, 1, voters, reads.leaseMs()))
                .toList();
        for (int i = 0; i < size + others; i++) {
            ClusterFiles.write(cluster.folder(i), "test-cluster", map, ids, genesis, databases);
        }
        return cluster;
    }
}
