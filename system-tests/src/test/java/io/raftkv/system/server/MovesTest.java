package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.ShardMap;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import java.io.FilenameFilter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Moves shards with data between real servers with different engines, with a real coordinator. */
@Timeout(180)
@Tag("full")
class MovesTest {
    private static final int SHARDS = 4;
    private static final int KEYS = 60;

    private static final FilenameFilter IS_SHARD = (folder, name) -> name.matches("[0-9a-f]{16}");

    @TempDir
    Path root;

    private final RoutingClient clients = new RoutingClient();
    private TestCluster cluster;
    private CoordinatorClient control;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(root, 9)
                .startCoordinator(SHARDS)
                .set("ioThreads", 1)
                .set("heartbeatMs", 50);
        control = cluster.control();
    }

    @AfterEach
    void stop() {
        clients.close();
        cluster.close();
    }

    private void startServers(int... numbers) throws IOException {
        for (int number : numbers) {
            startServer(number, "server" + number);
        }
    }

    private void startServer(int number, String folder) throws IOException {
        cluster.start(
                number,
                cluster.config(number).toBuilder()
                        .set("data", root.resolve(folder))
                        .build());
    }

    private void stopServer(int number) {
        cluster.stop(number);
    }

    private void join(int gid, int... numbers) {
        List<String> group = Arrays.stream(numbers)
                .mapToObj(n -> cluster.address(n).toString())
                .toList();
        control.join(new TreeMap<>(Map.of(gid, group)));
    }

    /** Waits until each shard is on the servers of the map, and its leader is registered. */
    private void awaitInPlace() {
        await().atMost(Duration.ofSeconds(40))
                .ignoreException(java.util.NoSuchElementException.class)
                .untilAsserted(() -> {
                    ShardMap map = control.query();
                    List<String> slots = control.slots("kv");
                    Map<Integer, Placement> placements =
                            control.placements().stream().collect(Collectors.toMap(Placement::shard, p -> p));
                    Map<String, Long> ids = control.servers();
                    for (int shard = 0; shard < SHARDS; shard++) {
                        Set<Long> wanted =
                                map.serversOf(shard).stream().map(ids::get).collect(Collectors.toSet());
                        Placement placement = placements.get(shard);
                        Set<Long> actual = placement == null
                                ? control.genesis(shard).orElseThrow().voters().stream()
                                        .map(voter -> voter.server())
                                        .collect(Collectors.toSet())
                                : placement.voters().keySet();
                        assertThat(actual).as("servers of shard " + shard).isEqualTo(wanted);
                        assertThat(slots).hasSize(SHARDS);
                        assertThat(map.serversOf(shard)).contains(slots.get(shard));
                    }
                });
    }

    /** Returns the shards with a replica on a server. */
    private Set<Long> copies(int server) throws Exception {
        return clients.ask(cluster.address(server), "RKV.STATUS").asList().stream()
                .map(row -> row.asMap().get("shard").asLong())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private String moveText(int server, int shard) throws Exception {
        return clients.ask(cluster.address(server), "RKV.STATUS").asList().stream()
                .map(RespValue::asMap)
                .filter(row -> row.get("shard").asLong() == shard)
                .map(row -> row.get("move").asText())
                .findFirst()
                .orElse("");
    }

    private void write(int server) throws Exception {
        for (int i = 0; i < KEYS; i++) {
            assertThat(clients.call(cluster.address(server), "SET", "key" + i, "value" + i))
                    .isEqualTo(RespValue.ok());
        }
    }

    private void assertAllThere(int server) throws Exception {
        for (int i = 0; i < KEYS; i++) {
            assertThat(clients.call(cluster.address(server), "GET", "key" + i)).isEqualTo(RespValue.bulk("value" + i));
        }
    }

    @Test
    void shardsMoveToServersThatJoinAndAwayFromThoseThatLeave() throws Exception {
        startServers(0, 1, 2);
        join(1, 0, 1, 2);
        awaitInPlace();
        write(0);

        startServers(3, 4, 5);
        join(2, 3, 4, 5);
        awaitInPlace();
        assertAllThere(0);
        assertAllThere(4);

        control.leave(List.of(1));
        awaitInPlace();
        assertAllThere(0);
        await().untilAsserted(() -> {
            for (int server = 0; server < 3; server++) {
                assertThat(copies(server)).as("copies on server " + server).isEmpty();
                assertThat(root.resolve("server" + server)
                                .resolve("shards-on-disk")
                                .toFile()
                                .list(IS_SHARD))
                        .as("files on server " + server)
                        .isNullOrEmpty();
            }
        });
        // Back to servers whose earlier replicas were deleted.
        join(1, 0, 1, 2);
        control.leave(List.of(2));
        awaitInPlace();
        assertAllThere(1);
        for (int server : new int[] {0, 1, 2}) {
            stopServer(server);
        }
        startServers(0, 1, 2);
        assertAllThere(0);
        assertAllThere(2);
    }

    /** The log of the server has dropped its replicas. Their snapshots remain, and so do the placements that name the server. */
    @Test
    void aServerStartsAfterAKillDuringTheDeletionOfItsReplicas() throws Exception {
        startServers(0, 2);
        join(1, 0);
        awaitInPlace();
        write(0);
        join(2, 2);
        control.leave(List.of(1));
        awaitInPlace();
        assertThat(clients.ask(cluster.address(2), "BGSAVE").isError()).isFalse();
        Path folder = root.resolve("server2");
        await().ignoreException(UncheckedIOException.class)
                .until(() -> snapshots(folder).stream()
                                .map(Path::getParent)
                                .distinct()
                                .count()
                        == SHARDS);
        long id = cluster.server(2).id();
        await().untilAsserted(() -> assertThat(
                        cluster.server(2).table().state().placements().values())
                .hasSize(SHARDS)
                .allMatch(placement -> placement.voters().containsKey(id)));
        stopServer(2);
        Map<Path, byte[]> remains = new TreeMap<>();
        remains.put(folder.resolve("cluster"), Files.readAllBytes(folder.resolve("cluster")));
        for (Path snapshot : snapshots(folder)) {
            remains.put(snapshot, Files.readAllBytes(snapshot));
        }
        startServers(2);
        join(1, 0);
        control.leave(List.of(2));
        awaitInPlace();
        await().ignoreException(UncheckedIOException.class)
                .until(() -> snapshots(folder).isEmpty());
        stopServer(2);
        for (Map.Entry<Path, byte[]> file : remains.entrySet()) {
            Files.write(file.getKey(), file.getValue());
        }

        startServers(2);

        assertThat(copies(2)).isEmpty();
        assertThat(snapshots(folder)).isEmpty();
        assertAllThere(0);
    }

    private static List<Path> snapshots(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.toString().endsWith(".snap")).toList();
        }
    }

    /** The client counts at one server, while its shard moves from this server to others. */
    @Test
    void aClientWithoutClusterSupportSeesNoMove() throws Exception {
        startServers(0, 1, 2, 3, 4, 5);
        join(1, 0, 1, 2);
        awaitInPlace();
        AtomicBoolean hasMoved = new AtomicBoolean();
        CompletableFuture<Long> counted = CompletableFuture.supplyAsync(
                () -> {
                    long count = 0;
                    try {
                        while (!hasMoved.get() || count < 100) {
                            count++;
                            assertThat(clients.ask(cluster.plain(0), "INCR", "counter"))
                                    .isEqualTo(RespValue.integer(count));
                            assertThat(clients.ask(cluster.plain(0), "GET", "counter"))
                                    .isEqualTo(RespValue.bulk(Long.toString(count)));
                        }
                        return count;
                    } catch (Exception e) {
                        throw new IllegalStateException("after " + count, e);
                    }
                },
                OwnThread::start);
        join(2, 3, 4, 5);
        control.leave(List.of(1));
        awaitInPlace();
        hasMoved.set(true);
        long count = Patience.get(counted);
        assertThat(clients.ask(cluster.plain(4), "GET", "counter")).isEqualTo(RespValue.bulk(Long.toString(count)));
    }

    @Test
    @Tag("soak")
    void aServerThatWasDownFindsOutThatItsShardsMovedAway() throws Exception {
        startServers(0, 1, 2, 3, 4, 5);
        join(1, 0, 1, 2);
        awaitInPlace();
        write(0);
        stopServer(2);
        join(2, 3, 4, 5);
        control.leave(List.of(1));
        awaitInPlace();
        // All members that the replica knows are gone.
        stopServer(0);
        stopServer(1);

        startServers(2);
        await().untilAsserted(() -> assertThat(copies(2)).isEmpty());
        assertAllThere(2);
    }

    /** Any client of a coordinator can send PLACED. */
    @Test
    void noReplicaIsDeletedBecauseAClientReportedAPlacement() throws Exception {
        startServers(0, 1, 2);
        join(1, 0, 1, 2);
        awaitInPlace();
        write(0);

        Map<String, Long> ids = control.servers();
        SortedMap<Long, Long> all = new TreeMap<>();
        ids.values().forEach(id -> all.put(id, 1L));
        SortedMap<Long, Long> voters = new TreeMap<>(Map.of(all.firstKey(), 1L));
        for (int shard = 0; shard < SHARDS; shard++) {
            long generation = control.genesis(shard).orElseThrow().generation();
            control.place(new Placement(shard, generation, 1L << 40, 1, voters, all));
            control.setSlot("kv", shard, "nowhere", true);
        }
        startServers(3); // All servers then read from the coordinator, and their leaders register again.
        await().untilAsserted(() -> assertThat(control.slots("kv")).doesNotContain("nowhere"));
        assertThat(copies(0)).hasSize(SHARDS);
        assertThat(copies(1)).hasSize(SHARDS);
        assertThat(copies(2)).hasSize(SHARDS);
        assertAllThere(1);
    }

    @Test
    @Tag("soak")
    void aMoveToServersThatAreDownWaitsSaysSoAndCanBeTakenBack() throws Exception {
        startServers(0, 1, 2, 3);
        join(1, 0, 1, 2);
        awaitInPlace();
        write(0);
        join(2, 3, 4, 5);
        await().untilAsserted(() -> assertThat(IntStream.range(0, SHARDS)
                        .mapToObj(this::moveTextOfLeader)
                        .toList())
                .contains("waiting for " + cluster.address(4) + ", " + cluster.address(5) + ", not started yet"));
        assertAllThere(1);
        startServers(4, 5);
        awaitInPlace();

        stopServer(5);
        control.move(0, 2);
        control.move(1, 2);
        awaitInPlaceOn(2, 3, 4, 5);
        control.move(0, 1);
        control.move(1, 1);
        awaitInPlace();
        assertAllThere(0);
    }

    /** A move waits until all new servers are up, because all of them must receive the data first. */
    private void awaitInPlaceOn(int... server) {
        await().untilAsserted(() -> assertThat(IntStream.range(0, SHARDS)
                        .mapToObj(this::moveTextOfLeader)
                        .anyMatch(text -> text.contains("has nothing yet")))
                .isTrue());
    }

    private String moveTextOfLeader(int shard) {
        try {
            HostPort leader = HostPort.parse(control.slots("kv").get(shard));
            return moveText(cluster.addresses().indexOf(leader), shard);
        } catch (Exception e) {
            return "no answer: " + e.getMessage();
        }
    }

    /** Otherwise the coordinator has no address of the server, and its shards wait for it forever. */
    @Test
    @Tag("soak")
    void aServerThatIsReplacedWhileItRunsAnnouncesItselfAgain() throws Exception {
        startServers(0, 1, 2);
        join(1, 0, 1, 2);
        awaitInPlace();
        Map<String, Long> before = control.servers();
        control.replaceServer(cluster.address(1));
        await().untilAsserted(() -> assertThat(control.servers()).isEqualTo(before));
        awaitInPlace();
    }

    @Test
    void aServerWithAnEmptyDiskReceivesItsDataAfterReplace() throws Exception {
        startServers(0, 1, 2);
        join(1, 0, 1, 2);
        awaitInPlace();
        write(0);
        stopServer(1);
        startServer(1, "emptied");
        Throwable refused = Patience.get(cluster.server(1).failure());
        assertThat(refused).hasMessageContaining("raftkv ctl replace " + cluster.address(1));
        stopServer(1);

        control.replaceServer(cluster.address(1));
        startServer(1, "emptied");
        awaitInPlace();
        assertThat(copies(1)).hasSize(SHARDS);
        stopServer(0);
        assertAllThere(2);
        assertAllThere(1);
    }
}
