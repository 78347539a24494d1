package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.Main;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Peer;
import io.raftkv.testkit.Tools;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Imports the files and the running servers of Redis 6, 7 and 8, and of Valkey 9. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("full")
class ImportIT {
    private static final String LIBRARY = "#!lua name=l\nredis.register_function('f', function() return 7 end)";

    @TempDir
    static Path data;

    private static Processes cluster;
    private static Keys databases;
    private static Keys keys;

    @TempDir
    Path folder;

    @BeforeAll
    static void start() {
        cluster = new Processes(data, 1, 1, 2, "-Xmx256m").startAll();
        keys = new Keys(cluster.serverPorts().get(0));
        databases = new Keys(Processes.plainPort(cluster.serverPorts().get(0)));
    }

    @AfterAll
    static void stop() {
        keys.close();
        databases.close();
        cluster.close();
    }

    @BeforeEach
    void clear() {
        keys.call("FLUSHALL");
        databases.call("FLUSHALL");
        databases.call("FUNCTION", "FLUSH");
    }

    private Run importFrom(RedisServer redis, Object... more) {
        return cluster.raftkv(Stream.concat(
                        Stream.of("import", "--from", redis.address(), "--spool", folder.resolve("spool")),
                        Stream.of(more))
                .toArray());
    }

    /** {@code import --follow} in this process, while a test writes. */
    private final class Follower implements AutoCloseable {
        private final PipedOutputStream input = new PipedOutputStream();
        private final ByteArrayOutputStream output = new ByteArrayOutputStream();
        private final CompletableFuture<Integer> code;

        Follower(RedisServer redis) throws IOException {
            PipedInputStream in = new PipedInputStream(input);
            PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
            String[] arguments = cluster.withCoordinators(
                    "import", "--from", redis.address(), "--follow", "--spool", folder.resolve("spool"));
            code = CompletableFuture.supplyAsync(
                    () -> Main.run(arguments, in, out, out), task -> new Thread(task).start());
            Processes.patiently().until(() -> code.isDone() || text().contains("press Enter"));
        }

        String text() {
            return output.toString(StandardCharsets.UTF_8);
        }

        Run awaitEnd() {
            return new Run(code.join(), text(), text());
        }

        Run pressEnter() throws IOException {
            close();
            return awaitEnd();
        }

        @Override
        public void close() throws IOException {
            if (!code.isDone()) {
                input.write('\n');
                input.flush();
            }
        }
    }

    private static void fill(Peer peer, Keys redis, String prefix, int largest) {
        redis.call("SELECT", 3);
        new RandomData(prefix.hashCode(), redis, RandomData.Feature.of(peer)).write(prefix, 4, largest);
        redis.call("SELECT", 0);
        redis.call("SET", prefix, "zero", "PXAT", RandomData.DEADLINE_MS);
    }

