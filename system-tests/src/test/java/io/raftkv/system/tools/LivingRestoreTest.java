package io.raftkv.system.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Run;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restore changes only what was asked. */
@Tag("full")
class LivingRestoreTest {
    private static final int WHOLE = ClusterServers.NONE_SHARED;

    private static Path key;

    @TempDir
    Path folder;

    private final List<Site> sites = new ArrayList<>();

    /** A cluster with one server and a peer key, which the commands use. */
    private final class Site {
        final Path data = Files.createTempDirectory(folder, "cluster");
        final TestCluster cluster = new TestCluster(data, 1);
        final ClusterServers servers;
        final LocalServers.Client plain;
        final LocalServers.Client keys;

        Site(int shared) throws IOException {
            cluster.startCoordinator(2, Map.of("peerKey", key))
                    .set("peerKey", key)
                    .set("engine", "memory")
                    .set("shared-database", shared)
                    .startAll()
                    .joinInGroupsOf(1);
            cluster.run("ctl wait").succeeded();
            servers = new ClusterServers(cluster.clientConfig());
            plain = connect(cluster.plain(0));
            keys = connect(cluster.address(0));
            keys.call("RKV.ACROSS");
            sites.add(this);
        }

        LocalServers.Client connect(HostPort address) throws IOException {
            return new LocalServers.Client(ServerLink.connect(servers.loops(), address, ServerLink.OPTIONS));
        }

        Run run(String line) {
            return cluster.run(line + " --peer-key " + key);
        }

        String ok(String line) {
            return run(line).succeeded();
        }

        String ctl(String line) {
            return cluster.run("ctl --peer-key " + key + " " + line).succeeded();
        }

        List<String> keysOf(int database) {
            return plain.call("SELECT " + database, "KEYS *").asList(RespValue::asText);
        }

        /** Asks the coordinator, because a server gets a change later. */
        String users() throws IOException {
            try (ClusterServers trusted = new ClusterServers(cluster.clientConfig()
                            .withAccess(cluster.clientConfig().access().withPeerKey(key)));
                    ServerLink link = trusted.connect(cluster.coordinator().address())) {
                return link.call("ACL", "LIST").asList(RespValue::asText).toString();
            }
        }
    }

    @BeforeAll
    static void createKey(@TempDir Path certificates) {
        Run.with("", "certs", certificates.toString()).succeeded();
        key = certificates.resolve("peers.pem");
    }

    @AfterEach
    void stop() {
        for (Site site : sites) {
            site.servers.close();
            site.cluster.close();
        }
    }

    private static String library(String name, int result) {
        return "FUNCTION LOAD REPLACE \"#!lua name=%s\\nredis.register_function('%s', function() return %d end)\""
                .formatted(name, name, result);
    }

    @Test
    void aSelectionChangesOnlyItsKeysAndADryRunNothing() throws Exception {
        Site site = new Site(WHOLE);
        Path backup = folder.resolve("backup");
        site.plain.call("MSET cart:lost 1 cart:changed 1 cart:same 1 other 1", "SELECT 1", "RPUSH cart:jobs a b");
        site.plain.call(library("f", 1), library("g", 1), "CONFIG SET slowlog-max-len 1");
        site.keys.call("SET cart:cluster 1");
        site.ok("backup " + backup);
        site.plain.call("LPOP cart:jobs 2", "SELECT 0", "DEL cart:lost other", "MSET cart:changed 2 cart:new 2");
        site.plain.call(library("f", 2), "FUNCTION DELETE g", "CONFIG SET slowlog-max-len 2");
        site.keys.call("DEL cart:cluster");

        String restore = "restore " + backup;
        String carts = restore + " --database 0 --match cart:*";
        assertThat(site.ok(carts + " --dry-run"))
                .startsWith("keys: would add 1, overwrite 0 and delete 0; 1 are equal; would keep 1 that differ");
        assertThat(site.ok(restore + " --dry-run --replace"))
                .contains(
                        "keys: would add 4, overwrite 1 and delete 0; 1 are equal\n",
                        "libraries: would add g; would replace f\n",
                        "1 settings: slowlog-max-len\n");
        assertThat(site.keysOf(0)).containsOnly("cart:changed", "cart:same", "cart:new");

        assertThat(site.ok(carts + " --replace")).isEqualTo("databases: imported 3 keys; compared, no difference\n");
        assertThat(site.keysOf(0)).containsOnly("cart:lost", "cart:changed", "cart:same", "cart:new");
        assertThat(site.plain.call("GET cart:changed").asText()).isEqualTo("1");
        assertThat(site.keysOf(1)).isEmpty();
        assertThat(site.keys.call("DBSIZE").asLong()).isZero();
        assertThat(site.plain.call("FUNCTION LIST").asList()).hasSize(1);
        assertThat(site.servers.setting("slowlog-max-len")).isEqualTo("2");

        assertThat(site.run(restore + " --match typo").err()).contains("no key in this selection");
        assertThat(site.ok(restore)).contains("libraries: added g; kept f");
        assertThat(site.plain.call("FCALL f 0").asLong()).isEqualTo(2);
        site.ok(restore + " --replace");
        assertThat(site.plain.call("FCALL f 0").asLong()).isOne();

        site.ok("backup --database 0 " + folder.resolve("part"));
        assertThat(site.run("restore --database 0,1 " + folder.resolve("part")).failed(1))
                .contains("has left out the databases 1.");
    }

