package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.sim.world.ManualLoop;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UpgradeFinisherTest {
    private static final long HOUR_MS = 3_600_000;

    private final ManualLoop loop = new ManualLoop();
    private final CoordinatorState state =
            new CoordinatorState(4, 0, List.of(new Node(1, ":1", 0, 1)), CoordinatorState.Observer.NONE);
    private final FakeGroup group = new FakeGroup(loop, state);
    private final UpgradeFinisher finisher = new UpgradeFinisher(group, state);

    private void pass(long ms) {
        loop.advanceMs(ms);
        finisher.tick();
    }

    private void upgrade() {
        upgrade(loop.wallClockMs());
    }

    private void upgrade(long logTimeMs) {
        state.apply(
                new EntryInfo(1, logTimeMs, loop.wallClockMs()),
                CommandCodec.encode(new Command.UpdateNode(new Node(1, ":1", 0, 2))));
    }

    @Test
    void theLeaderFinishesAnUpgradeAfterADay() {
        finisher.leading(true);
        pass(48 * HOUR_MS);
        upgrade();
        pass(23 * HOUR_MS);
        assertThat(group.proposals).isZero();
        pass(HOUR_MS);
        assertThat(state.level()).isEqualTo(2);
        pass(HOUR_MS);
        assertThat(group.proposals).isEqualTo(1);
    }

    /** Log time stays behind after a long time without a leader, and ahead after a first leader with a wrong clock. */
    @ParameterizedTest
    @ValueSource(longs = {-48, 48})
    void theDayDoesNotDependOnLogTime(long errorHours) {
        finisher.leading(true);
        pass(48 * HOUR_MS);
        upgrade(loop.wallClockMs() + errorHours * HOUR_MS);
        pass(23 * HOUR_MS);
        assertThat(group.proposals).isZero();
        pass(HOUR_MS);
        assertThat(state.level()).isEqualTo(2);
    }

    @Test
    void aFollowerFinishesNothing() {
        upgrade();
        pass(48 * HOUR_MS);
        assertThat(group.proposals).isZero();
    }
}