    /** Commands that concern several keys or databases, and those that only some servers have. */
    private static void writeRareCommands(Peer peer, Keys redis) {
        List<String> commands = new ArrayList<>(List.of(
                "MSET m1 1 m2 2",
                "RENAME m1 m3",
                "COPY m2 m4 DB 5",
                "MOVE m3 5",
                "SWAPDB 0 5",
                "INCR m3",
                "SWAPDB 5 0",
                "INCR m2",
                "SELECT 5",
                "FLUSHDB",
                "SELECT 0",
                "MULTI",
                "INCRBYFLOAT float 0.1",
                "PFADD hll a b c",
                "EXEC",
                "PFCOUNT hll",
                "XADD x MAXLEN ~ 1 LIMIT 500 1-1 a b",
                "XADD x NOMKSTREAM MINID ~ 5 LIMIT 500 9-1 a b",
                "XTRIM x MAXLEN ~ 0 LIMIT 500",
                "SADD numbers 3 1 2",
                "SORT numbers STORE sorted",
                "SPOP numbers",
                "GEOADD places 13.4 52.5 berlin",
                "GETEX m2 PXAT " + RandomData.DEADLINE_MS));
        if (RandomData.Feature.of(peer).contains(RandomData.Feature.FIELD_DEADLINES)) {
            commands.addAll(List.of(
                    "HSETEX h PXAT " + RandomData.DEADLINE_MS + " FIELDS 3 expiring1 EX expiring2 5 expiring3 x",
                    "HGETEX h PERSIST FIELDS 1 expiring2",
                    "HGETDEL h FIELDS 1 expiring3",
                    "HINCRBYFLOAT h float 1.5",
                    "MSETEX 2 p 1 q 2 PXAT " + RandomData.DEADLINE_MS));
        }
        commands.addAll(
                peer == Peer.REDIS_8
                        ? List.of(
                                "DELEX p IFEQ 1",
                                "INCREX counter BYINT 2",
                                "XADD s 1-1 a b",
                                "XADD s 2-1 a b",
                                "XGROUP CREATE s g 0",
                                "XREADGROUP GROUP g c STREAMS s >",
                                "XACKDEL s g IDS 1 1-1",
                                "XDELEX s DELREF IDS 1 2-1")
                        : peer == Peer.VALKEY_9 ? List.of("DELIFEQ p 1") : List.of());
        commands.forEach(command -> redis.call((Object[]) command.split(" ")));
    }

    @ParameterizedTest
    @EnumSource(names = {"REDIS_6", "REDIS_7", "REDIS_8", "VALKEY_9"})
    void everyWayBringsAllData(Peer peer) throws Exception {
        try (RedisServer redis =
                new RedisServer(peer, folder.resolve("redis"), "--appendonly", "yes", "--appendfsync", "no")) {
            redis.keys.call("SET", "flushed", 1);
            fill(peer, redis.keys, "early", 8_000);
            if (peer != Peer.REDIS_6) {
                redis.keys.call("FUNCTION", "LOAD", LIBRARY);
            }
            redis.keys.call("BGREWRITEAOF");
            redis.awaitInfo("persistence", "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0");
            try (Follower live = new Follower(redis)) {
                redis.keys.call("FLUSHDB");
                fill(peer, redis.keys, "late", 500);
                writeRareCommands(peer, redis.keys);
                assertThat(live.pressEnter().succeeded())
                        .contains("imported everything", "no difference")
                        .doesNotContain("once more", "not compared");
            }
            Map<String, String> expected = redis.keys.contents(0, 3, 5);
            Keys.assertEqual(databases.contents(0, 3, 5), expected);
            assertThat(folder.resolve("spool")).doesNotExist();

            redis.keys.call("SAVE");
            Path appendOnly = redis.folder.resolve(peer == Peer.REDIS_6 ? "appendonly.aof" : "appendonlydir");
            for (List<Object> way : List.<List<Object>>of(
                    List.of(redis.folder.resolve("dump.rdb")),
                    List.of(appendOnly),
                    List.of("--scan", "--from", redis.address()))) {
                clear();
                cluster.raftkv(Stream.concat(Stream.of("import", "--plain"), way.stream())
                                .toArray())
                        .succeeded();
                Keys.assertEqual(databases.contents(0, 3, 5), expected);
                assertThat((List<?>) databases.call("FUNCTION", "LIST")).hasSize(peer == Peer.REDIS_6 ? 0 : 1);
            }
            restoreByCommands(peer, redis.keys);
        }
    }

    private void restoreByCommands(Peer peer, Keys redis) {
        clear();
        redis.call("SELECT", 3);
        for (Object key : (List<?>) redis.raw("KEYS", "late*")) {
            redis.call("PERSIST", key);
            databases.call("RESTORE", key, 0, redis.raw("DUMP", key));
        }
        Map<String, String> expected = redis.contents(0);
        expected.keySet().removeIf(key -> !key.startsWith("0 late"));
        assertThat(databases.contents(0)).isNotEmpty().isEqualTo(expected);
        if (peer != Peer.REDIS_6) {
            databases.call("FUNCTION", "RESTORE", redis.raw("FUNCTION", "DUMP"));
            assertThat(databases.call("FCALL", "f", 0)).isEqualTo(7L);
        }
    }

