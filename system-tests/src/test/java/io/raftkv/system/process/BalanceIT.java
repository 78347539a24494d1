package io.raftkv.system.process;

import static io.raftkv.system.harness.Processes.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.HostPort;
import io.raftkv.kvclient.KvClient;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.Plan;
import io.raftkv.system.harness.Processes;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.time.Duration;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster of one shard grows under load, more groups join, and servers are killed. It splits and moves its shards by itself.
 * With {@code -Dbalance.large=true} it grows to 2 GB in three groups, which needs 20 GB of memory.
 */
@Timeout(3_600)
@Tag("full")
@Tag("soak")
class BalanceIT {
    private static final int VALUE_BYTES = 10_000;
    private static final int IN_FLIGHT = 100;

    /** @param added the number of servers in each later group */
    private record Size(int groups, int added, int keys, String heap, String shardSize) {}

    private static final Size SIZE = Boolean.getBoolean("balance.large")
            ? new Size(3, 3, 200_000, "-Xmx2g", "256mb")
            : new Size(2, 1, 7_000, "-Xmx192m", "50mb");

    @TempDir
    Path folder;

    private Processes cluster;
    private CoordinatorClient coordinator;
    private long lastStruck;
    private int strikes;

    @Test
    void growsAndBalancesItselfWithoutLosingAWrite() throws Exception {
        try (Processes processes = new Processes(folder, 1, 3 + SIZE.added() * (SIZE.groups() - 1), 1, SIZE.heap())) {
            cluster = processes;
            cluster.setEngine("memory"); // Its capacity does not depend on the machine.
            cluster.startCoordinators();
            cluster.startServers();
            cluster.awaitCoordinator();
            System.out.println("coordinator: " + cluster.coordinators());
            cluster.ctl(
                    "join 1 " + servers(1),
                    "wait --for 120s",
                    "plan balance on",
                    "plan shard-size " + SIZE.shardSize());
            ClientConfig config = ClientConfig.of(cluster.coordinators()).withRequestTimeoutMs(60_000);
            try (CoordinatorClient control = CoordinatorClient.open(config);
                    KvClient client = KvClient.connect(config);
                    CountingLoad load = new CountingLoad(cluster.coordinators());
                    RedisLoad redis = new RedisLoad(cluster.serverPorts().subList(0, 3))) {
                coordinator = control;
                grow(client, load);
                patiently().atMost(Duration.ofMinutes(20)).until(() -> {
                    strikeDuringMigration(load);
                    return isAtRest(coordinator.plan());
                });
                long version = coordinator.query().version();
                load.await(SIZE.keys() / 20);
                load.stopAndCheck();
                redis.stopAndCheck(client);
                System.out.println(
                        redis + "\n" + cluster.ctl("plan", "slots --ranges") + strikes + " servers were killed");

                assertThat(load.failures()).isEmpty();
                assertThat(coordinator.query().version())
                        .as("the cluster rests")
                        .isEqualTo(version);
                assertThat(coordinator.plan().done())
                        .anyMatch(done -> done.action().startsWith("split"))
                        .anyMatch(done -> done.action().startsWith("move"));
                assertAllThere(client);
            }
        }
    }

    private String servers(int group) {
        int end = 3 + SIZE.added() * (group - 1);
        return Processes.addresses(cluster.serverPorts().subList(group == 1 ? 0 : end - SIZE.added(), end));
    }

    private void grow(KvClient client, CountingLoad load) throws Exception {
        for (int from = 0; from < SIZE.keys(); from += IN_FLIGHT) {
            for (int group = 2; from == SIZE.keys() / 10 && group <= SIZE.groups(); group++) {
                cluster.ctl("join " + group + " " + servers(group));
            }
            // The writer is quicker than the moves, and must not fill a group.
            patiently().atMost(Duration.ofMinutes(10)).pollDelay(Duration.ZERO).until(() -> {
                strikeDuringMigration(load);
                return coordinator.plan().groups().stream().allMatch(BalanceIT::hasRoom);
            });
            Patience.get(CompletableFuture.allOf(IntStream.range(from, from + IN_FLIGHT)
                    .mapToObj(i -> client.async().put("key" + i, valueOf(i)))
                    .toArray(CompletableFuture[]::new)));
        }
    }

    /** The plan counts a shard at its target as soon as it begins to move. Its source has it until the end. */
    private static boolean hasRoom(Plan.Group group) {
        return group.spacePercent() < (group.waitsFor().equals("the end of a move") ? 55 : 70);
    }

    private static String valueOf(int key) {
        return "%010d".formatted(key).repeat(VALUE_BYTES / 10);
    }

    /** Kills the leader of every second migration. */
    private void strikeDuringMigration(CountingLoad load) throws Exception {
        for (Migration migration : coordinator.query().layout().migrations()) {
            if (migration.id() > lastStruck && migration.target() % 2 == 1) {
                lastStruck = migration.id();
                int port = HostPort.parse(coordinator.slots("kv").get(migration.source()))
                        .port();
                load.await(100, 3_000);
                cluster.kill(port);
                strikes++;
                load.await(50, 3_000);
                cluster.startAgain(port);
                cluster.awaitAnswer(port);
            }
        }
    }

    private static boolean isAtRest(Plan plan) {
        IntSummaryStatistics space =
                plan.groups().stream().mapToInt(Plan.Group::spacePercent).summaryStatistics();
        return plan.steps().isEmpty()
                && plan.groups().stream().allMatch(group -> group.waitsFor().isEmpty())
                && plan.groups().stream().mapToLong(Plan.Group::bytes).sum() >= (long) SIZE.keys() * VALUE_BYTES
                && (space.getMax() <= 50 || space.getMax() - space.getMin() <= 20);
    }

    private static void assertAllThere(KvClient client) throws Exception {
        for (int from = 0; from < SIZE.keys(); from += IN_FLIGHT) {
            List<CompletableFuture<String>> reads = IntStream.range(from, from + IN_FLIGHT)
                    .mapToObj(i -> client.async().get("key" + i))
                    .toList();
            for (int i = 0; i < reads.size(); i++) {
                assertThat(valueOf(from + i).equals(Patience.get(reads.get(i))))
                        .as("key%d is whole", from + i)
                        .isTrue();
            }
        }
    }
}
