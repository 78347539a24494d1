package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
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
import org.junit.jupiter.params.provider.ValueSource;

/** Random states pass through backup and restore, and export and import, between both engines. {@code -Dtransfer.size} is the largest value. */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@Tag("full")
class RoundTripIT {
    private static final int SIZE = Integer.getInteger("transfer.size", 40_000);
    /** With a million elements, the highest number that Redis allows. */
    private static final long BITS = Math.min(1L << 32, 4_300L * SIZE);

    private static final long SEED = Long.getLong("transfer.seed", 1);
    private static final String LIBRARY = "#!lua name=l\nredis.register_function('f', function() return 7 end)";

    @TempDir
    static Path folder;

    private static Site memory;
    private static Site disk;

    /** One server with a heap of 256 MB, or more for larger values. */
    private record Site(Processes cluster, Keys keys, Keys databases, Keys coordinator) {
        static Site start(String engine, int shards) throws IOException {
            Processes cluster = new Processes(
                    Files.createDirectory(folder.resolve(engine)),
                    1,
                    1,
                    shards,
                    "-Xmx" + (256 + SIZE / 100_000 * 400) + "m");
            cluster.setEngine(engine);
            cluster.usePeerKey();
            int port = cluster.startAll().serverPorts().get(0);
            return new Site(
                    cluster,
                    new Keys(port),
                    new Keys(Processes.plainPort(port)),
                    new Keys(cluster.coordinatorPorts().get(0)));
        }

        List<Map<String, String>> contents() {
            return List.of(keys.contents(0), databases.contents(0, 15));
        }

        void assertHas(List<Map<String, String>> expected) {
            Keys.assertEqual(keys.contents(0), expected.get(0));
            Keys.assertEqual(databases.contents(0, 15), expected.get(1));
        }

        void clear() {
            keys.call("FLUSHALL");
            keys.call("FUNCTION", "FLUSH");
            databases.call("FLUSHALL");
        }

        void stop() {
            Stream.of(keys, databases, coordinator).forEach(Keys::close);
            cluster.close();
        }
    }

    @BeforeAll
    static void start() throws IOException {
        memory = Site.start("memory", 3);
        disk = Site.start("rocksdb", 2);
    }

    @AfterAll
    static void stop() {
        Stream.of(memory, disk).filter(Objects::nonNull).forEach(Site::stop);
    }

    @BeforeEach
    void clear() {
        memory.clear();
        disk.clear();
    }

