package io.raftkv.transfer.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Run;
import io.raftkv.system.tools.OneServerCluster;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses the tools for operators on a cluster that shares database 2, beside one key in database 1. */
@Tag("full")
class SharedBackupTest {
    private static final int KEYS = 50;

    private static OneServerCluster cluster;

    @TempDir
    Path folder;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        cluster = new OneServerCluster(data, 3, 2);
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    @BeforeEach
    void fillCluster() throws IOException {
        fill(cluster);
    }

    private static void fill(OneServerCluster target) throws IOException {
        target.plain().call(0, "FLUSHALL");
        for (int i = 0; i < KEYS; i++) {
            target.plain().require(2, ServerLink.bytes("SET", "key" + i, "v".repeat(1 + 100 * i)));
        }
        target.plain().call(1, "SET", "job", "1");
    }

    private static long keys(OneServerCluster target, int database) throws IOException {
        return target.plain().call(database, "DBSIZE").asLong();
    }

    private static RespValue send(OneServerCluster target, String... command) throws IOException {
        return target.servers().ask(server -> server.call(command));
    }

    @Test
    void anExportHasEachKeyOnceInTheDatabaseOfTheApplication() throws IOException {
        Path file = folder.resolve("dump.rdb");
        assertThat(cluster.ok("export --plain " + file)).startsWith("exported 51 keys");
        assertThat(cluster.ok("export --database 2 " + folder.resolve("2.rdb"))).startsWith("exported 50 keys");
        assertThat(cluster.ok("export --database 1 " + folder.resolve("1.rdb"))).startsWith("exported 1 keys");
        cluster.plain().call(0, "FLUSHALL");

        assertThat(cluster.ok("import --plain " + file)).contains("imported 51 keys; compared, no difference");
        assertThat(keys(cluster, 2)).isEqualTo(KEYS);
        cluster.plain().call(2, "SET", "more", "1");
        assertThat(cluster.run("compare --plain " + file).out())
                .contains("'more' of database 2 is only in the cluster", "51 keys are equal");
    }

