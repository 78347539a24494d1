package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.log.SmallLog;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.transport.BadFrameException;
import io.raftkv.raft.transport.BootMessage;
import io.raftkv.raft.transport.BootMessage.BootEpoch;
import io.raftkv.raft.transport.FrameCodec;
import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.Transport;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.raft.transport.netty.NettyTransport;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes in one process over real sockets and real files. */
class RaftNodeTest {
    private static final long GROUP = 7;
    private static final long HELD_BYTES = 2 << 20;
    /** Makes the state machine fail with an error. */
    private static final long POISON = Long.MIN_VALUE;

    @TempDir
    Path folder;

    private final Map<Long, InetSocketAddress> addresses = new ConcurrentHashMap<>();
    private final Map<Long, Server> servers = new ConcurrentHashMap<>();

    /** Adds numbers; the result is the sum. */
    private static final class Sum implements SmallStateMachine {
        private long sum;

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            long value = command.asByteBuffer().getLong();
            if (value == POISON) {
                throw new StackOverflowError("as asked");
            }
            sum += value;
            return sum;
        }

        @Override
        public ResultCodec resultCodec() {
            return new ResultCodec() {
                @Override
                public Bytes encode(Object result) {
                    return number((Long) result);
                }

                @Override
                public Object decode(Bytes bytes) {
                    return bytes.asByteBuffer().getLong();
                }
            };
        }

        @Override
        public byte[] save() {
            return number(sum).toArray();
        }