    private static List<Map<String, String>> fill(Site site, long seed) {
        Set<RandomData.Feature> all = Set.of(RandomData.Feature.values());
        new RandomData(seed, site.keys, all).write("k", 8, seed % 2 == 0 ? SIZE : 300);
        site.databases.call("SELECT", 15);
        new RandomData(seed + 1, site.databases, all).write("p", 8, seed % 2 == 0 ? 300 : SIZE);
        site.databases.call("SELECT", 0);
        site.databases.call("SET", "", "the empty key");
        site.keys.call("FUNCTION", "LOAD", LIBRARY);
        return site.contents();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachStateComesBackUnchanged(boolean beginsOnDisk, @TempDir Path files) throws Exception {
        Site from = beginsOnDisk ? disk : memory;
        Site to = beginsOnDisk ? memory : disk;
        List<Map<String, String>> expected = fill(from, 2 * SEED + (beginsOnDisk ? 1 : 0));
        Object times = consumerTimes(from);

        from.cluster.raftkv("backup", "--keys-only", files.resolve("backup")).succeeded();
        assertThat(Run.with("", "backup", "verify", files.resolve("backup").toString())
                        .succeeded())
                .startsWith("sound: 113 keys");
        assertThat(to.cluster.raftkv("restore", files.resolve("backup")).succeeded())
                .contains("cluster keys: imported 56 keys; compared, no difference");
        to.assertHas(expected);
        assertThat(consumerTimes(to)).isEqualTo(times);
        assertThat(to.keys.call("FCALL", "f", 0)).isEqualTo(7L);

        Path plain = Files.createDirectory(files.resolve("redis")).resolve("dump.rdb");
        to.cluster.raftkv("export", files.resolve("keys.rdb")).succeeded();
        to.cluster.raftkv("export", "--plain", plain).succeeded();
        from.clear();
        from.cluster.raftkv("import", files.resolve("keys.rdb")).succeeded();
        from.cluster.raftkv("import", "--plain", plain).succeeded();
        from.assertHas(expected);
        try (RedisServer redis = new RedisServer(Peer.REDIS_8, plain.getParent())) {
            Keys.assertEqual(redis.keys.contents(0, 15), expected.get(1));
        }
    }

    /** Returns all that XINFO says about some streams: also counters, producers, and the times of consumers. */
    private static Object consumerTimes(Site site) {
        return Stream.of(1, 2, 4, 5, 7)
                .map(i -> site.keys.call("XINFO", "STREAM", "k6:" + i, "FULL"))
                .toList();
    }

    @Test
    @Tag("soak")
    void aLongStringStaysSparse(@TempDir Path files) throws Exception {
        memory.keys.call("SETBIT", "bits", BITS - 1, 1);
        memory.keys.call("SETBIT", "bits", BITS / 3, 1);
        memory.cluster.raftkv("backup", "--keys-only", files).succeeded();
        disk.cluster.raftkv("restore", files).succeeded();

        assertThat(disk.keys.call("STRLEN", "bits")).isEqualTo(BITS / 8);
        assertThat(disk.keys.call("BITCOUNT", "bits")).isEqualTo(2L);
        assertThat(disk.keys.call("BITPOS", "bits", 1)).isEqualTo(BITS / 3);

        try (Stream<Path> all = Files.list(files)) {
            assertThat(all.mapToLong(file -> file.toFile().length()).sum()).isLessThan(BITS / 8 / 50);
        }
    }

    @Test
    @Tag("soak")
    void anElementOfTheHighestLengthComesBack(@TempDir Path files) {
        byte[] longest = new byte
                [Integer.parseInt(((List<?>) memory.keys.call("CONFIG", "GET", "proto-max-bulk-len"))
                        .get(1)
                        .toString())];
        new Random(SEED).nextBytes(longest);
        memory.keys.call("RPUSH", "list", "x".repeat(200_000));
        memory.keys.call("RPUSH", "list", longest);
        memory.cluster.raftkv("backup", "--keys-only", files).succeeded();
        disk.cluster.raftkv("restore", files).succeeded();

        assertThat((byte[]) disk.keys.raw("LINDEX", "list", 1)).isEqualTo(longest);
    }

    @Test
    void usersSettingsAndServicesComeBack(@TempDir Path files) {
        byte[] text = {0, -1, '"', '\n'};
        memory.keys.call("ACL", "SETUSER", "app", "on", ">secret", "~app:*", "+@read", "(~jobs +lpush)");
        memory.keys.call("CONFIG", "SET", "slowlog-max-len", 77);
        memory.coordinator.call("SETSLOT", "web", 0, text, "FENCE", 3, 9);
        memory.coordinator.call("SETSLOT", "web", 5, "five");
        Object session = ((List<?>) memory.coordinator.call("SESSION.OPEN", "web", 60_000)).get(0);
        memory.coordinator.call("ELECT", session, 41);
        memory.coordinator.call("SLOT.PUT", "web", 2, "of a member", "OWNER", session);
        long version = (Long) ((List<?>) memory.coordinator.call("SLOT.GET", "web", 5)).get(2);

        assertThat(memory.cluster.raftkv("backup", files).succeeded())
                .endsWith("and 1 users, 1 settings, 2 slots of 1 services\n");
        disk.cluster.raftkv("restore", files).succeeded();

        assertThat(disk.coordinator.call("ACL", "LIST")).isEqualTo(memory.coordinator.call("ACL", "LIST"));
        assertThat(disk.databases.call("CONFIG", "GET", "slowlog-max-len")).isEqualTo(List.of("slowlog-max-len", "77"));
        assertThat(disk.coordinator.call("SLOTS", "web"))
                .isEqualTo(Arrays.asList("\0\u00ff\"\n", null, null, null, null, "five"));
        assertThat((Long) ((List<?>) disk.coordinator.call("SLOT.GET", "web", 5)).get(2))
                .isGreaterThan(version);
        assertThatThrownBy(() -> disk.coordinator.call("SETSLOT", "web", 0, "late", "FENCE", 3, 8))
                .hasMessageStartingWith("FENCED");
        Object claimant = ((List<?>) disk.coordinator.call("SESSION.OPEN", "web", 60_000)).get(0);
        assertThat(disk.coordinator.call("ELECT", claimant, 41)).isEqualTo(List.of(0L, 41L, 0L));
        assertThat(memory.coordinator.call("COORD.METRICS").toString())
                .containsPattern("\nraftkv_last_backup_timestamp_seconds 1\\.\\d+E9");

        disk.coordinator.call("SETSLOT", "web", 5, "newer");
        disk.coordinator.call("SETSLOT", "web", 0, "newer", "FENCE", 4, 1);
        disk.coordinator.call("ELECT", claimant, 50);
        assertThat(disk.cluster.raftkv("restore", files).succeeded()).contains("kept 2 that differ");
        disk.cluster.raftkv("restore", "--replace", files).succeeded();
        assertThat(disk.coordinator.call("SLOTS", "web"))
                .isEqualTo(Arrays.asList("\0\u00ff\"\n", null, null, null, null, "five"));
        assertThatThrownBy(() -> disk.coordinator.call("SETSLOT", "web", 0, "late", "FENCE", 3, 9))
                .hasMessageStartingWith("FENCED");
        assertThat(disk.coordinator.call("ELECT", claimant, 50)).isEqualTo(List.of(0L, 50L, claimant));

        // Database 0 is safe on both sides, and would not be with a mix of their policies.
        memory.keys.call(
                "CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory-policy-overrides", "0=noeviction");
        disk.keys.call("CONFIG", "SET", "maxmemory-policy-overrides", "1=allkeys-lru");
        memory.cluster.raftkv("backup", files.resolve("second")).succeeded();
        disk.cluster.raftkv("restore", files.resolve("second")).succeeded();
        assertThat(disk.keys.call("CONFIG", "GET", "maxmemory-policy"))
                .isEqualTo(List.of("maxmemory-policy", "noeviction"));
    }

    @Test
    @Tag("soak")
    void aSeriesKeepsItsLastBackupWithUsers(@TempDir Path files) {
        disk.cluster.raftkv("backup", "--keep", 1, files).succeeded();
        disk.cluster.raftkv("backup", "--keep", 1, "--keys-only", files).succeeded();
        assertThat(files.toFile().list()).hasSize(2);
    }

    @Test
    void aDamagedBackupChangesNothing(@TempDir Path files) throws Exception {
        memory.keys.call("SET", "key", "value");
        memory.databases.call("SET", "key", "value");
        memory.cluster.raftkv("backup", "--keys-only", files).succeeded();
        byte[] content = Files.readAllBytes(files.resolve("keys-2.rdb"));
        content[content.length / 2]++;
        Files.write(files.resolve("keys-2.rdb"), content);

        assertThat(disk.cluster.raftkv("restore", files).failed(1))
                .contains("keys-2.rdb has changed since the backup; its checksum is wrong");
        assertThat(Run.with("", "backup", "verify", files.toString()).failed(1)).contains("keys-2.rdb has changed");
        assertThat(disk.contents()).allMatch(Map::isEmpty);
    }

    @Test
    @Tag("soak")
    void aSeriesKeepsTheNewestBackupsOfItsOwnCluster(@TempDir Path files) throws Exception {
        for (int i = 0; i < 3; i++) {
            memory.keys.call("SET", "number", i);
            memory.cluster.raftkv("backup", "--keys-only", "--keep", 2, files).succeeded();
        }
        assertThat(files.toFile().list()).hasSize(2);
        disk.cluster.raftkv("restore", files).succeeded();
        assertThat(disk.keys.call("GET", "number")).isEqualTo("2");

        disk.cluster.raftkv("backup", "--keys-only", "--keep", 1, files).succeeded();
        assertThat(files.toFile().list()).hasSize(3);
        assertThat(disk.cluster.raftkv("restore", files).failed(2)).contains("has backups of several clusters");
    }

    @Test
    @Tag("soak")
    void wrongDatesAndDamagedBackupsStopNoNewOne(@TempDir Path files) throws Exception {
        memory.cluster
                .raftkv("backup", "--keys-only", files.resolve("2999-03-01T00-00-00Z"))
                .succeeded();
        Path damaged = Files.createDirectory(files.resolve("2001-01-01T00-00-00Z"));
        Files.writeString(damaged.resolve("backup.json"), "");
        memory.keys.call("SET", "key", "new");

        Run made = memory.cluster.raftkv("backup", "--keys-only", "--keep", 1, files);
        made.succeeded();
        assertThat(made.err()).contains("dated in the future", damaged.resolve("backup.json") + " is damaged");
        disk.cluster.raftkv("restore", files).succeeded();
        assertThat(disk.keys.call("GET", "key")).isEqualTo("new");

        Files.move(damaged, files.resolve("3000-01-01T00-00-00Z"));
        assertThat(disk.cluster.raftkv("restore", files).failed(1)).contains("the newest backup", "name it");
    }
}
