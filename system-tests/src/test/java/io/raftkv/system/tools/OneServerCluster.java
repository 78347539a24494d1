package io.raftkv.system.tools;

import io.raftkv.system.harness.Run;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.Uploader;
import java.io.IOException;
import java.nio.file.Path;

/** A coordinator and one server with a plain port, within the test. */
public final class OneServerCluster implements AutoCloseable {
    private final TestCluster cluster;
    private final ClusterServers servers;
    private final Uploader plain;

    /** @param shared the setting {@code shared-database} */
    public OneServerCluster(Path data, int shards, int shared) throws Exception {
        cluster = new TestCluster(data, 1)
                .startCoordinator(shards)
                .set("engine", "memory")
                .set("shared-database", shared)
                .startAll()
                .joinInGroupsOf(1);
        ok("ctl wait");
        servers = new ClusterServers(cluster.clientConfig());
        plain = new Keyspace(servers, true, null).uploader();
    }

    public ClusterServers servers() {
        return servers;
    }

    public Uploader plain() {
        return plain;
    }

    public int plainPort() {
        return cluster.plain(0).port();
    }

    /** Runs a command of the launcher that must succeed. Returns its output. */
    public String ok(String line) {
        return run(line).succeeded();
    }

    /** Runs a command of the launcher at this cluster. */
    public Run run(String line) {
        return cluster.run(line);
    }

    @Override
    public void close() throws IOException {
        plain.close();
        servers.close();
        cluster.close();
    }
}