    @Test
    @Tag("soak")
    void aSharedDatabaseHasTwoNamesAndASelectionSharesNone() throws Exception {
        Site shared = new Site(2);
        Path backup = folder.resolve("backup");
        shared.plain.call("SET job 1", "SELECT 2", "MSET a 1 b 1");
        shared.ok("backup " + backup);
        shared.plain.call("FLUSHALL", "SET b 2");

        String restore = "restore " + backup;
        assertThat(shared.ok(restore + " --database 2 --replace --dry-run")).contains("add 1, overwrite 1 and");
        shared.ok(restore + " --database 2 --match a");
        shared.ok(restore + " --database cluster --match b --replace");
        assertThat(shared.plain.call("MGET a b").asList(RespValue::asText)).containsExactly("1", "1");
        assertThat(shared.keysOf(0)).isEmpty();

        Site whole = new Site(WHOLE);
        assertThat(whole.ok(restore + " --dry-run")).contains("would share database 2", "would add 3,");
        assertThat(whole.run(restore + " --database 2").failed(1)).contains("ctl database share 2");
        whole.ok(restore + " --database 0");
        assertThat(whole.servers.sharedDatabase()).isEqualTo(WHOLE);

        // The other direction: only selected keys conflict.
        whole.plain.call("SELECT 2", "MSET a 3 c 3");
        whole.keys.call("SET c 4");
        restore = "restore " + folder.resolve("whole");
        whole.ok("backup " + folder.resolve("whole"));
        assertThat(shared.run(restore + " --dry-run").failed(1)).contains("'c'");
        assertThat(shared.ok(restore + " --database 2 --dry-run")).contains("add 1,", "keep 1 ");
        shared.ok(restore + " --database 2");
        assertThat(shared.plain.call("SELECT 2", "MGET a c").asList(RespValue::asText))
                .containsExactly("1", "3");
    }

    @Test
    @Tag("soak")
    void usersComeIntoANewClusterOrOnRequest() throws Exception {
        Site first = new Site(WHOLE);
        String restore = "restore " + folder.resolve("backup");
        first.plain.call("SET k v", "ACL SETUSER fired on >x +@all", "ACL SETUSER default >old");
        first.ok("backup " + folder.resolve("backup"));
        String saved = first.users();
        first.plain.call("ACL DELUSER fired", "FLUSHALL", "CONFIG SET requirepass new");
        String revoked = first.users();

        assertThat(first.ok(restore + " --replace"))
                .contains("users: NOT restored", "--users adds fired; --users --replace replaces default");
        assertThat(first.ok(restore + " --users --replace --dry-run"))
                .contains("would add fired; would replace default");
        assertThat(first.users()).isEqualTo(revoked);
        assertThat(first.ok(restore + " --users")).contains("users: added fired; kept default");
        assertThat(first.ok(restore + " --users --replace --match none")).contains("users: replaced default");
        assertThat(first.users().replace(" sanitize-payload", "")).isEqualTo(saved.replace(" sanitize-payload", ""));

        Site second = new Site(WHOLE);
        second.plain.call("SET own 1");
        assertThat(second.ok(restore)).contains("NOT restored, because this cluster has keys");
        second.plain.call("FLUSHALL", "CONFIG SET requirepass configured");
        assertThat(second.ok(restore + " --replace")).contains("users: added fired; kept default");
        second.plain.call("AUTH configured", "ACL DELUSER fired", "FLUSHALL");
        assertThat(second.ok(restore)).contains("NOT restored, because this cluster was restored before");
        assertThat(second.users()).doesNotContain("fired");
    }

