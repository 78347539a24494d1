package io.raftkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.ClientConfig;
import io.raftkv.cli.ExitCode;
import io.raftkv.cli.Run;
import io.raftkv.cli.transfer.ClusterServers;
import io.raftkv.cli.transfer.Keyspace;
import io.raftkv.cli.transfer.ServerLink;
import io.raftkv.cli.transfer.Uploader;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.kvserver.KvServer;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Saves and restores a cache in database 0 beside a queue in database 1. */
class CacheRestoreTest {
    private static final int CACHED = 600;
    private static final int JOBS = 100;
    private static final String VALUE = "v".repeat(10_000);

    private static Coordinator coordinator;
    private static KvServer server;
    private static ClusterServers cluster;
    private static Uploader plain;

    @TempDir
    Path folder;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        coordinator = Coordinator.start(CoordinatorConfig.builder()
                .set("ip", new HostPort("127.0.0.1", 0))
                .set("clusterSize", 1)
                .set("clusterName", "test-" + UUID.randomUUID())
                .set("jgroupsPort", 0)
                .set("shards", 1)
                .set("data", data.resolve("coordinator"))
                .build());
        HostPort address = new HostPort("127.0.0.1", FreePorts.next());
        server = KvServer.start(ServerConfig.builder()
                .set("ip", address)
                .set("plain", FreePorts.next())
                .set("coordinator", List.of(coordinator.address()))
                .set("data", data.resolve("server"))
                .build());
        ok("ctl join 1 " + address);
        ok("ctl wait");
        cluster = new ClusterServers(ClientConfig.of(List.of(coordinator.address())));
        plain = new Keyspace(cluster, true, null).uploader();
    }

    @AfterAll
    static void stop() throws IOException {
        plain.close();
        cluster.close();
        server.close();
        coordinator.close();
    }

    @BeforeEach
    void fill() throws IOException {
        reset("100mb", "0=allkeys-lru");
        for (int i = 0; i < CACHED + JOBS; i++) {
            plain.require(i < CACHED ? 0 : 1, ServerLink.bytes("SET", "key" + i, VALUE));
        }
        plain.finish();
    }

    private static void reset(String maxmemory, String policies) throws IOException {
        plain.call(0, "FLUSHALL");
        plain.call(0, "CONFIG", "SET", "maxmemory", maxmemory, "maxmemory-policy-overrides", policies);
    }

    private static long keys(int database) throws IOException {
        return plain.call(database, "DBSIZE").asLong();
    }

    @Test
    void aSmallerTargetGetsTheWholeQueueAndAPartOfTheCache() throws IOException {
        ok("backup " + folder);
        reset("3mb", "none");

        assertThat(ok("restore --replace " + folder))
                .contains("belong to caches and were evicted; compared, no difference");
        assertThat(keys(1)).isEqualTo(JOBS);
        assertThat(keys(0)).isLessThan(CACHED);
    }

    @Test
    void aTargetWithoutPoliciesGetsTheQueueBeforeItIsFull() throws IOException {
        ok("backup " + folder);
        reset("3mb", "none");

        assertThat(run("restore " + folder).err()).contains("no memory for more data");
        assertThat(keys(1)).isEqualTo(JOBS);
    }

    @Test
    void anImportProtectsKeysWithoutADeadline() throws IOException {
        for (int i = 0; i < CACHED; i++) {
            plain.require(0, ServerLink.bytes("EXPIRE", "key" + i, "5000"));
        }
        plain.finish();
        ok("export --plain " + folder.resolve("dump.rdb"));
        reset("3mb", "0=volatile-lru,1=volatile-lru");

        assertThat(ok("import --plain " + folder.resolve("dump.rdb"))).contains("were evicted");
        assertThat(keys(1)).isEqualTo(JOBS);
    }

    @Test
    void aBackupLeavesOutDatabases() throws IOException {
        plain.call(0, "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 7 end)");
        assertThat(ok("backup --exclude-database 0,cluster " + folder))
                .startsWith("saved 100 keys")
                .contains("WITHOUT the databases cluster,0");
        assertThat(Run.with("", "backup", "verify", folder.toString()).out())
                .contains("WITHOUT the databases cluster,0");
        assertThat(folder.resolve("backup.json")).content().contains("\"format\":4");
        plain.call(1, "FLUSHDB");
        plain.call(0, "FUNCTION", "FLUSH");

        assertThat(ok("restore --replace " + folder))
                .contains("imported 100 keys", "not restored: the databases cluster,0")
                .doesNotContain("cluster keys");
        assertThat(keys(0)).isEqualTo(CACHED);
        assertThat(plain.call(0, "FCALL", "f", "0").asLong()).isEqualTo(7);
        assertThat(run("backup --database 16 " + folder).err()).contains("'16' is no database");
    }

    @Test
    void aSeriesKeepsTheNewestBackupOfEachDatabase() {
        ok("backup --keep 1 " + folder);
        ok("backup --keep 1 --database 1 " + folder);
        ok("backup --keep 1 --database 1 " + folder);
        assertThat(folder.toFile().list()).hasSize(2);

        ok("backup --keep 1 " + folder);
        assertThat(folder.toFile().list()).hasSize(1);
    }

    private static String ok(String line) {
        Run run = run(line);
        assertThat(run.code()).as("%s: %s", line, run).isEqualTo(ExitCode.OK);
        return run.out();
    }

    private static Run run(String line) {
        List<String> words = new ArrayList<>(List.of(line.split(" ")));
        words.addAll(1, List.of("--coordinators", coordinator.address().toString(), "--timeout", "60s"));
        return Run.with("", words.toArray(String[]::new));
    }
}
