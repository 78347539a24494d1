package io.raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.ClientConfig;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.kvserver.KvServer;
import io.raftkv.testkit.FreePorts;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.Uploader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A coordinator and one server with a plain port, within the test. */
public final class OneServerCluster implements AutoCloseable {
    private final Coordinator coordinator;
    private final KvServer server;
    private final int plainPort = FreePorts.next();
    private final ClusterServers servers;
    private final Uploader plain;

    /** @param shared the setting {@code shared-database} */
    public OneServerCluster(Path data, int shards, int shared) throws Exception {
        coordinator = Coordinator.start(CoordinatorConfig.builder()
                .set("ip", new HostPort("127.0.0.1", 0))
                .set("clusterSize", 1)
                .set("clusterName", "test-" + UUID.randomUUID())
                .set("jgroupsPort", 0)
                .set("shards", shards)
                .set("data", data.resolve("coordinator"))
                .build());
        HostPort address = new HostPort("127.0.0.1", FreePorts.next());
        server = KvServer.start(ServerConfig.builder()
                .set("ip", address)
                .set("plain", plainPort)
                .set("shared-database", shared)
                .set("coordinator", List.of(coordinator.address()))
                .set("data", data.resolve("server"))
                .build());
        ok("ctl join 1 " + address);
        ok("ctl wait");
        servers = new ClusterServers(ClientConfig.of(List.of(coordinator.address())));
        plain = new Keyspace(servers, true, null).uploader();
    }

    public ClusterServers servers() {
        return servers;
    }

    public Uploader plain() {
        return plain;
    }

    public int plainPort() {
        return plainPort;
    }

    /** Runs a command of the launcher that must succeed. Returns its output. */
    public String ok(String line) {
        Run run = run(line);
        assertThat(run.code()).as("%s: %s", line, run).isEqualTo(ExitCode.OK);
        return run.out();
    }

    /** Runs a command of the launcher at this cluster. */
    public Run run(String line) {
        List<String> words = new ArrayList<>(List.of(line.split(" ")));
        words.addAll(1, List.of("--coordinators", coordinator.address().toString(), "--timeout", "60s"));
        return Run.with("", words.toArray(String[]::new));
    }

    @Override
    public void close() throws IOException {
        plain.close();
        servers.close();
        server.close();
        coordinator.close();
    }
}
