package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Reads of keys that expire meanwhile. */
class ExpiringReadTest {
    private static final int KEYS = 100;

    /** The clock advances whenever it is read. */
    private static final class Loop implements EventLoop {
        private long timeMs = 1_000;

        @Override
        public boolean inLoop() {
            return true;
        }

        @Override
        public long nowNanos() {
            return 0;
        }

        @Override
        public long wallClockMs() {
            return ++timeMs;
        }

        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public Scheduled schedule(long delayNanos, Runnable task) {
            return () -> {};
        }
    }

    private final Loop loop = new Loop();
    private final ShardStateMachine state = new ShardStateMachine(null);
    private final SessionMachine sessions = new SessionMachine(state, AnswerCodec.INSTANCE);
    private final FakeGroup group = new FakeGroup(1L << 32, loop, sessions);
    private final SimulatedShard shard = new SimulatedShard(group, state, sessions);

    private RespValue call(List<String> words) {
        List<RespValue> replies = new ArrayList<>();
        shard.serve(() -> words, new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                replies.add(((SimulatedShard.Executed) result).reply());
            }

            @Override
            public void failed(RaftException failure) {
                throw new AssertionError(failure);
            }
        });
        return replies.get(0);
    }

    /** Another key has expired whenever the log contains the time of the read. */
    @Test
    void aReadWaitsForOneEntryOnly() {
        List<String> read = new ArrayList<>(List.of("exists"));
        for (int i = 0; i < KEYS; i++) {
            String key = "{k}" + i;
            read.add(key);
            assertThat(call(List.of("set", key, "v", "pxat", Integer.toString(10_000 + i))))
                    .isEqualTo(RespValue.ok());
        }
        loop.timeMs = 10_000;
        int before = group.proposals();
        assertThat(call(read).asInt()).isBetween(KEYS - 10, KEYS - 1);
        assertThat(group.proposals()).isEqualTo(before + 1);
    }
}
