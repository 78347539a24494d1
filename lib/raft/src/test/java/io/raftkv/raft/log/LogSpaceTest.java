package io.raftkv.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A disk that gets full (fault E: ENOSPC on the log). */
class LogSpaceTest {
    private static final long RESERVE = 16 << 10;

    private final SimDisk disk = new SimDisk(3);
    private final List<IOException> failures = new ArrayList<>();

    private SharedLog open() throws IOException {
        RaftOptions options = SmallLog.options(4 << 10).with(o -> o.reserveBytes = RESERVE);
        SharedLog log = SharedLog.open(disk, "log", options, "test", 1, Runnable::run);
        log.setOnFailure(failures::add);
        return log;
    }

    @Test
    void reportsANearlyFullDiskBeforeAWriteFails() throws IOException {
        SharedLog log = open();
        disk.setCapacityBytes(disk.usedBytes() + 3 * RESERVE);
        long index = 1;
        while (!log.isDiskNearlyFull()) {
            log.append(List.of(LogFixture.append(1, LogFixture.entries(index, index, 1))), () -> {});
            index++;
        }
        assertThat(failures).isEmpty();
        assertThat(disk.usableBytes()).isBetween(RESERVE / 2, RESERVE);
    }

    @Test
    void writesZerosOnlyAheadOfSmallRecords() throws IOException {
        int zeros = 16 << 10;
        RaftOptions options = SmallLog.options(1 << 20).with(o -> o.preallocateBytes = zeros);
        LogFixture fixture = new LogFixture(disk, options).open();
        // Its last part in the buffer is small.
        int large = 5 * options.stagingBytes + 100;
        assertThat(large).isGreaterThan(zeros);
        fixture.write(LogFixture.append(1, List.of(LogFixture.entry(1, 1, "x".repeat(large)))));
        long used = disk.usedBytes();
        assertThat(used).isLessThan(large + zeros / 2);
        fixture.write(LogFixture.append(1, LogFixture.entries(2, 2, 1)));
        assertThat(disk.usedBytes()).isGreaterThan(used + zeros);
    }

    @Test
    void detectsFreedSpaceWithoutWrites() throws IOException {
        SharedLog log = open();
        disk.setCapacityBytes(disk.usedBytes() + RESERVE / 2);
        log.append(List.of(LogFixture.append(1, LogFixture.entries(1, 30, 1))), () -> {});
        log.append(List.of(LogFixture.append(1, LogFixture.entries(31, 60, 1))), () -> {});
        assertThat(log.isDiskNearlyFull()).isTrue();
        long used = disk.usedBytes();

        log.refreshFreeSpace();
        assertThat(log.isDiskNearlyFull()).isTrue();
        disk.setCapacityBytes(Long.MAX_VALUE);
        log.refreshFreeSpace();

        assertThat(log.isDiskNearlyFull()).isFalse();
        assertThat(disk.usedBytes()).as("looking writes nothing").isEqualTo(used);
    }

    @Test
    void aFullDiskEndsTheLogWithARemedyAndLosesNothing() throws IOException {
        SharedLog log = open();
        disk.setCapacityBytes(disk.usedBytes() + (4 << 10));
        List<Long> durable = new ArrayList<>();
        for (long index = 1; failures.isEmpty(); index++) {
            long mine = index;
            log.append(List.of(LogFixture.append(1, LogFixture.entries(index, index, 1))), () -> durable.add(mine));
        }
        assertThat(failures)
                .singleElement()
                .asString()
                .contains("the disk is full", "Free some space", "restart the server");

        disk.setCapacityBytes(Long.MAX_VALUE);
        disk.crash();
        RecoveredGroup group = open().recovered().get(1L);
        assertThat(group.log().lastIndex()).isGreaterThanOrEqualTo(durable.size());
    }
}
