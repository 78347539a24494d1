package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.Logging;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The replicas of a group take their snapshots at different moments, see {@code SnapshotSchedule}. */
class SnapshotTurnsTest {
    private static final long GROUP = 1;
    private static final int COMMAND_BYTES = 100;
    /** An entry also contains its time, its type and the length of the command. */
    private static final int ENTRY_BYTES = COMMAND_BYTES + 20;
    /** Number of entries after which a snapshot is due. */
    private static final int PERIOD = 200;

    private final ManualNodes nodes = new ManualNodes();
    private final Map<Long, SimDisk> disks = new TreeMap<>();
    private final Map<Long, Node> servers = new TreeMap<>();
    /** The indexes of the snapshots that each server has taken. */
    private final Map<Long, List<Long>> taken = new TreeMap<>();

    private int installed;

    /** The time that each command takes. */
    private long applyMs;

    SnapshotTurnsTest() {
        nodes.raft = nodes.raft.with(o -> {
            o.lagBytes = 0;
            o.snapshotThresholdBytes = PERIOD * ENTRY_BYTES;
        });
        for (long id = 1; id <= 3; id++) {
            disks.put(id, new SimDisk(id));
        }
    }

    @BeforeAll
    static void silence() {
        Logging.silence();
    }

    private void start(long id) throws IOException {
        Node node = nodes.new Node(id, disks.get(id), new RaftObserver() {
            @Override
            public void snapshotTaken(long groupId, ReplicaId self, SnapshotMeta meta) {
                taken.get(id).add(meta.index());
            }

            @Override
            public void snapshotInstalled(long groupId, ReplicaId self, SnapshotMeta meta) {
                installed++;
            }
        });
        servers.put(id, node);
        node.open(GROUP, new Counter(), 1, 2, 3);
    }

    private void startAll() throws IOException {
        for (long id = 1; id <= 3; id++) {
            taken.put(id, new ArrayList<>());
            start(id);
        }
    }

    private void stop(long id) {
        servers.remove(id).die();
        disks.get(id).kill();
    }

    /** A state that does not grow. */
    private final class Counter implements SmallStateMachine {
        private long count;

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            nodes.spend(applyMs);
            return ++count;
        }

        @Override
        public byte[] save() {
            return Bytes.utf8(Long.toString(count)).toArray();
        }

        @Override
        public void restore(byte[] state) {
            count = Long.parseLong(Bytes.wrap(state).toUtf8());
        }
    }

    private void write(int entries) {
        for (int i = 0; i < entries; i++) {
            nodes.append(new ArrayList<>(servers.values()), GROUP, "x".repeat(COMMAND_BYTES));
            nodes.advance(1);
        }
    }

    /** Writes for ten periods. Each replica takes ten snapshots, and no two replicas take one at the same moment. */
    private void assertThatReplicasTakeTurns() {
        for (long id = 1; id <= 3; id++) {
            taken.put(id, new ArrayList<>());
        }
        write(10 * PERIOD);
        assertThat(taken.values()).allSatisfy(indexes -> assertThat(indexes).hasSizeBetween(9, 11));
        List<Long> all = taken.values().stream().flatMap(List::stream).sorted().toList();
        for (int i = 1; i < all.size(); i++) {
            assertThat(all.get(i) - all.get(i - 1))
                    .as("entries between two snapshots of %s", taken)
                    .isGreaterThan(PERIOD / 5);
        }
    }

    @Test
    void replicasTakeTurnsUnderASteadyLoad() throws IOException {
        startAll();
        assertThatReplicasTakeTurns();
    }

    @Test
    void replicasTakeTurnsAfterRestarts() throws IOException {
        startAll();
        for (long id = 1; id <= 3; id++) {
            write(PERIOD / 3);
            stop(id);
            write(PERIOD / 10);
            start(id);
        }
        assertThatReplicasTakeTurns();
    }

    @Test
    void replicasTakeTurnsAfterAReceivedSnapshotAndARestart() throws IOException {
        startAll();
        for (long id = 1; id <= 3; id++) {
            stop(id);
            write(2 * PERIOD);
            start(id);
            int before = installed;
            nodes.until("it has installed a snapshot", () -> installed > before);
            stop(id);
            start(id);
        }
        // A replica that was late needs one snapshot to return to its turn.
        write(2 * PERIOD);
        assertThatReplicasTakeTurns();
    }

    @Test
    void slowCommandsCauseSnapshotsOfAShortLog() throws IOException {
        nodes.raft = nodes.raft.with(o -> o.snapshotThresholdBytes = 32 << 20);
        startAll();
        write(PERIOD);
        assertThat(taken.values()).allSatisfy(indexes -> assertThat(indexes).isEmpty());

        applyMs = 50;
        write(350);

        // The limits of the three turns are 5 s, 6.25 s and 8.125 s.
        assertThat(taken.values()).map(List::size).containsExactly(3, 2, 2);
        assertThat(taken.values().stream().flatMap(List::stream)).doesNotHaveDuplicates();
    }

    @Test
    void replicasTakeTurnsAfterSlowCommands() throws IOException {
        startAll();
        for (int round = 0; round < 3; round++) {
            write(PERIOD + 7);
            applyMs = 120;
            write(PERIOD / 2);
            applyMs = 0;
        }
        write(PERIOD);

        assertThatReplicasTakeTurns();
    }

    @Test
    void aHigherThresholdAllowsMoreTime() throws IOException {
        nodes.raft = nodes.raft.with(o -> o.snapshotThresholdBytes = 1 << 30);
        startAll();
        applyMs = 50;
        write(350);

        assertThat(taken.values()).allSatisfy(indexes -> assertThat(indexes).isEmpty());
    }

    @Test
    void aSlowReplayEndsBeforeItsSnapshot() throws IOException {
        nodes.raft = nodes.raft.with(o -> {
            o.snapshotThresholdBytes = 32 << 20;
            o.applyBudgetBytes = 1;
        });
        startAll();
        write(PERIOD);
        stop(1);

        applyMs = 50;
        start(1);
        nodes.until("it has taken a snapshot", () -> !taken.get(1L).isEmpty());

        assertThat(taken.get(1L).get(0)).isGreaterThan(PERIOD);
    }
}
