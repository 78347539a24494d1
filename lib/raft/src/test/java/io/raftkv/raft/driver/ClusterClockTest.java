package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterClockTest {
    private static final long GROUP = 1;
    private static final long HOUR_MS = 3_600_000;
    /** The right clocks show this time when the test begins. */
    private static final long START_MS = 1_700_000_000_000L;

    private final ManualNodes nodes = new ManualNodes();
    private final List<Node> started = new ArrayList<>();
    /** The cluster times of the applied entries. */
    private final List<Long> applied = new ArrayList<>();

    private final class Clock implements SmallStateMachine {
        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            applied.add(entry.clusterTimeMs());
            return entry.clusterTimeMs();
        }

        @Override
        public byte[] save() {
            return new byte[0];
        }

        @Override
        public void restore(byte[] state) {}
    }

    private Node start(long id, SimDisk disk, long... voters) throws IOException {
        Node node = nodes.new Node(id, disk, RaftObserver.NONE);
        node.open(GROUP, new Clock(), voters);
        started.add(node);
        return node;
    }

    /** Starts servers whose clocks are wrong by these times. */
    private void startAll(long... errorsMs) throws IOException {
        long[] voters = new long[errorsMs.length];
        for (int i = 0; i < voters.length; i++) {
            voters[i] = i + 1;
            nodes.clocksAheadMs.put(voters[i], START_MS + errorsMs[i]);
        }
        for (long id : voters) {
            start(id, new SimDisk(id), voters);
        }
        nodes.until("a leader is elected", () -> started.stream().anyMatch(node -> node.leads(GROUP)));
        // All voters have sent a frame.
        nodes.advance(1000);
    }

    private Node leader() {
        return started.stream().filter(node -> node.leads(GROUP)).findFirst().orElseThrow();
    }

    /** Returns how far the time of the next entry is ahead of the right time. */
    private long errorOfNextEntry() {
        long rightMs = START_MS + nodes.nowNanos() / 1_000_000;
        long estimateMs = leader().group(GROUP).clusterTimeMs();
        long timeMs = (long) nodes.propose(leader().group(GROUP), "x").value;
        assertThat(timeMs).as("time of the entry").isEqualTo(estimateMs);
        return timeMs - rightMs;
    }

    @Test
    void oneWrongClockOfThreeHasNoEffect() throws IOException {
        for (long wrongMs : new long[] {-HOUR_MS, HOUR_MS}) {
            for (int wrong = 0; wrong < 3; wrong++) {
                started.clear();
                long[] errors = new long[3];
                errors[wrong] = wrongMs;
                startAll(errors);
                assertThat(errorOfNextEntry()).isZero();
                started.forEach(Node::die);
            }
        }
    }

    @Test
    void theLowerMiddleCountsWithAnEvenNumberOfVoters() throws IOException {
        startAll(40, 10, 30, 20);
        assertThat(errorOfNextEntry()).isEqualTo(20);
    }

    @Test
    void theOnlyVoterHasTheTime() throws IOException {
        startAll(7);
        assertThat(errorOfNextEntry()).isEqualTo(7);
    }

    /** The clock of a voter that is down since the leader started counts as late. */
    @Test
    void theEarlierOfTwoKnownClocksCounts() throws IOException {
        for (long id = 1; id <= 3; id++) {
            nodes.clocksAheadMs.put(id, START_MS + 100 * id);
        }
        start(2, new SimDisk(2), 1, 2, 3);
        start(3, new SimDisk(3), 1, 2, 3);
        nodes.until("a leader is elected", () -> started.stream().anyMatch(node -> node.leads(GROUP)));
        assertThat(errorOfNextEntry()).isEqualTo(200);
    }

    @Test
    void timeGoesOnAtHalfSpeedWhileTheClocksAreBehind() throws IOException {
        startAll(0, 0, 0);
        nodes.propose(leader().group(GROUP), "x");
        for (long id = 1; id <= 3; id++) {
            nodes.clocksAheadMs.put(id, START_MS - HOUR_MS);
        }
        nodes.advance(3 * PeerClocks.WINDOW_MS); // The estimates follow the jump.
        long behind = (long) nodes.propose(leader().group(GROUP), "x").value;
        long last = behind;
        for (int i = 0; i < 1000; i++) {
            nodes.advance(1);
            last = (long) nodes.propose(leader().group(GROUP), "x").value;
        }
        assertThat(last).isEqualTo(behind + 500);
        Node old = leader();
        old.die();
        started.remove(old);
        nodes.until("another leader is elected", () -> started.stream().anyMatch(node -> node.leads(GROUP)));
        assertThat((long) nodes.propose(leader().group(GROUP), "x").value).isBetween(last, last + 100);
        assertThat(applied).isSorted();
    }

    /** Server heartbeats contain clocks too. */
    @Test
    void theTimeIsRightInAHibernatingGroup() throws IOException {
        nodes.raft = nodes.raft.with(options -> options.hibernateAfterMs = 500);
        startAll(HOUR_MS, 0, 0);
        nodes.until("the group hibernates", () -> started.stream()
                .allMatch(node -> node.node.status().hibernatingGroups() == 1));
        nodes.clocksAheadMs.put(1L, START_MS);
        nodes.clocksAheadMs.put(2L, START_MS - HOUR_MS);
        nodes.advance(60_000);
        assertThat(started).allMatch(node -> node.node.status().hibernatingGroups() == 1);
        assertThat(errorOfNextEntry()).isZero();
    }

    @Test
    void aRestartFromASnapshotKeepsTheTime() throws IOException {
        startAll(0);
        long before = (long) nodes.propose(leader().group(GROUP), "x").value;
        ManualNodes.Outcome taken = new ManualNodes.Outcome();
        leader().group(GROUP).takeSnapshot(taken);
        nodes.until("a snapshot is taken", () -> taken.done);
        Node old = leader();
        old.die();
        old.disk.kill();
        started.clear();
        nodes.clocksAheadMs.put(1L, START_MS - HOUR_MS);
        Node again = start(1, old.disk, 1);
        nodes.until("it leads", () -> again.leads(GROUP));
        assertThat((long) nodes.propose(again.group(GROUP), "x").value).isGreaterThanOrEqualTo(before);
    }
}
