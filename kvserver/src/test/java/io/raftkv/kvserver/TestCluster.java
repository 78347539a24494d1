package io.raftkv.kvserver;

import static org.awaitility.Awaitility.await;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.HostPort;
import io.raftkv.config.ReadPolicy;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.StorageEngine;
import io.raftkv.kvserver.cluster.ClusterFiles;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.ShardMap;
import io.raftkv.raft.server.ServerFolder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Real servers without a coordinator. Their data folders contain the state that they would have received from it.
 */
final class TestCluster implements AutoCloseable {
    private static final String NO_COORDINATOR = "127.0.0.1:1";

    private final Path root;
    private final List<HostPort> addresses = new ArrayList<>();
    private final List<Integer> plainPorts = new ArrayList<>();
    private final List<@Nullable KvServer> servers = new ArrayList<>();

    TestCluster(Path root, int size, int shards) throws IOException {
        this(root, size, shards, ReadPolicy.STRICT);
    }

    TestCluster(Path root, int size, int shards, ReadPolicy reads) throws IOException {
        this(root, size, 0, shards, reads);
    }

    TestCluster(Path root, int size, int others, int shards, ReadPolicy reads) throws IOException {
        this(root, size, others, shards, reads, DatabaseLayout.TOGETHER);
    }

    /** @param others the number of further servers, which have no shards */
    TestCluster(Path root, int size, int others, int shards, ReadPolicy reads, DatabaseLayout databases)
            throws IOException {
        this.root = root;
        List<Genesis.Voter> voters = new ArrayList<>();
        TreeMap<String, Long> ids = new TreeMap<>();
        for (int i = 0; i < size + others; i++) {
            HostPort address = FreePorts.nextAddress();
            addresses.add(address);
            plainPorts.add(FreePorts.next());
            servers.add(null);
            long id;
            try (ServerFolder folder = ServerFolder.open(folder(i), KvServer.PROGRAM)) {
                id = folder.serverId();
            }
            if (i < size) {
                voters.add(new Genesis.Voter(id, 1, address.toString()));
            }
            ids.put(address.toString(), id);
        }
        TreeMap<Integer, List<String>> groups = new TreeMap<>();
        groups.put(1, addresses.stream().limit(size).map(HostPort::toString).toList());
        ShardMap map =
                new ShardMap(1, IntStream.range(0, shards).mapToObj(shard -> 1).toList(), groups);
        List<Genesis> genesis = IntStream.range(0, shards)
                .mapToObj(shard -> new Genesis(shard, 1, voters, reads.leaseMs()))
                .toList();
        for (int i = 0; i < addresses.size(); i++) {
            ClusterFiles.write(folder(i), "test-cluster", map, ids, genesis, databases);
        }
    }

    private Path folder(int server) {
        return root.resolve("server" + server);
    }

    HostPort address(int server) {
        return addresses.get(server);
    }

    /** Returns the address for clients without cluster support. */
    HostPort plain(int server) {
        return new HostPort("127.0.0.1", plainPorts.get(server));
    }

    ServerConfig config(int server) {
        return config(server, TestEngine.of(server));
    }

    ServerConfig config(int server, StorageEngine engine) {
        return ServerConfig.builder()
                .set("ip", addresses.get(server))
                .set("data", folder(server))
                .set("engine", engine)
                .set("plain", plainPorts.get(server))
                .set("coordinator", List.of(HostPort.parse(NO_COORDINATOR)))
                .set("ioThreads", 2) // So that some requests change their loop.
                .set("requestTimeoutMs", 500)
                .set("heartbeatMs", 50)
                .set("electionMinMs", 600)
                .set("electionMaxMs", 1_200)
                .build();
    }

    TestCluster startAll() throws IOException {
        for (int i = 0; i < servers.size(); i++) {
            start(i);
        }
        return this;
    }

    void start(int server) throws IOException {
        start(server, config(server));
    }

    void start(int server, ServerConfig config) throws IOException {
        servers.set(server, KvServer.start(config));
    }

    /** Starts a server that keeps its shards in memory, and counts with a heap of this size. */
    void startWithHeap(int server, long heapBytes) throws IOException {
        servers.set(server, KvServer.start(config(server, StorageEngine.MEMORY), new Ledger(heapBytes)));
    }

    /** Waits for the leader of the shard that has a key, and returns its number. Another server may lead a moment later. */
    int leader(RoutingClient client, String key) {
        return await().until(() -> present(client, key), server -> server >= 0);
    }

    private int present(RoutingClient client, String key) throws Exception {
        for (int i = 0; i < servers.size(); i++) {
            if (servers.get(i) != null
                    && !client.tryAsk(address(i), "EXISTS", key).isError()) {
                return i;
            }
        }
        return -1;
    }

    KvServer server(int server) {
        return servers.get(server);
    }

    void stop(int server) {
        KvServer running = servers.set(server, null);
        if (running != null) {
            running.close();
        }
    }

    @Override
    public void close() {
        for (int i = 0; i < servers.size(); i++) {
            stop(i);
        }
    }
}
