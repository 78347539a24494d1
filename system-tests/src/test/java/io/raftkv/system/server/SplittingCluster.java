package io.raftkv.system.server;

import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A real coordinator and three servers with mixed engines in this process. It is created with two shards and spread databases.
 * The first server leads all shards, so that no change of leader is taken for an effect of a split.
 */
final class SplittingCluster implements AutoCloseable {
    final CoordinatorClient control;
    final List<HostPort> servers;
    final HostPort plain;
    private final TestCluster cluster;

    SplittingCluster(Path root) throws Exception {
        cluster = new TestCluster(root, 4)
                .startCoordinator(2, Map.of("databases", DatabaseLayout.SPREAD))
                .set("electionMinMs", 1_500) // Clients would get errors if a slow machine caused an election.
                .set("electionMaxMs", 2_000);
        control = cluster.control();
        servers = cluster.addresses().subList(0, 3);
        plain = cluster.plain(2);
        for (int i = 0; i < servers.size(); i++) {
            cluster.start(i);
        }
        await().until(() -> control.servers().size() == servers.size());
        try (RoutingClient client = new RoutingClient()) {
            // A server that has yet to learn the feature level changes the setting only for itself.
            await().until(() -> client.ask(servers.get(0), "CONFIG", "SET", "leaders", "together")
                            .equals(RespValue.ok())
                    && control.settings().values().containsKey("leaders"));
        }
        control.join(
                new TreeMap<>(Map.of(1, servers.stream().map(HostPort::toString).toList())));
        String first = servers.get(0).toString();
        await().until(() -> control.slots("kv").equals(List.of(first, first)));
    }

    ClientConfig clientConfig() {
        return cluster.clientConfig();
    }

    /** Starts a server that belongs to no group, and returns its address. */
    HostPort startFourthServer() throws IOException {
        cluster.start(3);
        return cluster.address(3);
    }

    int shardOf(String key) {
        return control.query().owners().shardOf(KeySlot.of(key));
    }

    /** Begins to move the slot of a key, and the later ones of its shard. */
    void splitAt(String key) {
        control.split(shardOf(key), KeySlot.of(key));
    }

    boolean isMigrating() {
        return !control.query().layout().migrations().isEmpty();
    }

    void awaitMigrations() {
        await().until(() -> !isMigrating());
    }

    /** Gives each slot its founding shard again. */
    void mergeBack() {
        awaitMigrations();
        for (SlotRange run : control.query().owners().runs()) {
            if (run.shard() > 1 && control.query().owners().shardOf(run.first()) == run.shard()) {
                control.merge(run.shard(), KeySlot.shardOf(run.first(), 2));
                awaitMigrations();
            }
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
