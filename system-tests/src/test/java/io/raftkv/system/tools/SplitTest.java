package io.raftkv.system.tools;

import static io.raftkv.system.harness.Processes.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.config.HostPort;
import io.raftkv.kvclient.KvClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.OwnThread;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Splits and merges the two shards of a server, and copies their keys meanwhile. Each test leaves two shards with half of the slots. */
@Tag("full")
class SplitTest {
    private static final int KEYS = 4_000;

    private static TestCluster cluster;
    private static HostPort address;

    @TempDir
    Path folder;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        cluster = new TestCluster(data, 1).startCoordinator(2).startAll().joinInGroupsOf(1);
        address = cluster.address(0);
        ok("ctl wait");
        try (KvClient client = KvClient.connect(cluster.clientConfig())) {
            client.command("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 7 end)");
            IntStream.range(0, KEYS)
                    .mapToObj(i -> client.async().command(ServerLink.bytes("SET", "key" + i, "v" + i)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    @AfterEach
    void hasTheFoundingSlots() {
        assertThat(ok("ctl slots --ranges --output json")).contains("[[0,8191]]", "[[8192,16383]]");
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    @Test
    void splitsAndMergesAShard() throws IOException {
        assertThat(ok("ctl split 0 --at 5000")).isEqualTo("moved slots 5000-8191 from shard 0 to shard 2\n");
        assertThat(ok("ctl slots --ranges")).containsPattern("(?m)^ *2 .* 3192 +5000-8191$");
        assertThat(ok("ctl slots")).as("the form that scripts know").matches("(\\d \\S+\n)+");
        assertThat(ok("ctl info")).contains(" 3 shards,");
        assertThat(ok("ctl bigkeys --count 100").lines()).hasSize(101).doesNotHaveDuplicates();
        try (ClusterServers servers = new ClusterServers(cluster.clientConfig())) {
            assertThatIOException()
                    .as("a program that knows no splits")
                    .isThrownBy(() -> servers.ask(link -> link.call("RKV.BACKUP", "OPEN", "1", "KEYS")))
                    .withMessageContaining("would miss keys");
        }

        assertThat(ok("ctl merge 2 0 --no-wait")).isEqualTo("ok\n");
        ok("ctl wait");
        assertThat(ok("ctl explain 2")).contains("It has no hash slots. The next split uses it again.");
    }

    @Test
    void aRefusalChangesNothing() {
        String map = ok("ctl query");

        assertFails("ctl split 0 --at 9000", "would leave a shard without slots");
        assertFails("ctl split 99", "shard must be 0..");
        assertFails("ctl merge 1 1", "cannot be merged into itself");
        assertFails("ctl cancel 0", "takes part in no split or merge");
        assertThat(cluster.run("ctl split 0 --for soon").code()).isEqualTo(ExitCode.USAGE);

        assertThat(ok("ctl query")).isEqualTo(map);
    }

    @Test
    void aBackupContinuesAfterItsSlotsHaveMoved() throws IOException {
        ok("backup --keys-only " + folder);
        interruptBefore("keys-1.rdb");
        ok("ctl merge 1 0");

        assertThat(ok("backup --keys-only " + folder)).startsWith("saved 4,000 keys");
        assertThat(folder.resolve("keys-0-2.rdb")).exists();
        ok("ctl split 0 --at 8192");
        assertThat(ok("restore " + folder)).contains("imported 0 keys; kept 4,000");
    }

    /** Makes the manifest look as if the backup had ended before its last file. */
    private void interruptBefore(String name) throws IOException {
        Path manifest = folder.resolve("backup.json");
        Files.writeString(
                manifest,
                Files.readString(manifest)
                        .replace("\"complete\":true", "\"complete\":false")
                        .replaceFirst(",\\s*\\{\"name\":\"" + name + "[^}]*}", ""));
        Files.delete(folder.resolve(name));
    }

    @Test
    void copiesHaveEachKeyOnceWhileSlotsMove() {
        CompletableFuture<Void> moves = CompletableFuture.runAsync(
                () -> {
                    for (int i = 0; i < 2; i++) {
                        ok("ctl split 0 --at 100");
                        ok("ctl merge 2 0");
                        ok("ctl split 1 --at 8200");
                        ok("ctl merge 2 1");
                    }
                },
                OwnThread::start);
        int copy = 0;
        do {
            Path backup = folder.resolve("backup-" + copy++);
            assertThat(ok("backup --keys-only " + backup)).startsWith("saved 4,000 keys");
            ok("restore --replace " + backup);
            assertThat(ok("export --replace " + folder.resolve("dump.rdb"))).startsWith("exported 4,000 keys");
            ok("compare " + folder.resolve("dump.rdb"));
        } while (!moves.isDone());
        moves.join();
    }

    @Test
    void aSplitThatWaitsSaysWhyAndCanBeCancelled() {
        ok("ctl join 1 " + address + ",127.0.0.1:" + FreePorts.next()); // This server never starts.
        assertFails("ctl split 0 --for 1ms", "it continues; follow with: ctl wait");

        patiently().untilAsserted(() -> assertThat(ok("ctl explain 2"))
                .contains("It waits, because shard 0 has to move first."));
        assertThat(ok("ctl status")).contains("splitting into shard 2, 0 of ");
        assertFails("ctl merge 0 1", "must end first");
        assertThat(ok("backup --keys-only " + folder)).startsWith("saved 4,000 keys");

        assertThat(ok("ctl cancel 2")).matches("no slot has moved\nleft slots \\d+-8191 in shard 0: cancelled\n");
        ok("ctl join 1 " + address);
    }

    private static void assertFails(String line, String reason) {
        assertThat(cluster.run(line).failed(ExitCode.FAILED)).contains(reason);
    }

    private static String ok(String line) {
        return cluster.run(line).succeeded();
    }
}
