package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.protocol.KeySlot;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.system.procedures.Manual;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Peer;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Mirrors a cluster of three servers to real servers. {@link Keys} compares both sides without the code that the switch uses. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("full")
class MirrorIT {
    private static final String CAUGHT_UP = "has caught up";
    /** Changes keys of all types. The list crosses the size up to which a record has the value. */
    private static final String WRITES = """
            local k, i = KEYS[1], tonumber(ARGV[1])
            redis.call('INCR', k .. 'number')
            redis.call('RPUSH', k .. 'list', i .. string.rep('x', 900))
            if i % 7 == 0 then redis.call('LTRIM', k .. 'list', -2, -1) end
            redis.call('HSET', k .. 'hash', 'field' .. i % 5, i)
            redis.call('ZINCRBY', k .. 'zset', 1.5, 'member' .. i % 5)
            redis.call('XADD', k .. 'stream', 'MAXLEN', 20, '*', 'field', i)
            redis.call('SET', k .. 'short' .. i, i, 'PX', 30)
            redis.call(i % 3 == 0 and 'DEL' or 'INCR', k .. 'often')""";

    @TempDir
    static Path shared;

    private static Processes cluster;

    @TempDir
    Path folder;

    private final ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();
    private Keys plain;
    private Keys across;

    @BeforeAll
    static void startCluster() {
        cluster = new Processes(shared, 1, 3, 2).startAll();
        cluster.ctl("feed on");
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @BeforeEach
    void connect() {
        plain = new Keys(Processes.plainPort(cluster.serverPorts().get(0)));
        across = new Keys(cluster.serverPorts().get(0));
        across.call("RKV.ACROSS");
    }

    @AfterEach
    void reset() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
        cluster.ctl("writes resume");
        plain.call("FLUSHALL");
        plain.call("FUNCTION", "FLUSH");
        across.call("FLUSHDB");
        disconnect();
    }

    private void disconnect() {
        plain.close();
        across.close();
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }

    private RedisServer redis(Peer peer, Object... options) throws IOException {
        return open(new RedisServer(peer, folder.resolve("redis" + opened.size()), options));
    }

    private Background start(String line) {
        return start(line, Map.of());
    }

    private Background start(String line, Map<String, Runnable> reactions) {
        return open(new Background(reactions, cluster.withCoordinators((Object[]) line.split(" "))));
    }

    private static Map<String, String> contents(Keys server, int... databases) {
        Map<String, String> contents = server.contents(databases);
        contents.keySet().removeIf(key -> key.matches("\\d+ raftkv-mirror:[0-9a-f-]+"));
        return contents;
    }

    private static void awaitValue(Keys server, String key, String value) {
        Processes.patiently()
                .untilAsserted(() -> assertThat(server.call("GET", key)).isEqualTo(value));
    }

    private static String marker(Keys server) {
        return ((List<?>) server.call("KEYS", "raftkv-mirror:*")).get(0).toString();
    }

    private static String library(String name, int result) {
        return library(name, name, result);
    }

    private static String library(String name, String function, int result) {
        return "#!lua name=%s\nredis.register_function('%s', function() return %d end)"
                .formatted(name, function, result);
    }

    /** Writes a collection of each type that is longer than 1 MiB. */
    private static void writeLarge(Keys server, String prefix, boolean hasFieldDeadlines) {
        for (int i = 1; i <= 150; i++) {
            String text = i + "x".repeat(8_000);
            server.send("RPUSH", prefix + "list", text);
            server.send("SADD", prefix + "set", text);
            server.send("HSET", prefix + "hash", (hasFieldDeadlines ? RandomData.EXPIRING : "") + i, text);
            server.send("ZADD", prefix + "zset", i / 7.0, text);
            server.send("XADD", prefix + "stream", i + "-1", "field", text);
        }
        if (hasFieldDeadlines) {
            server.send("HPEXPIREAT", prefix + "hash", RandomData.DEADLINE_MS, "FIELDS", 1, RandomData.EXPIRING + 99);
        }
        server.send("XGROUP", "CREATE", prefix + "stream", "group", 0);
        server.send("XREADGROUP", "GROUP", "group", "consumer", "STREAMS", prefix + "stream", ">");
        server.send("XDEL", prefix + "stream", "1-1", "70-1", "150-1");
        server.send("PEXPIREAT", prefix + "list", RandomData.DEADLINE_MS);
        server.finish();
    }

