package io.raftkv.coordinator.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.BalanceSettings;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotLayout;
import io.raftkv.protocol.SlotRange;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Splits, merges and pins in the replicated state. Shards 0 and 1 begin in group 1. */
class LayoutChangesTest {
    private static final Node FOUNDER = new Node(1, ":101", 0, FeatureLevel.NEWEST);

    private final StateFixture fixture = new StateFixture(2, FOUNDER);

    @BeforeEach
    void join() {
        fixture.join(1, ":1");
    }

    private ShardMap map() {
        return ShardMap.of(fixture.state.map(-1));
    }

    private Set<Integer> pins() {
        return fixture.state.inventory().balancing().pins().keySet();
    }

    private long begin(Command command) {
        return fixture.apply(command).asLong();
    }

    private void mergeSecondIntoFirst() {
        begin(new Command.EndMigration(begin(new Command.MergeShard(1, 0)), true, List.of(8_192, 16_383)));
    }

    @Test
    void aSplitChangesTheOwnersOnlyAtItsEnd() {
        long id = begin(new Command.SplitShard(0, 100));
        assertThat(map().layout().migrations()).containsExactly(new Migration(id, 0, 2, 100, false, false));
        assertThat(map().gids()).containsExactly(1, 1, 1);
        assertThat(map().owners().hasChanged()).isFalse();

        Command end = new Command.EndMigration(id, false, List.of(100, 199, 201, 8_191));
        long version = begin(end);
        assertThat(map().owners().runsOf(2))
                .containsExactly(new SlotRange(100, 199, 2, id), new SlotRange(201, 8_191, 2, id));
        assertThat(map().layout().migrations()).isEmpty();
        assertThat(begin(end)).as("a repeated report").isEqualTo(version);
    }

    @Test
    void aMergeBringsBothShardsTogetherAndALaterSplitUsesTheEmptyOne() {
        fixture.join(2, ":2");
        mergeSecondIntoFirst();
        assertThat(map().gids()).containsExactly(1, 1);
        assertThat(map().layout().unused()).containsExactly(1);

        begin(new Command.MoveShard(0, 2));
        long id = begin(new Command.SplitShard(0, 5));
        assertThat(map().gids()).containsExactly(2, 2);
        assertThat(map().layout())
                .isEqualTo(
                        new SlotLayout(map().owners(), List.of(new Migration(id, 0, 1, 5, false, false)), List.of()));
    }

    @Test
    void aCancelledSplitThatHasMovedNothingLeavesAnUnusedShard() {
        long id = begin(new Command.SplitShard(0, 100));
        begin(new Command.CancelMigration(2));
        assertThat(map().layout().migrations()).containsExactly(new Migration(id, 0, 2, 100, false, true));

        begin(new Command.EndMigration(id, false, List.of()));
        assertThat(map().layout().unused()).containsExactly(2);
        assertThat(fixture.state.inventory().balancing().maySplit(0, fixture.timeMs))
                .isFalse();
    }

    @Test
    void refusalsChangeNothing() {
        begin(new Command.EndMigration(begin(new Command.SplitShard(0, 1)), false, List.of(1, 8_191)));
        long version = begin(new Command.SplitShard(1, 9_000));
        byte[] before = fixture.snapshot();

        Map.of(
                        new Command.SplitShard(0, 0), "a slot cannot be split",
                        new Command.SplitShard(2, 1), "choose 2 to 8191",
                        new Command.SplitShard(4, 1), "shard must be 0..3",
                        new Command.SplitShard(1, 8_500), "must end first",
                        new Command.MergeShard(0, 3), "must end first",
                        new Command.MergeShard(0, 0), "into itself",
                        new Command.CancelMigration(0), "takes part in no split",
                        new Command.UnpinShard(0), "is not pinned",
                        new Command.PlannedSplit(version, 2, 50, "balance is not on"), "settings have changed")
                .forEach((command, reason) -> assertThat(fixture.error(command)).contains(reason));
        assertThat(fixture.snapshot()).isEqualTo(before);
    }

