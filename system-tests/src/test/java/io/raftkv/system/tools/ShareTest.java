package io.raftkv.system.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Run;
import io.raftkv.system.tools.LocalServers.Client;
import io.raftkv.transfer.Comparison;
import io.raftkv.transfer.DatabaseCopy;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.PlainDatabase;
import io.raftkv.transfer.share.SharingLock;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Shares database 1, which lies in shard 1. A database stays shared, so only the last test succeeds in that. */
@Tag("full")
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ShareTest {
    private static final String FROZEN = "wait from now on";
    private static final PrintStream NOWHERE =
            new PrintStream(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8);
    private static final Console QUIET = Console.of(InputStream.nullInputStream(), NOWHERE, NOWHERE);

    private LocalServers servers;
    private Client plain;
    private Client cluster;

    @BeforeAll
    void start(@TempDir Path data) throws Exception {
        servers = new LocalServers(data, "spread", Map.of("maxValueBytes", 64 << 10));
        plain = servers.plain(0, 1);
        cluster = servers.clusterPort();
    }

    @AfterAll
    void stop() throws IOException {
        servers.close();
    }

    @BeforeEach
    void fill() throws IOException {
        assertThat(servers.ok("database")).isEqualTo("no database is shared");
        cluster.call("DEL own " + String.join(" ", clusterKeys()), "SET own 0");
        plain.call("FLUSHDB", "MSET a 1 b 2 c 3 d 4");
    }

    private List<String> clusterKeys() throws IOException {
        List<String> keys = new ArrayList<>();
        new Keyspace(servers.cluster, false, null)
                .read(
                        (database, value) -> keys.add(new String(value.key(), StandardCharsets.UTF_8)),
                        (bytes, part) -> {});
        return keys;
    }

    /** Creates a list that is longer than a command may be. */
    private void addLarge(String key) {
        for (int i = 0; i < 10; i++) {
            plain.call("RPUSH " + key + " " + Integer.toString(i).repeat(50_000));
        }
    }

    private String refused(Run run) {
        assertThat(run.code()).as("%s", run).isEqualTo(ExitCode.FAILED);
        plain.call("SET a 1"); // It would wait in a frozen database.
        return run.err();
    }

    @Test
    void keysOnBothSidesRefuseItBeforeWritesWait() throws IOException {
        cluster.call("MSET a 1 c other");

        assertThat(refused(servers.ctl("database share 1")))
                .contains("both have these keys:\n  'a'\n  'c'\n", "Nothing was changed")
                .doesNotContain(FROZEN);
        assertThat(clusterKeys()).containsOnly("own", "a", "c");
    }

    @Test
    void anEqualKeyFromJustBeforeTheFreezeIsNoCopy() throws IOException {
        Run run = servers.ctl("database share 1", Map.of(FROZEN, () -> cluster.call("SET b 2")));

        assertThat(refused(run)).contains("'b'", "is whole and accepts writes; removed 0 copies");
        assertThat(clusterKeys()).containsOnly("own", "b");
    }

    @Test
    void lackOfRoomRefusesItOrLetsItGoBack() throws IOException {
        String before = plain.call("CONFIG GET maxmemory").asList().get(1).asText();
        IntStream.range(0, 6).forEach(i -> addLarge("large" + i));
        // Below the present data: copies that arrive together are all admitted while there is any room.
        Runnable shrink = () -> plain.call("CONFIG SET maxmemory 2mb");
        try {
            Run late = servers.ctl("database share 1", Map.of(FROZEN, shrink));
            Run early = servers.ctl("database share 1");

            assertThat(late.err()).contains("OOM", "The run went back");
            assertThat(early.err()).contains("needs about", "Nothing was changed");
            assertThat(clusterKeys()).containsOnly("own");
        } finally {
            plain.call("CONFIG SET maxmemory " + before);
        }
        assertThat(plain.call("DBSIZE").asLong()).isEqualTo(10);
    }

    @Test
    void copiesThatCouldBeEvictedReplaceNoProtectedKeys() throws IOException {
        Runnable expose =
                () -> plain.call("CONFIG SET maxmemory-policy allkeys-lru maxmemory-policy-overrides 1=noeviction");
        try {
            assertThat(refused(servers.ctl("database share 1", Map.of(FROZEN, expose))))
                    .contains("could be evicted", "removed 4 copies");
            assertThat(refused(servers.ctl("database share 1")))
                    .contains(
                            "CONFIG SET maxmemory-policy-overrides cluster=noeviction,1=noeviction\nNothing was changed");
            assertThat(clusterKeys()).containsOnly("own");
        } finally {
            plain.call("CONFIG SET maxmemory-policy noeviction maxmemory-policy-overrides none");
        }
    }

    @Test
    void anInterruptGoesBack() {
        Thread caller = Thread.currentThread();
        CompletableFuture<Void> noticed = new CompletableFuture<>();
        Runnable interrupt = () -> {
            caller.interrupt();
            noticed.join();
        };
        Run run =
                servers.ctl("database share 1", Map.of(FROZEN, interrupt, "going back", () -> noticed.complete(null)));

        assertThat(refused(run)).contains("interrupted\nThe run went back");
    }

    @Test
    void aConflictRemovesOnlyUnchangedCopies() throws IOException {
        plain.call("SET timed 5 EX 5000");
        cluster.call("RKV.SHARE 1 FREEZE", "RKV.SHARE 1 COPY", "MSET a 1 b other timed 5");

        assertThat(refused(servers.ctl("database share 1")))
                .contains("continuing", "'b' has another value", "'timed' expires never", "removed 3 copies");
        assertThat(clusterKeys()).containsOnly("own", "b", "timed");
        assertThat(plain.call("DBSIZE").asLong()).isEqualTo(5);
    }

    @Test
    void aRunRemovesNoKeyThatAClientHasWritten() throws IOException {
        addLarge("large");
        addLarge("grown");
        cluster.call("SET a 1");
        try (DatabaseCopy copy = new DatabaseCopy(QUIET, new PlainDatabase(servers.cluster, 1, () -> {}), false)) {
            copy.write();
            cluster.call("SET b changed", "RPUSH grown more");
            assertThat(copy.compare().different()).isEqualTo(2);

            // The checkpoint lies between the last comparison and the deletion.
            AtomicBoolean isFirst = new AtomicBoolean(true);
            long removed = copy.remove(() -> {
                if (isFirst.getAndSet(false)) {
                    cluster.call("SET c late");
                }
            });
            assertThat(removed).isEqualTo(2);
        }
        assertThat(clusterKeys()).containsOnly("own", "a", "b", "c", "grown");
    }

    @Test
    void aCopyMayExpireAndOnlyACacheMayLoseOne() throws IOException {
        plain.call("SET brief 1 PX 300", "SET timed 1 EX 5000", "CONFIG SET maxmemory-policy volatile-lru");
        try (DatabaseCopy copy = new DatabaseCopy(QUIET, new PlainDatabase(servers.cluster, 1, () -> {}), false)) {
            copy.write();
            await().until(() -> cluster.call("EXISTS brief").asLong() == 0);
            cluster.call("DEL timed a");

            Comparison.Result result = copy.compare();
            assertThat(result.evicted()).isEqualTo(1);
            assertThat(result.first()).singleElement().asString().contains("'a'", "is missing");
        } finally {
            plain.call("CONFIG SET maxmemory-policy noeviction");
        }
    }

    @Test
    void cancelGoesBackFromEachPhase() throws IOException {
        assertThat(servers.ok("database share 1 --cancel")).contains("no run to cancel");

        cluster.call("RKV.SHARE 1 FREEZE", "SET a 1");
        assertThat(servers.ok("database status")).contains("1 is being shared (frozen)", "share 1 --cancel");
        assertThat(servers.ctl("database share 2").err()).contains("database 1 is being shared");
        assertThat(servers.ok("database share 1 --cancel")).endsWith("removed 0 copies");

        cluster.call("DEL a", "RKV.SHARE 1 FREEZE", "RKV.SHARE 1 COPY", "MSET a 1 b other");
        assertThat(servers.ok("database status --output json"))
                .isEqualTo("{\"database\":1,\"phase\":\"copying\",\"running\":false}");
        assertThat(servers.ok("database share 1 --cancel --output json"))
                .isEqualTo("{\"database\":1,\"phase\":\"whole\",\"removed\":1}");
        assertThat(clusterKeys()).containsOnly("own", "b");
        plain.call("SET a 1");
    }

    @Test
    void onlyOneRunWorksAtATime() throws Exception {
        SharingLock other = SharingLock.take(servers.config(), Duration.ZERO, QUIET);
        try {
            assertThat(refused(servers.ctl("database share 1 --for 50ms"))).contains("another run", "process ");
        } finally {
            other.close();
        }
    }

    @Test
    void badArgumentsAreUsageErrors() {
        for (String line : List.of("share", "share 16", "share x", "check -1", "check 0 --for never", "unshare 1")) {
            assertThat(servers.ctl("database " + line).code()).as(line).isEqualTo(ExitCode.USAGE);
        }
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void allDataArriveAndAClientLosesNothing() throws IOException {
        addLarge("large");
        IntStream.range(0, 5).forEach(i -> plain.call("APPEND text " + "x".repeat(12_000)));
        plain.call(
                "SET timed 1 EX 5000",
                "PEXPIRE large 5000000",
                "HSET hash f 1 g 2",
                "HEXPIRE hash 5000 FIELDS 1 f",
                "ZADD zset 1.5 m",
                "SADD set 1 x",
                "PFADD hll 1 2 3",
                "XADD stream 1-1 f v",
                "XGROUP CREATE stream group 0",
                "XREADGROUP GROUP group reader STREAMS stream >",
                "FUNCTION LOAD \"#!lua name=l\\nredis.register_function('f', function(k) return redis.call('get', k[1]) end)\"");
        String digest =
                plain.call("SCRIPT LOAD \"return redis.call('get', KEYS[1])\"").asText();
        List<String> reads = List.of(
                "LRANGE large 0 -1",
                "PEXPIRETIME large",
                "GET text",
                "PEXPIRETIME timed",
                "HPEXPIRETIME hash FIELDS 2 f g",
                "ZSCORE zset m",
                "SCARD set",
                "PFCOUNT hll",
                "XINFO GROUPS stream",
                "XPENDING stream group");
        List<RespValue> before = reads.stream().map(plain::call).toList();

        AtomicInteger written = new AtomicInteger();
        AtomicBoolean isOver = new AtomicBoolean();
        Client writer = servers.plain(1, 1);
        CompletableFuture<Void> load = CompletableFuture.runAsync(
                () -> {
                    while (!isOver.get()) {
                        int next = written.get() + 1;
                        assertThat(writer.call("SET key" + next + " v", "INCR count")
                                        .asLong())
                                .isEqualTo(next);
                        written.set(next);
                    }
                },
                work -> new Thread(work).start());
        await().until(() -> written.get() > 10);
        Run run = servers.ctl("database share 1", Map.of(FROZEN, () -> plain.call("GET count")));
        int atSwitch = written.get();
        await().until(() -> written.get() > atSwitch + 10 || load.isDone());
        isOver.set(true);
        load.join();

        assertThat(run.code()).as("%s", run).isEqualTo(ExitCode.OK);
        assertThat(run.out()).startsWith("database 1 is shared: copied and compared");
        assertThat(run.err()).doesNotContain("not confirmed");
        assertThat(reads.stream().map(plain::call)).isEqualTo(before);
        assertThat(reads.stream().map(cluster::call)).isEqualTo(before);
        String keys =
                IntStream.rangeClosed(1, written.get()).mapToObj(i -> "key" + i).collect(Collectors.joining(" "));
        assertThat(cluster.call("EXISTS " + keys).asLong()).isEqualTo(written.get());
        assertThat(plain.call("DBSIZE").asLong()).isEqualTo(written.get() + 14);
        for (String key : List.of("a", "b", "c", "d")) { // One in each shard.
            assertThat(plain.call("FCALL f 1 " + key)).isEqualTo(plain.call("EVALSHA " + digest + " 1 " + key));
        }

        assertThat(servers.ok("database")).isEqualTo("database 1 is shared");
        assertThat(servers.ok("database share 1")).isEqualTo("database 1 is already shared");
        assertThat(refused(servers.ctl("database share 2")))
                .contains("database 1 is shared, and a cluster has only one");
        assertThat(refused(servers.ctl("database share 1 --cancel"))).contains("cannot be taken back");
    }
}
