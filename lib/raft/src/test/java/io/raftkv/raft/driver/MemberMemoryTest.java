package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Servers without free memory, as seen by the leader on server 1. */
class MemberMemoryTest {
    private final ManualNodes nodes = new ManualNodes();
    private final List<ManualNodes.Node> all = new ArrayList<>();
    private RaftGroup leader;

    @BeforeEach
    void start() throws IOException {
        for (long id = 1; id <= 3; id++) {
            ManualNodes.Node node = nodes.new Node(id, new SimDisk(id), RaftObserver.NONE);
            all.add(node);
            node.open(1, new ManualNodes.Text(), 1, 2, 3).preferLeader(new ReplicaId(1, 1));
        }
        leader = all.get(0).group(1);
        nodes.until("server 1 leads", leader::isLeader);
    }

    private boolean write(int bytes) {
        CompletableFuture<?> written =
                leader.propose(Bytes.utf8("x".repeat(bytes))).toCompletableFuture();
        nodes.advance(500);
        return written.isDone() && !written.isCompletedExceptionally();
    }

    @Test
    void memoryIsLackingIfAMajorityNeedsAFullFollower() {
        assertThat(leader.lacksMemory()).isFalse();
        nodes.memory.put(2L, MemoryState.FULL);
        assertThat(write(10)).isTrue();
        assertThat(leader.lacksMemory()).as("two of three have memory").isFalse();
        nodes.memory.put(3L, MemoryState.FULL);
        assertThat(write(10)).isTrue();
        assertThat(leader.lacksMemory()).isTrue();
        nodes.memory.put(3L, MemoryState.FREE);
        nodes.until("it learns that there is memory again", () -> !leader.lacksMemory());
    }

    @Test
    void theLeaderKnowsOfASingleFullFollower() {
        assertThat(leader.hasFullMember()).isFalse();
        nodes.memory.put(2L, MemoryState.FULL);
        assertThat(write(10)).isTrue();
        assertThat(leader.hasFullMember()).isTrue();
        nodes.memory.clear();
        assertThat(write(10)).isTrue();
        assertThat(leader.hasFullMember()).isFalse();
    }

    @Test
    void aSilentFollowerDoesNotCount() {
        nodes.memory.put(2L, MemoryState.FULL);
        assertThat(write(10)).isTrue();
        all.get(2).die();
        nodes.until("it needs the follower without memory", leader::lacksMemory);
    }

    /** Otherwise a hibernating group would refuse writes forever. */
    @Test
    void aReadUpdatesTheMemoryOfAHibernatingGroup() {
        nodes.memory.put(2L, MemoryState.FULL);
        nodes.memory.put(3L, MemoryState.FULL);
        assertThat(write(10)).isTrue();
        nodes.until("the group hibernates", () -> all.get(0).node.status().hibernatingGroups() == 1);
        nodes.memory.clear();
        assertThat(leader.lacksMemory()).isTrue();
        leader.read(() -> null);
        nodes.advance(500);
        assertThat(leader.lacksMemory()).isFalse();
    }

    @Test
    void anExhaustedFollowerReceivesEntriesOnlyIfAMajorityNeedsIt() {
        nodes.memory.put(2L, MemoryState.EXHAUSTED);
        assertThat(write(10)).isTrue();
        long before = all.get(1).group(1).status().lastIndex();
        assertThat(write(10)).isTrue();
        assertThat(all.get(1).group(1).status().lastIndex()).isEqualTo(before);
        all.get(2).die();
        nodes.until(
                "it is needed and has all",
                () -> write(10)
                        && all.get(1).group(1).status().lastIndex()
                                == leader.status().lastIndex());
    }

    /** Removed members send no more reports. */
    @Test
    void removedMembersDoNotCount() {
        all.get(2).die();
        nodes.memory.put(2L, MemoryState.FULL);
        nodes.until("it lacks memory", () -> write(10) && leader.lacksMemory());
        nodes.link =
                (from, to, lane) -> leader.status().configuration().members().size() > 1;
        leader.changeMembers(ManualNodes.members(1), 1, new ManualNodes.Outcome());
        nodes.until("only its own memory counts", () -> !leader.lacksMemory());
    }

    /** Members send no reports while their group hibernates. */
    @Test
    void theFirstReplyAfterHibernationKeepsTheOtherReports() {
        nodes.memory.put(2L, MemoryState.FULL);
        assertThat(write(10)).isTrue();
        nodes.until("the group hibernates", () -> all.get(0).node.status().hibernatingGroups() == 1);
        nodes.advance(10_000);
        nodes.link = (from, to, lane) -> from != 3;
        leader.propose(Bytes.utf8("x"));
        nodes.run();
        assertThat(leader.lacksMemory()).isFalse();
    }
}
