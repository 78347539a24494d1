package io.raftkv.coordinator.service;

import static io.raftkv.coordinator.service.LoadedCluster.CORE;
import static io.raftkv.coordinator.service.LoadedCluster.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.state.Command;
import io.raftkv.protocol.BalanceSettings;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.SlotRange;
import java.util.Arrays;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rules for splits and moves, from the reports to the shard map. */
@Tag("full")
class BalanceTest {
    private static LoadedCluster cluster(int shards, long... capacitiesMiB) {
        LoadedCluster cluster = new LoadedCluster(shards, 1);
        cluster.join(capacitiesMiB);
        cluster.set(BalanceSettings.BALANCE, "on");
        return cluster;
    }

    /** Shards 0 to 3 of group 1 have 50, 100, 300 and 250 MiB. Those of group 2 are empty. */
    private static LoadedCluster uneven(long secondMiB) {
        LoadedCluster cluster = cluster(8, 1_000);
        cluster.join(secondMiB);
        long[] sizes = {50, 100, 300, 250};
        IntStream.range(0, 4).forEach(shard -> cluster.bytes[KeySlot.firstSlot(shard, 8)] = sizes[shard] * MIB);
        return cluster;
    }

    @Test
    void leavesASmallIdleClusterAlone() {
        LoadedCluster cluster = cluster(1, 1_000, 1_000);
        cluster.fill(400);
        cluster.run(20);

        assertThat(cluster.decided).isEmpty();
        assertThat(cluster.steps()).isEmpty();
        assertThat(cluster.plan().groups())
                .containsExactly(new Plan.Group(1, 1, 400 * MIB, 40, 0, ""), new Plan.Group(2, 0, 0, 0, 0, ""));
    }

    @Test
    void advisesUntilItIsTurnedOn() {
        LoadedCluster cluster = new LoadedCluster(1, 1);
        cluster.join(8_000);
        cluster.fill(1_536);
        cluster.run(10);
        assertThat(cluster.steps())
                .containsExactly(
                        "split shard 0 at slot 8192: it has 1.50 GiB, more than 1.00 GiB; use: ctl split 0 --at 8192");

        cluster.set(BalanceSettings.BALANCE, "off");
        cluster.run(10);
        assertThat(cluster.steps()).isEmpty();
        assertThat(cluster.decided).isEmpty();

        cluster.set(BalanceSettings.BALANCE, "on");
        cluster.runUntilQuiet(30);
        assertThat(cluster.done()).containsExactly("split shard 0 at slot 8192: it has 1.50 GiB, more than 1.00 GiB");
        assertThat(cluster.planner.figures().lastActionMs())
                .as("time of the last replacement")
                .isZero();
    }

    @Test
    void aNearlyFullGroupMovesAShardBeforeItSplitsOne() {
        LoadedCluster cluster = cluster(4, 1_000);
        cluster.join(1_000);
        IntStream.range(0, KeySlot.SLOTS / 2).forEach(slot -> cluster.bytes[slot] = 950 * MIB / (KeySlot.SLOTS / 2));
        cluster.set(BalanceSettings.SHARD_BYTES, Long.toString(300 * MIB));
        cluster.runUntilQuiet(200);
        assertThat(cluster.done().get(0)).startsWith("move shard ");
    }

    @Test
    void namesTheCauseIfNoSplitHelps() {
        LoadedCluster cluster = cluster(1, 8_000);
        cluster.fill(100);
        cluster.bytes[77] = 2_000 * MIB;
        cluster.requests[77] = CORE * 9 / 10;
        cluster.run(400);

        assertThat(cluster.decided).isEmpty();
        assertThat(cluster.steps())
                .satisfiesExactly(
                        size -> assertThat(size)
                                .startsWith("shrink shard 0: it has 2.05 GiB")
                                .endsWith("most of it is in one slot"),
                        load -> assertThat(load)
                                .startsWith("relieve shard 0: it takes")
                                .endsWith("most requests are for one slot"));
        assertThat(cluster.plan().hotKeys()).isEqualTo(Map.of(0, "hot"));
        assertThat(cluster.plan().withoutKeys().toString()).doesNotContain("=hot");
    }

