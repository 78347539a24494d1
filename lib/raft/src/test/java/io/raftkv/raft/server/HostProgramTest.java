package io.raftkv.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.memory.MemoryDisk;
import io.raftkv.raft.memory.MemoryNetwork;
import io.raftkv.raft.session.LocalSessionLink;
import io.raftkv.raft.session.RaftSession;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.raft.session.SessionLink;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.session.SessionOptions;
import io.raftkv.raft.sim.careless.Unchecked;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server with real threads and files, inside a program that interrupts and closes it from anywhere. */
class HostProgramTest {
    private static final long GROUP = 1;

    @TempDir
    Path folder;

    private RaftServer server;

    private static RaftServerBuilder builder(Path folder) {
        return RaftServer.builder().clusterId("test").dataFolder(folder).options(new RaftOptions().with(o -> {
                    o.heartbeatMs = 10;
                    o.electionMinMs = 20;
                    o.electionMaxMs = 40;
                }));
    }

    private RaftGroup lead(RaftServerBuilder builder, StateMachine machine) throws IOException {
        server = builder.start();
        RaftGroup group = server.openGroup(GROUP, machine);
        await().until(group::isLeader);
        return group;
    }

    @AfterEach
    void close() throws IOException {
        if (server != null) {
            server.close();
        }
    }

    /** The loop writes the log itself after some quick syncs. */
    @Test
    @Tag("full")
    void interruptsOfTheLoopDoNotStopTheServer() throws Exception {
        RaftGroup group = lead(builder(folder), new Sum());
        Thread loop = Patience.get(CompletableFuture.supplyAsync(Thread::currentThread, group.loop()));
        for (long sum = 1; sum <= 500; sum++) {
            CompletionStage<Object> added = group.propose(Sum.add(1));
            loop.interrupt();
            assertThat(Patience.get(added)).isEqualTo(sum);
        }
    }

    private void awaitUnlocked() {
        await().ignoreExceptionsInstanceOf(LogException.class)
                .untilAsserted(() -> ServerFolder.open(folder, "Raft server").close());
    }

