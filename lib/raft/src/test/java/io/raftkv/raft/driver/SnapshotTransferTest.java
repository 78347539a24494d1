package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.driver.ManualNodes.Text;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.Logging;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.transport.Lane;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Three servers. The third one was stopped for so long that it needs a snapshot. */
class SnapshotTransferTest {
    private static final int CHUNK = 100;

    @BeforeAll
    static void silence() {
        Logging.silence();
    }

    private final ManualNodes nodes = new ManualNodes();
    private final Map<Long, SimDisk> disks = new TreeMap<>();
    private final Map<Long, Node> servers = new TreeMap<>();
    private final Map<Long, Map<Long, Text>> states = new TreeMap<>();
    private final List<Long> groups = new ArrayList<>(List.of(1L));
    /** The offsets at which transfers started or continued. */
    private final List<Long> receivedFrom = new ArrayList<>();

    private final List<Long> installed = new ArrayList<>();
    private final List<Long> tookOne = new ArrayList<>();
    private final List<String> dropped = new ArrayList<>();
    private long pieces;
    private long mostPieces = Long.MAX_VALUE;

    SnapshotTransferTest() {
        nodes.raft = nodes.raft.with(o -> {
            o.lagBytes = 0;
            o.snapshotChunkBytes = CHUNK;
            o.snapshotWindowChunks = 1;
            o.snapshotThresholdBytes = 1 << 20;
        });
        nodes.raft = nodes.raft.with(o -> o.segmentBytes = 64 << 10);
        nodes.link = (from, to, lane) -> lane == Lane.CONTROL || ++pieces <= mostPieces;
        for (long id = 1; id <= 3; id++) {
            disks.put(id, new SimDisk(id));
        }
    }

    private void start(long id) throws IOException {
        Node node = nodes.new Node(id, disks.get(id), new RaftObserver() {
            @Override
            public void snapshotReceiving(long groupId, ReplicaId self, SnapshotMeta meta, long offset) {
                receivedFrom.add(offset);
            }

            @Override
            public void snapshotInstalled(long groupId, ReplicaId self, SnapshotMeta meta) {
                installed.add(groupId);
            }

            @Override
            public void snapshotTaken(long groupId, ReplicaId self, SnapshotMeta meta) {
                tookOne.add(self.server());
            }

            @Override
            public void dropped(String why) {
                dropped.add(why);
            }
        });
        servers.put(id, node);
        states.put(id, new TreeMap<>());
        for (long group : groups) {
            Text text = new Text();
            states.get(id).put(group, text);
            node.open(group, text, 1, 2, 3);
        }
    }

    private void stop(long id) {
        servers.remove(id).die();
        disks.get(id).kill();
    }

    private Node leader(long group) {
        Node[] found = new Node[1];
        nodes.until("there is a leader of group " + group, () -> {
            servers.values().stream().filter(node -> node.leads(group)).forEach(node -> found[0] = node);
            return found[0] != null;
        });
        return found[0];
    }

    private void append(long group, String text) {
        nodes.append(new ArrayList<>(servers.values()), group, text);
    }

    private void snapshot(Node node, long group) {
        Outcome outcome = new Outcome();
        node.group(group).takeSnapshot(outcome);
        nodes.until("a snapshot is taken", () -> outcome.value != null);
    }

    /** Servers 1 and 2 continue without server 3 until they have deleted the entries that it needs. */
    private void leaveBehind(int bytes) throws IOException {
        start(1);
        start(2);
        for (long group : groups) {
            append(group, "x".repeat(bytes));
            for (long id = 1; id <= 2; id++) {
                Text text = states.get(id).get(group);
                nodes.until("both have it", () -> text.text.length() == bytes);
                snapshot(servers.get(id), group);
            }
        }
    }

    /** Server 3 has received a part of the snapshot. All later messages are lost. */
    private void stopInTheMiddle() throws IOException {
        leaveBehind(5000);
        mostPieces = 30;
        start(3);
        nodes.advance(2000);
    }

    private void untilEqual(long group) {
        nodes.until(
                "server 3 has what the others have",
                () -> servers.containsKey(3L)
                        && servers.get(3L).group(group).status().commitIndex()
                                == leader(group).group(group).status().commitIndex()
                        && states.get(3L)
                                .get(group)
                                .text
                                .toString()
                                .contentEquals(states.get(leader(group).id).get(group).text));
    }

    @Test
    void chunksUseTheBulkLaneAndAreSentOnce() throws IOException {
        leaveBehind(5000);
        start(3);
        untilEqual(1);
        assertThat(receivedFrom).containsExactly(0L);
        assertThat(pieces).as("the first message and the chunks").isBetween(50L, 62L);
    }

