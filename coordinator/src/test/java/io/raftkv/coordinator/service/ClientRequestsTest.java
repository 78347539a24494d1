package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.coordinator.state.Refusal;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Requests while the leader changes. */
class ClientRequestsTest {
    private static final Command OPEN = new Command.OpenSession("default", 2_000);

    private final ManualLoop loop = new ManualLoop();
    private final List<RespValue> replies = new ArrayList<>();
    private final CoordinatorState state = new CoordinatorState(4, CoordinatorState.Observer.NONE);
    private final FakeGroup group = new FakeGroup(loop, state);
    private final ClientRequests requests =
            new ClientRequests(loop, 77, () -> "no node is reachable", new StateMemory(new Ledger(1 << 30)));

    private void routing() {
        requests.readOrStale(s -> s.routing("kv", false), s -> s.routing("kv", true), replies::add);
    }

    @Test
    void withoutALeaderTheLastRoutingIsReturnedAtOnceAndMarkedAsStale() {
        requests.open(group, state);
        group.leader = null;
        routing();
        assertThat(replies).as("there is no earlier routing").isEmpty();
        group.leader = group.self();
        requests.retry();
        requests.write(null, new Command.SetSlot("kv", 1, Bytes.utf8(":7001"), null, null, false), replies::add);
        group.leader = null;
        routing();
        assertThat(replies).hasSize(3);
        assertThat(replies.get(0).asMap()).containsEntry("stale", RespValue.integer(0));
        assertThat(replies.get(2).asMap())
                .containsEntry("stale", RespValue.integer(1))
                .containsEntry("slots", RespValue.array(RespValue.nil(), RespValue.bulk(":7001")))
                .containsKeys("version", "shards", "groups");
    }

    @Test
    void aReplyThatCannotBeSentConcernsNoOtherRequest() {
        requests.open(group, state);
        requests.write(null, OPEN, reply -> {
            throw new IllegalStateException("the connection is in a bad state");
        });
        requests.write(null, OPEN, replies::add);
        assertThat(replies).hasSize(1);
    }

    @Test
    void aCommandAboveTheLevelOfTheClusterIsRefused() {
        Node old = new Node(1, ":1", 0, OPEN.feature().level() - 1);
        CoordinatorState lower = new CoordinatorState(4, 0, List.of(old), CoordinatorState.Observer.NONE);
        requests.open(new FakeGroup(loop, lower), lower);
        requests.write(null, OPEN, replies::add);
        assertThat(replies).singleElement().satisfies(reply -> assertThat(reply.errorMessage())
                .startsWith("REFUSED this command needs feature level 1, and the cluster has 0"));
        assertThat(lower.sessions()).isEmpty();
    }

    @Test
    void requestsWaitForTheClusterAndForALeader() {
        requests.write(null, OPEN, replies::add);
        loop.advanceMs(2_000);
        group.leader = null;
        requests.open(group, state);
        loop.advanceMs(2_000);
        assertThat(replies).isEmpty();
        group.leader = group.self();
        requests.retry();
        assertThat(replies).hasSize(1);
        assertThat(state.sessions()).hasSize(1);
    }

    @Test
    void withoutALeaderTheyFailAfterFiveSecondsAsNotExecuted() {
        requests.write(null, OPEN, replies::add);
        requests.read(CoordinatorState::servers, replies::add);
        loop.advanceMs(4_999);
        assertThat(replies).isEmpty();
        loop.advanceMs(1);
        RespValue noLeader = RespValue.error("NOLEADER no node is reachable");
        assertThat(replies).containsExactly(noLeader, noLeader);
    }

    @Test
    void aCommandWhoseReplyWasLostIsRepeatedAndExecutedOnce() {
        requests.open(group, state);
        group.losesReplies = true;
        requests.write(null, OPEN, replies::add);
        loop.advanceMs(100);
        assertThat(group.proposals).isGreaterThan(1);
        group.losesReplies = false;
        loop.advanceMs(400);
        assertThat(replies).hasSize(1);
        assertThat(state.sessions()).hasSize(1);
    }