    @Test
    void whatCannotBeKeptIsNamedBeforeAnythingChanges() throws Exception {
        databases.call("SET", "old", "stays");
        Map<String, String> causes = Map.of(
                "SELECT 20, SET a twenty", "key 'a' of database 20 has no place",
                "VADD vectors VALUES 2 1 1 e", "key 'vectors' of database 0 has the type vectorset of a module",
                "ARSET array 0 x", "key 'array' is an array",
                "EVAL redis.call('rpush','list',('x'):rep(9e6)) 0", "key 'list' of database 0 has an element of about");
        try (RedisServer redis =
                new RedisServer(Peer.REDIS_8, folder.resolve("redis"), "--databases", 32, "--rdbcompression", "no")) {
            causes.forEach((commands, message) -> {
                redis.keys.call("FLUSHALL");
                redis.keys.call("SELECT", 0);
                redis.keys.call("SET", "a", "zero");
                Stream.of(commands.split(", ")).forEach(command -> redis.keys.call((Object[]) command.split(" ")));
                redis.awaitInfo("persistence", "rdb_bgsave_in_progress:0"); // That of the last import.
                redis.keys.call("SAVE");
                assertThat(cluster.raftkv("import", "--plain", "--replace", redis.folder.resolve("dump.rdb"))
                                .failed(1))
                        .contains(message);
                assertThat(importFrom(redis, "--replace").failed(1)).contains(message);
                assertThat(importFrom(redis, "--replace", "--scan").failed(1)).contains(message);
                assertThat(databases.call("KEYS", "*")).isEqualTo(List.of("old"));
            });
        }
    }

    @ParameterizedTest
    @CsvSource({"0, ARSET array 0 x, RaftKV cannot replay", "20, FLUSHDB, has no place"})
    void aWriteThatCannotBeKeptStopsTheStreamAtOnce(int database, String command, String message) throws Exception {
        try (RedisServer redis = new RedisServer(Peer.REDIS_8, folder.resolve("redis"), "--databases", 32)) {
            redis.keys.call("SET", "a", "zero");
            try (Follower live = new Follower(redis)) {
                redis.keys.call("SELECT", database);
                redis.keys.call((Object[]) command.split(" "));
                assertThat(live.awaitEnd().failed(1)).contains("in database " + database, message);
            }
            assertThat(databases.call("GET", "a")).isEqualTo("zero");
        }
    }

    @Test
    @Tag("soak")
    void aReplicaPassesTheWritesOfItsSelectedDatabase() throws Exception {
        try (RedisServer primary = new RedisServer(Peer.REDIS_7, folder.resolve("primary"));
                RedisServer replica = new RedisServer(
                        Peer.REDIS_7, folder.resolve("replica"), "--replicaof", "127.0.0.1", primary.port)) {
            replica.awaitInfo("replication", "master_link_status:up");
            primary.keys.call("SET", "n", 1_000);
            primary.keys.call("SELECT", 3);
            primary.keys.call("SET", "n", 1);
            assertThat(primary.keys.call("WAIT", 1, 0)).isEqualTo(1L);
            try (Follower live = new Follower(replica)) {
                primary.keys.call("INCR", "n");
                assertThat(primary.keys.call("WAIT", 1, 0)).isEqualTo(1L);
                assertThat(live.pressEnter().succeeded()).doesNotContain("once more");
            }
            Keys.assertEqual(databases.contents(0, 3), primary.keys.contents(0, 3));
        }
    }

