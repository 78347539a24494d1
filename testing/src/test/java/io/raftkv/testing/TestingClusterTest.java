package io.raftkv.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.ConfigException;
import io.raftkv.config.HostPort;
import io.raftkv.kvclient.KvClient;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

@Timeout(180)
@ExtendWith(RaftKvExtension.class)
class TestingClusterTest {
    private static Jedis redis(HostPort address) {
        return new Jedis(address.host(), address.port(), 60_000);
    }

    @Test
    void aKeySurvivesItsLeader(@Nodes(3) TestingCluster cluster) {
        try (KvClient client = KvClient.connect(cluster.clientConfig())) {
            client.put("greeting", "hello");
            cluster.stopLeaderOf("greeting");
            assertThat(client.get("greeting")).isEqualTo("hello");
        }
    }

    /** Jedis repeats no command, so the shards must serve as soon as a start returns. */
    @Test
    void servesAtOnceWithItsSettingsAlsoAfterARestartAndLeavesNoThread() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        try (TestingCluster cluster =
                TestingCluster.builder().shards(3).set("maxmemory", "64mb").start()) {
            HostPort server = cluster.serverAddresses().get(0);
            HostPort plain = cluster.redisAddress();
            try (Jedis redis = redis(plain)) {
                assertThat(redis.incr("visits")).isEqualTo(1);
            }
            try (Jedis redis = redis(server)) {
                assertThat(redis.configGet("maxmemory")).containsEntry("maxmemory", "67108864");
                Set.of("a", "b", "c").forEach(key -> redis.set(key, key));
            }
            assertThat(cluster.stopLeaderOf("a")).isEqualTo(server);
            assertThatIllegalStateException().isThrownBy(cluster::redisAddress);
            cluster.startStopped();
            try (Jedis redis = redis(server)) {
                assertThat(Set.of("a", "b", "c")).allMatch(key -> key.equals(redis.get(key)));
            }
            try (Jedis redis = redis(plain)) {
                assertThat(redis.get("visits")).isEqualTo("1");
            }
        }
        await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
                .filteredOn(thread -> !before.contains(thread))
                .filteredOn(thread -> !thread.isDaemon()
                        || thread.getName().matches("raftkv-(testing|kvserver-(loop|data)).*|.*,testing-.*|jgroups.*"))
                .filteredOn(thread -> !thread.getName().startsWith("awaitility"))
                .isEmpty());
    }

    @Test
    void theManualShowsTestsThatRun() throws IOException {
        Path sources = Path.of("src/test/java/io/raftkv/testing");
        String tests = Files.readString(sources.resolve("TestingCoordinatorTest.java"))
                + Files.readString(sources.resolve("TestingClusterTest.java"));
        String manual = Files.readString(Project.ROOT.resolve("docs/libraries/testing.md"));
        assertThat(Pattern.compile("(?s)```java(.*?)```").matcher(manual).results())
                .hasSize(2)
                .allSatisfy(block -> assertThat(tests).containsIgnoringWhitespaces(block.group(1)));
    }

    @Test
    void refusesWrongSettingsBeforeItStarts() {
        for (String name : Set.of("no-such-setting", "ip", "requirepass")) {
            assertThatExceptionOfType(ConfigException.class)
                    .isThrownBy(() -> TestingCluster.builder().set(name, ":1"))
                    .withMessageContaining(name);
        }
    }

    static final class NeverCloses {
        public static void main(String[] args) {
            KvClient.connect(TestingCluster.start().clientConfig()).put("k", "v");
            TestingCoordinator.start();
        }
    }

    @Test
    @Tag("full")
    void unclosedServersLetTheJvmEndAndLeaveNoFolder(@TempDir Path temporary, @TempDir Path logs) throws Exception {
        Path log = logs.resolve("log");
        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        NeverCloses.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(program.waitFor(60, TimeUnit.SECONDS)).as("the JVM ends").isTrue();
            assertThat(program.exitValue()).as(Files.readString(log)).isZero();
        } finally {
            program.destroyForcibly().onExit().join();
        }
        assertThat(temporary).isEmptyDirectory();
    }
}