    @Test
    void aCommandWithoutAnyReplyHasAnUnknownOutcomeAndAReadHasNot() {
        requests.open(group, state);
        group.failure = new RaftException.OutcomeUnknown("the leader does not reply");
        requests.write(null, OPEN, replies::add);
        requests.read(CoordinatorState::servers, replies::add);
        loop.advanceMs(5_000);
        assertThat(replies.get(0).errorMessage()).startsWith("TIMEOUT the outcome is unknown");
        assertThat(replies.get(1).errorMessage()).isEqualTo("NOLEADER the leader does not reply");
    }

    @Test
    void aFullQueueIsReportedAtOnce() {
        requests.open(group, state);
        group.failure = new RaftException.Busy("the queue is full", 10);
        requests.write(null, OPEN, replies::add);
        assertThat(replies.get(0).errorMessage()).startsWith("BUSY the queue is full");
    }

    @Test
    void aFullQueueIsNotReportedForACommandThatMayHaveBeenExecuted() {
        requests.open(group, state);
        group.losesReplies = true;
        requests.write(null, OPEN, replies::add);
        group.failure = new RaftException.Busy("the queue is full", 10);
        loop.advanceMs(100);
        assertThat(replies).isEmpty();
        group.failure = null;
        group.losesReplies = false;
        loop.advanceMs(400);
        assertThat(replies).singleElement().satisfies(reply -> assertThat(reply.isError())
                .isFalse());
    }

    @Test
    void aRepeatedRequestGetsItsFirstResult() {
        requests.open(group, state);
        requests.write(new RequestId(7, 1, 1), OPEN, replies::add);
        requests.write(new RequestId(7, 1, 1), OPEN, replies::add);
        requests.write(new RequestId(8, 1, 1), OPEN, replies::add);
        requests.write(new RequestId(7, 2, 2), OPEN, replies::add);
        requests.write(new RequestId(7, 1, 1), OPEN, replies::add);
        assertThat(replies.get(1)).isEqualTo(replies.get(0)).isNotEqualTo(replies.get(2));
        assertThat(replies.get(4).errorMessage()).startsWith("TIMEOUT the outcome of this request is no longer known");
        assertThat(state.sessions()).hasSize(3);
    }

    @Test
    void aRequestThatWasNotReadyIsExecutedWhenItIsRepeated() {
        requests.open(group, state);
        RequestId id = new RequestId(7, 1, 1);
        requests.write(id, new Command.Activate(0), replies::add);
        assertThat(replies.get(0).errorMessage()).startsWith("NOTREADY");
        requests.write(id, OPEN, replies::add);
        assertThat(replies.get(1).isError()).isFalse();
    }

    @Test
    void aClientThatAcknowledgesNothingIsRefused() {
        requests.open(group, state);
        for (int sequence = 1; sequence <= 1_025; sequence++) {
            requests.write(new RequestId(7, sequence, 1), new Command.CloseSession(1), replies::add);
        }
        assertThat(replies.get(1_023)).isEqualTo(RespValue.ok());
        assertThat(replies.get(1_024).errorMessage()).startsWith("BUSY this client has too many results");
        requests.write(new RequestId(7, 1_025, 2), OPEN, replies::add);
        assertThat(replies.get(1_025).isError()).isFalse();
    }

    @Test
    void requestIdsAreChecked() {
        assertThatThrownBy(() -> new RequestId(7, 3, 4)).isInstanceOf(Refusal.class);
        assertThatThrownBy(() -> new RequestId(0, 1, 1)).isInstanceOf(Refusal.class);
        assertThatThrownBy(() -> new RequestId(7, 0, 0)).isInstanceOf(Refusal.class);
    }

    @Test
    void closingEndsAllPendingRequests() {
        requests.write(null, OPEN, replies::add);
        requests.endAll("this node is being shut down");
        assertThat(replies).containsExactly(RespValue.error("NOLEADER this node is being shut down"));
    }
}
