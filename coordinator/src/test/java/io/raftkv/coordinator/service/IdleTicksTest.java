package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.sim.world.ManualLoop;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How often a node of the coordinator wakes, on virtual time. */
class IdleTicksTest {
    private final ManualLoop loop = new ManualLoop();
    private final CoordinatorState state = new CoordinatorState(4, CoordinatorState.Observer.NONE);
    private final List<RaftGroup.GroupListener> listeners = new ArrayList<>();
    private final FakeGroup group = new FakeGroup(loop, state) {
        @Override
        public void setListener(GroupListener listener) {
            listeners.add(listener);
        }
    };
    private final ClientService service =
            new ClientService(loop, 1, 77, FakePeers.NONE, (node, frame) -> {}, new Ledger(1 << 30));

    @BeforeEach
    void open() {
        service.open(group, state, group.machine, Runnable::run, () -> {});
    }

    private void elect(long node) {
        group.leader = new ReplicaId(node, 1);
        listeners.get(0).leaderChanged(group.leader, 1, node == 1);
        loop.advanceMs(2_100);
    }

    private long openSession(int timeoutMs) {
        List<Long> ids = new ArrayList<>();
        service.requests.write(
                null,
                new Command.OpenSession("default", timeoutMs),
                reply -> ids.add(reply.asList().get(0).asLong()));
        return ids.get(0);
    }

    @Test
    void aFollowerWakesOnceASecond() {
        elect(2);
        int before = loop.wakeUps();

        loop.advanceMs(60_000);

        assertThat(loop.wakeUps() - before).isBetween(60, 70);
    }

    @Test
    void theLeaderWakesEightTimesInTheShortestTimeOut() {
        elect(1);
        long session = openSession(2_000);
        int before = loop.wakeUps();

        for (int ms = 0; ms < 60_000; ms += 400) {
            loop.advanceMs(400);
            service.heartbeats.add(session, pong -> {});
        }

        assertThat(state.session(session)).isNotNull();
        assertThat(loop.wakeUps() - before).isBetween(240, 260);
    }

    @Test
    void aSleepingLeaderEndsASilentSessionInTime() {
        elect(1);
        for (int timeoutMs : List.of(200, 1_000, 2_000, 30_000)) {
            long session = openSession(timeoutMs);

            loop.advanceMs(timeoutMs);
            assertThat(state.session(session)).isNotNull();
            loop.advanceMs(100);
            assertThat(state.session(session)).isNull();
            loop.advanceMs(3_017);
        }
    }
}
