package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three servers that cache no entries, and take no snapshots. The first one leads. */
class TransitMemoryTest {
    private static final int LARGE = 600_000;

    private final ManualNodes nodes = new ManualNodes();
    private final Map<Integer, ManualNodes.Node> servers = new TreeMap<>();
    private final Map<Integer, Heap> heaps = Map.of(1, new Heap(), 2, new Heap(), 3, new Heap());

    private static final class Heap implements MemoryLender {
        long size = Long.MAX_VALUE;
        long entries;
        int refusals;

        @Override
        public void countEntries(long bytes) {
            entries += bytes;
        }

        @Override
        public long excessEntryBytes() {
            return entries;
        }

        @Override
        public boolean canHoldEntries(long bytes) {
            boolean fits = entries + bytes <= size;
            refusals += fits ? 0 : 1;
            assertThat(refusals).as("attempts without room").isLessThan(1_000);
            return fits;
        }
    }

    @BeforeEach
    void start() throws IOException {
        nodes.raft = nodes.raft.with(options -> {
            options.snapshotThresholdBytes = 1 << 30;
            options.segmentBytes = 16 << 20;
            options.stagingBytes = 1 << 20;
        });
        for (int id = 1; id <= 3; id++) {
            nodes.lenders.put((long) id, heaps.get(id));
            start(id, new SimDisk(id));
        }
        nodes.until("server 1 leads", group(1)::isLeader);
    }

    private void start(int id, SimDisk disk) throws IOException {
        servers.put(id, nodes.new Node(id, disk, RaftObserver.NONE));
        servers.get(id).open(1, new ManualNodes.Text(), 1, 2, 3).preferLeader(new ReplicaId(1, 1));
    }

    @AfterEach
    void allMemoryReturns() {
        servers.values().forEach(ManualNodes.Node::die);
        nodes.advance(1_000);
        assertThat(heaps.values()).allSatisfy(heap -> assertThat(heap.entries).isZero());
        assertThat(nodes.failures).isEmpty();
    }

    private RaftGroup group(int id) {
        return servers.get(id).group(1);
    }

    private CompletableFuture<?> writeThree(int bytes) {
        CompletableFuture<?> all = CompletableFuture.allOf(Stream.generate(() -> Bytes.utf8("x".repeat(bytes)))
                .limit(3)
                .map(command -> group(1).propose(command).toCompletableFuture())
                .toArray(CompletableFuture[]::new));
        nodes.advance(300);
        return all;
    }

    private boolean hasCaughtUp(int id) {
        return group(id).status().lastApplied() == group(1).status().lastApplied();
    }

    /** The smaller entries share their frames. */
    @ParameterizedTest
    @ValueSource(ints = {200_000, LARGE})
    void followersWithoutRoomKeepTheirLeaderAndThenTakeOneEntryAtATime(int bytes) {
        heaps.get(2).size = bytes - 1;
        heaps.get(3).size = bytes - 1;
        long term = group(1).status().term();

        CompletableFuture<?> written = writeThree(bytes);
        List<CompletableFuture<?>> reads = new ArrayList<>();
        for (int ms = 0; ms < 4_000; ms++) {
            if (ms >= 3_000) {
                reads.add(group(1).read(() -> 1).toCompletableFuture());
            }
            nodes.advance(1);
        }
        assertThat(written).isNotDone();
        assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());

        heaps.get(2).size = bytes + 1_000;
        nodes.until("the writes have ended", written::isDone);
        assertThat(written).isCompleted();
        assertThat(group(1).status().term()).isEqualTo(term);
    }

    @Test
    void aLeaderReadsForAFollowerWhenItHasRoom() {
        leaveServer3Behind();
        heaps.get(1).size = LARGE - 1;

        for (int ms = 0; ms < 1_000; ms++) {
            group(1).read(() -> 1); // Its heartbeat must not start another read of the disk.
            nodes.advance(1);
        }
        assertThat(heaps.get(1).refusals).isBetween(1, 11);
        assertThat(hasCaughtUp(3)).isFalse();

        heaps.get(1).size = LARGE + 1_000;
        nodes.until("server 3 has caught up", () -> hasCaughtUp(3));
    }

    @Test
    void aLeaderThatClosesDuringAReadReturnsItsMemory() {
        leaveServer3Behind();
        nodes.backgroundMs = 1_000;
        nodes.advance(500);

        servers.get(1).node.closeGroup(1);
        nodes.advance(2_000);

        assertThat(heaps.get(1).entries).isZero();
    }

    private void leaveServer3Behind() {
        nodes.link = (from, to, lane) -> to != 3;
        assertThat(writeThree(LARGE)).isCompleted();
        nodes.link = (from, to, lane) -> true;
    }

    @Test
    void aReplayWaitsForRoom() throws IOException {
        restartServer3WithoutRoom();
        nodes.advance(3_000);
        assertThat(hasCaughtUp(3)).isFalse();

        heaps.get(3).size = LARGE + 1_000;

        nodes.until("server 3 has caught up", () -> hasCaughtUp(3));
    }

    @Test
    void aReplayThatGetsNoRoomClosesItsReplica() throws IOException {
        restartServer3WithoutRoom();

        nodes.until("the replica is closed", () -> group(3).status().failure() != null);

        assertThat(group(3).status().failure().lacksMemory()).isTrue();
    }

    private void restartServer3WithoutRoom() throws IOException {
        assertThat(writeThree(LARGE)).isCompleted();
        servers.get(3).die();
        servers.get(3).disk.kill();
        heaps.get(3).size = LARGE - 1;
        start(3, servers.get(3).disk);
    }

    @Test
    void anExportWithoutRoomFails() {
        assertThat(writeThree(LARGE)).isCompleted();
        heaps.get(1).size = LARGE - 1;

        var read = group(1).readLog(group(1).status().lastApplied(), 1).toCompletableFuture();
        nodes.run();

        assertThat(read.handle((entries, failure) -> failure).getNow(null)).hasMessageContaining("no room for entry");
    }
}
