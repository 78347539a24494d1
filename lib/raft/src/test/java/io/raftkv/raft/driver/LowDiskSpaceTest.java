package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.log.SmallLog;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three servers whose disks or memories become full. Server 1 is the preferred leader. */
class LowDiskSpaceTest {
    private static final int RESERVE = 64 << 10;
    private static final long GROUP = 1;
    private static final long IDLE = 2;
    private static final String PADDING = " ".repeat(2000);

    private final ManualNodes nodes = new ManualNodes();
    private final List<SimDisk> disks = List.of(new SimDisk(1), new SimDisk(2), new SimDisk(3));
    private final List<Node> servers = new ArrayList<>();

    /** Each command is the new size of the state. */
    private static final class Size implements SmallStateMachine {
        private int bytes;

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            bytes = Integer.parseInt(command.toUtf8().trim());
            return bytes;
        }

        @Override
        public byte[] save() {
            return new byte[bytes];
        }

        @Override
        public void restore(byte[] state) {
            bytes = state.length;
        }
    }

    @BeforeEach
    void start() throws IOException {
        // Without a shortage, the log would never be shortened.
        nodes.raft = SmallLog.options(RESERVE).with(o -> {
            o.reserveBytes = RESERVE;
            o.snapshotChunkBytes = 1 << 10;
        });
        servers.clear();
        for (SimDisk disk : disks) {
            Node server = nodes.new Node(servers.size() + 1, disk, RaftObserver.NONE);
            server.open(GROUP, new Size(), 1, 2, 3).preferLeader(new ReplicaId(1, 1));
            server.open(IDLE, new Size(), 1, 2, 3);
            servers.add(server);
        }
        nodes.until("there is a leader", () -> servers.stream().anyMatch(server -> server.leads(GROUP)));
    }

    private Node leader() {
        return servers.stream().filter(node -> node.leads(GROUP)).findFirst().orElseThrow();
    }

    private RaftGroup group() {
        return leader().group(GROUP);
    }

    /** Another program fills the disks of these servers. */
    private void leaveFree(long bytes, int... ids) {
        nodes.advance(200);
        for (int id : ids) {
            disks.get(id - 1).setCapacityBytes(disks.get(id - 1).usedBytes() + bytes);
        }
        nodes.advance(2000);
    }

    private void assertReads() {
        Outcome read = new Outcome();
        group().read(read);
        nodes.until("the read ends", () -> read.done);
        assertThat(read.failure).isNull();
        assertThat(nodes.failures).isEmpty();
    }

    private static void assertRefused(Outcome outcome) {
        assertThat(outcome.failure).isInstanceOf(RaftException.Busy.class).hasMessageContaining("nearly full");
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 16})
    void theLogLeavesRoomOnASmallDisk(int reserves) {
        disks.forEach(disk -> disk.setCapacityBytes((long) reserves * RESERVE));
        servers.forEach(server -> server.group(GROUP).keepLog(1)); // A reader that has stopped.
        for (int i = 0; i < 2 * reserves * RESERVE / PADDING.length(); i++) {
            if (i < 10) {
                nodes.append(servers, IDLE, 1000 + PADDING);
            }
            assertThat(nodes.propose(group(), 1000 + PADDING).value).isEqualTo(1000);
            nodes.advance(50);
        }
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void theEntriesOfAClosedGroupKeepNoOldFiles() {
        nodes.append(servers, IDLE, "1");
        servers.forEach(server -> server.node.closeGroup(IDLE));
        for (int i = 0; i < 100; i++) {
            nodes.append(servers, GROUP, 1 + PADDING);
        }
        leaveFree(RESERVE / 3, 1, 2, 3);
        assertThat(nodes.propose(group(), "1").value).isEqualTo(1);
    }

    @Test
    void aDeletionUsesTheReserveAndFreesSpace() {
        nodes.append(servers, GROUP, "" + 4 * RESERVE);
        nodes.advance(200);
        servers.forEach(server -> server.group(GROUP).takeSnapshot(new Outcome()));
        leaveFree(RESERVE * 3 / 4, 1, 2, 3);
        assertRefused(nodes.propose(group(), "" + 5 * RESERVE));
        assertThat(group().lacksDiskSpace()).as("at first").isFalse();
        nodes.until("the shortage lasts", group()::lacksDiskSpace);

        // The snapshot of this state does not fit, and must not fill the disk.
        assertThat(nodes.proposeUsingReserve(group(), "" + 3 * RESERVE).failure).isNull();
        nodes.until("a snapshot fails", () -> group().status().snapshotProblem() != null);
        assertThat(group().status().snapshotProblem()).contains("the disk has no room");

        assertThat(nodes.proposeUsingReserve(group(), "0").value).isEqualTo(0);
        nodes.append(servers, GROUP, "1");
        assertThat(group().lacksDiskSpace()).isFalse();
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void aLeaderRespectsTheDisksOfAMajority() {
        leaveFree(RESERVE * 3 / 4, 2);
        assertThat(nodes.propose(group(), "1").value).isEqualTo(1);

        leaveFree(RESERVE * 3 / 4, 3);
        assertRefused(nodes.propose(group(), "2"));
        assertThat(nodes.proposeUsingReserve(group(), "3").value).isEqualTo(3);
        assertThat(group().status().unappliedBytes()).isEmpty();

        leaveFree(RESERVE / 4, 2, 3);
        assertRefused(nodes.proposeUsingReserve(group(), "4"));
        assertReads();

        nodes.advance(20_000);
        leaveFree(10 * RESERVE, 3);
        assertThat(nodes.propose(group(), "5").value).isEqualTo(5);
    }

    /** Snapshots are slow, so the writer would fill the reserve before the log is deleted. */
    @Test
    void aQuickWriterLeavesRoomForTheSnapshotOfItsData() {
        leaveFree(4 * RESERVE, 1, 2, 3);
        nodes.backgroundMs = 300;
        int accepted = 0;
        while (nodes.propose(group(), 1 + PADDING).failure == null) {
            accepted += PADDING.length();
        }
        assertThat(disks.get(0).usableBytes()).isGreaterThan(accepted);
        nodes.append(servers, GROUP, "1");
    }

    @Test
    void aLeaderKeepsEntriesForAFollowerWhoseDiskIsFullForAMoment() {
        leaveFree(RESERVE * 9 / 8, 1);
        leaveFree(RESERVE / 4, 3);
        nodes.append(servers, GROUP, 1 + PADDING + PADDING + PADDING);
        nodes.advance(5000);
        long needed = servers.get(2).group(GROUP).status().lastIndex() + 1;
        assertThat(group().status().snapshotIndex()).isEqualTo(needed);
        assertThat(group().status().firstIndex()).isEqualTo(needed);
        nodes.until("the entry is deleted", () -> group().status().firstIndex() > needed);
    }

    @Test
    void aCommandThatDoesNotFitIsRefused() {
        leaveFree(2 * RESERVE, 1, 2, 3);
        assertRefused(nodes.propose(group(), 1 + " ".repeat(2 * RESERVE)));
        assertThat(nodes.propose(group(), "1").value).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLeaderWithoutSpaceHandsOverUntilItHasSpace(boolean hibernates) {
        nodes.advance(hibernates ? 20_000 : 0);
        leaveFree(RESERVE / 4, 1);
        assertThat(leader().id).isNotEqualTo(1);
        long term = group().status().term();
        assertThat(nodes.propose(group(), "1").value).isEqualTo(1);
        nodes.advance(30_000);
        assertThat(group().status().term()).isEqualTo(term);

        leaveFree(10 * RESERVE, 1);
        nodes.until("the preferred leader is back", () -> servers.get(0).leads(GROUP));
    }

    @Test
    void aLeaderWithoutMemoryHandsOverOnlyToAMajorityWithMemory() {
        nodes.advance(20_000);
        nodes.memory.put(1L, MemoryState.FULL);
        nodes.memory.put(2L, MemoryState.FULL);
        long term = group().status().term();
        nodes.advance(20_000);
        assertThat(group().status().term()).isEqualTo(term);

        nodes.memory.remove(2L);
        nodes.advance(30_000);
        assertThat(leader().id).isNotEqualTo(1);
        assertThat(group().status().term()).isEqualTo(term + 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsWorkAfterARestartWithFullDisks(boolean onlyOneHasTheLastEntry) throws IOException {
        nodes.append(servers, GROUP, "1");
        nodes.link = (from, to, lane) -> !onlyOneHasTheLastEntry;
        nodes.propose(group(), "2");
        servers.forEach(Node::die);
        for (SimDisk disk : disks) {
            disk.crash(SimDisk.Survival.NOTHING);
            disk.setCapacityBytes(disk.usedBytes() + RESERVE * 2 / 5);
        }
        nodes.link = (from, to, lane) -> from != 3 && to != 3;
        start();
        assertReads();
        assertRefused(nodes.proposeUsingReserve(group(), "0"));
    }
}
