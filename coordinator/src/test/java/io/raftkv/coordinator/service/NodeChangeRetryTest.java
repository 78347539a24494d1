package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.coordinator.bootstrap.ClusterPlan;
import io.raftkv.coordinator.bootstrap.MemberList;
import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Repeats requests for changes of the nodes after the nodes or their reachability have changed. Nodes 1 to 3 are members. */
class NodeChangeRetryTest {
    private static final String A = "127.0.0.1:1";
    private static final String C = "127.0.0.1:3";
    private static final String D = "127.0.0.1:4";
    private static final RequestId FIRST = new RequestId(7, 1, 1);
    private static final RequestId SECOND = new RequestId(7, 2, 1);

    private final ManualLoop loop = new ManualLoop();
    private final CoordinatorState state = new CoordinatorState(
            4,
            0,
            List.of(new Node(1, A, 0), new Node(2, "127.0.0.1:2", 0), new Node(3, C, 0)),
            CoordinatorState.Observer.NONE);
    private final FakeGroup group = new FakeGroup(loop, state);
    private final FakePeers peers = new FakePeers();
    private final ClientService service =
            new ClientService(loop, 1, 77, peers, (node, frame) -> {}, new Ledger(1 << 30));
    private final List<RespValue> replies = new ArrayList<>();

    @BeforeEach
    void open() {
        peers.reachable.addAll(Set.of(1L, 2L, 3L, 4L));
        service.open(group, state, group.machine, Runnable::run, () -> {});
    }

    private void announceNewNode(String address) {
        peers.announcements.add(new NodeAnnouncement(
                new Node(4, address, 0),
                3,
                new ClusterPlan(4, 0, DatabaseLayout.TOGETHER),
                NodeAnnouncement.Stage.NEW,
                null,
                MemberList.NONE,
                ""));
    }

    private RespValue change(RequestId id, String joins, String leaves) {
        service.changeNodes(id, joins, leaves, replies::add);
        return replies.get(replies.size() - 1);
    }

    private void complete(long version, Long... voters) {
        Command command = new Command.CompleteNodeChange(version, List.of(voters));
        assertThat(state.apply(new EntryInfo(1, loop.wallClockMs(), loop.wallClockMs()), CommandCodec.encode(command)))
                .isEqualTo(RespValue.ok());
    }

    @Test
    void replacingANodeThatLostItsDiskGetsTheFirstReply() {
        announceNewNode(C);
        assertThat(change(FIRST, C, C)).isEqualTo(RespValue.integer(1));
        assertThat(change(FIRST, C, C)).as("while the change is pending").isEqualTo(RespValue.integer(1));
        complete(1, 1L, 2L, 4L);
        assertThat(change(FIRST, C, C)).as("after the change").isEqualTo(RespValue.integer(1));
        assertThat(state.coordinatorMembers().change()).isNull();
    }

    /** An operator repeats the command to watch the change. */
    @Test
    void aNewRequestForThePendingReplacementGetsItsVersion() {
        announceNewNode(C);
        assertThat(change(FIRST, C, C)).isEqualTo(RespValue.integer(1));
        assertThat(change(SECOND, C, C)).isEqualTo(RespValue.integer(1));
        complete(1, 1L, 2L, 4L);
        assertThat(change(new RequestId(7, 3, 1), C, C).errorMessage())
                .as("the new node has not lost its disk")
                .startsWith("NOTREADY");
    }

    @Test
    void addingANodeThatWasRemovedMeanwhileGetsTheFirstReply() {
        announceNewNode(D);
        assertThat(change(FIRST, D, "")).isEqualTo(RespValue.integer(1));
        complete(1, 1L, 2L, 3L, 4L);
        assertThat(change(SECOND, "", D)).isEqualTo(RespValue.integer(2));
        complete(2, 1L, 2L, 3L);
        peers.announcements.clear();
        assertThat(change(FIRST, D, "")).isEqualTo(RespValue.integer(1));
    }

    @Test
    void aRefusedRequestStaysRefused() {
        peers.reachable.removeAll(Set.of(3L, 4L));
        RespValue refused = change(FIRST, "", A);
        assertThat(refused.errorMessage()).startsWith("REFUSED only 1 of 2 nodes would be reachable");
        peers.reachable.add(3L);
        assertThat(change(FIRST, "", A)).isEqualTo(refused);
        assertThat(state.coordinatorMembers().change()).isNull();
    }

    /** One node still repeats the request while another node, which reaches fewer nodes, refuses the request. */
    @Test
    void aRefusedRequestIsNotExecutedLater() {
        List<RespValue> late = new ArrayList<>();
        group.failure = new RaftException.OutcomeUnknown("the leader does not reply");
        service.requests.write(FIRST, new Command.ChangeNodes(null, 1), late::add);
        group.failure = null;
        peers.reachable.remove(3L);
        RespValue refused = change(FIRST, "", A);
        assertThat(refused.errorMessage()).startsWith("REFUSED");
        loop.advanceMs(1_000);
        assertThat(late).containsExactly(refused);
        assertThat(state.coordinatorMembers().change()).isNull();
    }

    @Test
    void aRequestThatWasNotReadyIsExecutedWhenTheNewNodeIsFound() {
        assertThat(change(FIRST, D, "").errorMessage()).startsWith("NOTREADY no new coordinator node was found");
        announceNewNode(D);
        assertThat(change(FIRST, D, "")).isEqualTo(RespValue.integer(1));
    }
}
