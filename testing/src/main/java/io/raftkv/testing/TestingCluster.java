package io.raftkv.testing;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.ClientConfig;
import io.raftkv.config.ConfigBuilder;
import io.raftkv.config.ConfigException;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvserver.KvServer;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * A real coordinator and real KV servers in the process of a test, on free ports and in temporary folders. Each server has all shards.
 *
 * <pre>{@code
 * try (TestingCluster cluster = TestingCluster.builder().servers(3).start();
 *         KvClient client = KvClient.connect(cluster.clientConfig())) {
 *     client.put("greeting", "hello");
 *     cluster.stopLeaderOf("greeting");
 *     assertEquals("hello", client.get("greeting"));
 * }
 * }</pre>
 *
 * <p>A method that waits fails with an {@link IllegalStateException} after a minute.
 *
 * <p>Threads: any.
 */
public final class TestingCluster implements AutoCloseable {
    private final Sandbox sandbox;
    private final Map<String, Object> settings;
    private final TestingCoordinator coordinator;
    /** The address for clients without cluster support, by the address of the server. */
    private final Map<HostPort, HostPort> plain = new LinkedHashMap<>();

    private final Servers<KvServer> servers;
    private final EventLoopGroup loop;

    private TestingCluster(Sandbox sandbox, Builder builder) {
        this.sandbox = sandbox;
        settings = Map.copyOf(builder.settings);
        coordinator =
                sandbox.own(Sandbox.open(inner -> new TestingCoordinator(inner, builder.coordinators, builder.shards)));
        loop = SocketIo.newLoops(1, new DefaultThreadFactory("raftkv-testing-loop", true));
        sandbox.own(() -> loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly());
        for (int i = 0; i < builder.servers; i++) {
            plain.put(sandbox.freeAddress(), sandbox.freeAddress());
        }
        servers = new Servers<>(sandbox, serverAddresses(), this::startServer, KvServer::close, KvServer::failure);
        List<String> group = plain.keySet().stream().map(HostPort::toString).toList();
        coordinator.operator().join(new TreeMap<>(Map.of(1, group)));
        startStopped();
    }

    /** Starts one coordinator node and one KV server. Returns when all shards serve clients. */
    public static TestingCluster start() {
        return builder().start();
    }

    /** Returns a builder for a cluster with other sizes or settings. */
    public static Builder builder() {
        return new Builder();
    }

    private KvServer startServer(HostPort address) throws IOException {
        ConfigBuilder<ServerConfig> config = ServerConfig.builder().set("ioThreads", 1);
        settings.forEach(config::set);
        return KvServer.start(config.set("ip", address)
                .set("plain", Objects.requireNonNull(plain.get(address)).port())
                .set("coordinator", coordinator.operator().config().coordinators())
                .set("data", sandbox.file("server-" + address.port()))
                .build());
    }

    /** Returns the coordinator, for its faults. It is closed with this cluster. */
    public TestingCoordinator coordinator() {
        return coordinator;
    }

    /** Returns the default settings with the addresses of the coordinator, for a {@link KvClient} and the clients of services. */
    public ClientConfig clientConfig() {
        return coordinator.clientConfig();
    }

    /** Returns the addresses of all KV servers, for Redis clients with cluster support. */
    public List<HostPort> serverAddresses() {
        return List.copyOf(plain.keySet());
    }

    /**
     * Returns an address for Redis clients without cluster support. It belongs to a server that runs now.
     *
     * @throws IllegalStateException if all servers are stopped
     */
    public synchronized HostPort redisAddress() {
        return servers.running().keySet().stream()
                .findFirst()
                .map(plain::get)
                .orElseThrow(() -> new IllegalStateException("no KV server runs; call startStopped() first"));
    }

    /**
     * Stops the KV server that leads the shard of a key. If a majority of the servers remains, returns when all shards serve clients again.
     *
     * @param key as a {@link KvClient} or another client with cluster support uses it
     * @return the address of the server
     * @throws IllegalStateException if no majority of the servers runs
     */
    public synchronized HostPort stopLeaderOf(String key) {
        sandbox.checkOpen();
        servers.checkMajority();
        List<HostPort> leaders = new ArrayList<>();
        servers.await("a leader for the key " + key, () -> {
            // Other servers reply MOVED.
            servers.running().keySet().stream()
                    .filter(server -> !ask(server, "EXISTS", key).isError())
                    .forEach(leaders::add);
            return !leaders.isEmpty();
        });
        servers.stop(leaders.get(0));
        if (servers.hasMajority()) {
            awaitShards();
        }
        return leaders.get(0);
    }

    /** Starts all stopped KV servers with their addresses and data. Returns when all shards serve clients. */
    public synchronized void startStopped() {
        sandbox.checkOpen();
        servers.start();
        awaitShards();
    }

    private void awaitShards() {
        servers.await("a leader for each shard", () -> servers.running().keySet().stream()
                .map(server -> ask(server, "CLUSTER", "INFO"))
                .allMatch(info -> !info.isError() && info.asText().contains("cluster_state:ok")));
    }

    private RespValue ask(HostPort server, String... command) {
        int limitMs = (int) Servers.PATIENCE.toMillis();
        RespClient.Options options = RespClient.Options.DEFAULT.withConnectTimeoutMs(limitMs);
        try (RespClient client =
                RespClient.connect(loop, server.host(), server.port(), options).join()) {
            return client.send(command)
                    .orTimeout(limitMs, TimeUnit.MILLISECONDS)
                    .join();
        }
    }

    /** Stops all servers and the coordinator, and deletes their data. */
    @Override
    public synchronized void close() {
        sandbox.close();
    }

    /**
     * Collects the sizes and settings of a cluster.
     *
     * <p>Threads: one at a time.
     */
    public static final class Builder {
        private static final int MAX_SERVERS = 9;

        /** The cluster chooses the addresses and folders, and asks its servers without a login. */
        private static final Pattern RESERVED =
                Pattern.compile("ip|announce|plain|coordinator|service|data|peerKey|requirepass.*|tls.*");

        private final Map<String, Object> settings = new HashMap<>();
        private int coordinators = 1;
        private int servers = 1;
        private int shards = 2;

        private Builder() {}

        /** Sets the number of coordinator nodes: 1 to 9, and 1 by default. */
        public Builder coordinators(int count) {
            coordinators = count;
            return this;
        }

        /** Sets the number of KV servers: 1 to 9, and 1 by default. With three, the cluster survives {@link #stopLeaderOf}. */
        public Builder servers(int count) {
            if (count < 1 || count > MAX_SERVERS) {
                throw new IllegalArgumentException(
                        "a testing cluster cannot have " + count + " servers; allowed: 1 to " + MAX_SERVERS);
            }
            servers = count;
            return this;
        }

        /** Sets the number of shards: 2 by default. */
        public Builder shards(int count) {
            shards = count;
            return this;
        }

        /**
         * Sets a setting of all KV servers, such as {@code maxmemory} or {@code notify-keyspace-events}.
         *
         * @throws ConfigException if there is no such setting, if the value is not allowed, or if the setting is about addresses,
         *     folders, passwords or TLS
         */
        public Builder set(String name, Object value) {
            if (RESERVED.matcher(name).matches()) {
                throw new ConfigException(name, "is chosen by the testing cluster; leave it out");
            }
            ServerConfig.builder().set(name, value);
            settings.put(name, value);
            return this;
        }

        /** Starts the cluster. Returns when all shards serve clients. */
        public TestingCluster start() {
            return Sandbox.openUntilExit(sandbox -> new TestingCluster(sandbox, this), TestingCluster::close);
        }
    }
}
