package io.raftkv.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Run;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Uploader;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Saves and restores a cache in database 0 beside a queue in database 1. */
@Tag("full")
class CacheRestoreTest {
    private static final int CACHED = 600;
    private static final int JOBS = 100;
    private static final String VALUE = "v".repeat(10_000);

    private static OneServerCluster cluster;
    private static Uploader plain;

    @TempDir
    Path folder;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        cluster = new OneServerCluster(data, 1, ClusterServers.NONE_SHARED);
        plain = cluster.plain();
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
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
        cluster.ok("backup " + folder);
        reset("3mb", "none");

        assertThat(cluster.ok("restore --replace " + folder))
                .contains("belong to caches and were evicted; compared, no difference");
        assertThat(keys(1)).isEqualTo(JOBS);
        assertThat(keys(0)).isLessThan(CACHED);
    }

    @Test
    void aTargetWithoutPoliciesGetsTheQueueBeforeItIsFull() throws IOException {
        cluster.ok("backup " + folder);
        reset("3mb", "none");

        assertThat(cluster.run("restore " + folder).err()).contains("no memory for more data");
        assertThat(keys(1)).isEqualTo(JOBS);
    }

    @Test
    void anImportProtectsKeysWithoutADeadline() throws IOException {
        for (int i = 0; i < CACHED; i++) {
            plain.require(0, ServerLink.bytes("EXPIRE", "key" + i, "5000"));
        }
        plain.finish();
        cluster.ok("export --plain " + folder.resolve("dump.rdb"));
        reset("3mb", "0=volatile-lru,1=volatile-lru");

        assertThat(cluster.ok("import --plain " + folder.resolve("dump.rdb"))).contains("were evicted");
        assertThat(keys(1)).isEqualTo(JOBS);
    }

    @Test
    void aBackupLeavesOutDatabases() throws IOException {
        plain.call(0, "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 7 end)");
        assertThat(cluster.ok("backup --exclude-database 0,cluster " + folder))
                .startsWith("saved 100 keys")
                .contains("WITHOUT the databases cluster,0");
        assertThat(Run.with("", "backup", "verify", folder.toString()).out())
                .contains("WITHOUT the databases cluster,0");
        assertThat(folder.resolve("backup.json")).content().contains("\"format\":4");
        plain.call(1, "FLUSHDB");
        plain.call(0, "FUNCTION", "FLUSH");

        assertThat(cluster.ok("restore --replace " + folder))
                .contains("imported 100 keys", "not restored: the databases cluster,0")
                .doesNotContain("cluster keys");
        assertThat(keys(0)).isEqualTo(CACHED);
        assertThat(plain.call(0, "FCALL", "f", "0").asLong()).isEqualTo(7);
        assertThat(cluster.run("backup --database 16 " + folder).err()).contains("'16' is no database");
    }

    @Test
    void aSeriesKeepsTheNewestBackupOfEachDatabase() {
        cluster.ok("backup --keep 1 " + folder);
        cluster.ok("backup --keep 1 --database 1 " + folder);
        cluster.ok("backup --keep 1 --database 1 " + folder);
        assertThat(folder.toFile().list()).hasSize(2);

        cluster.ok("backup --keep 1 " + folder);
        assertThat(folder.toFile().list()).hasSize(1);
    }
}
