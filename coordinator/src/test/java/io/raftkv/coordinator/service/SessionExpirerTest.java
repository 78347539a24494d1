package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.sim.world.ManualLoop;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The end of silent sessions. */
class SessionExpirerTest {
    private final ManualLoop loop = new ManualLoop();
    private final CoordinatorState state = new CoordinatorState(4, CoordinatorState.Observer.NONE);
    private final FakeGroup group = new FakeGroup(loop, state);
    private int probes;
    private long probeMs;
    private final SessionExpirer expirer = new SessionExpirer(group, state, probe -> {
        probes++;
        loop.schedule(probeMs * 1_000_000, probe);
    });
    private long session;

    @BeforeEach
    void open() {
        RespValue row =
                state.apply(new EntryInfo(1, 0, 0), CommandCodec.encode(new Command.OpenSession("default", 1_000)));
        session = row.asList().get(0).asLong();
        expirer.tick();
    }

    private void pass(int ms) {
        for (int i = 0; i < ms; i += 50) {
            loop.advanceMs(50);
            expirer.tick();
        }
    }

    @Test
    void aFollowerEndsNothing() {
        pass(5_000);
        assertThat(group.proposals).isZero();
    }

    @Test
    void aSilentSessionEndsAfterItsTimeOut() {
        expirer.leading(true);
        pass(1_000);
        assertThat(state.session(session)).isNotNull();
        pass(100);
        assertThat(state.session(session)).isNull();
    }

    @Test
    void aHeartbeatKeepsIt() {
        expirer.leading(true);
        for (int i = 0; i < 10; i++) {
            pass(900);
            expirer.noteHeartbeats(List.of(session, 99L));
            assertThat(expirer.endedAmong(List.of(session, 99L))).isEqualTo(RespValue.array(RespValue.integer(99)));
        }
        assertThat(state.session(session)).isNotNull();
    }

    @Test
    void noHeartbeatIsConfirmedOnceTheEndIsProposed() {
        expirer.leading(true);
        pass(1_050);
        group.failure = new RaftException.OutcomeUnknown("the entry may still be committed");
        pass(50);
        expirer.noteHeartbeats(List.of(session));
        assertThat(state.session(session)).isNotNull();
        assertThat(expirer.endedAmong(List.of(session))).isEqualTo(RespValue.array(RespValue.integer(session)));
        expirer.leading(false);
        assertThat(expirer.endedAmong(List.of(session))).isEqualTo(RespValue.array(RespValue.integer(session)));
        expirer.leading(true); // All earlier entries are applied, or dropped.
        assertThat(expirer.endedAmong(List.of(session))).isEqualTo(RespValue.array());
    }

    @Test
    void aNewLeaderGivesEverySessionAFullTimeOut() {
        expirer.leading(true);
        pass(900);
        expirer.leading(false);
        expirer.leading(true);
        pass(1_000);
        assertThat(state.session(session)).isNotNull();
    }

    @Test
    void aPauseAddsItsLengthAndRestartsNothing() {
        expirer.leading(true);
        pass(800);
        loop.advanceMs(10_000);
        expirer.tick();
        assertThat(state.session(session)).isNotNull();
        pass(200);
        assertThat(state.session(session)).isNull();
    }

    /** Each pause begins just before a heartbeat, which the leader reads only after its tick. */
    @Test
    void pausesOfALeaderThatTicksRarelyEndNoSession() {
        expirer.leading(true);
        for (int i = 0; i < 20; i++) {
            expirer.tick();
            assertThat(expirer.pauseNanos()).isEqualTo(125_000_000L);
            loop.advanceMs(125);
            for (int pause = 0; pause < 5; pause++) {
                expirer.tick();
                loop.advanceMs(10_000);
            }
            expirer.tick();
            expirer.noteHeartbeats(List.of(session));
        }
        assertThat(state.session(session)).isNotNull();
    }

    @Test
    void timeWithoutAMajorityDoesNotCount() {
        expirer.leading(true);
        group.failure = new RaftException.NotLeader(null);
        pass(10_000);
        assertThat(group.proposals).isZero();
        group.failure = null;
        pass(1_000);
        assertThat(state.session(session)).isNull();
    }

    @Test
    void timeInWhichHeartbeatsAreQueuedDoesNotCount() {
        expirer.leading(true);
        probeMs = 3_000;
        pass(5_000);
        assertThat(state.session(session)).isNotNull();
    }

    @Test
    void aLongWayBetweenTheNodesIsNoPause() {
        expirer.leading(true);
        probeMs = 150;
        pass(1_300);
        assertThat(state.session(session)).isNull();
    }

    @Test
    void timelyHeartbeatsNeedNoProbe() {
        expirer.leading(true);
        for (int i = 0; i < 10; i++) {
            pass(300);
            expirer.noteHeartbeats(List.of(session));
        }
        assertThat(probes).isZero();
    }
}