    @ParameterizedTest
    @EnumSource(names = {"REDIS_6", "REDIS_8", "VALKEY_9"})
    void copiesAndFollowsAllTypes(Peer peer) throws Exception {
        Set<RandomData.Feature> features = RandomData.Feature.of(peer);
        RedisServer target = redis(peer, "--proto-max-bulk-len", "1mb");
        new RandomData(1, plain, features).write("copied", 5, 600);
        writeLarge(plain, "copied", !features.isEmpty());
        Background mirror = start("mirror --plain --to " + target.address()).await(CAUGHT_UP);
        plain.call("SELECT", 3);
        new RandomData(2, plain, features).write("followed", 5, 600);
        new RandomData(3, plain, features).writeExtremes("", peer == Peer.REDIS_6 ? 0 : 20);
        writeLarge(plain, "followed", !features.isEmpty());
        plain.call("SELECT", 0);

        assertThat(start("mirror switch --plain --to " + target.address()).ended(0))
                .contains("no difference");
        mirror.ended(0);
        Keys.assertEqual(contents(target.keys, 0, 3), plain.contents(0, 3));
    }

    @Test
    void theCommandsOfTheManualSwitchForGood() throws Exception {
        RedisServer target = redis(Peer.VALKEY_9);
        List<String> lines = Stream.of("Start a mirror", "Switch to the target")
                .flatMap(heading -> commands(heading, target))
                .toList();
        cluster.ctl("feed off");
        assertThat(start(lines.get(1)).ended(1)).contains("raftkv " + lines.get(0));
        cluster.ctl(lines.get(0).replace("ctl ", ""));
        plain.call("FUNCTION", "LOAD", library("dropped", 1));
        plain.call("FUNCTION", "LOAD", library("changed", 1));
        plain.call("FUNCTION", "LOAD", library("left", "one", 1));
        plain.call("FUNCTION", "LOAD", library("right", "two", 2));
        Background mirror = start(lines.get(1)).await(CAUGHT_UP);
        assertThat(cluster.ctl("feed status")).contains(target.address());

        assertThat(start(lines.get(2)).ended(0)).contains("nothing was switched");
        plain.call("SET", "after", "the drill");
        plain.call("FUNCTION", "DELETE", "dropped");
        plain.call("FUNCTION", "LOAD", "REPLACE", library("changed", 2));
        plain.call("FUNCTION", "DELETE", "left");
        plain.call("FUNCTION", "LOAD", "REPLACE", library("right", "one", 1));
        plain.call("FUNCTION", "LOAD", library("left", "two", 2));
        Object script = plain.call("SCRIPT", "LOAD", "return 3");
        assertThat(start(lines.get(3)).ended(0)).contains("1 keys are equal", "switched to");
        mirror.ended(0);

        assertThat(target.keys.call("GET", "after")).isEqualTo("the drill");
        assertThat(target.keys.call("FCALL", "changed", 0)).isEqualTo(2L);
        assertThat(target.keys.call("FUNCTION", "LIST").toString()).doesNotContain("dropped");
        assertThat(target.keys.call("EVALSHA", script, 0)).isEqualTo(3L);
        assertThat(cluster.ctl("feed status")).doesNotContain(target.address());
        cluster.raftkv("compare", "--from", target.address()).succeeded();
        assertThat(start(lines.get(1) + " --replace").ended(2)).contains("its data are live");
        assertThat(start(lines.get(3)).ended(0)).contains("was switched at");

        assertThatThrownBy(() -> plain.call("SET", "after", "the switch")).hasMessageStartingWith("READONLY");
        cluster.ctl("writes resume");
        plain.call("SET", "after", "the switch");
        assertThat(start(lines.get(3)).ended(1)).contains("has accepted writes since");
        assertThat(target.keys.call("GET", "after")).isEqualTo("the drill");
    }

