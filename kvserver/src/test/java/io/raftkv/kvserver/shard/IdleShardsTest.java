package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.shard.loop.Unobserved;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.world.ManualLoop;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The timers of shards without requests, on virtual time. */
class IdleShardsTest {
    private final ManualLoop loop = new ManualLoop();

    private final class Shard {
        final ShardStateMachine state = new ShardStateMachine(null);
        final SessionMachine sessions = new SessionMachine(state, AnswerCodec.INSTANCE);
        final FakeGroup group = new FakeGroup(1L << 32, loop, sessions);
        final SimulatedShard server = new SimulatedShard(group, state, sessions);

        void set(String key, long ttlMs) {
            server.serve(() -> List.of("set", key, "v", "px", Long.toString(ttlMs)), Unobserved.INSTANCE);
        }
    }

    @Test
    void allShardsOfALoopWakeItTogetherTwiceASecond() {
        for (int i = 0; i < 16; i++) {
            new Shard().set("key", 3_600_000);
            loop.advanceMs(7);
        }
        loop.advanceMs(2_000);
        int before = loop.wakeUps();

        loop.advanceMs(10_000);

        assertThat(loop.wakeUps() - before).isEqualTo(20);
    }

    @Test
    void aSleepingShardRemovesAKeyWithin100MsOfItsDeadline() {
        Shard shard = new Shard();
        shard.set("late", 3_600_000);
        for (int ttlMs = 1; ttlMs < 1_200; ttlMs += 37) {
            loop.advanceMs(2_013);
            shard.set("soon", ttlMs);
            assertThat(shard.state.engine().size()).isEqualTo(2);

            loop.advanceMs(ttlMs + 100);

            assertThat(shard.state.engine().size()).as("after %d ms", ttlMs).isEqualTo(1);
        }
    }
}