    @Test
    void doesNotRepeatASplitThatHasMovedNothing() {
        LoadedCluster cluster = cluster(1, 8_000);
        cluster.set(BalanceSettings.REST, 100_000);
        cluster.fill(1_536);
        cluster.splitsFail = true;
        cluster.run(100);
        assertThat(cluster.decided).hasSize(1);

        cluster.splitsFail = false;
        cluster.run(60);
        assertThat(cluster.map().owners().runs()).extracting(SlotRange::shard).containsExactly(0, 1);
    }

    @Test
    void splitsAShardThatIsBusyForFiveMinutes() {
        LoadedCluster cluster = cluster(1, 8_000);
        Arrays.fill(cluster.requests, 0, 100, CORE * 8 / 1_000);
        cluster.run(290);
        assertThat(cluster.decided).isEmpty();
        assertThat(cluster.plan().steps().get(0).dueInMs()).isBetween(9_000L, 12_000L);

        cluster.runUntilQuiet(320);
        assertThat(cluster.done())
                .singleElement()
                .asString()
                .startsWith("split shard 0 at slot 50: it takes")
                .endsWith("busy for 5 minutes");
    }

    @Test
    void movesTheShardThatNarrowsTheGapMost() {
        LoadedCluster cluster = uneven(1_000);
        cluster.runUntilQuiet(30);

        assertThat(cluster.done())
                .containsExactly("move shard 2 to group 2: group 1 uses 70% of its space, group 2 0%");
        assertThat(cluster.plan().pinned()).isEmpty();
    }

    @Test
    void fillsNoGroupBeyondEightyPercent() {
        LoadedCluster cluster = uneven(60);
        cluster.runUntilQuiet(30);

        assertThat(cluster.decided).isEmpty();
        assertThat(cluster.steps()).singleElement().asString().startsWith("relieve group 1");
    }

    @Test
    void leavesPinnedShardsWhereTheyAre() {
        LoadedCluster cluster = uneven(1_000);
        IntStream.range(0, 4).forEach(shard -> cluster.apply(new Command.MoveShard(shard, 1)));
        cluster.run(30);
        assertThat(cluster.decided).isEmpty();
        assertThat(cluster.plan().pinned()).containsExactly(0, 1, 2, 3);

        cluster.apply(new Command.UnpinShard(3));
        cluster.runUntilQuiet(30);
        assertThat(cluster.done()).singleElement().asString().startsWith("move shard 3 to group 2");
    }

    @Test
    void aMovedShardDoesNotReturnSoon() {
        LoadedCluster cluster = uneven(1_000);
        cluster.set(BalanceSettings.REST, 8_000);
        cluster.run(30);
        Arrays.fill(cluster.bytes, 0, KeySlot.firstSlot(2, 8), 0);
        cluster.bytes[KeySlot.firstSlot(3, 8)] = 0;
        cluster.bytes[KeySlot.SLOTS - 1] = 400 * MIB;
        cluster.apply(new Command.MoveShard(7, 2));
        cluster.run(150);
        assertThat(cluster.decided).hasSize(1);

        cluster.run(50);
        assertThat(cluster.map().gids().get(2)).isEqualTo(1);
    }

    @Test
    void waitsForTheReportsOfAllServers() {
        LoadedCluster cluster = uneven(1_000);
        cluster.silent = 21;
        cluster.run(30);

        assertThat(cluster.decided).isEmpty();
        assertThat(cluster.plan().groups())
                .extracting(Plan.Group::waitsFor)
                .containsExactly("", "a report of 10.0.2.2:7001");
    }

    @Test
    void splitsAShardThatIsTooLargeToNarrowTheGap() {
        LoadedCluster cluster = cluster(1, 1_000, 1_000);
        cluster.fill(700);
        cluster.runUntilQuiet(30);

        assertThat(cluster.plan().groups()).extracting(Plan.Group::spacePercent).containsExactly(35, 35);
    }

    @Test
    void movesLoadAwayFromABusyGroup() {
        LoadedCluster cluster = cluster(12, 1_000);
        cluster.join(1_000);
        Arrays.fill(cluster.requests, 0, KeySlot.SLOTS / 2, 26);
        cluster.runUntilQuiet(100);

        assertThat(cluster.done()).hasSize(2).allMatch(action -> action.contains("of its CPU"));
        assertThat(cluster.plan().groups()).allMatch(group -> group.cpuPercent() <= 50);
    }
}