        @Override
        public void restore(byte[] state) {
            sum = ByteBuffer.wrap(state).getLong();
        }
    }

    private final class Server implements AutoCloseable {
        final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
        final ExecutorService log = Executors.newSingleThreadExecutor();
        final ExecutorService background = Executors.newSingleThreadExecutor();
        final FileDisk disk;
        final RaftNode node;
        final RaftGroup group;
        final Sum sum = new Sum();
        final BlockingQueue<ReplicaId> invited = new LinkedBlockingQueue<>();

        Server(long id, Configuration genesis) throws IOException {
            NettyTransport transport = new NettyTransport("test", id, loops, addresses::get, 1_200);
            addresses.put(
                    id, new InetSocketAddress("127.0.0.1", transport.listen(new InetSocketAddress("127.0.0.1", 0))));
            disk = new FileDisk(folder.resolve("server-" + id));
            RaftOptions options = new RaftOptions().with(o -> {
                o.maxAppendBytes = 4096;
                o.maxInflightMessages = 16;
                o.maxInflightBytes = 64 << 10;
                o.cacheBytes = 16 << 10;
                o.tailBytes = 8 << 10;
                o.lagBytes = 0;
                o.maxBatchBytes = 4096;
                o.maxBatchCommands = 64;
                o.maxCommandBytes = 1 << 20;
                o.maxPendingBytes = 8 << 20;
                o.maxLogQueueBytes = 8 << 20;
                o.maxHeldBytes = HELD_BYTES;
                o.snapshotThresholdBytes = 16 << 10;
                o.snapshotChunkBytes = 1000;
            });
            node = RaftNode.open(new RaftNodeOptions(
                    id,
                    "test",
                    disk,
                    List.of(new NettyLoop(loops.next())),
                    log,
                    background,
                    background,
                    background,
                    transport,
                    SmallLog.in(options, 16 << 10),
                    RaftNodeOptions.OnDamage.RECOVER,
                    false,
                    id,
                    RaftObserver.NONE,
                    RaftMetrics.NONE,
                    () -> MemoryState.FREE,
                    MemoryLender.UNLIMITED,
                    (groupId, replica) -> invited.add(replica),
                    failure -> failures.add(failure)));
            group = node.openGroup(GROUP, new ReplicaId(id, 1), genesis, sum);
        }

        @Override
        public void close() throws IOException {
            node.close();
            end(log);
            end(background);
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
        }
    }

    private final List<Throwable> failures = java.util.Collections.synchronizedList(new ArrayList<>());

    @AfterEach
    void stopAll() throws IOException {
        for (Server server : servers.values()) {
            server.close();
        }
        assertThat(failures).isEmpty();
    }

    /** Ends a thread, which may still write files. */
    private static void end(ExecutorService thread) {
        thread.shutdown();
        await().until(thread::isTerminated);
    }

    private void start(long... ids) throws IOException {
        Configuration genesis =
                Configuration.of(List.of(new ReplicaId(1, 1), new ReplicaId(2, 1), new ReplicaId(3, 1)));
        for (long id : ids) {
            servers.put(id, new Server(id, genesis));
        }
    }

    private void stop(long id) throws IOException {
        servers.remove(id).close();
    }

    private Server leader() {
        return await().pollInterval(Duration.ofMillis(5))
                .until(
                        () -> servers.values().stream()
                                .filter(server -> server.group.isLeader())
                                .findFirst()
                                .orElse(null),
                        found -> found != null);
    }

    private static Bytes number(long value) {
        return Bytes.wrap(java.nio.ByteBuffer.allocate(8).putLong(value).array());
    }

    private static void holdsNothing(Server server) {
        await().until(() -> server.node.status().heldBytes() == 0);
    }

    @Test
    void allGroupsShareTheMemoryBudget() throws Exception {
        start(1, 2, 3);
        add(1);
        Server leader = leader();
        List<CompletionStage<Object>> answers = proposeMuch(leader);
        assertThat(answers).anySatisfy(answer -> assertThatThrownBy(() -> Patience.get(answer))
                .hasRootCauseInstanceOf(RaftException.Busy.class));
        holdsNothing(leader);
        for (long id : new long[] {1, 2, 3}) {
            if (id != leader.group.self().server()) {
                stop(id);
            }
        }
        // The leader steps down and releases the memory.
        assertThat(proposeMuch(leader)).allSatisfy(answer -> assertThatThrownBy(() -> Patience.get(answer))
                .hasRootCauseInstanceOf(RaftException.class));
        holdsNothing(leader);
    }

    /** Proposes more than the budget in one task of the loop. Meanwhile the loop commits nothing, and releases no memory. */
    private static List<CompletionStage<Object>> proposeMuch(Server leader) throws Exception {
        Bytes large = Bytes.wrap(new byte[100 << 10]);
        return onLoop(leader.group, () -> {
            List<CompletionStage<Object>> answers = new ArrayList<>();
            for (int i = 0; i < 30; i++) {
                answers.add(leader.group.propose(large));
                assertThat(leader.node.status().heldBytes()).isLessThanOrEqualTo(HELD_BYTES);
            }
            return answers;
        });
    }

    /** Returns a value that belongs to the loop of a group. */
    private static <T> T onLoop(RaftGroup group, Supplier<T> value) throws Exception {
        return Patience.get(CompletableFuture.supplyAsync(value, group.loop()));
    }

    /** Adds {@code value}, and repeats that after a refusal. */
    private long add(long value) throws Exception {
        while (true) {
            try {
                return (Long) Patience.get(leader().group.propose(number(value)));
            } catch (ExecutionException refused) {
                assertThat(refused).hasCauseInstanceOf(RaftException.NotLeader.class);
            }
        }
    }

    private static long read(Server server) throws Exception {
        return read(server, ReadMode.LEADER);
    }

    private static long read(Server server, ReadMode mode) throws Exception {
        CompletableFuture<Long> result = new CompletableFuture<>();
        server.group.read(mode, () -> server.sum.sum, new Completion() {
            @Override
            public void succeeded(Object sum) {
                result.complete((Long) sum);
            }

            @Override
            public void failed(RaftException failure) {
                result.completeExceptionally(failure);
            }
        });
        return Patience.get(result);
    }

    @Test
    void replicatesAndReads() throws Exception {
        start(1, 2, 3);
        for (int i = 1; i <= 100; i++) {
            assertThat(add(1)).isEqualTo(i);
        }
        assertThat(read(leader())).isEqualTo(100);
        Server leader = leader();
        Server follower = servers.values().stream()
                .filter(server -> server != leader)
                .findFirst()
                .orElseThrow();
        assertThatThrownBy(() -> Patience.get(follower.group.propose(number(1))))
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOfSatisfying(RaftException.NotLeader.class, failure -> assertThat(failure.leader())
                        .isEqualTo(leader.group.self()));
    }

    @Test
    void everyServerReadsAcknowledgedWrites() throws Exception {
        start(1, 2, 3);
        for (int i = 1; i <= 20; i++) {
            assertThat(add(1)).isEqualTo(i);
            for (Server server : servers.values()) {
                // The last server may not know the leader yet.
                await().until(() -> server.group.leader() != null);
                assertThat(read(server, ReadMode.ANY)).isEqualTo(i);
            }
        }
    }

    @Test
    void everyServerForwardsProposals() throws Exception {
        start(1, 2, 3);
        long expected = 0;
        for (int i = 0; i < 20; i++) {
            for (Server server : servers.values()) {
                await().until(() -> server.group.leader() != null && leader() != null);
                CompletableFuture<Long> result = new CompletableFuture<>();
                server.group.forward(number(1), new Completion() {
                    @Override
                    public void succeeded(Object sum) {
                        result.complete((Long) sum);
                    }

                    @Override
                    public void failed(RaftException failure) {
                        result.completeExceptionally(failure);
                    }
                });
                assertThat(Patience.get(result)).isEqualTo(++expected);
            }
        }
    }

    @Test
    void replacesALostLeaderWhichReturnsThroughASnapshot() throws Exception {
        start(1, 2, 3);
        assertThat(add(5)).isEqualTo(5);
        RaftGroup first = leader().group;
        long old = first.self().server();
        long held = first.status().lastIndex();
        stop(old);
        List<CompletableFuture<Object>> pending = new ArrayList<>();
        Server leader = leader();
        for (int i = 0; i < 5000; i++) {
            pending.add(leader.group.propose(number(1)).toCompletableFuture());
            if (pending.size() == 50) {
                Patience.get(CompletableFuture.allOf(pending.toArray(new CompletableFuture<?>[0])));
                pending.clear();
            }
        }
        assertThat(read(leader)).isEqualTo(5005);
        // The log no longer has the next entry of the stopped server, which needs a snapshot.
        await().until(() -> leader.group.status().firstIndex() > held + 1);
        start(old);
        Server back = servers.get(old);
        await().untilAsserted(() -> assertThat(back.group.status().lastApplied())
                .isEqualTo(leader.group.status().lastApplied()));
        assertThat(back.group.status().snapshotIndex()).isPositive();
        assertThat(onLoop(back.group, () -> back.sum.sum)).isEqualTo(5005);
    }

    @Test
    void restartsFromDisk() throws Exception {
        start(1, 2, 3);
        for (int i = 0; i < 200; i++) {
            add(1);
        }
        for (long id = 1; id <= 3; id++) {
            stop(id);
        }
        start(1, 2, 3);
        assertThat(read(leader())).isEqualTo(200);
        assertThat(add(1)).isEqualTo(201);
    }

    @Test
    void failsWithoutAMajority() throws Exception {
        start(1, 2, 3);
        add(1);
        Server leader = leader();
        for (long id : List.copyOf(servers.keySet())) {
            if (id != leader.group.self().server()) {
                stop(id);
            }
        }
        await().until(() -> !leader.group.isLeader());
        assertThatThrownBy(() -> read(leader)).hasCauseInstanceOf(RaftException.NotLeader.class);
    }

    /** Repeats a refused command a few times, immediately. */
    private static final class Stubborn implements Completion {
        final CompletableFuture<Integer> tries = new CompletableFuture<>();
        private final RaftGroup group;
        private int count;

        Stubborn(RaftGroup group) {
            this.group = group;
        }

        @Override
        public void succeeded(Object result) {
            tries.complete(count);
        }

        @Override
        public void failed(RaftException failure) {
            if (++count == 5) {
                tries.complete(count);
            } else {
                group.propose(number(0), this);
            }
        }
    }

    @Test
    void completionsCanPropose() throws Exception {
        start(1, 2, 3);
        RaftGroup leader = leader().group;
        RaftGroup follower = servers.values().stream()
                .map(server -> server.group)
                .filter(group -> group != leader)
                .findFirst()
                .orElseThrow();
        List<Stubborn> refused = onLoop(follower, () -> {
            List<Stubborn> all = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                Stubborn one = new Stubborn(follower);
                all.add(one);
                follower.propose(number(0), one);
            }
            return all;
        });
        for (Stubborn one : refused) {
            assertThat(Patience.get(one.tries)).isEqualTo(5);
        }
        assertThat(failures).isEmpty();
    }

    @Test
    void unlocksItsFolderAfterItsLoopsHaveEnded() throws Exception {
        start(1);
        Server first = servers.remove(1L);
        first.loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
        assertThatThrownBy(first::close).isInstanceOf(RejectedExecutionException.class);
        end(first.log);
        end(first.background);
        start(1);
    }

    @Test
    void noEntryIsAppliedAfterACompletionHasClosedTheGroup() throws Exception {
        Server alone = new Server(4, Configuration.of(List.of(new ReplicaId(4, 1))));
        servers.put(4L, alone);
        add(1);
        CompletableFuture<RaftException> late = new CompletableFuture<>();
        alone.group.loop().execute(() -> {
            // The commands do not fit into one entry.
            for (int i = 0; i < 64; i++) {
                alone.group.propose(number(1), new Completion() {
                    @Override
                    public void succeeded(Object result) {
                        alone.node.closeGroup(GROUP);
                    }

                    @Override
                    public void failed(RaftException failure) {}
                });
            }
            alone.group.propose(number(1000), new Completion() {
                @Override
                public void succeeded(Object result) {}

                @Override
                public void failed(RaftException failure) {
                    late.complete(failure);
                }
            });
        });
        assertThat(Patience.get(late)).isInstanceOf(RaftException.OutcomeUnknown.class);
        assertThat(onLoop(alone.group, () -> alone.sum.sum)).isEqualTo(65);
        assertThat(alone.group.isLeader()).isFalse();
        // The state in memory differs from the disk now.
        assertThatThrownBy(() -> alone.node.openGroup(GROUP, new ReplicaId(4, 1), null, new Sum()))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("opened before");
    }

    @Test
    void anErrorFromAStateMachineStopsOnlyItsGroup() throws Exception {
        Server alone = new Server(4, Configuration.of(List.of(new ReplicaId(4, 1))));
        servers.put(4L, alone);
        add(1);
        assertThatThrownBy(() -> Patience.get(alone.group.propose(number(POISON))))
                .hasCauseInstanceOf(RaftException.OutcomeUnknown.class)
                .hasMessageContaining("StackOverflowError");
        assertThat(failures).isEmpty();
        assertThatThrownBy(() -> Patience.get(alone.group.propose(number(1))))
                .hasCauseInstanceOf(RaftException.Stopped.class);
    }

    /** Sends messages as a leader would. */
    private final class FakeLeader implements Transport.Receiver, AutoCloseable {
        private static final BootEpoch EPOCH = new BootEpoch(1L << Integer.SIZE, 1);
        final BlockingQueue<Message> answers = new LinkedBlockingQueue<>();
        final NettyTransport transport;
        final ReplicaId to;

        FakeLeader(long id, Server server) throws IOException {
            to = server.group.self();
            transport = new NettyTransport("test", id, server.loops, addresses::get, 1_200);
            transport.start(this);
            addresses.put(
                    id, new InetSocketAddress("127.0.0.1", transport.listen(new InetSocketAddress("127.0.0.1", 0))));
        }

        /** Sends the message until a reply arrives. Returns how many bytes the receiver has. */
        long install(long term, SnapshotMeta meta, long totalBytes, int chunk) {
            Message message = new Message.InstallSnapshot(term, meta, totalBytes, 0, 0, Bytes.wrap(new byte[chunk]));
            ReplicaId from = new ReplicaId(2, 1);
            return await().until(
                            () -> {
                                transport.send(
                                        1,
                                        Lane.CONTROL,
                                        FrameCodec.encode(0, BootMessage.hello(2, EPOCH, BootEpoch.NONE)));
                                ByteBuffer frame =
                                        FrameCodec.encode(0, List.of(new Message.Envelope(GROUP, from, to, message)));
                                FrameCodec.tag(frame, EPOCH.tag());
                                transport.send(1, Lane.BULK, frame);
                                return answers.poll(100, TimeUnit.MILLISECONDS)
                                                instanceof Message.SnapshotResponse answer
                                        ? answer.receivedBytes()
                                        : -1L;
                            },
                            received -> received >= 0);
        }

        @Override
        public void received(long server, ByteBuffer frame) {
            try {
                FrameCodec.decode(server, 2, frame).forEach(envelope -> answers.add(envelope.message()));
            } catch (BadFrameException e) {
                failures.add(e);
            }
        }

        @Override
        public void linkChanged(long server, boolean up) {}

        @Override
        public void close() {
            transport.close();
        }
    }

    @Test
    @Tag("full")
    void aSnapshotOfAnotherLengthReplacesAPartialOne() throws Exception {
        start(1);
        Server server = servers.get(1L);
        try (FakeLeader fake = new FakeLeader(2, server)) {
            SnapshotMeta meta = new SnapshotMeta(100, 5, server.group.status().configuration(), 0, 0, 0);
            assertThat(fake.install(5, meta, 5000, 900)).isEqualTo(900);
            // The same state, written by another leader.
            assertThat(await().until(() -> fake.install(6, meta, 9000, 700), received -> received == 700))
                    .isEqualTo(700);
        }
        Path descriptors = Path.of("/proc/self/fd");
        if (Files.isDirectory(descriptors)) {
            assertThat(openParts(descriptors)).isPositive();
            server.node.closeGroup(GROUP);
            await().until(() -> openParts(descriptors) == 0);
        }
    }

    private static long openParts(Path descriptors) throws IOException {
        try (Stream<Path> all = Files.list(descriptors)) {
            return all.filter(descriptor -> {
                        try {
                            return Files.readSymbolicLink(descriptor).toString().endsWith(".part");
                        } catch (IOException e) {
                            // Closed meanwhile.
                            return false;
                        }
                    })
                    .count();
        }
    }

    private static void change(Server leader, long version, long... ids) throws Exception {
        SortedSet<ReplicaId> voters = new TreeSet<>();
        for (long id : ids) {
            voters.add(new ReplicaId(id, 1));
        }
        change(leader, version, voters);
    }

    private static void change(Server leader, long version, SortedSet<ReplicaId> voters) throws Exception {
        Patience.get(changing(leader, version, voters));
    }

    private static CompletableFuture<Void> changing(Server leader, long version, SortedSet<ReplicaId> voters) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        leader.group.changeMembers(voters, version, new Completion() {
            @Override
            public void succeeded(Object nothing) {
                result.complete(null);
            }

            @Override
            public void failed(RaftException failure) {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }

    @Test
    @Tag("full")
    void aGroupMovesToOtherServers() throws Exception {
        start(1, 2, 3);
        for (int i = 1; i <= 1000; i++) {
            add(1);
        }
        servers.put(4L, new Server(4, null));
        servers.put(5L, new Server(5, null));
        Server leader = leader();
        long id = leader.group.self().server();
        servers.put(6L, new Server(6, null));

        change(leader, 1, id, 4, 5);

        assertThat(leader.group.status().configuration().mapVersion()).isEqualTo(1);
        assertThat(add(1)).isEqualTo(1001);
        // The leader removes itself. Only the next leader can complete the change.
        assertThatThrownBy(() -> change(leader, 2, 4, 5, 6)).hasCauseInstanceOf(RaftException.OutcomeUnknown.class);
        await().ignoreExceptions().untilAsserted(() -> {
            change(leader(), 2, 4, 5, 6);
            assertThat(read(leader())).isEqualTo(1001);
        });
        assertThat(leader.group.isLeader()).isFalse();
        assertThatThrownBy(() -> change(leader(), 1, 1, 2, 3)).hasCauseInstanceOf(RaftException.ChangeRefused.class);
    }

    @Test
    void aServerReturnsWithANewReplicaAfterADrop() throws Exception {
        start(1, 2, 3);
        add(7);
        Server leader = leader();
        long leaderId = leader.group.self().server();
        long leaves = leaderId == 3 ? 2 : 3;
        long stays = 6 - leaderId - leaves;
        Server left = servers.get(leaves);
        CompletableFuture<Long> reported = new CompletableFuture<>();
        left.group.setListener(new RaftGroup.GroupListener() {
            @Override
            public void leaderChanged(ReplicaId newLeader, long term, boolean ready) {}

            @Override
            public void removed(long configurationIndex) {
                reported.complete(configurationIndex);
            }
        });
        assertThatThrownBy(() -> left.node.openGroup(GROUP, new ReplicaId(leaves, 1), null, new Sum()))
                .hasMessageContaining("was opened before");

        change(leader, 1, leaderId, stays);
        assertThat(Patience.get(reported)).isPositive();
        Patience.get(left.node.dropGroup(GROUP));

        assertThat(left.disk.list("snapshots/" + String.format("%016x", GROUP))).isEmpty();
        assertThatThrownBy(() -> left.node.openGroup(GROUP, new ReplicaId(leaves, 1), null, new Sum()))
                .hasMessageContaining("open the replica with the next incarnation");
        assertThatThrownBy(() -> change(leader(), 2, leaderId, stays, leaves))
                .hasCauseInstanceOf(RaftException.ChangeRefused.class)
                .hasMessageContaining("next incarnation");
        Sum sum = new Sum();
        ReplicaId next = new ReplicaId(leaves, 2);
        assertThat(left.invited).isEmpty();
        CompletableFuture<Void> changing = changing(
                leader(), 2, new TreeSet<>(List.of(new ReplicaId(leaderId, 1), new ReplicaId(stays, 1), next)));
        // The server learns of its new replica from messages of the leader.
        assertThat(left.invited.poll(30, TimeUnit.SECONDS)).isEqualTo(next);
        RaftGroup again = left.node.openGroup(GROUP, next, null, sum);
        Patience.get(changing);
        add(1);
        await().until(() -> onLoop(again, () -> sum.sum) == 8);
        assertThat(again.status().configuration().retired()).containsExactly(Map.entry(leaves, 1L));
    }
}
