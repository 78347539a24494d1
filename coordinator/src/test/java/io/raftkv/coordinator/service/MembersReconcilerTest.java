package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.coordinator.bootstrap.Cluster;
import io.raftkv.coordinator.bootstrap.ClusterPlan;
import io.raftkv.coordinator.bootstrap.MemberList;
import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorMembers;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.sim.world.ManualLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Changes of the nodes, with a Raft group that the test controls. */
class MembersReconcilerTest {
    private static final Node A = new Node(1, "127.0.0.1:1", 0);
    private static final Node B = new Node(2, "127.0.0.1:2", 0);
    private static final Node C = new Node(3, "127.0.0.1:3", 0);
    private static final Node D = new Node(4, "127.0.0.1:4", 0);
    private static final Cluster CLUSTER =
            new Cluster(new UUID(7, 7), "c", new ClusterPlan(4, 0, DatabaseLayout.TOGETHER), List.of(A, B, C));

    private final CoordinatorState state = new CoordinatorState(4, 0, List.of(A, B, C), CoordinatorState.Observer.NONE);
    private final Group group = new Group(new ManualLoop(), state);
    private final FakePeers peers = new FakePeers();
    private final MembersReconciler reconciler = new MembersReconciler(group, state, peers);

    /** Records requests, which the test completes. */
    private static final class Group extends FakeGroup {
        final List<String> asked = new ArrayList<>();
        final List<Completion> open = new ArrayList<>();

        Group(ManualLoop loop, CoordinatorState state) {
            super(loop, state);
            configuration = Configuration.of(List.of(replica(A), replica(B), replica(C)));
        }

        @Override
        public void changeMembers(SortedSet<ReplicaId> voters, long mapVersion, Completion completion) {
            asked.add(mapVersion + ": " + voters);
            open.add(completion);
        }

        @Override
        public void abortChange(Completion completion) {
            asked.add("abort");
            open.add(completion);
        }
    }

    /** A node that was added later has the second incarnation. */
    private static ReplicaId replica(Node node) {
        return new ReplicaId(node.id(), node.equals(D) ? 2 : 1);
    }

    @BeforeEach
    void lead() {
        reconciler.leading(true);
        peers.reachable.addAll(Set.of(1L, 2L, 3L));
    }

    private void request(Node joins, long leaves) {
        apply(new Command.ChangeNodes(joins, leaves));
    }

    private void apply(Command command) {
        state.apply(new EntryInfo(1, 1, 1), CommandCodec.encode(command));
    }

    private void ticks() {
        for (int i = 0; i < 5; i++) {
            reconciler.tick();
        }
    }

    private void votersAre(Node... nodes) {
        SortedSet<ReplicaId> voters = new TreeSet<>();
        for (Node node : nodes) {
            voters.add(replica(node));
        }
        group.configuration = Configuration.of(voters);
    }

    private void hear(Node node, NodeAnnouncement.Stage stage, Cluster cluster) {
        peers.announcements.add(new NodeAnnouncement(node, 3, CLUSTER.plan(), stage, cluster, MemberList.NONE, ""));
    }

    private CoordinatorMembers coordinatorMembers() {
        return state.coordinatorMembers();
    }

    @Test
    void requestsAChangeOnceAndCompletesIt() {
        ticks();
        assertThat(group.asked).isEmpty();
        request(D, 0);
        ticks();
        assertThat(group.asked).containsExactly("1: [1.1, 2.1, 3.1, 4.2]");
        votersAre(A, B, C, D);
        group.open.remove(0).succeeded(null);
        ticks();
        assertThat(coordinatorMembers().members()).containsExactly(A, B, C, D);
        assertThat(coordinatorMembers().change()).isNull();
        ticks();
        assertThat(group.asked).hasSize(1);
    }

    @Test
    void repeatsAFailedRequestAndContinuesAsTheNextLeader() {
        request(D, 3);
        ticks();
        group.open.remove(0).failed(new RaftException.Busy("under way", 50));
        ticks();
        reconciler.leading(false);
        group.open.remove(0).failed(new RaftException.OutcomeUnknown("deposed"));
        ticks();
        assertThat(group.asked).as("not as long as it does not lead").hasSize(2);
        reconciler.leading(true);
        ticks();
        assertThat(group.asked).hasSize(3).containsOnly("1: [1.1, 2.1, 4.2]");
    }

