package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.service.ModelCluster.Server;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.Inventory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lets random faults and false alarms meet the planner. A failure names its seed. */
@Tag("full")
@Tag("simulation")
class PlannerSimulationTest {
    private static final int AFTER_SECONDS = 60;

    /** A report is valid for this time, so the evidence may be that much older than the truth. */
    private static final int STALE_SECONDS = 8;

    private int replacements;
    private int falseAlarms;

    @Test
    void replacesOnlyServersThatNobodyReachesAndThenRests() {
        for (int seed = 0; seed < Integer.getInteger("planner.runs", 10); seed++) {
            new Run(seed).run();
        }
        assertThat(replacements).isGreaterThan(15);
        assertThat(falseAlarms).isGreaterThan(10);
    }

    private final class Run {
        private final int seed;
        private final SplittableRandom random;
        private final ModelCluster cluster = new ModelCluster();

        /** For how many seconds nothing has reached each server, while the coordinator could have noticed. */
        private final Map<String, Integer> silent = new TreeMap<>();

        /** For how many seconds the peers have reached each server, or the coordinator has been cut off. */
        private final Map<String, Integer> doubts = new TreeMap<>();

        private final SortedMap<Integer, List<Runnable>> repairs = new TreeMap<>();
        private int now;
        private long version;

        Run(int seed) {
            this.seed = seed;
            random = new SplittableRandom(seed);
            cluster.join(1, "a", "b", "c");
            cluster.join(2, "a", "b", "c", "a", "b");
            Stream.of("a", "b", "c", "a", "b", "c", "d").forEach(zone -> cluster.start(zone, true));
            cluster.apply(new Command.SetReplaceAfter(1_000L * AFTER_SECONDS));
            cluster.run(5);
            version = cluster.state.inventory().map().version();
        }

        void run() {
            for (; now < 1_000; now++) {
                if (random.nextInt(60) == 0) {
                    fault();
                }
                repairs.getOrDefault(now, List.of()).forEach(Runnable::run);
                second();
            }
            repairs.values().forEach(late -> late.forEach(Runnable::run));
            cluster.group.losesReplies = false;
            IntStream.range(0, 2 * ModelCluster.MOVE_SECONDS).forEach(i -> second());

            // One server dies for good.
            cluster.start("e", true);
            Inventory before = cluster.state.inventory();
            String victim = before.group(1).get(random.nextInt(3)).address();
            cluster.servers.stream()
                    .filter(server -> server.address.equals(victim))
                    .forEach(server -> server.setUp(false));
            IntStream.range(0, 3 * AFTER_SECONDS).forEach(i -> second());
            assertThat(cluster.isWhole())
                    .as("seed %d: all shards have their replicas", seed)
                    .isTrue();
            assertThat(version)
                    .as("seed %d: one action", seed)
                    .isEqualTo(before.map().version() + 1);
            assertThat(cluster.plan().steps()).as("seed %d", seed).isEmpty();
        }

        private void fault() {
            Server server = cluster.servers.get(random.nextInt(cluster.servers.size()));
            int seconds = 1 + random.nextInt(4 * AFTER_SECONDS);
            Runnable repair = () -> server.setUp(true);
            switch (random.nextInt(9)) {
                case 0 -> server.reachesCoordinator = false;
                case 1 -> server.reachesPeers = false;
                case 2 -> {
                    cluster.isCoordinatorCutOff = true;
                    repair = () -> cluster.isCoordinatorCutOff = false;
                }
                case 3 -> {
                    List<Server> zone = cluster.servers.stream()
                            .filter(other -> other.placement.zone().equals(server.placement.zone()))
                            .toList();
                    zone.forEach(other -> other.setUp(false));
                    repair = () -> zone.forEach(other -> other.setUp(true));
                }
                case 4 -> {
                    cluster.planner.leading(true);
                    silent.clear();
                }
                case 5 -> cluster.group.losesReplies = !cluster.group.losesReplies;
                default -> server.setUp(false);
            }
            falseAlarms += seconds > AFTER_SECONDS
                            && (cluster.isCoordinatorCutOff || server.reachesPeers != server.reachesCoordinator)
                    ? 1
                    : 0;
            repairs.computeIfAbsent(now + seconds, time -> new ArrayList<>()).add(repair);
        }

        private void second() {
            for (Server server : cluster.servers) {
                boolean hasSession = server.reachesCoordinator && !cluster.isCoordinatorCutOff;
                boolean isDoubtful = server.reachesPeers || cluster.isCoordinatorCutOff;
                int doubtful = doubts.merge(server.address, 1, (old, one) -> isDoubtful ? old + one : 0);
                silent.merge(server.address, 0, (old, zero) -> hasSession || doubtful > STALE_SECONDS ? zero : old + 1);
            }
            Inventory before = cluster.state.inventory();
            cluster.run(1);
            Inventory after = cluster.state.inventory();
            if (after.map().version() != version) {
                check(before, after);
            }
        }

        private void check(Inventory before, Inventory after) {
            replacements++;
            assertThat(after.map().version())
                    .as("seed %d: one action at a time", seed)
                    .isEqualTo(++version);
            assertThat(after.map().gids()).isEqualTo(before.map().gids());
            for (int gid : after.map().groups().keySet()) {
                List<String> zones =
                        after.group(gid).stream().map(Inventory.Server::zone).toList();
                assertThat(Inventory.vitalZone(zones))
                        .as("seed %d: zones %s", seed, zones)
                        .isEmpty();
                List<String> replaced = new ArrayList<>(before.map().groups().get(gid));
                replaced.removeAll(after.map().groups().get(gid));
                replaced.forEach(address -> assertThat(silent.get(address))
                        .as("seed %d: seconds of silence of %s", seed, address)
                        .isGreaterThanOrEqualTo(AFTER_SECONDS - 1));
            }
        }
    }
}