    /** The throttle can release a later chunk first if the event loop is late. */
    @Test
    void chunksInAnotherOrderAreReadAgainAtOnce() throws IOException {
        nodes.raft = nodes.raft.with(o -> o.snapshotWindowChunks = 16);
        leaveBehind(20_000);
        nodes.link = (from, to, lane) -> {
            nodes.backgroundMs = ++pieces % 3 == 0 ? 1 : 3;
            return true;
        };
        long start = nodes.nowNanos();
        start(3);
        untilEqual(1);
        assertThat(nodes.nowNanos() - start).isLessThan(TimeUnit.SECONDS.toNanos(5));
    }

    @Test
    void aReceivedSnapshotCountsAsTheLastOne() throws IOException {
        nodes.raft = nodes.raft.with(o -> o.snapshotThresholdBytes = 100);
        leaveBehind(5000);
        start(3);
        untilEqual(1);
        append(1, "y".repeat(300));
        untilEqual(1);
        assertThat(installed).containsExactly(1L);
        assertThat(tookOne).doesNotContain(3L);
        append(1, "z".repeat(20_000));
        nodes.until("it takes its own", () -> tookOne.contains(3L));
    }

    @Test
    void theLeaderReportsProgress() throws IOException {
        stopInTheMiddle();
        var sending = leader(1).group(1).status().outgoingSnapshots();
        assertThat(sending.keySet()).extracting(ReplicaId::server).containsExactly(3L);
        assertThat(sending.values()).allSatisfy(progress -> {
            assertThat(progress.receivedBytes()).isBetween(1000L, 3000L);
            assertThat(progress.totalBytes()).isGreaterThan(5000);
        });
        mostPieces = Long.MAX_VALUE;
        untilEqual(1);
        nodes.until(
                "it says that it is done",
                () -> leader(1).group(1).status().outgoingSnapshots().isEmpty());
    }

    @Test
    void aTransferContinuesAfterARestartOfTheReceiver() throws IOException {
        stopInTheMiddle();
        stop(3);
        mostPieces = Long.MAX_VALUE;
        long before = pieces;
        start(3);
        untilEqual(1);
        assertThat(receivedFrom).hasSize(2);
        assertThat(receivedFrom.get(1)).isGreaterThan(2000);
        assertThat(pieces - before).isLessThan(40);
        assertThat(installed).containsExactly(1L);
    }

    @Test
    void aBrokenLinkLosesOnlyChunksInFlight() throws IOException {
        leaveBehind(5000);
        mostPieces = 30;
        start(3);
        nodes.advance(20_000);
        mostPieces = pieces + 200;
        long before = pieces;
        untilEqual(1);
        assertThat(receivedFrom).containsExactly(0L);
        assertThat(pieces - before).isLessThan(40);
    }

    @Test
    void anotherLeaderContinuesWithTheSameFile() throws IOException {
        stopInTheMiddle();
        long first = leader(1).id;
        stop(first);
        mostPieces = Long.MAX_VALUE;
        long before = pieces;
        // The other server needs the vote of the follower without snapshot.
        nodes.until("server 3 has it", () -> states.get(3L).get(1L).text.length() == 5000);
        assertThat(leader(1).id).isNotEqualTo(first);
        assertThat(receivedFrom).containsExactly(0L);
        assertThat(pieces - before).isLessThan(40);
    }

    @Test
    void aTransferContinuesAfterARestartOfTheLeader() throws IOException {
        stopInTheMiddle();
        long first = leader(1).id;
        stop(first);
        start(first);
        nodes.until("there is a leader", () -> leader(1) != null);
        mostPieces = Long.MAX_VALUE;
        long before = pieces;
        untilEqual(1);
        assertThat(receivedFrom).containsExactly(0L);
        assertThat(pieces - before).isLessThan(40);
    }

    @Test
    void aNewerSnapshotReplacesAPartialOne() throws IOException {
        stopInTheMiddle();
        Node first = leader(1);
        long second = 3 - first.id;
        append(1, "more");
        nodes.until("the other has it", () -> states.get(second).get(1L).text.length() == 5004);
        snapshot(servers.get(second), 1);
        stop(first.id);
        mostPieces = Long.MAX_VALUE;
        nodes.until("server 3 has it", () -> states.get(3L).get(1L).text.length() == 5004);
        assertThat(receivedFrom).containsExactly(0L, 0L);
        assertThat(disks.get(3L).list("snapshots/0000000000000001")).noneMatch(name -> name.endsWith(".part"));
    }

