package io.raftkv.raft.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.raft.ApplyElsewhere;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.server.RaftServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Groups whose state machines use the threads of an executor. */
class SharedExecutorTest {
    private static final int GROUPS = 4;
    private static final int COMMANDS = 2000;

    /** Counts without locks. */
    private static class Counter implements SmallStateMachine {
        final Executor executor;
        final AtomicInteger running = new AtomicInteger();
        volatile boolean hasOverlapped;
        private long value;

        Counter(Executor executor) {
            this.executor = executor;
        }

        @Override
        public Executor executor() {
            return executor;
        }

        private long add(long number) {
            hasOverlapped |= running.getAndIncrement() != 0;
            value += number;
            running.decrementAndGet();
            return value;
        }

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            return add(1);
        }

        @Override
        public byte[] save() {
            return Bytes.utf8(Long.toString(add(0))).toArray();
        }

        @Override
        public void restore(byte[] state) {
            value = Long.parseLong(Bytes.wrap(state).toUtf8());
        }
    }

    /** After that, the program can close what the state machine uses. */
    @Test
    @Timeout(180)
    void aClosedServerUsesItsStateMachinesNoMore() throws Exception {
        ExecutorService thread = Executors.newSingleThreadExecutor();
        CompletableFuture<Void> closed = new CompletableFuture<>();
        AtomicInteger commands = new AtomicInteger();
        Counter slow = new Counter(thread) {
            @Override
            public Object apply(EntryInfo entry, Bytes command) {
                closed.join();
                return commands.incrementAndGet();
            }
        };
        try (RaftServer server = server()) {
            RaftGroup group = server.openGroup(1, slow);
            CompletableFuture<Void> leads = new CompletableFuture<>();
            awaitLeader(group, leads);
            leads.get();
            group.propose(Bytes.utf8("+"));
            await().until(() -> group.status().commitIndex() > group.status().lastApplied());
            group.takeSnapshot(new Completion() {
                @Override
                public void succeeded(Object index) {}

                /** The group is closed before the snapshot has its turn. */
                @Override
                public void failed(RaftException why) {
                    closed.complete(null);
                }
            });
        }
        assertThat(commands).hasValue(1);
        thread.shutdown();
    }

    /** The commands before it are not applied again, and later ones wait. */
    @Test
    @Timeout(180)
    void aCommandInTheMiddleOfAnEntryContinuesElsewhere() throws Exception {
        ExecutorService home = Executors.newSingleThreadExecutor();
        ExecutorService away = Executors.newSingleThreadExecutor();
        Thread awayThread = away.submit(Thread::currentThread).get();
        Counter counter = new Counter(home) {
            @Override
            public Object apply(EntryInfo entry, Bytes command) {
                if (command.toUtf8().equals("long") && Thread.currentThread() != awayThread) {
                    throw new ApplyElsewhere(away);
                }
                return super.apply(entry, command);
            }
        };
        try (RaftServer server = server()) {
            RaftGroup group = server.openGroup(1, counter);
            CompletableFuture<Void> leads = new CompletableFuture<>();
            awaitLeader(group, leads);
            leads.get();
            List<CompletableFuture<Object>> results = CompletableFuture.supplyAsync(
                            () -> Stream.of("+", "+", "long", "+")
                                    .map(Bytes::utf8)
                                    .map(command -> group.propose(command).toCompletableFuture())
                                    .toList(),
                            group.loop())
                    .get();
            assertThat(results.stream().map(CompletableFuture::join)).containsExactly(1L, 2L, 3L, 4L);
            assertThat(counter.hasOverlapped).isFalse();
        } finally {
            home.shutdown();
            away.shutdown();
        }
    }

    private static RaftServer server() throws IOException {
        return RaftServer.builder()
                .clusterId("test")
                .serverId(1)
                .peer(1, "a:1")
                .inMemory(new MemoryNetwork(), new MemoryDisk())
                .options(new RaftOptions().with(o -> o.snapshotThresholdBytes = 4096))
                .start();
    }

    /** The calls of each state machine must not overlap. */
    @Test
    @Timeout(180)
    void callsOfAStateMachineFollowOneAnother() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(3);
        try (RaftServer server = server()) {
            List<Counter> counters = new ArrayList<>();
            List<RaftGroup> groups = new ArrayList<>();
            for (int id = 1; id <= GROUPS; id++) {
                counters.add(new Counter(threads));
                groups.add(server.openGroup(id, counters.get(id - 1)));
            }
            for (RaftGroup group : groups) {
                CompletableFuture<Void> leads = new CompletableFuture<>();
                awaitLeader(group, leads);
                leads.get();
            }
            List<CompletableFuture<?>> all = new ArrayList<>();
            for (int i = 0; i < COMMANDS; i++) {
                for (int id = 0; id < GROUPS; id++) {
                    all.add(groups.get(id).propose(Bytes.utf8("+")).toCompletableFuture());
                    Counter counter = counters.get(id);
                    all.add(groups.get(id).read(() -> counter.add(0)).toCompletableFuture());
                }
            }
            CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)).get();
            for (int id = 0; id < GROUPS; id++) {
                Counter counter = counters.get(id);
                assertThat(groups.get(id)
                                .read(() -> counter.add(0))
                                .toCompletableFuture()
                                .get())
                        .isEqualTo((long) COMMANDS);
                assertThat(counter.hasOverlapped).isFalse();
                RaftGroup group = groups.get(id);
                await().until(() -> group.status().snapshotIndex() > 0);
            }
        } finally {
            threads.shutdown();
            assertThat(threads.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
        }
    }

    /** Checks again after each 10 ms on the loop of the group. */
    private static void awaitLeader(RaftGroup group, CompletableFuture<Void> leads) {
        if (group.isLeader()) {
            leads.complete(null);
        } else {
            group.loop().execute(() -> group.loop()
                    .schedule(TimeUnit.MILLISECONDS.toNanos(10), () -> awaitLeader(group, leads)));
        }
    }
}