    private void closeServer() {
        try {
            server.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs a task for each command, and another one while a snapshot is written. */
    private record Hooked(Executor executor, Runnable onApply, Runnable onWrite) implements StateMachine {
        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            onApply.run();
            return command;
        }

        @Override
        public FrozenState freeze() {
            return new FrozenState() {
                @Override
                public void writeTo(OutputStream out) {
                    onWrite.run();
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public Runnable load(InputStream in) {
            return () -> {};
        }
    }

    @Test
    void closeWaitsForTheMachineOfAGroupThatWasClosedBefore() throws Exception {
        ExecutorService executor = Executors.newSingleThreadExecutor();
        CompletableFuture<Void> applying = new CompletableFuture<>();
        CompletableFuture<Void> mayEnd = new CompletableFuture<>();
        Runnable slow = () -> {
            applying.complete(null);
            mayEnd.join();
        };
        try {
            RaftGroup group = lead(builder(folder), new Hooked(executor, slow, () -> {}));
            group.propose(Sum.add(1));
            Patience.get(applying);
            server.closeGroup(GROUP);
            CompletableFuture<Void> closed = CompletableFuture.runAsync(this::closeServer, OwnThread::start);
            await().until(() -> closed.isDone() || closerWaitsForMachines());
            assertThat(closed).isNotDone();
            mayEnd.complete(null);
            Patience.get(closed);
            assertThat(group.leader()).isNull();
            assertThat(group.status().whyNoLeader()).isEqualTo("this replica is closed");
        } finally {
            mayEnd.complete(null);
            executor.shutdown();
        }
    }

    private static boolean closerWaitsForMachines() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getMethodName().equals("awaitEnd"));
    }

    @Test
    void aFatalErrorInOneFailedCompletionLeavesNoOtherOpen() throws Exception {
        server = builder(folder)
                .serverId(1)
                .peer(1, "127.0.0.1:2")
                .peer(2, "127.0.0.1:1")
                .inMemory(new MemoryNetwork(), new MemoryDisk())
                .start();
        RaftGroup group = server.openGroup(GROUP, new Sum());
        Completion fatal = new Completion() {
            @Override
            public void succeeded(Object result) {}

            @Override
            public void failed(RaftException failure) {
                throw new OutOfMemoryError("as asked");
            }
        };
        CompletableFuture<Object> second = CompletableFuture.supplyAsync(
                        () -> {
                            group.propose(Sum.add(1), fatal);
                            return group.propose(Sum.add(1));
                        },
                        group.loop())
                .thenCompose(proposed -> proposed);
        await().until(second::isCompletedExceptionally);
    }

    @ParameterizedTest
    @ValueSource(strings = {"loop", "executor", "background"})
    void closesFromItsOwnThreads(String thread) throws Exception {
        CompletableFuture<Boolean> returned = new CompletableFuture<>();
        Runnable closing = () -> {
            closeServer();
            returned.complete(true);
        };
        ExecutorService executor = Executors.newSingleThreadExecutor();
        try {
            RaftGroup group = lead(
                    builder(folder).listen("127.0.0.1:0"),
                    thread.equals("background")
                            ? new Hooked(null, () -> {}, closing)
                            : new Hooked(thread.equals("executor") ? executor : null, closing, () -> {}));
            Patience.get(group.propose(Sum.add(1)));
            group.takeSnapshot(new Ignored());
            assertThat(Patience.get(returned)).isTrue();
            awaitUnlocked();
            server.close();
        } finally {
            executor.shutdown();
        }
    }

    @Test
    void closesInATaskOnTheExecutorOfItsMachine() throws Exception {
        ExecutorService executor = Executors.newSingleThreadExecutor();
        try {
            RaftGroup group = lead(builder(folder), new Hooked(executor, () -> {}, () -> {}));
            Patience.get(CompletableFuture.runAsync(
                    () -> {
                        group.propose(Sum.add(1));
                        await().pollInSameThread().until(server.node()::waitsForCaller);
                        closeServer();
                    },
                    executor));
            server.close();
            ServerFolder.open(folder, "Raft server").close();
        } finally {
            executor.shutdown();
        }
    }

    @Test
    void closeDoesNotBlockTheLoopOfAnotherServer() throws Exception {
        CompletableFuture<Void> mayEnd = new CompletableFuture<>();
        RaftGroup group = lead(builder(folder), new Sum());
        try (RaftServer other = RaftServer.builder()
                .clusterId("other")
                .inMemory(new MemoryNetwork(), new MemoryDisk())
                .start()) {
            group.loop().execute(mayEnd::join);
            Patience.get(CompletableFuture.runAsync(
                    this::closeServer, other.openGroup(GROUP, new Sum()).loop()));
        } finally {
            mayEnd.complete(null);
        }
        awaitUnlocked();
    }

    private static final class Ignored implements Completion {
        @Override
        public void succeeded(Object result) {}

        @Override
        public void failed(RaftException failure) {}
    }

    @Test
    void closesCompletelyOnAnInterruptedThread() throws Exception {
        lead(builder(folder), new Sum());
        Thread.currentThread().interrupt();
        try {
            server.close();
        } finally {
            assertThat(Thread.interrupted()).as("the flag is kept").isTrue();
        }
        ServerFolder.open(folder, "Raft server").close();
    }

    @Test
    void theListenerOfAFailureCanWaitForTheEndOfTheServer() throws Exception {
        CompletableFuture<Throwable> closed = new CompletableFuture<>();
        RaftGroup group = lead(
                builder(folder).onFailure(failure -> {
                    // As System.exit waits for a shutdown hook.
                    CompletableFuture.runAsync(this::closeServer, task -> new Thread(task).start())
                            .join();
                    closed.complete(failure);
                }),
                new Hooked(null, () -> Unchecked.raise(new OutOfMemoryError("as asked")), () -> {}));
        assertThatThrownBy(() -> Patience.get(group.propose(Sum.add(1))))
                .hasCauseInstanceOf(RaftException.OutcomeUnknown.class);
        assertThat(Patience.get(closed)).hasRootCauseMessage("as asked");
        ServerFolder.open(folder, "Raft server").close();
    }

    @Test
    void aLoopCannotWaitForADrain() throws Exception {
        RaftGroup group = lead(builder(folder), new Sum());
        assertThatThrownBy(() -> Patience.get(CompletableFuture.supplyAsync(() -> server.drain(100), group.loop())))
                .hasCauseInstanceOf(IllegalStateException.class);
    }

    @Test
    void allCallsEndAfterTheServerIsClosed() throws Exception {
        RaftGroup group = lead(builder(folder), new Sum());
        server.close();
        group.transferLeadership(group.self());
        group.preferLeader(group.self());
        group.askWhetherRemoved(Set.of(group.self()));
        group.setListener((leader, term, ready) -> {});
        assertThat(server.drain(100)).isZero();
        assertThat(List.of(
                        group.propose(Sum.add(1)),
                        group.read(() -> 1),
                        group.changeMembers(new TreeSet<>(Set.of(group.self())), 1),
                        server.node().dropGroup(GROUP)))
                .allSatisfy(call ->
                        assertThatThrownBy(() -> Patience.get(call)).hasCauseInstanceOf(RaftException.Stopped.class));
        assertThatThrownBy(() -> server.openGroup(2, new Sum())).hasMessageContaining("the server is closed");
    }

    @Test
    void callsOfASessionEndWithItsLoop() throws Exception {
        SessionMachine machine = new SessionMachine(new Hooked(null, () -> {}, () -> {}), ResultCodec.BYTES);
        RaftGroup group = lead(builder(folder), machine);
        SessionExpiry expiry = SessionExpiry.start(group, machine, SessionExpiry.DEFAULT_TTL_MS);
        SessionLink link = new LocalSessionLink(List.of(group), SessionLimits.DEFAULT);
        SessionOptions patient = new SessionOptions(8, Integer.MAX_VALUE, 100);
        RaftSession session = Patience.get(RaftSession.open(link, group.loop(), patient, "test"));
        server.closeGroup(GROUP);
        CompletionStage<?> repeated = session.run(Sum.add(1));
        CompletionStage<?> opening = RaftSession.open(link, group.loop(), patient, "second");
        server.close();

        assertThat(List.of(
                        repeated, opening, session.run(Sum.add(1)), RaftSession.open(link, group.loop(), patient, "")))
                .allSatisfy(call ->
                        assertThatThrownBy(() -> Patience.get(call)).hasCauseInstanceOf(RaftException.Stopped.class));
        assertThat(Patience.get(session.close())).isNull();
        expiry.close();
    }
}