    @Test
    void plannedActionsAreRefusedOnAnotherMap() {
        fixture.ok(new Command.SetBalance("balance", "on"));
        long version = fixture.join(2, ":2").asLong();

        assertThat(fixture.error(new Command.PlannedMove(version - 1, 0, 2, "late")))
                .startsWith("REFUSED");
        assertThat(fixture.error(new Command.PlannedSplit(version + 1, 0, 9, "early")))
                .startsWith("REFUSED");
        begin(new Command.PlannedMove(version, 0, 2, "why"));
        assertThat(fixture.state.plannerActions())
                .containsExactly(new Plan.Done(fixture.timeMs, "move shard 0 to group 2", "why"));
    }

    @Test
    void aMovedShardRests() {
        fixture.ok(new Command.SetBalance("balance", "on"));
        begin(new Command.PlannedMove(fixture.join(2, ":2").asLong(), 0, 2, "why"));
        Balancing balancing = fixture.state.inventory().balancing();
        long hourMs = BalanceSettings.DEFAULT.restMs();

        assertThat(balancing.mayMove(0, 3, fixture.timeMs + hourMs - 1)).isFalse();
        assertThat(balancing.mayMove(0, 3, fixture.timeMs + hourMs)).isTrue();
        assertThat(balancing.mayMove(0, 1, fixture.timeMs + 23 * hourMs)).isFalse();
        assertThat(balancing.mayMove(0, 1, fixture.timeMs + 24 * hourMs)).isTrue();
    }

    @Test
    void joinKeepsTheShardsOfAMigrationTogether() {
        begin(new Command.SplitShard(1, 9_000));
        fixture.join(2, ":2");
        assertThat(map().gids()).containsExactly(1, 2, 2);

        begin(new Command.MoveShard(2, 1));
        assertThat(map().gids()).containsExactly(1, 1, 1);
    }

    @Test
    void joinDoesNotCountUnusedShardsAndLeaveGivesThemAGroup() {
        mergeSecondIntoFirst();
        fixture.join(2, ":2");
        assertThat(map().gids()).containsExactly(1, 1);

        begin(new Command.LeaveGroups(List.of(1)));
        assertThat(map().gids()).containsExactly(2, 2);
    }

    @Test
    void aPinCoversBothHalvesAndEndsWhenTheShardLeaves() {
        begin(new Command.MoveShard(1, 1));
        begin(new Command.SplitShard(1, 9_000));
        assertThat(pins()).containsExactly(1, 2);

        fixture.join(2, ":2");
        assertThat(pins()).isEmpty();
    }

    @Test
    void aClusterOfLevelFourWritesTheThirdVersionOnlyIfItNeedsIt() {
        StateFixture older = new StateFixture(2, new Node(1, ":101", 0, 4));
        assertThat(older.snapshot()[4]).as("version").isEqualTo((byte) 2);
        older.ok(new Command.SetBalance("balance", "on"));
        older.load(older.snapshot());
        assertThat(older.snapshot()[4]).as("version").isEqualTo((byte) 3);
    }

    @Test
    void snapshotsKeepLayoutsAndTheBalance() {
        assertThat(fixture.snapshot()[4]).as("version").isEqualTo((byte) 5);
        fixture.ok(new Command.SetBalance("balance", "on"));
        mergeSecondIntoFirst();
        begin(new Command.PlannedMove(map().version(), 0, 1, "why"));
        begin(new Command.MoveShard(0, 1));
        begin(new Command.EndMigration(begin(new Command.SplitShard(0, 7)), false, List.of()));
        begin(new Command.SplitShard(0, 7));

        StateFixture restarted = new StateFixture(2, FOUNDER);
        restarted.load(fixture.snapshot());
        assertThat(restarted.state.inventory()).isEqualTo(fixture.state.inventory());
        assertThat(restarted.state.lastReplacementMs()).isZero();
        LongStream.rangeClosed(0, map().version())
                .forEach(version -> assertThat(restarted.state.map(version)).isEqualTo(fixture.state.map(version)));
    }
}