    @Test
    void theThrottleLimitsAllTransfersTogether() throws IOException {
        groups.add(2L);
        nodes.raft = nodes.raft.with(o -> o.snapshotBytesPerSecond = 1000);
        leaveBehind(5000);
        start(3);
        long begin = nodes.nowNanos();
        untilEqual(1);
        untilEqual(2);
        double seconds = (nodes.nowNanos() - begin) / 1e9;
        int senders = leader(1).id == leader(2).id ? 1 : 2;
        assertThat(seconds).isBetween(9.0 / senders, 16.0);
    }

    @Test
    void aServerReceivesSnapshotsOneAfterTheOther() throws IOException {
        groups.addAll(List.of(2L, 3L, 4L));
        nodes.raft = nodes.raft.with(o -> o.snapshotBytesPerSecond = 5000);
        leaveBehind(3000);
        start(3);
        nodes.until("one begins", () -> !receivedFrom.isEmpty());
        while (installed.size() < 4) {
            assertThat(receivedFrom.size()).isBetween(installed.size(), installed.size() + 1);
            nodes.advance(10);
        }
        assertThat(installed).containsExactlyInAnyOrder(1L, 2L, 3L, 4L);
    }

    /** The log is compacted as early as possible. The follower must need only one snapshot. */
    @Test
    void theLogIsKeptDuringATransfer() throws IOException {
        nodes.raft = nodes.raft.with(o -> o.lagBytes = 100_000);
        nodes.raft = nodes.raft.with(o -> o.snapshotBytesPerSecond = 2000);
        leaveBehind(5000);
        // The log is not kept for a follower that was silent for so long.
        nodes.advance(61_000);
        append(1, "a");
        snapshot(leader(1), 1);
        start(3);
        nodes.until("it begins", () -> !receivedFrom.isEmpty());
        for (int i = 0; i < 20; i++) {
            append(1, "y".repeat(50));
            snapshot(leader(1), 1);
            nodes.advance(50);
        }
        assertThat(installed).isEmpty();
        untilEqual(1);
        assertThat(receivedFrom).containsExactly(0L);
        assertThat(installed).containsExactly(1L);
        // Then the log is deleted.
        append(1, "z");
        untilEqual(1);
        snapshot(leader(1), 1);
        assertThat(leader(1).group(1).status().firstIndex())
                .isGreaterThan(leader(1).group(1).status().lastIndex() - 2);
        assertThat(disks.get(leader(1).id).list("snapshots/0000000000000001")).hasSize(1);
    }

    @Test
    void aDamagedSnapshotIsReplaced() throws IOException {
        leaveBehind(5000);
        Node leader = leader(1);
        String name = disks.get(leader.id).list("snapshots/0000000000000001").get(0);
        disks.get(leader.id).flipBit("snapshots/0000000000000001/" + name, 2500, 3);
        start(3);
        nodes.until(
                "it is refused", () -> dropped.stream().anyMatch(why -> why.contains("the received file is damaged")));
        assertThat(installed).isEmpty();
        assertThat(states.get(3L).get(1L).text).isEmpty();
        // No new entries make a snapshot due.
        untilEqual(1);
        assertThat(states.get(3L).get(1L).text).hasSize(5000);
        assertThat(disks.get(leader.id).list("snapshots/0000000000000001")).contains(name, name + ".damaged");
        assertThat(nodes.failures).isEmpty();
    }

    /** Simulates a power failure of the receiver at each operation. */
    @Test
    void aPowerFailureWhileReceivingLeavesTheOldOrTheNewState() throws IOException {
        int operation = 1;
        while (new SnapshotTransferTest().losesPowerAt(operation)) {
            operation++;
            assertThat(operation).as("operations of a transfer").isLessThan(200);
        }
        assertThat(operation).as("operations of a transfer").isGreaterThan(10);
    }

    /** Returns whether the power failed during the transfer. */
    private boolean losesPowerAt(int operation) throws IOException {
        leaveBehind(300);
        String whole = states.get(1L).get(1L).text.toString();
        SimDisk disk = disks.get(3L);
        start(3);
        disk.stopAt(disk.operations() + operation);
        nodes.advance(3000);
        boolean lost = disk.hasStopped();
        servers.remove(3L).die();
        nodes.failures.clear();
        disk.crash();
        start(3);
        assertThat(states.get(3L).get(1L).text.toString())
                .as("operation %d", operation)
                .isIn("", whole);
        untilEqual(1);
        return lost;
    }
}