    private static Stream<String> commands(String heading, RedisServer target) {
        try {
            return Manual.blocks("operate/mirror.md", heading)
                    .get(0)
                    .lines()
                    .map(line -> line.replace("raftkv ", "").replace("10.0.0.9:6379", target.address()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void refusesTargetsThatItWouldDamage() throws Exception {
        RedisServer target = redis(Peer.REDIS_7);
        String to = " --to " + target.address();
        target.keys.call("SET", "foreign", "data");
        plain.call("SET", "own", "data");
        assertThat(start("mirror --plain" + to).ended(2)).contains("--replace");
        assertThat(start("mirror switch --plain" + to).ended(2)).contains("is no mirror");
        assertThat(start("mirror --plain" + to + "/2").ended(2)).contains("--database");
        assertThat(start("mirror --plain --to-tls-key key.pem" + to).ended(2)).contains("needs --to-tls-cert");
        assertThat(start("mirror --replace --to 127.0.0.1:"
                                + cluster.serverPorts().get(1))
                        .ended(2))
                .contains("belongs to this cluster");
        assertThat(target.keys.call("KEYS", "*")).isEqualTo(List.of("foreign"));

        start("mirror --database 0" + to + "/2").await(CAUGHT_UP).close();
        assertThat(contents(target.keys, 0, 2)).containsOnlyKeys("0 foreign", "2 own");
        assertThat(start("mirror" + to + "/2").ended(2))
                .contains("leaves out the keys of the databases 0", "is a mirror of database 0");

        Background older = start("mirror --plain --replace" + to).await(CAUGHT_UP);
        Background newer = start("mirror --plain" + to).await(CAUGHT_UP);
        assertThat(older.ended(1)).contains("a newer mirror");
        assertThat(contents(target.keys, 0, 2)).containsOnlyKeys("0 own");

        String marker = marker(target.keys);
        plain.call("SET", marker, "of a client");
        newer.await("stuck: the cluster has the key " + marker);
        plain.call("DEL", marker);
        plain.call("HSET", "hash", "field", "value");
        plain.call("HEXPIRE", "hash", 1_000, "FIELDS", 1, "field");
        plain.call("SET", "passes", 1);
        newer.await("HPEXPIREAT for the key 'hash'");
        awaitValue(target.keys, "passes", "1");
        assertThat(new Background(Map.of(), "mirror", "status", "--to", target.address()).ended(1))
                .contains("stuck: ", "HPEXPIREAT for the key 'hash'");
        assertThat(start("mirror switch --wait 300ms --plain" + to).ended(3)).contains("for the key 'hash'");
        plain.call("HPERSIST", "hash", "FIELDS", 1, "field");
        start("mirror switch --dry-run --plain" + to).ended(0);
        Keys.assertEqual(contents(target.keys, 0), plain.contents(0));
    }

    @Test
    @Tag("soak")
    void aSwitchThatFailsLetsTheWritesAndTheMirrorContinue() throws Exception {
        RedisServer target = redis(Peer.REDIS_7);
        String sides = " --plain --to " + target.address();
        plain.call("MSET", "a", 1, "b", 1);
        start("mirror" + sides).await(CAUGHT_UP).close();
        assertThat(start("mirror switch --wait 300ms" + sides).ended(3)).contains("check that raftkv mirror runs");

        Background mirror = start("mirror" + sides).await(CAUGHT_UP);
        Runnable slip = () -> {
            String owner = cluster.ctl("writes").replaceAll("(?s).* by |;.*", "");
            CompletableFuture<Object> write =
                    CompletableFuture.supplyAsync(() -> plain.call("SET", "a", 2), OwnThread::start);
            // Again and again, because the switch renews its pause.
            Processes.patiently().until(() -> across.call("RKV.WRITES", "RESUME", owner) != null && write.isDone());
        };
        assertThat(start("mirror switch" + sides, Map.of("comparing both sides", slip))
                        .ended(3))
                .contains("has changed during the pause");
        awaitValue(target.keys, "a", "2");

        Runnable interrupt = () -> Thread.currentThread().interrupt();
        start("mirror switch" + sides, Map.of("comparing both sides", interrupt))
                .ended(3);
        assertThat(target.keys.call("HGET", marker(target.keys), "phase")).isEqualTo("following");

        target.keys.call("DEL", "b");
        assertThat(start("mirror switch" + sides).ended(1)).contains("key 'b' of database 0 is missing in the target");
        target.keys.call("HDEL", marker(target.keys), "cursor");
        awaitValue(target.keys, "b", "1");
        start("mirror switch" + sides).ended(0);
        mirror.ended(0);
    }

    @Test
    @Tag("soak")
    void copiesAgainWhenTheFeedDoesNotSuffice() throws Exception {
        RedisServer target = redis(Peer.REDIS_7);
        String line = "mirror --plain --to " + target.address();
        plain.call("SET", "swapped", 1);
        Background mirror = start(line).await(CAUGHT_UP);
        plain.call("SWAPDB", 0, 1);
        mirror.await("SWAPDB");
        Processes.patiently()
                .untilAsserted(() -> assertThat(contents(target.keys, 0, 1)).containsOnlyKeys("1 swapped"));
        mirror.close();

        cluster.ctl("feed off");
        plain.call("FLUSHALL");
        plain.call("SET", "unrecorded", 1);
        cluster.ctl("feed on");
        start(line).await(CAUGHT_UP);
        assertThat(contents(target.keys, 0, 1)).containsOnlyKeys("0 unrecorded");
    }

    @Test
    @Tag("soak")
    void waitsForATargetThatRefusesWritesOrHasLostThem() throws Exception {
        RedisServer target = redis(Peer.REDIS_7);
        Background mirror = start("mirror --plain --to " + target.address()).await(CAUGHT_UP);
        target.keys.call("CONFIG", "SET", "maxmemory", 1);
        plain.call("SET", "a", 1);
        mirror.await("is full");
        target.keys.call("CONFIG", "SET", "maxmemory", 0);
        awaitValue(target.keys, "a", "1");

        target.keys.call("SAVE");
        plain.call("SET", "a", 2);
        awaitValue(target.keys, "a", "2");
        target.restart();
        awaitValue(target.keys, "a", "2");
        assertThat(mirror.output()).containsOnlyOnce("copied");

        Files.delete(target.folder.resolve("dump.rdb"));
        target.restart();
        awaitValue(target.keys, "a", "2");
    }

    @Test
    @Tag("soak")
    void aFullTargetShrinksAndThenGetsAllKeys() throws Exception {
        RedisServer target = redis(Peer.VALKEY_9, "--maxmemory", "3mb");
        String line = "mirror --plain --to " + target.address();
        Background mirror = start(line).await(CAUGHT_UP);
        for (int i = 0; i < 3_000; i++) { // More names than the lane holds.
            plain.send("SET", i + "x".repeat(200), "y".repeat(2_000));
        }
        plain.finish();
        mirror.await("stuck: ").await("is full").close();
        mirror = start(line).await("stuck: ");
        plain.call("FLUSHALL");
        plain.call("SET", "new", 1);
        mirror.await("nothing is stuck any more");
        start("mirror switch --dry-run --plain --to " + target.address()).ended(0);
        assertThat(contents(target.keys, 0)).containsOnlyKeys("0 new");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " --rename-command CONFIG HIDDEN"})
    @Tag("soak")
    void otherKeysPassWhatTheTargetCannotTake(String option) throws Exception {
        RedisServer target = redis(Peer.REDIS_8, (Object[])
                ("--client-query-buffer-limit 1mb --databases 4 --timeout 1" + option).split(" "));
        target.keys.call("FUNCTION", "LOAD", library("foreign", "taken", 1));
        plain.call("FUNCTION", "LOAD", library("refused", "taken", 1));
        plain.call("SET", "string", "x".repeat(1_500_000));
        plain.call("RPUSH", "list", "x".repeat(1_500_000));
        plain.call("SET", "far", 1);
        plain.call("MOVE", "far", 9);
        Background mirror = start("mirror --plain --to " + target.address()).await("copied");
        plain.call("SET", "last", 1);
        Processes.patiently().untilAsserted(() -> {
            try (Keys keys = new Keys(target.port)) {
                assertThat(contents(keys, 0)).containsOnlyKeys("0 string", "0 last");
            }
        });
        assertThat(new Background(Map.of(), "mirror", "status", "--to", target.address()).ended(1))
                .contains("the library refused", "the key 'list'", "client-query-buffer-limit", "'far' of database 9");
        assertThat(mirror.output()).doesNotContain(CAUGHT_UP).containsOnlyOnce("copied");
    }

    @Test
    @Tag("soak")
    void noSwitchSucceedsAfterThePromotionOfAnIncompleteTarget() throws Exception {
        RedisServer target = redis(Peer.REDIS_6);
        String sides = " --plain --to " + target.address();
        plain.call("FUNCTION", "LOAD", library("refused", "f", 1));
        Background mirror = start("mirror" + sides).await("copied").await("stuck");
        new Background(Map.of(), "mirror", "promote", "--to", target.address()).ended(0);
        mirror.ended(0);
        assertThat(start("mirror switch" + sides).ended(1)).contains("was promoted before it had everything");
        assertThat(plain.call("SET", "k", 1)).isEqualTo("OK");
    }

    @Test
    void aLateWriteOfAnEarlierMirrorChangesNothing() throws Exception {
        RedisServer target = redis(Peer.REDIS_6);
        SlowRoute route = open(new SlowRoute(target.port, "delayed"));
        plain.call("SELECT", 3);
        target.keys.call("SELECT", 3);
        Background older = start("mirror --plain --to " + route.address()).await(CAUGHT_UP);
        plain.call("SET", "a", "delayed");
        route.awaitDelay();
        older.close();

        plain.call("SET", "a", "new");
        start("mirror --plain --to " + target.address()).await(CAUGHT_UP);
        route.deliver();
        assertThat(target.keys.call("GET", "a")).isEqualTo("new");
        plain.call("SELECT", 0);
    }

    @Test
    @Tag("soak")
    void needsOnlyTheRightsThatTheManualNames() throws Exception {
        Path certs = folder.resolve("certs");
        Run.with("", "certs", certs.toString(), "--host", "127.0.0.1", "--client", "mirror")
                .succeeded();
        Path server = certs.resolve("server.pem");
        int port = FreePorts.next();
        RedisServer target = redis(
                Peer.REDIS_7,
                "--tls-port",
                port,
                "--tls-ca-cert-file",
                certs.resolve("ca.pem"),
                "--tls-cert-file",
                server,
                "--tls-key-file",
                server);
        Matcher rights = Pattern.compile("`(~\\* .*?)`")
                .matcher(Files.readString(Project.ROOT.resolve("docs/operate/mirror.md")));
        assertThat(rights.find()).isTrue();
        target.keys.call((Object[]) ("ACL SETUSER ann on >secret " + rights.group(1)).split(" "));
        plain.call("SET", "a", 1);
        plain.call("FUNCTION", "LOAD", library("library", 1));
        String sides = " --plain --to rediss://ann:secret@127.0.0.1:%d --to-tls-ca %s --to-tls-cert %s"
                .formatted(port, certs.resolve("ca.pem"), certs.resolve("client-mirror.pem"));

        assertThat(start("mirror" + sides.replace("secret", "wrong")).ended(1)).doesNotContain("ann:wrong");
        Background mirror = start("mirror" + sides).await(CAUGHT_UP);
        assertThat(cluster.ctl("feed status")).doesNotContain("secret");
        start("mirror switch" + sides).ended(0);
        assertThat(mirror.ended(0)).doesNotContain("secret", "warning");
        assertThat(target.keys.call("GET", "a")).isEqualTo("1");
    }

    @Test
    @Tag("soak")
    void feedsARedisCluster() throws Exception {
        List<RedisServer> nodes = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            int bus = FreePorts.next();
            RedisServer node = redis(Peer.REDIS_8, "--cluster-enabled", "yes", "--cluster-port", bus);
            node.keys.call("CLUSTER", "ADDSLOTSRANGE", i == 0 ? 0 : 5_000, i == 0 ? 4_999 : KeySlot.SLOTS - 1);
            nodes.forEach(other -> other.keys.call("CLUSTER", "MEET", "127.0.0.1", node.port, bus));
            nodes.add(node);
        }
        new RandomData(4, across, Set.of()).write("flushed", 2, 10);
        nodes.forEach(node -> Processes.patiently()
                .until(() -> node.keys.call("CLUSTER", "INFO").toString().contains("cluster_state:ok")));
        String to = " --to " + nodes.get(1).address();
        assertThat(start("mirror --plain" + to).ended(2)).contains("one database");
        start("mirror" + to).await(CAUGHT_UP);
        across.call("FLUSHDB");
        new RandomData(5, across, Set.of()).write("followed", 3, 600);
        start("mirror switch --dry-run" + to).ended(0);
        // The node without the marker loses its keys, and no write follows.
        nodes.get(nodes.get(0).keys.call("KEYS", "raftkv-mirror:*").equals(List.of()) ? 0 : 1)
                .restart();
        assertThat(start("mirror switch --no-compare" + to).ended(0)).contains("NOT compared");
        Map<String, String> found = contents(nodes.get(0).keys, 0);
        found.putAll(contents(nodes.get(1).keys, 0));
        Keys.assertEqual(found, across.contents(0));
    }

    @Test
    @Tag("soak")
    void feedsBothPortsOfASecondRaftKvAndFollowsItsSharing() throws Exception {
        Processes second = open(new Processes(folder, 1, 2, 2));
        int port = second.serverPorts().get(0);
        int spare = second.serverPorts().get(1);
        second.startCoordinators();
        second.startServers();
        second.awaitCoordinator();
        second.ctl("join 1 127.0.0.1:" + port);
        second.awaitShards();
        Keys secondPlain = open(new Keys(Processes.plainPort(port)));
        Keys secondCluster = open(new Keys(port));
        String databases = " --plain --to 127.0.0.1:" + Processes.plainPort(port);
        String keys = " --to 127.0.0.1:" + port;
        start("mirror" + databases).await(CAUGHT_UP);
        start("mirror" + keys).await(CAUGHT_UP);
        new RandomData(6, plain, Set.of(RandomData.Feature.values())).write("plain", 3, 600);
        writeLarge(plain, "plain", true);
        for (int i = 0; i < 30; i++) {
            plain.call("RPUSH", "parts without a deadline", "x".repeat(100_000));
        }
        new RandomData(7, across, Set.of(RandomData.Feature.values())).write("cluster", 3, 600);
        assertThat(start("mirror switch --partial" + databases).ended(0))
                .contains("leaves out the keys of the databases cluster");
        start("mirror switch --partial" + keys).ended(0);
        Keys.assertEqual(contents(secondPlain, 0), plain.contents(0));
        Keys.assertEqual(contents(secondCluster, 0), across.contents(0));

        // Sharing cannot be undone, so the second cluster is the source for it.
        RedisServer target = redis(Peer.REDIS_8);
        secondPlain.call("FLUSHALL");
        secondPlain.call("SET", "whole", 1);
        second.ctl("feed on");
        Background mirror =
                open(new Background(Map.of(), second.withCoordinators("mirror", "--plain", "--to", target.address())));
        mirror.await(CAUGHT_UP);
        second.ctl("database share 0");
        Processes.patiently()
                .until(() -> open(new Keys(Processes.plainPort(spare)))
                        .call("SET", "shared", 1)
                        .equals("OK"));
        second.raftkv("mirror", "switch", "--plain", "--to", target.address()).succeeded();
        assertThat(contents(target.keys, 0)).containsKeys("0 whole", "0 shared");
        Keys.assertEqual(contents(target.keys, 0), contents(secondPlain, 0));

        Keys atSpare = open(new Keys(Processes.plainPort(spare)));
        assertThatThrownBy(() -> atSpare.call("SET", "shared", 2), "a write at a server without a group")
                .hasMessageStartingWith("READONLY");
    }

    @Test
    @Tag("soak")
    void missesNothingWhileProcessesAreKilledAndAShardSplits() throws Exception {
        RedisServer target = redis(Peer.VALKEY_9);
        Path log = folder.resolve("mirror.log");
        String[] line = cluster.withCoordinators("mirror", "--to", target.address());
        Process first = Build.PRESENT.start(log, JavaOptions.ofThisTest(), line);
        open(first::destroyForcibly);
        int victim = cluster.leaders().get(0);
        Keys client = open(new Keys(
                cluster.serverPorts().get(victim == cluster.serverPorts().get(0) ? 1 : 0)));
        client.call("RKV.ACROSS");
        AtomicLong writes = new AtomicLong();
        AtomicBoolean stops = new AtomicBoolean();
        open(() -> stops.set(true));
        CompletableFuture<Void> application = CompletableFuture.runAsync(
                () -> {
                    while (!stops.get()) {
                        client.call("EVAL", WRITES, 1, "{" + writes.get() % 20 + "}", writes.incrementAndGet());
                    }
                },
                task -> new Thread(task).start());
        Runnable someWrites = () -> {
            long goal = writes.get() + 100;
            Processes.patiently().until(() -> writes.get() > goal || application.isDone());
        };

        Processes.patiently().until(() -> Files.readString(log).contains(CAUGHT_UP));
        first.destroyForcibly().waitFor();
        someWrites.run();
        Background mirror = open(new Background(Map.of(), line)).await(CAUGHT_UP);
        target.keys.call("SAVE");

        cluster.kill(victim);
        someWrites.run();
        target.restart();
        cluster.startAgain(victim);
        cluster.ctl("split 0", "wait");
        someWrites.run();
        stops.set(true);
        application.get();
        cluster.awaitAnswer(victim);
        disconnect();
        connect(); // The server may have been the victim.

        start("mirror switch --to " + target.address()).ended(0);
        assertThat(mirror.ended(0)).doesNotContain("copying");
        Processes.patiently().untilAsserted(() -> Keys.assertEqual(contents(target.keys, 0), across.contents(0)));
    }
}