    @Test
    @Tag("soak")
    void theEndFindsAndRepairsADifference() throws Exception {
        try (RedisServer redis = new RedisServer(Peer.REDIS_7, folder.resolve("redis"))) {
            redis.keys.call("MSET", "a", 1, "b", 2);
            try (Follower live = new Follower(redis)) {
                databases.call("MSET", "a", "planted", "c", "planted");
                assertThat(live.pressEnter().succeeded())
                        .contains("key 'a' of database 0 has another value", "copying 2 keys once more");
            }
            Keys.assertEqual(databases.contents(0), redis.keys.contents(0));
        }
    }

    @Test
    void anAppendOnlyFileMayEndWithinATransaction() throws Exception {
        Path file = folder.resolve("appendonly.aof");
        Files.writeString(file, "*2|$4|INCR|$1|n|#TS:1|*1|$5|MULTI|*2|$4|INCR|$1|n|*2|$4|IN".replace("|", "\r\n"));
        Run result = cluster.raftkv("import", file);

        assertThat(result.succeeded()).contains("with 1 commands");
        assertThat(result.err()).contains("incomplete command or transaction");
        assertThat(keys.call("KEYS", "*")).isEqualTo(List.of("n"));
        assertThat(keys.call("GET", "n")).isEqualTo("1");
        assertThat(cluster.raftkv("import", file).failed(2)).contains("--replace deletes them first");
    }

    @Test
    void fieldsWhoseDeadlinesWouldCompareWronglyAreRefused() throws Exception {
        Path file = appendOnlyFile(
                "HSET h f v", "HPEXPIREAT h 32503680000000 FIELDS 1 f", "HPEXPIREAT h 4000000000000 GT FIELDS 1 f");

        assertThat(cluster.raftkv("import", file).failed(1)).contains("the deadline 32503680000000");
        assertThat(keys.call("KEYS", "*")).isEqualTo(List.of());
    }

    private Path appendOnlyFile(String... commands) throws IOException {
        StringBuilder text = new StringBuilder();
        for (String command : commands) {
            text.append('*').append(command.split(" ").length).append("\r\n");
            Stream.of(command.split(" ")).forEach(word -> text.append('$')
                    .append(word.length())
                    .append("\r\n")
                    .append(word)
                    .append("\r\n"));
        }
        return Files.writeString(folder.resolve("appendonly.aof"), text);
    }

    @Test
    void aRepeatedIdempotentEntryIsNotAdded() throws Exception {
        Path file = appendOnlyFile(
                "XADD s IDMP p m 1-1 pay 100", "XADD s MAXLEN ~ 9 IDMP p m * pay 100", "XADD s 2-1 IDMP *");
        cluster.raftkv("import", "--plain", file).succeeded();
        assertThat(databases.call("XLEN", "s")).isEqualTo(2L);
    }

    @Test
    void anImportThatWouldLoseKeysDoesNotBegin() throws Exception {
        databases.call("SET", "old", "stays");
        String own = "127.0.0.1:" + Processes.plainPort(cluster.serverPorts().get(0));
        assertThat(cluster.raftkv("import", "--replace", "--scan", "--from", own)
                        .failed(2))
                .contains("the source would be the target");
        assertThat(cluster.raftkv("import", "--plain", "--replace", appendOnlyFile("INCR " + "k".repeat(70_000)))
                        .failed(1))
                .contains("maxKeyBytes");
        assertThat(cluster.raftkv("import", "--plain", "--replace", appendOnlyFile("INCR raftkv-import"))
                        .failed(1))
                .contains("needs for itself");
        try (RedisServer redis = new RedisServer(Peer.REDIS_7, folder.resolve("redis"))) {
            redis.keys.call("SET", "raftkv-import", "mine");
            assertThat(importFrom(redis, "--replace").failed(1)).contains("needs for itself");
            databases.call("CONFIG", "SET", "maxmemory-policy-overrides", "1=allkeys-lru");
            assertThat(importFrom(redis, "--replace").failed(1)).contains("an eviction policy could remove");
        } finally {
            databases.call("CONFIG", "SET", "maxmemory-policy-overrides", "none");
        }
        assertThat(databases.call("KEYS", "*")).isEqualTo(List.of("old"));
    }

