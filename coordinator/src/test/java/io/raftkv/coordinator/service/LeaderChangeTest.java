package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.sim.world.ManualLoop;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A follower whose leader fails while heartbeats are on their way. */
class LeaderChangeTest {
    private final ManualLoop loop = new ManualLoop();
    private final CoordinatorState state = new CoordinatorState(4, CoordinatorState.Observer.NONE);
    private final List<RaftGroup.GroupListener> listeners = new ArrayList<>();
    private final List<Long> requestedNodes = new ArrayList<>();
    private final FakeGroup group = new FakeGroup(loop, state) {
        @Override
        public void setListener(GroupListener listener) {
            listeners.add(listener);
        }
    };

    /** The next leader ends sessions after their time-out, so their heartbeats must not wait for the reply of the former leader. */
    @Test
    void sendsTheHeartbeatsToTheNextLeaderAtOnce() {
        ClientService service = new ClientService(
                loop, 1, 77, FakePeers.NONE, (node, frame) -> requestedNodes.add(node), new Ledger(1 << 30));
        service.open(group, state, group.machine, Runnable::run, () -> {});
        changeLeader(new ReplicaId(2, 1));
        service.heartbeats.add(5, reply -> {});
        changeLeader(null);
        changeLeader(new ReplicaId(3, 1));
        assertThat(requestedNodes).containsExactly(2L, 3L);
    }

    @Test
    void noHeartbeatWaitsForTheReplyToAnother() {
        List<List<Long>> sent = new ArrayList<>();
        Heartbeats heartbeats = new Heartbeats(loop, (sessions, done) -> sent.add(sessions));

        List.of(5, 6, 7).forEach(session -> heartbeats.add(session, reply -> {}));
        loop.advanceMs(10);

        assertThat(sent).containsExactly(List.of(5L), List.of(6L, 7L));
    }

    private void changeLeader(ReplicaId leader) {
        group.leader = leader;
        listeners.get(0).leaderChanged(leader, 1, false);
    }
}
