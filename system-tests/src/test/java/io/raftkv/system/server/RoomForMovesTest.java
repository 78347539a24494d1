package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.HostPort;
import io.raftkv.config.StorageEngine;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Moves shards between two groups of one server each, which have little memory. Group 1 begins with the shards 0 and 2. */
@Timeout(180)
@Tag("full")
class RoomForMovesTest {
    private static final int MAX_BYTES = 8 << 20;
    private static final String VALUE = "x".repeat(20_000);

    /** A hash tag of each shard. */
    private static final List<String> TAGS = List.of("{b}", "{c}", "{d}", "{a}");

    @TempDir
    Path root;

    private final RoutingClient clients = new RoutingClient();
    private TestCluster cluster;
    private CoordinatorClient control;

    @BeforeEach
    void start() throws IOException {
        cluster = new TestCluster(root, 2)
                .startCoordinator(TAGS.size())
                .set("engine", StorageEngine.MEMORY)
                .set("ioThreads", 1)
                .startAll()
                .joinInGroupsOf(1);
        control = cluster.control();
        await().ignoreExceptions()
                .until(() -> shardsOn(1).size() == 2 && shardsOn(2).size() == 2);
    }

    @AfterEach
    void stop() {
        clients.close();
        cluster.close();
    }

    private HostPort server(int gid) {
        return cluster.address(gid - 1);
    }

    private void configure(String name, Object value) throws Exception {
        assertThat(clients.ask(server(1), "CONFIG", "SET", name, value.toString()))
                .isEqualTo(RespValue.ok());
    }

    private List<Long> shardsOn(int gid) throws Exception {
        return clients.ask(server(gid), "RKV.STATUS").asList().stream()
                .map(row -> row.asMap().get("shard").asLong())
                .toList();
    }

    /** Writes to the group with which the shard began. */
    private void write(int shard, int keys) throws Exception {
        HostPort server = server(1 + shard % 2);
        assertThat(clients.call(server, "EXISTS", TAGS.get(shard)).isError()).isFalse();
        for (int from = 0; from < keys; from += 20) {
            List<CompletableFuture<RespValue>> replies = new ArrayList<>();
            for (int i = from; i < Math.min(keys, from + 20); i++) {
                replies.add(clients.client(server).send("SET", TAGS.get(shard) + i, VALUE));
            }
            assertThat(replies).map(CompletableFuture::join).containsOnly(RespValue.ok());
        }
    }

    private long count(int shard, int keys) throws Exception {
        List<String> command = new ArrayList<>(List.of("EXISTS"));
        IntStream.range(0, keys).forEach(i -> command.add(TAGS.get(shard) + i));
        return clients.call(server(1), command.toArray(String[]::new)).asLong();
    }

    private String moveOf(int gid, int shard) throws Exception {
        return clients.ask(server(gid), "RKV.STATUS").asList().stream()
                .map(RespValue::asMap)
                .filter(row -> row.get("shard").asLong() == shard)
                .map(row -> row.get("move").asText())
                .findAny()
                .orElse("");
    }

    @Test
    void aLeaveThatDoesNotFitIsRefused() throws Exception {
        configure("maxmemory", MAX_BYTES);
        for (int shard = 0; shard < TAGS.size(); shard++) {
            write(shard, 130);
        }
        await().until(() -> control.plan().groups().stream().allMatch(group -> group.bytes() > 260L * VALUE.length()));

        assertThatThrownBy(() -> control.leave(List.of(2)))
                .hasMessageMatching(
                        "REFUSED " + server(1) + " would receive 5.\\d MiB .*, and has 2.\\d MiB of memory .*-Xmx.*");
        assertThat(control.query().groups()).containsOnlyKeys(1, 2);
    }

    @Test
    void manySmallKeysOfACacheDoNotHideTheKeysThatMustStay() throws Exception {
        configure("maxmemory", MAX_BYTES);
        configure("maxmemory-policy", "volatile-lru");
        write(0, 260);
        write(1, 260);
        String script = "for i = 1, 5000 do redis.call('SET', KEYS[1] .. 'page' .. i, 'x', 'EX', 5000) end";
        assertThat(clients.call(server(2), "EVAL", script, "1", TAGS.get(1)).isError())
                .isFalse();
        await().until(() -> control.plan().groups().stream().allMatch(group -> group.bytes() > 260L * VALUE.length()));

        assertThatThrownBy(() -> control.leave(List.of(2))).hasMessageContaining("that may not be evicted");
    }

    @Test
    void aMoveThatFitsNoMoreWaitsUntilThereIsRoom() throws Exception {
        configure("maxmemory", MAX_BYTES);
        write(0, 260);
        // The target group names a server that never starts, so the shard stays while it grows.
        HostPort absent = TestCluster.freeAddress();
        control.join(new TreeMap<>(Map.of(1, List.of(server(1).toString(), absent.toString()))));
        control.move(1, 1);
        write(1, 260);
        control.join(new TreeMap<>(Map.of(1, List.of(server(1).toString()))));

        await().untilAsserted(() -> assertThat(moveOf(2, 1))
                .matches("waiting for room: the shard needs 5.\\d MiB of memory, and " + server(1)
                        + " has 2.\\d MiB; .*"));
        configure("maxmemory", 2 * MAX_BYTES);
        await().until(() -> !shardsOn(2).contains(1L));
        assertThat(count(1, 260)).isEqualTo(260);
    }

    @Test
    @Tag("soak")
    void twoFullCachesBecomeOneThatHasKeysOfBoth() throws Exception {
        configure("maxmemory", MAX_BYTES);
        configure("maxmemory-policy", "allkeys-lru");
        // Each of the two shards is nearly as large as a server.
        write(0, 500);
        write(1, 500);

        control.leave(List.of(2));

        await().until(() -> shardsOn(2).isEmpty());
        List<Long> left = List.of(count(0, 500), count(1, 500));
        // A fair share is 180 keys. In so small a cache, whole slabs and the timing of single entries shift it.
        assertThat(left).allSatisfy(keys -> assertThat(keys).isGreaterThan(40));
        assertThat((left.get(0) + left.get(1)) * VALUE.length()).isLessThan(MAX_BYTES);
    }

    @Test
    @Tag("soak")
    void twoGroupsExchangeShardsThatDoNotFitBesideEachOther() throws Exception {
        configure("maxmemory", 2 * MAX_BYTES);
        HostPort absent = TestCluster.freeAddress();
        List<String> first = List.of(server(1).toString());
        List<String> second = List.of(server(2).toString());
        control.join(new TreeMap<>(Map.of(
                1, List.of(first.get(0), absent.toString()),
                2, List.of(second.get(0), TestCluster.freeAddress().toString()))));
        control.move(0, 2);
        control.move(1, 1);
        write(0, 260);
        write(1, 260);
        configure("maxmemory", MAX_BYTES);

        control.join(new TreeMap<>(Map.of(1, first, 2, second)));

        await().until(() -> !shardsOn(1).contains(0L) && !shardsOn(2).contains(1L));
        assertThat(List.of(count(0, 260), count(1, 260))).containsOnly(260L);
    }
}