    @Test
    void aCancelledChangeIsAborted() {
        request(D, 0);
        ticks();
        request(null, 4);
        ticks();
        assertThat(group.asked).containsExactly("1: [1.1, 2.1, 3.1, 4.2]", "abort");
        group.open.get(0).failed(new RaftException.ChangeRefused("aborted"));
        group.open.get(1).succeeded(null);
        ticks();
        assertThat(coordinatorMembers().members()).containsExactly(A, B, C);
        assertThat(coordinatorMembers().change()).isNull();
        assertThat(coordinatorMembers().hasLeft(4)).isTrue();
    }

    @Test
    void aChangeThatIsCancelledTooLateCompletes() {
        request(D, 0);
        ticks();
        request(null, 4);
        ticks();
        group.open.get(1).failed(new RaftException.ChangeRefused("too late"));
        group.open.get(0).succeeded(null);
        votersAre(A, B, C, D);
        ticks();
        assertThat(coordinatorMembers().members()).containsExactly(A, B, C, D);
        assertThat(coordinatorMembers().change()).isNull();
    }

    @Test
    void makesTheSurvivorsOfARecoveryVoters() {
        ReplicaId source = new ReplicaId(1, 2);
        ReplicaId learner = new ReplicaId(2, 2);
        group.configuration = group.configuration.next(
                new TreeSet<>(Set.of(source)), new TreeSet<>(), new TreeSet<>(Set.of(learner)), 0);
        apply(new Command.RecoverNodes(List.of(1L, 2L)));
        ticks();
        assertThat(coordinatorMembers().members()).containsExactly(A, B);
        assertThat(group.asked).containsExactly("1: [1.2, 2.2]");
        group.configuration =
                group.configuration.next(new TreeSet<>(Set.of(source, learner)), new TreeSet<>(), new TreeSet<>(), 1);
        group.open.remove(0).succeeded(null);
        ticks();
        assertThat(coordinatorMembers().change()).isNull();
        request(D, 0);
        ticks();
        assertThat(group.asked).last().isEqualTo("2: [1.2, 2.2, 4.2]");
    }

    @Test
    void doesNotCompleteAChangeInAJointConfiguration() {
        request(D, 0);
        ticks();
        Configuration before = group.configuration;
        votersAre(A, B, C, D);
        group.configuration = before.next(group.configuration.voters(), before.voters(), new TreeSet<>(), 1);
        group.open.remove(0).succeeded(null);
        ticks();
        assertThat(coordinatorMembers().change()).isNotNull();
    }

    @Test
    void updatesTheAddressOfAMovedMemberUnlessAnotherMemberHasIt() {
        hear(new Node(3, "127.0.0.1:33", 0), NodeAnnouncement.Stage.MEMBER, CLUSTER);
        hear(new Node(2, "127.0.0.1:1", 0), NodeAnnouncement.Stage.MEMBER, CLUSTER);
        ticks();
        assertThat(coordinatorMembers().node(3).address()).isEqualTo("127.0.0.1:33");
        assertThat(coordinatorMembers().node(2)).isEqualTo(B);
        assertThat(group.proposals).isEqualTo(1);
    }

    @Test
    void updatesTheLevelOfAMemberUnlessTheClusterHasAHigherLevel() {
        int level = state.level();
        hear(new Node(3, C.address(), 0, level + 1), NodeAnnouncement.Stage.MEMBER, CLUSTER);
        hear(new Node(2, B.address(), 0, level - 1), NodeAnnouncement.Stage.MEMBER, CLUSTER);
        ticks();
        assertThat(coordinatorMembers().node(3).level()).isEqualTo(level + 1);
        assertThat(coordinatorMembers().node(2)).isEqualTo(B);
        assertThat(group.proposals).isEqualTo(1);
    }
}