    @Test
    void anExpiredFieldExcusesNoOther() throws Exception {
        try (RedisServer redis = new RedisServer(Peer.REDIS_8, folder.resolve("redis"))) {
            redis.keys.call("HSETEX", "h", "PXAT", RandomData.DEADLINE_MS, "FIELDS", 1, "b", "right");
            redis.keys.call("HSETEX", "h", "PX", 1_500, "FIELDS", 1, "a", "brief");
            redis.keys.call("SAVE");
            Path file = redis.folder.resolve("dump.rdb");
            assertThat(cluster.raftkv("compare", "--plain", file).code()).isOne();
            databases.call("HSETEX", "h", "PXAT", RandomData.DEADLINE_MS, "FIELDS", 1, "b", "wrong");
            assertThat(cluster.raftkv("compare", "--plain", file).code()).isOne();
            databases.call("HSETEX", "h", "KEEPTTL", "FIELDS", 1, "b", "right");
            cluster.raftkv("compare", "--plain", file).succeeded();
        }
    }

    @Test
    @Tag("soak")
    void connectsWithTls12AndAClientCertificate() throws Exception {
        Path certs = folder.resolve("certs");
        Run.with("", "certs", certs.toString(), "--host", "127.0.0.1", "--client", "import")
                .succeeded();
        Path authority = certs.resolve("ca.pem");
        Path server = certs.resolve("server.pem");
        String address = "127.0.0.1:" + FreePorts.next();
        try (RedisServer redis = new RedisServer(
                Peer.REDIS_7,
                folder.resolve("redis"),
                "--tls-port",
                address.split(":")[1],
                "--tls-protocols",
                "TLSv1.2",
                "--tls-ca-cert-file",
                authority,
                "--tls-cert-file",
                server,
                "--tls-key-file",
                server)) {
            redis.keys.call("SET", "a", "secret");
            cluster.raftkv("import", "--from", address, "--spool", folder.resolve("spool"), "--from-tls-ca", authority)
                    .failed(1);
            cluster.raftkv(
                            "import",
                            "--from",
                            address,
                            "--spool",
                            folder.resolve("spool"),
                            "--from-tls-ca",
                            authority,
                            "--from-tls-cert",
                            certs.resolve("client-import.pem"))
                    .succeeded();
            assertThat(databases.call("GET", "a")).isEqualTo("secret");
        }
    }

    /** {@code -Dtransfer.seed} chooses other data. */
    @ParameterizedTest
    @EnumSource(names = {"REDIS_7", "REDIS_8", "VALKEY_9"})
    @Tag("soak")
    void extremeValuesComeBackToRedisUnchanged(Peer peer) throws Exception {
        try (RedisServer redis = new RedisServer(
                peer, folder.resolve("redis"), "--appendonly", "yes", "--enable-debug-command", "yes")) {
            RandomData data = new RandomData(Long.getLong("transfer.seed", 1), redis.keys, RandomData.Feature.of(peer));
            List<byte[]> names = new ArrayList<>(data.writeExtremes("", 200));
            List<Object> expected;
            try (Follower live = new Follower(redis)) {
                names.addAll(data.writeExtremes("late", 200));
                expected = deadlines(peer, redis.keys, names);
                assertThat(live.pressEnter().succeeded()).doesNotContain("once more");
            }
            assertThat(deadlines(peer, databases, names)).isEqualTo(expected);
            clear();
            cluster.raftkv("import", "--plain", redis.folder.resolve("appendonlydir"))
                    .succeeded();
            cluster.raftkv("backup", "--keys-only", folder.resolve("backup")).succeeded();
            clear();
            cluster.raftkv("restore", folder.resolve("backup")).succeeded();
            Path back = Files.createDirectory(folder.resolve("back"));
            cluster.raftkv("export", "--plain", back.resolve("dump.rdb")).succeeded();

            Path downloaded = Files.createDirectory(folder.resolve("downloaded"));
            downloadWithRedisCli(downloaded.resolve("dump.rdb"));
            for (Path saved : List.of(back, downloaded)) {
                // Valkey has another format for the deadlines of fields, and another digest.
                try (RedisServer loaded = new RedisServer(
                        peer == Peer.VALKEY_9 ? Peer.REDIS_8 : peer, saved, "--enable-debug-command", "yes")) {
                    assertThat(deadlines(peer, loaded.keys, names)).isEqualTo(expected);
                    Keys.assertEqual(loaded.keys.contents(0), redis.keys.contents(0));
                    if (peer != Peer.VALKEY_9) {
                        assertThat(loaded.keys.call("DEBUG", "DIGEST")).isEqualTo(redis.keys.call("DEBUG", "DIGEST"));
                    }
                }
            }
        }
    }

