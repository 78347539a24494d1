package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.coordinator.bootstrap.Cluster;
import io.raftkv.coordinator.bootstrap.ClusterPlan;
import io.raftkv.coordinator.bootstrap.MemberList;
import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CoordinatorMembers;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Nodes 1 to 3 are members. */
class NodeChangePlannerTest {
    private static final Node A = new Node(1, "127.0.0.1:1", 0);
    private static final Node B = new Node(2, "127.0.0.1:2", 0);
    private static final Node C = new Node(3, "127.0.0.1:3", 0);
    private static final Node D = new Node(4, "127.0.0.1:4", 0);

    private final CoordinatorMembers nodes =
            new CoordinatorState(4, 0, List.of(A, B, C), CoordinatorState.Observer.NONE).coordinatorMembers();
    private final FakePeers peers = new FakePeers();
    private final NodeChangePlanner planner = new NodeChangePlanner(peers);

    @BeforeEach
    void reachAll() {
        peers.reachable.addAll(Set.of(1L, 2L, 3L));
    }

    private void hear(Node node, NodeAnnouncement.Stage stage, Cluster cluster) {
        peers.announcements.add(new NodeAnnouncement(
                node, 3, new ClusterPlan(4, 0, DatabaseLayout.TOGETHER), stage, cluster, MemberList.NONE, ""));
    }

    @Test
    void findsNodesByAddressAndId() {
        hear(D, NodeAnnouncement.Stage.NEW, null);
        peers.reachable.add(4L);
        assertThat(planner.plan(nodes, "127.0.0.1:4", "")).isEqualTo(new Command.ChangeNodes(D, 0));
        assertThat(planner.plan(nodes, "4", "3")).isEqualTo(new Command.ChangeNodes(D, 3));
        assertThat(planner.plan(nodes, "", "127.0.0.1:2")).isEqualTo(new Command.ChangeNodes(null, 2));
        assertThatThrownBy(() -> planner.plan(nodes, "", "127.0.0.1:9"))
                .hasMessageStartingWith("REFUSED 127.0.0.1:9 is not a coordinator node");
        assertThatThrownBy(() -> planner.plan(nodes, "127.0.0.1:9", ""))
                .hasMessageStartingWith("NOTREADY no new coordinator node");
        assertThat(peers.sought).containsExactly("127.0.0.1:9");
        assertThatThrownBy(() -> planner.plan(nodes, "127.0.0.1:3", "127.0.0.1:3"))
                .as("nobody new is there")
                .hasMessageStartingWith("NOTREADY");
        hear(new Node(5, "127.0.0.1:4", 0), NodeAnnouncement.Stage.NEW, null);
        assertThatThrownBy(() -> planner.plan(nodes, "127.0.0.1:4", ""))
                .hasMessageContaining("2 new nodes have announced the address");
        Cluster other = new Cluster(new UUID(8, 8), "c", new ClusterPlan(4, 0, DatabaseLayout.TOGETHER), List.of(D));
        hear(new Node(6, "127.0.0.1:6", 0), NodeAnnouncement.Stage.PROMISED, other);
        assertThatThrownBy(() -> planner.plan(nodes, "127.0.0.1:6", ""))
                .hasMessageContaining("belongs to another cluster");
    }

    @Test
    void anAddressNamesAMemberOnlyWhileThatMemberAnswers() {
        assertThatThrownBy(() -> planner.plan(nodes, B.address(), ""))
                .hasMessageStartingWith("NOTREADY the member 127.0.0.1:2 (node 2) does not answer");
        assertThat(peers.sought).containsExactly(B.address());
        assertThat(planner.plan(nodes, "2", "")).isEqualTo(new Command.ChangeNodes(B, 0));

        ClusterPlan plan = new ClusterPlan(4, 0, DatabaseLayout.TOGETHER);
        Cluster cluster = new Cluster(new UUID(7, 7), "c", plan, List.of(A, B, C));
        hear(new Node(B.id(), C.address(), 0), NodeAnnouncement.Stage.MEMBER, cluster);
        assertThatThrownBy(() -> planner.plan(nodes, B.address(), "")).hasMessageContaining("does not answer");

        hear(B, NodeAnnouncement.Stage.MEMBER, cluster);
        assertThat(planner.plan(nodes, B.address(), "")).isEqualTo(new Command.ChangeNodes(B, 0));
        assertThatThrownBy(() -> planner.plan(nodes, B.address(), B.address()))
                .hasMessageEndingWith("(node 2) still runs");
        assertThatThrownBy(() -> planner.plan(nodes, B.address(), C.address()))
                .hasMessageContaining("is a member already, and cannot replace");
    }

    @Test
    void refusesAChangeWithoutAReachableMajority() {
        peers.reachable.remove(3L);
        assertThatThrownBy(() -> planner.plan(nodes, "", "2"))
                .hasMessageStartingWith("REFUSED only 1 of 2 nodes would be reachable")
                .hasMessageContaining("unreachable: 127.0.0.1:3 (node 3)");
        assertThat(planner.plan(nodes, "", "3")).as("the dead one may go").isEqualTo(new Command.ChangeNodes(null, 3));
        assertThat(planner.plan(nodes, "2", "")).as("nothing changes").isEqualTo(new Command.ChangeNodes(B, 0));
    }
}
