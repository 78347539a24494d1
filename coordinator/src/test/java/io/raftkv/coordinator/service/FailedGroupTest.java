package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A node that cannot apply an entry of its log, or has no log. */
class FailedGroupTest {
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

    @Test
    void aRejectionAlsoEndsTheRequestsThatWait() {
        List<RespValue> replies = new ArrayList<>();
        service.requests.read(CoordinatorState::servers, replies::add);
        assertThat(replies).isEmpty();

        service.reject("ask the members");

        assertThat(replies).containsExactly(RespValue.error("NOLEADER ask the members"));
    }

    @Test
    void continuesToRunAndRedirectsItsClients() {
        service.open(group, state, group.machine, Runnable::run, () -> {});
        listeners.get(0).leaderChanged(group.self(), 1, true);
        assertThat(service.leads()).isTrue();
        listeners.get(0).leaderChanged(null, 1, false);
        group.leader = null;
        List<RespValue> replies = new ArrayList<>();
        service.requests.read(CoordinatorState::servers, replies::add);

        listeners.get(0).failed(new GroupFailure(812, 0, "made by a newer release"));

        assertThat(service.leads()).isFalse();
        assertThat(service.rejection()).contains("ask another one: command 0 of entry 812", "made by a newer release");
        assertThat(replies)
                .singleElement()
                .satisfies(reply -> assertThat(reply.toString()).contains("NOLEADER", "ask another one"));
    }
}