    @Test
    void aMomentHasTheSameRulesAndABackupNamesANewerArchive() throws Exception {
        Site site = new Site(WHOLE);
        Path backups = folder.resolve("backups");
        site.plain.call("ACL SETUSER fired on >x +@all", "SET old 1");
        site.ok("backup --keep 1 " + backups);
        site.plain.call("SET new 1", "SELECT 1", "SET job 1");
        FutureTask<Run> archiver = new FutureTask<>(() -> site.run("backup --follow --interval 100ms " + backups));
        Thread thread = new Thread(archiver);
        thread.start();
        try {
            await().until(() ->
                    Run.with("", "backup", "list", backups.toString()).out().contains("\narchive "));
        } finally {
            thread.interrupt();
            thread.join();
        }
        site.plain.call("ACL DELUSER fired", "FLUSHALL");

        site.ok("restore --at latest --database 0 --match n* " + backups);
        assertThat(site.keysOf(0)).containsOnly("new");
        assertThat(site.keysOf(1)).isEmpty();
        site.plain.call("FLUSHALL");
        assertThat(site.ok("restore --at latest " + backups)).contains("the backup is of this cluster");
        assertThat(site.run("restore " + backups).err()).contains(backups + "/archive-", "add --at latest");

        Files.createDirectory(backups.resolve("archive-2025"));
        assertThat(Run.with("", "backup", "verify", backups.toString()).succeeded())
                .doesNotContain("archive-2025");

        site.plain.call("FLUSHALL");
        Path renamed =
                Files.move(backups.resolve("archive-" + site.servers.id()), folder.resolve("archive-2026-12-30"));
        assertThat(site.ok("restore --at latest " + renamed)).contains("NOT restored");
        assertThat(site.users()).doesNotContain("fired");
    }

    @Test
    @Tag("soak")
    void aBackupFailsWithoutTheUsersUnlessThatWasChosenOrTheCoordinatorIsDown() throws Exception {
        Site site = new Site(WHOLE);
        site.plain.call("SET k v", "ACL SETUSER default -acl");
        await().until(() -> site.users().contains("-acl"));

        assertThat(site.cluster.run("backup " + folder.resolve("a")).failed(1)).contains("--peer-key", "--keys-only");
        assertThat(Run.with("", "backup", "verify", folder.resolve("a").toString())
                        .succeeded())
                .contains("1 keys", "without users");
        assertThat(archive(() -> site.cluster.run("backup --follow " + folder.resolve("refused")), "refused")
                        .failed(1))
                .contains("--peer-key", "--keys-only");
        assertThat(archive(() -> site.cluster.run("backup --follow --keys-only " + folder.resolve("keys")), "keys")
                        .err())
                .contains("archiving to");
        site.cluster.run("backup --keys-only " + folder.resolve("b")).succeeded();
        assertThat(site.ok("backup " + folder.resolve("c"))).contains("and 1 users");

        site.cluster.coordinator().close();
        String server = "--coordinators=" + site.cluster.address(0);
        assertThat(Run.with("", "backup", server, folder.resolve("d").toString())
                        .succeeded())
                .contains("WITHOUT users");
        assertThat(archive(
                                () -> Run.with(
                                        "",
                                        "backup",
                                        "--follow",
                                        server,
                                        folder.resolve("down").toString()),
                                "down")
                        .err())
                .contains("WARNING: the archive lacks the present users", "archiving to");
    }

    /** Runs an archiver until it ends, or until it has written a round into a folder. */
    private Run archive(Callable<Run> command, String name) throws Exception {
        FutureTask<Run> archiver = new FutureTask<>(command);
        Thread thread = new Thread(archiver);
        thread.start();
        try {
            await().until(() -> archiver.isDone()
                    || Run.with("", "backup", "list", folder.resolve(name).toString())
                            .out()
                            .contains("archive "));
        } finally {
            thread.interrupt();
        }
        return archiver.get();
    }

    @Test
    void anArchiverThatLosesItsRightToTheUsersRaisesTheAlert() throws Exception {
        Site site = new Site(WHOLE);
        Path archive = folder.resolve("archive");
        FutureTask<Run> archiver =
                new FutureTask<>(() -> site.cluster.run("backup --follow --interval 100ms " + archive));
        Thread thread = new Thread(archiver);
        thread.start();
        try {
            await().until(() -> site.ctl("feed status").contains("archive:"));
            await().until(() ->
                    Run.with("", "backup", "verify", archive.toString()).code() == 0);
            site.plain.call("ACL SETUSER default -acl");
            await().until(() -> site.ctl("feed status").contains(archive + ":damaged"));
        } finally {
            thread.interrupt();
        }
        assertThat(archiver.get().err()).containsOnlyOnce("--peer-key");
    }

    @Test
    void aDryRunFailsWhereTheRestoreWould() throws Exception {
        Site site = new Site(WHOLE);
        String restore = "restore " + folder.resolve("backup");
        site.plain.call("SET k v", library("f", 1));
        site.ok("backup " + folder.resolve("backup"));
        site.plain.call("DEL k", "FUNCTION DELETE f", library("f", 2).replace("name=f", "name=other"));
        for (String command : List.of(restore, restore + " --dry-run")) {
            assertThat(site.run(command).failed(1)).contains("was refused", "Function f already exists");
        }

        site.plain.call("FUNCTION DELETE other");
        site.ctl("writes stop");
        for (String command : List.of(restore + " --dry-run", restore)) {
            assertThat(site.run(command).failed(1)).contains("ctl writes resume");
        }
        assertThat(site.run(restore + " --dry-run").out()).contains("would add 1,");
        site.ctl("writes resume");
        site.ok(restore + " --dry-run");
        assertThat(site.plain.call("FUNCTION LIST").asList()).isEmpty();
    }
}
