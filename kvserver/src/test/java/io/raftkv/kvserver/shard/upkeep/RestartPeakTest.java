package io.raftkv.kvserver.shard.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.resources.ReplicaRoom;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RestartPeakTest {
    private final ServerMemory memory = new ServerMemory(700 << 20, 1_000 << 20);
    private final Shard first = new Shard();
    private final Shard second = new Shard();
    private long seconds;

    private final class Shard {
        final List<Completion> snapshots = new ArrayList<>();
        final ReplicaRoom room = new ReplicaRoom(memory, () -> false);
        final RestartPeak peak = new RestartPeak(memory, snapshots::add);

        void has(long... mebibytes) {
            for (long size : mebibytes) {
                room.count(size << 20, 0, 0);
                peak.check(size << 20, TimeUnit.SECONDS.toNanos(seconds));
            }
        }
    }

    @Test
    void aShrunkShardTakesOneSnapshotWhenAnotherNeedsItsRoom() {
        first.has(200, 0);
        assertThat(first.snapshots).isEmpty();

        second.has(400);
        first.has(0, 0);
        first.snapshots.get(0).succeeded(1L);
        first.has(0);

        assertThat(first.snapshots).hasSize(1);
        assertThat(second.snapshots).isEmpty();
    }

    @Test
    void aLongWriteLeavesTheLogBeforeAnotherShardTakesItsRoom() {
        first.peak.wrote(90 << 20);
        first.has(0);
        assertThat(first.snapshots).isEmpty();

        second.has(750);
        first.has(0, 0);
        first.snapshots.get(0).succeeded(1L);
        second.has(870);
        first.peak.wrote(30 << 20);
        first.has(0);

        assertThat(first.snapshots).hasSize(1);
    }

    @Test
    void aVeryLargeWriteLeavesTheLogAlsoAfterAFailedSnapshot() {
        first.peak.wrote(101 << 20);
        first.has(0);
        first.snapshots.get(0).failed(new RaftException.Busy("the disk is full", 0));
        first.has(0);
        assertThat(first.snapshots).hasSize(1);

        seconds = 10;
        first.has(0);
        assertThat(first.snapshots).hasSize(2);
    }

    @Test
    void thePeaksOfAllShardsCountTogether() {
        first.has(200, 0);
        second.has(200, 0);
        assertThat(second.snapshots).hasSize(1);

        second.peak.clear();
        first.has(0);
        assertThat(first.snapshots).isEmpty();
    }

    @Test
    void theEvictionOfAFullCacheNeedsNoSnapshot() {
        first.has(700, 630, 700, 630);
        assertThat(first.snapshots).isEmpty();
    }

    @Test
    void aFailedSnapshotIsRepeatedAfterAPause() {
        first.has(600, 0);
        first.snapshots.get(0).failed(new RaftException.Busy("the disk is full", 0));
        first.has(0);
        assertThat(first.snapshots).hasSize(1);

        seconds = 10;
        first.has(0);
        assertThat(first.snapshots).hasSize(2);
    }
}
