package io.raftkv.kvserver.shard.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import java.lang.ref.WeakReference;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ShardLoopGroupTest {
    private final ManualLoop raft = new ManualLoop();
    private final ManualLoop data = new ManualLoop();
    private final List<String> proposed = new ArrayList<>();
    private final List<String> refused = new ArrayList<>();
    private final List<Completion> waiting = new ArrayList<>();
    private WeakReference<Bytes> last;
    private boolean refuses;

    private final RaftGroup group = new ShardLoopGroup(
            (RaftGroup) Proxy.newProxyInstance(
                    RaftGroup.class.getClassLoader(),
                    new Class<?>[] {RaftGroup.class},
                    (self, method, args) -> switch (method.getName()) {
                        case "loop" -> raft;
                        case "propose" -> {
                            propose((Bytes) args[0], (Completion) args[1]);
                            yield null;
                        }
                        default -> throw new UnsupportedOperationException(method.getName());
                    }),
            data);

    private void propose(Bytes command, Completion completion) {
        assertThat(raft.inLoop()).isTrue();
        last = new WeakReference<>(command);
        if (refuses) {
            completion.failed(new RaftException.Busy("the test refuses commands", 1));
        } else {
            proposed.add(command.toUtf8());
            waiting.add(completion);
        }
    }

    /** A loop that runs its tasks when the test says so. */
    private static final class ManualLoop implements EventLoop {
        private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        private boolean isRunning;

        void runOne() {
            isRunning = true;
            tasks.remove().run();
            isRunning = false;
        }

        void runAll() {
            while (!tasks.isEmpty()) {
                runOne();
            }
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public boolean inLoop() {
            return isRunning;
        }

        @Override
        public long nowNanos() {
            return 0;
        }

        @Override
        public long wallClockMs() {
            return 0;
        }

        @Override
        public Scheduled schedule(long delayNanos, Runnable task) {
            throw new UnsupportedOperationException();
        }
    }

    private void send(String command) {
        group.propose(Bytes.utf8(command), new Completion() {
            @Override
            public void succeeded(Object result) {
                throw new AssertionError(result);
            }

            @Override
            public void failed(RaftException failure) {
                assertThat(data.inLoop()).isTrue();
                refused.add(command);
            }
        });
    }

    @Test
    void passesTheRequestsOfAnIterationTogether() {
        send("a");
        send("b");
        data.runAll();
        raft.runOne();
        assertThat(proposed).containsExactly("a", "b");
    }

    /** The entry is a copy, and only that is counted. It may wait behind a long write that takes all free memory. */
    @Test
    void aProposalKeepsNoCommandThatRaftHasTaken() {
        send("a");
        data.runAll();
        raft.runAll();
        System.gc();
        assertThat(last.get()).isNull();
        assertThat(waiting).hasSize(1);
    }

    /** Raft keeps the completions of an iteration together, also while the last one waits for a long write. */
    @Test
    void aProposalKeepsNoRequestThatHasItsResult() {
        WeakReference<Object> answered = new WeakReference<>(group.propose(Bytes.utf8("a")));
        data.runAll();
        raft.runAll();
        data.execute(() -> waiting.getFirst().succeeded("result"));
        data.runAll();
        System.gc();
        assertThat(answered.get()).isNull();
        assertThat(waiting).hasSize(1);
    }

    /** A client may have sent both to the same key. */
    @Test
    void noCommandOvertakesARefusedOne() {
        send("a");
        data.runAll();
        send("b");
        data.runAll();
        refuses = true;
        raft.runOne();
        refuses = false;
        raft.runAll();
        data.runAll();
        assertThat(proposed).isEmpty();
        assertThat(refused).containsExactly("a", "b");

        List.copyOf(refused).forEach(this::send);
        data.runAll();
        raft.runAll();
        assertThat(proposed).containsExactly("a", "b");
    }
}
