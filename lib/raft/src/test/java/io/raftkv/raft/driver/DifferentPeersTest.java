package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Text;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Servers with different first configurations of a group refuse each other. */
class DifferentPeersTest {
    private static final long GROUP = 1;

    private final ManualNodes nodes = new ManualNodes();
    private final List<String> reports = new ArrayList<>();
    private final RaftObserver observer = new RaftObserver() {
        @Override
        public void dropped(String why) {
            reports.add(why);
        }
    };

    private Node start(long id, SimDisk disk, Text text, long... founders) throws IOException {
        Node node = nodes.new Node(id, disk, observer);
        node.open(GROUP, text, founders);
        return node;
    }

    /** They would stop the other group. */
    private void loseTheRepliesOfServerOne() {
        nodes.link = (from, to, lane) -> from != 1;
    }

    @Test
    void aGroupStopsWhenItMeetsAVoterThatLeadsAnotherOne() throws IOException {
        Node alone = start(1, new SimDisk(1), new Text(), 1);
        nodes.append(List.of(alone), GROUP, "old");
        nodes.link = (from, to, lane) -> from != 1 && to != 1;
        List<Node> both =
                List.of(start(2, new SimDisk(2), new Text(), 1, 2, 3), start(3, new SimDisk(3), new Text(), 1, 2, 3));
        nodes.append(both, GROUP, "new");

        nodes.link = (from, to, lane) -> true;
        nodes.until("both stop", () -> both.stream()
                .allMatch(node -> node.group(GROUP).status().failure() != null));
        nodes.append(List.of(alone), GROUP, "!");
    }

    /** Otherwise two leaders would accept writes, and most readers would miss the old data. */
    @Test
    void aServerThatWasUsedAloneRefusesTheGroupOfALongerPeerList() throws IOException {
        Text text = new Text();
        Node alone = start(1, new SimDisk(1), text, 1);
        nodes.append(List.of(alone), GROUP, "old");
        alone.die();
        alone.disk.kill();

        Text again = new Text();
        Node one = start(1, alone.disk, again, 1, 2, 3);
        Node two = start(2, new SimDisk(2), new Text(), 1, 2, 3);
        Node three = start(3, new SimDisk(3), new Text(), 1, 2, 3);
        nodes.until("server 1 goes on alone", () -> one.leads(GROUP));
        nodes.advance(30_000);

        assertThat(List.of(two, three))
                .allSatisfy(node -> assertThat(node.group(GROUP).status().failure())
                        .asString()
                        .contains("voter 1.1 belongs to another group", "joinGroup"));
        nodes.append(List.of(one), GROUP, " and new");
        assertThat(again.text).hasToString("old and new");
        assertThat(reports).anySatisfy(report -> assertThat(report)
                .contains("replica 2.1 belongs to another group with the same id 1", "joinGroup and ask the leader"));
        assertThat(reports).as("reports in half a minute").hasSizeLessThan(20);
        assertThat(nodes.failures).isEmpty();
    }

    /** One of three servers has another peer list. The other two are a majority of theirs. */
    @Test
    void aGroupRefusesAFirstVoterWithAnotherPeerList() throws IOException {
        Node one = start(1, new SimDisk(1), new Text(), 1, 2, 3);
        Node two = start(2, new SimDisk(2), new Text(), 1, 2, 3);
        nodes.append(List.of(one, two), GROUP, "begun");
        Node wrong = start(3, new SimDisk(3), new Text(), 1, 2, 3, 4, 5);
        nodes.advance(10_000);
        nodes.append(List.of(one, two), GROUP, "!");
        assertThat(wrong.group(GROUP).status().lastIndex()).isZero();
        assertThat(reports).anySatisfy(report -> assertThat(report).contains("replica 3.1 belongs to another group"));
        assertThat(nodes.failures).isEmpty();
    }

    /** Follows the remedy in the log text: joinGroup, then changeMembers at the leader. */
    @Test
    void aServerThatWasOpenedAsFirstVoterByMistakeCanJoin() throws IOException {
        Node one = start(1, new SimDisk(1), new Text(), 1);
        nodes.append(List.of(one), GROUP, "old");
        Node wrong = start(2, new SimDisk(2), new Text(), 1, 2);
        nodes.advance(10_000);
        wrong.die();
        wrong.disk.kill();

        Text text = new Text();
        Node joining = nodes.new Node(2, wrong.disk, observer);
        joining.node.openGroup(GROUP, new ReplicaId(2, 1), Configuration.EMPTY, text);
        ManualNodes.Outcome added = new ManualNodes.Outcome();
        one.group(GROUP).changeMembers(ManualNodes.members(1, 2), 1, added);
        nodes.until("server 2 is a member", () -> added.done);
        assertThat(added.failure).isNull();
        nodes.until("it has all", () -> text.text.toString().equals("old"));
        joining.die();
        joining.disk.kill();
        Text again = new Text();
        start(2, wrong.disk, again, 1, 2);
        nodes.until("it has all again", () -> again.text.toString().equals("old"));
        assertThat(nodes.failures).isEmpty();
    }

