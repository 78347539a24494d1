package io.raftkv.coordinator.service;

import static io.raftkv.coordinator.service.LoadedCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.BalanceSettings;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ServerReport;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotOwners;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Under a steady load the actions of the planner end, in a balanced cluster, and no shard returns. A failure names its seed. */
@Tag("simulation")
class BalanceSimulationTest {
    private static final Logger LOG = LoggerFactory.getLogger(BalanceSimulationTest.class);

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void oneShardGrowsAndSpreadsOverThreeGroups(long seed) {
        LoadedCluster cluster = new LoadedCluster(1, seed);
        cluster.set(BalanceSettings.BALANCE, "on");
        cluster.set(BalanceSettings.SHARD_BYTES, 256 * MIB);
        cluster.join(2_400);
        for (int mib = 200; mib <= 2_000; mib += 200) {
            cluster.fill(mib);
            cluster.run(4 * (int) seed - 3);
        }
        cluster.join(1_100 * seed, 1_000);
        ShardMap joined = cluster.map();
        cluster.decided.clear();
        cluster.runUntilQuiet(40);

        assertBalanced(cluster, seed);
        assertNoShardReturns(joined, cluster.decided, seed);
        assertThat(cluster.reports())
                .flatMap(ServerReport::led)
                .allMatch(shard -> shard.load().bytes() <= 256 * MIB);
    }

    /** Space and CPU pull in different directions. A run lasts many rests. */
    @Test
    @Tag("full")
    void randomClustersComeToRest() {
        for (long seed = 0; seed < Integer.getInteger("balance.runs", 3); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            LoadedCluster cluster = new LoadedCluster(random.nextInt(1, 20), seed);
            cluster.set(BalanceSettings.BALANCE, "on");
            cluster.set(BalanceSettings.REST, 60_000);
            long[] capacities = random.longs(random.nextInt(2, 7), 2_000, 6_000).toArray();
            cluster.join(capacities);
            pile(cluster.bytes, LongStream.of(capacities).sum() * MIB * random.nextInt(20, 60) / 100, random);
            pile(cluster.requests, LoadedCluster.CORE * capacities.length * random.nextInt(5, 15) / 10, random);
            ShardMap first = cluster.map();
            cluster.runUntilQuiet(400);

            assertNoShardReturns(first, cluster.decided, seed);
        }
    }

    /** Spreads an amount over a few ranges of slots. */
    private static void pile(long[] slots, long amount, SplittableRandom random) {
        for (int pile = 0; pile < 4; pile++) {
            int width = random.nextInt(500, 6_000);
            int first = random.nextInt(KeySlot.SLOTS - width);
            IntStream.range(first, first + width).forEach(slot -> slots[slot] += amount / 4 / width);
        }
    }

    /** Logs the figures of docs/operate/sizing.md. */
    @Test
    @Tag("full")
    @Tag("soak")
    void balancesThreeHundredServers() {
        int founders = 4_064;
        LoadedCluster cluster = new LoadedCluster(founders, 1);
        cluster.set(BalanceSettings.BALANCE, "on");
        cluster.join(IntStream.range(0, 100)
                .mapToLong(group -> group < 10 ? 40_000 : 64_000)
                .toArray());
        cluster.fill(founders * 512L);
        Arrays.fill(cluster.requests, 200);
        new SplittableRandom(1)
                .ints(0, founders)
                .distinct()
                .limit(4_096 - founders)
                .forEach(shard -> Arrays.fill(
                        cluster.bytes,
                        KeySlot.firstSlot(shard, founders),
                        KeySlot.lastSlot(shard, founders) + 1,
                        300 * MIB));
        ShardMap first = cluster.map();
        cluster.runUntilQuiet(20);

        assertThat(cluster.map().shards()).isEqualTo(4_096);
        assertThat(cluster.map().gids().subList(0, founders)).isNotEqualTo(first.gids());
        assertBalanced(cluster, 1);
        assertNoShardReturns(first, cluster.decided, 1);
        assertLateMapsAgree(cluster.decided, cluster.map().owners());

        List<Long> nanos = cluster.roundNanos.stream().sorted().toList();
        LOG.info(
                "{} actions in {} s; median of a round {} µs",
                cluster.decided.size(),
                nanos.size(),
                nanos.get(nanos.size() / 2) / 1_000);
        LOG.info(
                "bytes: report {}, QUERY {}, GENESIS {}, PLAN {}",
                cluster.reports().get(150).format().length(),
                cluster.state.map(-1).toBytes().length,
                cluster.state.genesis(null).toBytes().length,
                cluster.planner.plan().toReply().toBytes().length);
    }

    private static void assertBalanced(LoadedCluster cluster, long seed) {
        IntSummaryStatistics space = cluster.plan().groups().stream()
                .mapToInt(Plan.Group::spacePercent)
                .summaryStatistics();
        assertThat(space.getMax())
                .as("seed %d: %s", seed, space)
                .isLessThanOrEqualTo(Math.max(50, space.getMin() + 20));
        assertThat(cluster.steps()).as("seed %d", seed).isEmpty();
    }

    private static void assertNoShardReturns(ShardMap first, List<ShardMap> maps, long seed) {
        Set<List<Integer>> left = new HashSet<>();
        ShardMap before = first;
        for (ShardMap map : maps) {
            for (int shard = 0; shard < before.shards(); shard++) {
                int gid = map.gids().get(shard);
                if (gid != before.gids().get(shard)) {
                    left.add(List.of(shard, before.gids().get(shard)));
                    assertThat(left)
                            .as("seed %d: shards and the groups that they have left", seed)
                            .doesNotContain(List.of(shard, gid));
                }
            }
            assertThat(map.layout().migrations())
                    .as("seed %d: one action for each group", seed)
                    .extracting(migration -> map.gids().get(migration.source()))
                    .doesNotHaveDuplicates();
            before = map;
        }
    }

    /** A client routes by the newest map, in whatever order the maps arrive. */
    private static void assertLateMapsAgree(List<ShardMap> maps, SlotOwners newest) {
        List<SlotOwners> arriving =
                new ArrayList<>(maps.stream().map(ShardMap::owners).toList());
        arriving.add(newest);
        Collections.shuffle(arriving, new Random(1));
        assertThat(arriving.stream().reduce(SlotOwners::merge)).contains(newest);
    }
}
