package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.protocol.KeySlot;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Imports a Redis Cluster while an application writes to it, and kills the import. {@code -Dtransfer.megabytes} is the size of its data. */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@Tag("full")
@Tag("soak")
class ClusterImportIT {
    private static final int MEGABYTES = Integer.getInteger("transfer.megabytes", 10);
    private static final int NODES = 3;
    /** Changes keys of all types. A session lives for a short time, which is prolonged again and again. */
    private static final String WRITES = """
            local k, i = KEYS[1], ARGV[1]
            redis.call('INCR', k .. 'number')
            redis.call('RPUSH', k .. 'list', i, i)
            redis.call('LPOP', k .. 'list')
            redis.call('HINCRBYFLOAT', k .. 'hash', 'field' .. i % 5, 0.1)
            redis.call('ZINCRBY', k .. 'zset', 1.5, 'member' .. i % 5)
            redis.call('SADD', k .. 'set', i, i + 1)
            redis.call('SPOP', k .. 'set')
            redis.call('XADD', k .. 'stream', 'MAXLEN', 20, '*', 'field', i)
            redis.call('APPEND', k .. 'session', 'x')
            redis.call('PEXPIRE', k .. 'session', 1000)
            redis.call('SET', k .. 'short' .. i, i, 'PX', 30)""";

    private static final int WRITERS = 20;

    @TempDir
    Path folder;

    private final List<RedisServer> nodes = new ArrayList<>();
    private final AtomicLong writes = new AtomicLong();
    private volatile boolean stops;

    @AfterEach
    void stop() {
        stops = true;
        nodes.forEach(RedisServer::close);
    }

    private void startRedis() throws IOException {
        for (int i = 0; i < NODES; i++) {
            int bus = FreePorts.next();
            RedisServer node = new RedisServer(
                    Peer.REDIS_8, folder.resolve("redis" + i), "--cluster-enabled", "yes", "--cluster-port", bus);
            nodes.forEach(other -> other.keys.call("CLUSTER", "MEET", "127.0.0.1", node.port, bus));
            nodes.add(node);
            node.keys.call("CLUSTER", "ADDSLOTSRANGE", KeySlot.firstSlot(i, NODES), KeySlot.lastSlot(i, NODES));
        }
        nodes.forEach(node -> Processes.patiently()
                .until(() -> node.keys.call("CLUSTER", "INFO").toString().contains("cluster_state:ok")));
        Random random = new Random(1);
        byte[] value = new byte[1_000];
        for (int i = 0; i < MEGABYTES * 1_000; i++) {
            random.nextBytes(value);
            nodeOf("key" + i).keys.send("SET", "key" + i, value, "EX", 100_000 + i);
        }
        nodes.forEach(node -> node.keys.finish());
    }

    private RedisServer nodeOf(String key) {
        return nodes.get(KeySlot.shardOf(KeySlot.of(key), NODES));
    }

    private void write() {
        for (int i = 0; !stops; i++) {
            String key = "{" + i % WRITERS + "}";
            nodeOf(key).keys.call("EVAL", WRITES, 1, key, i);
            writes.incrementAndGet();
            LockSupport.parkNanos(2_000_000); // Leaves CPU time to the import.
        }
        for (int i = 0; i < WRITERS; i++) {
            nodeOf("{" + i + "}").keys.call("PERSIST", "{" + i + "}session");
        }
    }

    @Test
    void importsEveryWriteOnceAlthoughItIsKilled() throws Exception {
        startRedis();
        try (Processes cluster = new Processes(folder, 1, 1, 4, "-Xmx" + (200 + 3 * MEGABYTES) + "m").startAll();
                Keys keys = new Keys(cluster.serverPorts().get(0))) {
            CompletableFuture<Void> application =
                    CompletableFuture.runAsync(this::write, task -> new Thread(task).start());
            String from = nodes.get(1).address();
            Path log = folder.resolve("import.log");
            Process killed = Build.PRESENT.start(
                    log,
                    "-Xmx256m",
                    cluster.withCoordinators("import", "--from", from, "--follow", "--spool", folder.resolve("spool")));
            try {
                await().atMost(Duration.ofMinutes(20))
                        .until(() -> !killed.isAlive() || Files.readString(log).contains("press Enter"));
                assertThat(log).content().contains("press Enter");
                awaitWrites(300);
            } finally {
                killed.destroyForcibly().waitFor();
            }
            awaitWrites(700); // Longer than a session lives without its prolongations.

            assertThat(Run.with(
                                    "\n",
                                    cluster.withCoordinators(
                                            "import", "--from", from, "--follow", "--spool", folder.resolve("spool")))
                            .failed(1))
                    .contains("continuing the import", "still has writes");
            stops = true;
            application.join();
            Run end = cluster.raftkv("import", "--from", from, "--spool", folder.resolve("spool"));
            assertThat(end.succeeded()).startsWith("imported everything from " + from);
            assertThat(end.err()).doesNotContain("once more");
            assertThat(folder.resolve("spool")).doesNotExist();
            assertThat(keys.call("KEYS", "raftkv-import*")).isEqualTo(List.of());
            assertThat(IntStream.range(0, WRITERS)
                            .mapToLong(i -> Long.parseLong(
                                    keys.call("GET", "{" + i + "}number").toString()))
                            .sum())
                    .isEqualTo(writes.get());
            assertThat(cluster.raftkv("compare", "--from", from).succeeded())
                    .endsWith("keys are equal, no difference\n");

            keys.call("SETRANGE", "key7", 500, "planted");
            keys.call("PERSIST", "key8");
            keys.call("DEL", "key9");
            keys.call("HSET", "{3}hash", "planted", 1);
            keys.call("SET", "planted", 1);
            Run compared = cluster.raftkv("compare", "--from", from);
            compared.failed(1);
            assertThat(compared.out())
                    .contains(
                            "'key7' of database 0 has another value",
                            "'key8' of database 0 expires never",
                            "'key9' of database 0 is missing",
                            "'{3}hash' of database 0 has another value",
                            "'planted' of database 0 is only in the cluster",
                            "5 DIFFER");
        }
    }

    private void awaitWrites(int more) {
        long enough = writes.get() + more;
        Processes.patiently().until(() -> writes.get() >= enough);
    }
}
