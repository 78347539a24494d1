package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Passes files between Redis and nodes. */
@Tag("full")
class RedisFilesIT {
    private static final int VALUE_BYTES = 1_000;
    private static final int KEYS = Integer.getInteger("save.megabytes", 5) * 1_000;
    private static final String CRON_JOB = """
            set -eu
            cli="$1 -p $2"
            before=$($cli LASTSAVE)
            $cli BGSAVE
            while [ "$($cli LASTSAVE)" = "$before" ]; do
              $cli INFO persistence | grep -q rdb_last_bgsave_status:ok
              sleep 0.2
            done
            cp "$($cli CONFIG GET dir | tail -1)/$($cli CONFIG GET dbfilename | tail -1)" "$3"
            """;

    @TempDir
    Path folder;

    private final List<NodeProcess> nodes = new ArrayList<>();
    private volatile boolean isOver;
    private volatile long acknowledged;

    @AfterEach
    void stop() {
        nodes.forEach(NodeProcess::close);
    }

    private NodeProcess start(Path dir, Object... options) throws IOException {
        NodeProcess node = new NodeProcess(dir.resolve(NodeProcess.DEFAULT_FOLDER));
        nodes.add(node);
        node.launch(Build.PRESENT, options);
        Processes.patiently()
                .atMost(Duration.ofMinutes(10))
                .failFast(node::assertHealthy)
                .until(() -> Files.readString(node.log).contains("dashboard at"));
        return node;
    }

    @Test
    @Tag("soak")
    void theFileOfACronJobRestoresRedisAndANode() throws Exception {
        Path copy = Files.createDirectory(folder.resolve("copy"));
        long before;
        try (NodeProcess node = start(folder);
                Keys keys = new Keys(node.plainPort)) {
            for (int i = 0; i < KEYS; i++) {
                keys.send("SET", "key" + i, value(i));
            }
            keys.finish();
            CompletableFuture<?> writer =
                    CompletableFuture.runAsync(() -> overwrite(keys), task -> new Thread(task).start());
            Processes.patiently().until(() -> acknowledged > 0);
            before = acknowledged;
            String cli =
                    Path.of(Peer.REDIS_8.program()).resolveSibling("redis-cli").toString();
            Process job = new ProcessBuilder("sh", "-c", CRON_JOB, "job", cli, "" + node.plainPort, copy.toString())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(job.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            isOver = true;
            writer.join();
            assertThat(job.waitFor()).as(output).isZero();
            System.out.printf(
                    "%d writes during the job%n%s%n", acknowledged - before, keys.call("INFO", "persistence"));
        }
        try (RedisServer redis = new RedisServer(Peer.REDIS_8, copy)) {
            assertOneMoment(redis.keys, before);
        }
        try (Keys keys = new Keys(start(copy).plainPort)) {
            assertOneMoment(keys, before);
        }
    }

    private static String value(long write) {
        return (write + " ").repeat(VALUE_BYTES / 2).substring(0, VALUE_BYTES);
    }

    private void overwrite(Keys keys) {
        for (long write = KEYS; !isOver; write++) {
            keys.send("MSET", "key" + write % KEYS, value(write), "last", write);
            if (write % 50 == 0) {
                keys.finish();
                acknowledged = write;
            }
        }
        keys.finish();
    }

    private static void assertOneMoment(Keys keys, long acknowledged) {
        long last = Long.parseLong(keys.call("GET", "last").toString());
        assertThat(last).isGreaterThanOrEqualTo(acknowledged);
        assertThat(keys.call("DBSIZE")).isEqualTo(KEYS + 1L);
        for (long first = last - KEYS + 1; first <= last; first += 500) {
            List<Long> writes = LongStream.range(first, first + 500).boxed().toList();
            assertThat(keys.call(
                            Stream.concat(Stream.of("MGET"), writes.stream().map(write -> "key" + write % KEYS))
                                    .toArray()))
                    .isEqualTo(writes.stream().map(RedisFilesIT::value).toList());
        }
    }

    @Test
    void theAppendOnlyFileOfACacheBecomesASharedDatabaseAndReturns() throws Exception {
        Map<String, String> contents;
        try (RedisServer redis =
                new RedisServer(Peer.REDIS_8, folder, "--appendonly", "yes", "--appendfsync", "always")) {
            redis.keys.call("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 1 end)");
            redis.keys.call("RPUSH", "a", 1, 2, 3);
            redis.keys.call("RPOPLPUSH", "a", "b");
            redis.keys.call("MOVE", "a", 1);
            contents = redis.keys.contents(0, 1);
        }
        NodeProcess node =
                start(folder, "--appendonly", "yes", "--maxmemory-policy", "allkeys-lru", "--shared-database", 0);
        assertThat(node.log).content().doesNotContain("WARN", "not imported");
        try (Keys keys = new Keys(node.plainPort);
                Keys cluster = new Keys(node.clusterPort)) {
            assertThat(keys.contents(0, 1)).isEqualTo(contents);
            assertThat(cluster.call("LLEN", "b")).isEqualTo(1L);
            assertThat(keys.call("CONFIG", "GET", "maxmemory-policy").toString())
                    .contains("allkeys-lru");
            assertThatThrownBy(() -> keys.call("CONFIG", "SET", "dir", folder)).hasMessageContaining("immutable");
            assertThatThrownBy(() -> cluster.call("SAVE")).hasMessageContaining("raftkv backup");
            assertThatThrownBy(() -> keys.call("EVAL", "return redis.call('save')", 0))
                    .hasMessageContaining("not allowed");

            assertThat(keys.call("SAVE")).isEqualTo("OK");
            keys.call("SET", "v", "new");
            assertThat(keys.call("INFO", "persistence").toString()).contains("rdb_changes_since_last_save:1\r");
            keys.call("CONFIG", "SET", "save", "1 1");
            Processes.patiently()
                    .until(() -> keys.call("INFO", "persistence").toString().contains("rdb_saves:2"));
            contents = keys.contents(0, 1);
        }
        node.close();
        try (RedisServer redis = new RedisServer(Peer.REDIS_8, folder)) {
            assertThat(redis.keys.contents(0, 1)).isEqualTo(contents);
            assertThat(redis.keys.call("FCALL", "f", 0)).isEqualTo(1L);
        }
    }

    @Test
    @Tag("soak")
    void theFirstImportIgnoresMaxmemoryAndNamesTheSize() throws Exception {
        try (RedisServer redis = new RedisServer(Peer.REDIS_8, folder)) {
            redis.keys.call("EVAL", "for s = 1, 3000 do for n = 0, 399 do redis.call('sadd', s, n) end end", 0);
            redis.keys.call("SAVE");
        }
        NodeProcess node = start(folder, "--maxmemory", "10mb", "--maxmemory-policy", "allkeys-lru");
        assertThat(node.log).content().contains("these data need maxmemory");
        try (Keys keys = new Keys(node.plainPort)) {
            assertThat(keys.call("SET", "more", "v")).isEqualTo("OK");
            assertThat(keys.call("SAVE")).isEqualTo("OK");
            assertThat(keys.call("DBSIZE")).isEqualTo(3_001L);
        }
    }
}
