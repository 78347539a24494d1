package io.raftkv.kvserver.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.RoomRequest.Verdict;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.protocol.ShardSize;
import org.junit.jupiter.api.Test;

/** Reservations at an empty server with room for 100 MiB. */
class ArrivingShardsTest {
    private static final long MIB = 1 << 20;

    private final ServerMemory memory = new ServerMemory(100 * MIB, 1 << 30);
    private final ShardTable table = new ShardTable(1, new HostPort("127.0.0.1", 7001));
    private final ArrivingShards arriving = new ArrivingShards(table, memory, null);

    private static RoomRequest request(int shard, long mib, long evictableMib, boolean hasBegun) {
        return new RoomRequest(shard, 2, 9, 1, new ShardSize(mib * MIB, mib * MIB, evictableMib * MIB), hasBegun);
    }

    private Verdict reserve(int shard, long mib, long nowNanos) {
        return arriving.reserve(request(shard, mib, 0, false), nowNanos);
    }

    @Test
    void reservationsAddUpAndARefusalHoldsNothing() {
        assertThat(reserve(0, 60, 0).waitsFor()).isEmpty();
        assertThat(reserve(0, 60, 0).waitsFor()).as("a renewal").isEmpty();
        assertThat(reserve(1, 60, 0).waitsFor())
                .startsWith("the shard needs 60.0 MiB of memory, and 127.0.0.1:7001 has 40.0 MiB");
        assertThat(reserve(2, 40, 0).waitsFor()).isEmpty();
        arriving.release(0, 0);
        assertThat(reserve(1, 60, 0).waitsFor()).isEmpty();
    }

    @Test
    void aReservationEndsWithoutItsLeader() {
        long before = memory.excessBytes();
        reserve(0, 60, 0);
        assertThat(memory.excessBytes()).isGreaterThan(before);
        assertThat(arriving.update(ArrivingShards.LEASE_NANOS)).isTrue();
        assertThat(arriving.update(ArrivingShards.LEASE_NANOS + 1)).isFalse();
        assertThat(memory.excessBytes()).isEqualTo(before);
    }

    @Test
    void aCacheThatIsLargerThanTheServerMustShrink() {
        assertThat(arriving.reserve(request(0, 300, 150, false), 0).waitsFor()).startsWith("the shard needs 150.0 MiB");
        assertThat(arriving.reserve(request(0, 300, 250, false), 0)).isEqualTo(new Verdict(true, 100 * MIB, ""));
        assertThat(arriving.reserve(request(0, 95, 45, false), 0).maxBytes()).isEqualTo(100 * MIB);
        assertThat(arriving.reserve(request(1, 10, 10, false), 0).waitsFor()).endsWith("receives shard 0 first");
    }

    @Test
    void aMoveThatHasBegunCountsEvenIfItDoesNotFit() {
        assertThat(arriving.reserve(request(0, 120, 0, true), 0).isReserved()).isTrue();
        assertThat(reserve(1, 1, 0).isReserved()).isFalse();
    }

    @Test
    void aServerOnDiskNeedsRoomForTheSnapshotAndTheData() {
        ArrivingShards onDisk = new ArrivingShards(table, memory, () -> 1_000 * MIB);
        assertThat(onDisk.reserve(request(0, 400, 0, false), 0).waitsFor()).isEmpty();
        assertThat(onDisk.reserve(request(1, 400, 0, false), 0).waitsFor())
                .contains("800.0 MiB of disk", "has 200.0 MiB");
    }
}