    @Test
    void syncAtThePlainPortSendsAllDatabases() throws IOException {
        byte[] reply;
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), cluster.plainPort())) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(ServerLink.word("SYNC\r\n"));
            reply = socket.getInputStream().readAllBytes();
        }
        int mark = 40;
        Path file = Files.write(
                folder.resolve("dump.rdb"),
                Arrays.copyOfRange(reply, "$EOF:\r\n".length() + mark, reply.length - mark));

        assertThat(cluster.ok("compare --plain " + file)).contains("51 keys are equal, no difference");
    }

    @Test
    void bigAndHotKeysAreShownOnce() throws IOException {
        assertThat(cluster.ok("ctl bigkeys --count 2"))
                .containsOnlyOnce("key49")
                .contains("key48");
        assertThat(cluster.plain()
                        .call(2, "RKV.BIGKEYS", "2")
                        .asList(row -> row.asList().get(0).asText()))
                .containsExactly("key49", "key48");
        for (int i = 0; i < 2_000; i++) {
            cluster.plain().require(2, ServerLink.bytes("GET", "key0"));
        }
        cluster.plain().finish();
        assertThat(cluster.plain()
                        .call(2, "RKV.HOTKEYS")
                        .asList(row -> row.asList().get(0).asText()))
                .containsOnlyOnce("key0");
        assertThat(cluster.ok("ctl status")).contains("databases: 2 is shared among all shards");
    }

    @Test
    void theKeysAreSavedUnlessBothOfTheirNamesAreLeftOut() {
        assertThat(cluster.ok("backup --database 2 " + folder.resolve("a"))).startsWith("saved 50 keys");
        assertThat(cluster.ok("backup --exclude-database cluster " + folder.resolve("b")))
                .startsWith("saved 51 keys");
        assertThat(cluster.ok("backup --exclude-database 2,cluster " + folder.resolve("c")))
                .startsWith("saved 1 keys");
        assertThat(cluster.ok("restore " + folder.resolve("c"))).contains("not restored: the databases cluster,2");
    }

    @Test
    void anImportRefusesItsOwnCluster() throws IOException {
        String own = cluster.servers().ask(server -> server.server().toString());

        assertThat(cluster.run("import --plain --scan --replace --from " + own).err())
                .contains("the source would be the target");
        assertThat(keys(cluster, 2)).isEqualTo(KEYS);
    }

    @Test
    void aRestoreSharesTheDatabaseAgain() throws Exception {
        Path backup = folder.resolve("backup");
        assertThat(cluster.ok("backup " + backup)).startsWith("saved 51 keys");
        assertThat(backup.resolve(Manifest.NAME)).content().contains("\"format\":5", "\"shared\":2");
        assertThat(backup.resolve(CoordinatorBackup.NAME)).content().contains("\"settings\":{}");

        try (OneServerCluster target = new OneServerCluster(folder, 2, ClusterServers.NONE_SHARED)) {
            target.plain().call(2, "SET", "old", "1");
            assertThat(target.run("restore " + backup).err()).contains("ctl database share 2", "Nothing was changed");
            assertThat(keys(target, 1)).isZero();
            target.plain().call(2, "DEL", "old");

            assertThat(target.ok("restore " + backup)).contains("shared database 2", "imported 50 keys; compared");
            assertThat(keys(target, 2)).isEqualTo(KEYS);
            assertThat(keys(target, 1)).isOne();
        }
    }

    @Test
    void aRestoreLetsAnOverrideEvictOnlyIfItHasCountedForTheSharedKeys() throws Exception {
        String overrides = "maxmemory-policy-overrides";
        try (OneServerCluster own = new OneServerCluster(folder, 1, ClusterServers.NONE_SHARED)) {
            send(own, "CONFIG", "SET", overrides, "1=allkeys-lru,2=allkeys-lru");
            own.ok("backup " + folder.resolve("before")); // The settings look like those in each backup of 0.4.
            send(own, "RKV.SHARE", "2", "SHARE");
            await().until(() -> sharedPolicy(own).equals("allkeys-lru"));
            own.ok("backup " + folder.resolve("after"));
            send(own, "CONFIG", "SET", overrides, "none");

            Run restore = own.run("restore --replace " + folder.resolve("before"));
            restore.succeeded();
            assertThat(sharedPolicy(own)).isEqualTo("noeviction");
            assertThat(own.servers().setting(overrides)).isEqualTo("1=allkeys-lru");
            assertThat(restore.err()).contains("2=allkeys-lru is left out");

            own.ok("restore --replace " + folder.resolve("after"));
            await().until(() -> sharedPolicy(own).equals("allkeys-lru"));
        }
    }

    private static String sharedPolicy(OneServerCluster target) throws IOException {
        return target.servers().ask(server -> server.info("memory").getOrDefault("maxmemory_policy", ""));
    }

    @Test
    void aWholeDatabaseIsRestoredIntoASharedOneUnlessKeysConflict() throws Exception {
        try (OneServerCluster whole = new OneServerCluster(folder, 1, ClusterServers.NONE_SHARED)) {
            fill(whole);
            send(whole, "SET", "key0", "v");
            send(whole, "SET", "other", "v");
            whole.ok("backup " + folder.resolve("fits"));
            send(whole, "SET", "key0", "another");
            whole.ok("backup " + folder.resolve("conflicts"));
        }
        assertThat(folder.resolve("fits").resolve(Manifest.NAME))
                .content()
                .contains("\"format\":3")
                .doesNotContain("shared");
        cluster.plain().call(0, "FLUSHALL");

        assertThat(cluster.run("restore " + folder.resolve("conflicts")).err())
                .contains("'key0'", "Nothing was changed");
        assertThat(keys(cluster, 1) + keys(cluster, 2)).isZero();
        cluster.ok("restore " + folder.resolve("fits"));
        assertThat(keys(cluster, 2)).isEqualTo(KEYS + 1);
    }

    @Test
    void aBackupBeginsAgainIfADatabaseIsSharedAfterTheKeysWereRead() throws Exception {
        Path backup = folder.resolve("backup");
        try (OneServerCluster source = new OneServerCluster(folder, 1, ClusterServers.NONE_SHARED);
                BackupStore store = new LocalStore(backup)) {
            fill(source);
            source.ok("backup " + backup);
            Manifest complete = Manifest.read(store);
            complete.withFiles(complete.files().subList(0, 1)).write(store);

            send(source, "RKV.SHARE", "2", "FREEZE");
            assertThat(source.ok("ctl explain 0")).contains("Database 2 is frozen", "ctl database share 2");
            send(source, "RKV.SHARE", "2", "COPY");
            send(source, "SET", "copied", "v");
            send(source, "RKV.SHARE", "2", "SWITCH");
            assertThat(source.ok("ctl explain 0")).doesNotContain("frozen");

            assertThat(source.ok("backup " + backup)).startsWith("saved 2 keys");
            assertThat(Manifest.read(store).shared()).isEqualTo(2);
        }
    }
}
