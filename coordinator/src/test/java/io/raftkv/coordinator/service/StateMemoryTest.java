package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.coordinator.state.Role;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node whose heap is full of slots. */
class StateMemoryTest {
    private static final Bytes TEXT = Bytes.utf8("x".repeat(60_000));

    private final ManualLoop loop = new ManualLoop();
    private final Ledger ledger = new Ledger(16 << 20);
    private final StateMemory memory = new StateMemory(ledger);
    private final CoordinatorState state = new CoordinatorState(
            4, 0, List.of(new Node(1, ":1", 0, FeatureLevel.NEWEST)), CoordinatorState.Observer.NONE);
    private final ClientRequests requests = new ClientRequests(loop, 77, () -> "", memory);
    private int slots;

    @BeforeEach
    void fill() {
        requests.open(new FakeGroup(loop, state), state);
        while (!write(set("app", slots, TEXT)).isError()) {
            slots++;
        }
    }

    private static Command set(String service, int index, Bytes text) {
        return new Command.SetSlot(service, index, text, null, null, false);
    }

    private RespValue write(Command command) {
        List<RespValue> replies = new ArrayList<>();
        requests.write(null, command, replies::add);
        memory.count(state.size());
        return replies.get(0);
    }

    @Test
    void theStateLeavesRoomForASnapshot() {
        assertThat(write(set("app", slots, TEXT)).errorMessage())
                .startsWith("OOM ")
                .contains("'state'", "-Xmx");
        assertThat(ledger.usedBytes()).isBetween((long) slots * TEXT.length(), ledger.capacity() / 3);
        assertThat(ledger.usedBytes()).isGreaterThan(ledger.capacity() / 5);
    }

    @Test
    void commandsThatAddNothingGoOn() {
        assertThat(write(set("app", 0, Bytes.utf8("y".repeat(TEXT.length())))).isError())
                .isFalse();
        assertThat(write(set("kv", 0, Bytes.utf8(":7001"))).isError()).isFalse();
        long session = write(
                        new Command.StartSession(new Command.OpenSession("app", 2_000), Command.StartSession.MIN_ID))
                .asList()
                .get(0)
                .asLong();
        assertThat(write(new Command.JoinQueue(session, 1, new Role(true, "leader"), Bytes.EMPTY))
                        .isError())
                .isFalse();
    }

    @Test
    void aRemovalMakesRoom() {
        assertThat(write(new Command.RemoveService("app")).isError()).isFalse();
        assertThat(write(set("other", 0, TEXT)).isError()).isFalse();
    }
}