    /** A removed replica may delete its data, which here belongs to the older group. */
    @Test
    void aGroupReportsNoRemovalToMembersOfAnotherGroup() throws IOException {
        Text text = new Text();
        Node alone = start(1, new SimDisk(1), text, 1);
        nodes.append(List.of(alone), GROUP, "old");
        alone.die();
        alone.disk.kill();
        // Server 1 is down, so no other server knows the group.
        List<Node> both =
                List.of(start(2, new SimDisk(2), new Text(), 1, 2, 3), start(3, new SimDisk(3), new Text(), 1, 2, 3));
        nodes.append(both, GROUP, "new");

        loseTheRepliesOfServerOne();
        Node one = start(1, alone.disk, new Text(), 1, 2, 3);
        nodes.until("server 1 goes on alone", () -> one.leads(GROUP));
        List<Long> reported = new ArrayList<>();
        one.group(GROUP).setListener(new RaftGroup.GroupListener() {
            @Override
            public void leaderChanged(ReplicaId leader, long term, boolean ready) {}

            @Override
            public void removed(long configurationIndex) {
                reported.add(configurationIndex);
            }
        });
        long term = one.group(GROUP).status().term();
        nodes.until("the other group is in a later term", () -> {
            Node leader = both.get(both.get(0).leads(GROUP) ? 0 : 1);
            leader.group(GROUP).transferLeadership(new ReplicaId(leader.id == 2 ? 3 : 2, 1));
            return leader.leads(GROUP) && leader.group(GROUP).status().term() > term;
        });
        ManualNodes.Outcome[] changed = {new ManualNodes.Outcome()};
        nodes.until("it goes on without server 1", () -> {
            if (changed[0].failure != null || !changed[0].done) {
                changed[0] = new ManualNodes.Outcome();
                both.stream().filter(node -> node.leads(GROUP)).forEach(node -> node.group(GROUP)
                        .changeMembers(ManualNodes.members(2, 3), 1, changed[0]));
                nodes.advance(1000);
            }
            return changed[0].done && changed[0].failure == null;
        });
        nodes.advance(10_000);
        assertThat(reported).isEmpty();
        assertThat(one.leads(GROUP)).isTrue();
        nodes.append(List.of(one), GROUP, "!");
        assertThat(nodes.failures).isEmpty();
    }

    /** A leader with a compacted log sends a snapshot to members that never replied. */
    @Test
    void aSnapshotOfAnotherGroupIsRefused() throws IOException {
        Node alone = start(1, new SimDisk(1), new Text(), 1);
        nodes.append(List.of(alone), GROUP, "old");
        alone.die();
        alone.disk.kill();
        List<Node> both =
                List.of(start(2, new SimDisk(2), new Text(), 1, 2, 3), start(3, new SimDisk(3), new Text(), 1, 2, 3));
        nodes.append(both, GROUP, "new");

        Text text = new Text();
        loseTheRepliesOfServerOne();
        Node one = start(1, alone.disk, text, 1, 2, 3);
        nodes.until("server 1 goes on alone", () -> one.leads(GROUP));
        for (int i = 0; i < 20; i++) {
            nodes.append(both, GROUP, "x".repeat(500));
            nodes.advance(5_000);
        }
        assertThat(both).anyMatch(node -> node.group(GROUP).status().firstIndex() > 2);
        assertThat(text.text).hasToString("old");
        assertThat(one.leads(GROUP)).isTrue();
        assertThat(nodes.failures).isEmpty();
    }

    /** The snapshot may be the last copy of the older group. */
    @Test
    void aReplicaWithoutLogRefusesAnotherGroup() throws IOException {
        Node alone = start(1, new SimDisk(1), new Text(), 1);
        nodes.append(List.of(alone), GROUP, "old");
        ManualNodes.Outcome taken = new ManualNodes.Outcome();
        alone.group(GROUP).takeSnapshot(taken);
        nodes.until("it has a snapshot", () -> taken.value != null);
        nodes.advance(1_000);
        alone.die();
        alone.disk.kill();
        alone.disk.flipBit("log/0000000000000001.wal", 200, 3);
        List<Node> both =
                List.of(start(2, new SimDisk(2), new Text(), 1, 2, 3), start(3, new SimDisk(3), new Text(), 1, 2, 3));
        nodes.append(both, GROUP, "new");

        Text text = new Text();
        Node one = start(1, alone.disk, text, 1, 2, 3);
        nodes.advance(10_000);
        assertThat(one.group(GROUP).status().isRecovering()).isTrue();
        assertThat(text.text).hasToString("old");
        assertThat(nodes.failures).isEmpty();
    }
}
