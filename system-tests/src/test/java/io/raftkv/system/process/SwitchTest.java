package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the exit code 0 of {@code mirror switch} promises, for three servers in this process. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("full")
class SwitchTest {
    private static final int SERVERS = 3;
    private static final String COMPARING = "comparing both sides";

    private static TestCluster cluster;

    @TempDir
    Path folder;

    private final ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();

    @BeforeAll
    static void startCluster(@TempDir Path data) throws IOException {
        cluster = new TestCluster(data, SERVERS).startCoordinator(2).startAll().joinInGroupsOf(SERVERS);
        cluster.run("ctl feed on").succeeded();
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @AfterEach
    void reset() throws Exception {
        cluster.run("ctl writes resume").succeeded();
        plain(0).call("FLUSHALL");
        clusterKeys().call("FLUSHDB");
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }

    private Keys plain(int server) {
        return open(new Keys(cluster.plain(server).port()));
    }

    private Keys clusterKeys() {
        Keys keys = open(new Keys(cluster.address(0).port()));
        keys.call("RKV.ACROSS");
        return keys;
    }

    private RedisServer redis(Object... options) throws IOException {
        return open(new RedisServer(Peer.REDIS_7, folder.resolve("redis" + opened.size()), options));
    }

    private Background start(String line, Map<String, Runnable> reactions) {
        String all = line + " --coordinators " + cluster.coordinator().address();
        return open(new Background(reactions, all.split(" ")));
    }

    private Background start(String line) {
        return start(line, Map.of());
    }

    /** Returns the options that name both sides. */
    private String mirror(String selection, RedisServer target) {
        String sides = selection + " --to " + target.address();
        start("mirror" + sides).await("has caught up");
        return sides;
    }

    @Test
    void noServerAcceptsAWriteAfterASwitch() throws Exception {
        plain(0).call("SET", "a", 1);
        RedisServer target = redis();
        String first = mirror(" --plain", target);
        String second = mirror(" --plain", redis());
        cluster.stop(2);
        assertThat(start("mirror switch" + first).ended(0))
                .contains("raftkv ctl writes resume")
                .doesNotContain("warning");

        cluster.start(2);
        cluster.stop(0);
        cluster.start(0);
        assertThat(start("mirror switch --dry-run" + second).ended(0)).contains("but writes have been stopped");
        for (int server = 0; server < SERVERS; server++) {
            Keys client = plain(server);
            assertThatThrownBy(() -> client.call("SET", "a", 2))
                    .hasMessageContainingAll("READONLY", "the switch to " + target.address());
            assertThat(client.call("GET", "a")).isEqualTo("1");
        }
        assertThat(start("mirror switch" + first).ended(0)).contains("was switched at");
    }

    @Test
    void aWriteWaitsForTheEndOfADryRun() throws Exception {
        RedisServer target = redis();
        Keys client = plain(1);
        AtomicReference<CompletableFuture<Object>> write = new AtomicReference<>();
        Runnable during = () -> {
            write.set(CompletableFuture.supplyAsync(() -> client.call("INCR", "a"), OwnThread::start));
            assertThat(cluster.run("ctl status").succeeded()).contains("writes have been paused since");
        };
        start("mirror switch --dry-run" + mirror(" --plain", target), Map.of(COMPARING, during))
                .ended(0);
        assertThat(Patience.get(write.get())).isEqualTo(1L);
        Processes.patiently().until(() -> "1".equals(target.keys.call("GET", "a")));
    }

    @Test
    void aDatabaseStaysBehindOnlyByChoice() throws Exception {
        plain(0).call("SET", "forgotten", 1);
        String sides = mirror("", redis());
        for (String command : new String[] {"mirror switch --dry-run", "mirror switch"}) {
            assertThat(start(command + sides).ended(2))
                    .contains("databases 0 would stay behind", "--plain", "--partial");
        }
        assertThat(plain(0).call("INCR", "forgotten")).isEqualTo(2L);
        assertThat(start("mirror switch --partial" + sides).ended(0))
                .contains("leaves out the keys of the databases 0");
    }

    @ParameterizedTest
    @CsvSource({"--plain, cluster", "--database 1, 'cluster,0'"})
    void aSelectionOfTheMirrorIsNoChoiceToLeaveOtherKeys(String selection, String omitted) throws Exception {
        plain(0).call("SET", "of the plain port", 1);
        clusterKeys().call("SET", "of cluster clients", 1);
        String sides = mirror(" " + selection, redis());
        assertThat(start("mirror switch" + sides).ended(2))
                .contains("databases " + omitted + " would stay behind", "--partial");
        assertThat(plain(0).call("INCR", "of the plain port")).isEqualTo(2L);
        start("mirror switch --partial" + sides).ended(0);
    }

    @Test
    void aComparisonMayOutlastTheTimeOutOfTheTarget() throws Exception {
        plain(0).call("SET", "a", 1);
        RedisServer target = redis();
        String sides = mirror(" --plain", target);
        target.keys.call("CONFIG", "SET", "timeout", 1);
        Runnable outlast = () -> {
            try (Socket idle = new Socket("127.0.0.1", target.port)) {
                assertThat(idle.getInputStream().read()).isEqualTo(-1);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };
        assertThat(start("mirror switch" + sides, Map.of(COMPARING, outlast)).ended(0))
                .contains("1 keys are equal");
    }
}
