package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.protocol.ServerReport;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.RespValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Node 2 sends requests to node 1, the leader. */
class LeaderRequestsTest {
    private final ManualLoop loop = new ManualLoop();
    private final CoordinatorState state = new CoordinatorState(4, CoordinatorState.Observer.NONE);
    private final FakeGroup leaderGroup = new FakeGroup(loop, state);
    private final FakeGroup followerGroup = new FakeGroup(loop, state) {
        @Override
        public ReplicaId self() {
            return new ReplicaId(2, 1);
        }
    };

    private final List<List<Long>> heard = new ArrayList<>();
    private final List<Object> outcomes = new ArrayList<>();
    private boolean linkUp = true;
    private final LeaderRequests leader = new LeaderRequests(leaderGroup, this::toFollower, new Handler(), 0);
    private final LeaderRequests follower = new LeaderRequests(followerGroup, this::toLeader, new Handler(), 0);

    private final class Handler implements LeaderRequests.Handler {
        @Override
        public RespValue report(ServerReport report) {
            return RespValue.bulk(report.format());
        }

        @Override
        public RespValue fit(Command command) {
            return RespValue.bulk(command.toString());
        }

        @Override
        public RespValue nodeList() {
            return RespValue.bulk("node list");
        }

        @Override
        public RespValue plan() {
            return RespValue.bulk("plan");
        }

        @Override
        public void noteHeartbeats(List<Long> sessions) {
            heard.add(sessions);
        }

        @Override
        public RespValue endedAmong(List<Long> sessions) {
            return RespValue.array(RespValue.integer(sessions.get(0)));
        }

        @Override
        public RespValue nodes() {
            return RespValue.bulk("nodes");
        }
    }

    private final Completion outcome = new Completion() {
        @Override
        public void succeeded(Object result) {
            outcomes.add(result);
        }

        @Override
        public void failed(RaftException failure) {
            outcomes.add(failure.getClass());
        }
    };

    private void toLeader(long node, ByteBuffer frame) {
        if (linkUp) {
            leader.received(2, frame);
        }
    }

    private void toFollower(long node, ByteBuffer frame) {
        follower.received(1, frame);
    }

    @Test
    void theLeaderAnswersItsOwnRequestsAndThoseOfOtherNodes() {
        follower.heartbeats(List.of(5L, 6L), outcome);
        follower.nodes(outcome);
        leader.nodes(outcome);
        follower.nodeList(outcome);
        assertThat(heard).containsExactly(List.of(5L, 6L));
        assertThat(outcomes)
                .containsExactly(
                        RespValue.array(RespValue.integer(5)),
                        RespValue.bulk("nodes"),
                        RespValue.bulk("nodes"),
                        RespValue.bulk("node list"));
    }

    @Test
    void aRequestFailsOnceIfThereIsNoReply() {
        linkUp = false;
        follower.nodes(outcome);
        loop.advanceMs(999);
        assertThat(outcomes).isEmpty();
        loop.advanceMs(5_000);
        assertThat(outcomes).containsExactly(RaftException.OutcomeUnknown.class);
    }

    @Test
    void aLeaderWithoutAMajorityNotesHeartbeatsAndConfirmsNone() {
        leaderGroup.failure = new RaftException.NotLeader(null);
        follower.heartbeats(List.of(5L), outcome);
        followerGroup.leader = null;
        follower.heartbeats(List.of(5L), outcome);
        assertThat(heard).containsExactly(List.of(5L));
        assertThat(outcomes).containsExactly(RaftException.OutcomeUnknown.class, RaftException.NotLeader.class);
    }

    @Test
    void damagedFramesAreRefused() {
        leader.received(2, ByteBuffer.wrap(new byte[] {1, 2, 3}));
        leader.received(2, ByteBuffer.wrap(new byte[12]));
        follower.received(1, ByteBuffer.wrap(new byte[] {0, 0, 0, 0, 0, 0, 0, 1, 9}));
        assertThat(outcomes).isEmpty();
    }
}