    private static void downloadWithRedisCli(Path file) throws IOException, InterruptedException {
        Tools.require("redis-cli", "redis-cli", "--version");
        String port = "" + Processes.plainPort(cluster.serverPorts().get(0));
        Process cli = new ProcessBuilder("redis-cli", "-p", port, "--rdb", file.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(cli.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(cli.waitFor()).as(output).isZero();
    }

    private static List<Object> deadlines(Peer source, Keys server, List<byte[]> names) {
        List<Object> all = new ArrayList<>();
        for (byte[] name : names) {
            all.add(server.call("PEXPIRETIME", name));
            if (source != Peer.REDIS_7 && server.call("TYPE", name).equals("hash")) {
                all.add(server.call("HPEXPIRETIME", name, "FIELDS", 2, "", "other"));
            }
        }
        return all;
    }

    @Test
    void whatWouldFailAtTheEndIsRefusedFirst() throws Exception {
        databases.call("SET", "old", "stays");
        try (RedisServer redis = new RedisServer(Peer.REDIS_8, folder.resolve("redis"))) {
            redis.keys.call("HSETEX", "h", "PXAT", 50_000_000_000_000L, "FIELDS", 1, "f", 1);
            assertThat(importFrom(redis, "--replace").failed(1))
                    .contains("key 'h' has the deadline 50000000000000", "--scan");

            redis.keys.call("ACL", "SETUSER", "default", "-function");
            assertThat(importFrom(redis, "--replace").failed(1)).contains("NOPERM", "nothing was changed");
        }
        assertThat(databases.call("GET", "old")).isEqualTo("stays");
    }

    @Test
    @Tag("soak")
    void largeKeysBehindSmallOnesNeedLittleHeap() throws Exception {
        try (RedisServer redis = new RedisServer(Peer.REDIS_7, folder.resolve("redis"), "--rdbcompression", "no")) {
            for (int i = 0; i < 3_000; i++) {
                redis.keys.send("SET", i, "x");
            }
            redis.keys.finish();
            List<?> inOrder = (List<?>) ((List<?>) redis.keys.call("SCAN", 0, "COUNT", 10_000)).get(1);
            inOrder.subList(2_500, 3_000).forEach(key -> redis.keys.call("SETRANGE", key, 400_000, "x"));
            ProcessBuilder compare = new ProcessBuilder(Stream.concat(
                            Stream.of(Build.PRESENT.home().resolve("bin/raftkv").toString()),
                            Stream.of(cluster.withCoordinators("compare", "--from", redis.address())))
                    .toList());
            compare.environment().put("RAFTKV_JAVA_OPTS", "-Xmx128m");
            Process process = compare.redirectErrorStream(true).start();

            assertThat(process.getInputStream())
                    .asString(StandardCharsets.UTF_8)
                    .contains("and 2,990 more");
            assertThat(process.waitFor()).isOne();
        }
    }
}
