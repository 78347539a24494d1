package io.raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.raft.memory.MemoryDisk;
import io.raftkv.raft.memory.MemoryNetwork;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.raft.server.RaftServerBuilder;
import io.raftkv.raft.server.ServerFolder;
import io.raftkv.raft.session.LocalSessionLink;
import io.raftkv.raft.session.RaftSession;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.raft.session.SessionLink;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.session.SessionOptions;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.raft.transport.netty.NettyTransport;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the samples of the Javadoc and the manual that no example has. {@link DocumentsTest} checks that none is missing. */
@Timeout(120)
@SuppressWarnings("MissingOverride") // An annotation cannot begin a line of a Javadoc sample.
class SamplesTest {
    @TempDir
    Path path;

    private final MemoryNetwork network = new MemoryNetwork();
    private final List<RaftServer> servers = new ArrayList<>();
    private final List<Object> results = new CopyOnWriteArrayList<>();
    private final Bytes command = Bytes.utf8("5");

    static final class Counter implements SmallStateMachine {
        private long value;

        public Object apply(EntryInfo entry, Bytes command) {
            value += Long.parseLong(command.toUtf8());
            return value;
        }

        public byte[] save() {
            return ByteBuffer.allocate(8).putLong(value).array();
        }

        public void restore(byte[] state) {
            value = ByteBuffer.wrap(state).getLong();
        }

        long value() {
            return value;
        }
    }

    private static final class Tickets implements SmallStateMachine {
        public Object apply(EntryInfo entry, Bytes command) {
            return command;
        }

        public byte[] save() {
            return new byte[0];
        }

        public void restore(byte[] state) {}
    }

    @AfterEach
    void close() throws IOException {
        for (RaftServer server : servers) {
            server.close();
        }
    }

    private RaftServer started(RaftServerBuilder builder) throws IOException {
        servers.add(builder.start());
        return servers.get(servers.size() - 1);
    }

    private RaftServer alone() throws IOException {
        return started(RaftServer.builder()
                .clusterId("test")
                .serverId(1)
                .peer(1, "a:1")
                .inMemory(network, new MemoryDisk()));
    }

    private static RaftGroup leading(RaftGroup group) {
        await().until(group::isLeader);
        return group;
    }

    private RaftGroup open(long id, Path folder, List<String> addresses, boolean isFirstStart, Counter counter)
            throws IOException {
        RaftServer server = RaftServer.builder()
                .clusterId("counters") // servers of other clusters are refused
                .serverId(id) // which of the peers this server is
                .dataFolder(folder) // created if missing; used by one server only
                .peer(1, addresses.get(0)) // as host:port
                .peer(2, addresses.get(1))
                .peer(3, addresses.get(2))
                .start();
        RaftGroup group = isFirstStart ? server.foundGroup(1, counter) : server.reopenGroup(1, counter);
        servers.add(server);
        return group;
    }

    @Test
    void threeServersFoundAGroupAndReopenIt() throws IOException {
        List<String> addresses =
                Stream.generate(() -> "127.0.0.1:" + FreePorts.next()).limit(3).toList();
        for (boolean isFirstStart : List.of(true, false)) {
            List<RaftGroup> groups = new ArrayList<>();
            for (int id = 1; id <= 3; id++) {
                groups.add(open(id, path.resolve("server-" + id), addresses, isFirstStart, new Counter()));
            }
            await().until(() -> groups.stream().anyMatch(RaftGroup::isLeader));
            close();
        }
    }

    @Test
    void aLeaderProposesAndReads() throws IOException {
        Counter counter = new Counter();
        RaftGroup group = leading(alone().foundGroup(1, counter));
        Runnable calls = () -> {
            group.propose(command)
                    .thenAccept(results::add); // on the leader; completes when a majority has the command on disk
            group.read(counter::value).thenAccept(results::add); // on the leader; linearizable
        };
        calls.run();
        await().until(() -> results.size() == 2);
        assertThat(results).contains(5L);
    }

    @Test
    void aGroupHasFoundersOfItsOwn() throws IOException {
        RaftServer server =
                started(RaftServer.builder().clusterId("test").serverId(4).inMemory(network, new MemoryDisk()));
        StateMachine machine = new Counter();
        Configuration initial =
                Configuration.of(List.of(new ReplicaId(4, 1), new ReplicaId(5, 1), new ReplicaId(6, 1)));
        RaftGroup group = server.openGroup(7, 1, initial, machine);

        assertThat(group.status().configuration().voters()).hasSize(3);
    }

    @Test
    void aServerUsesTheLoopsOfItsProgram() throws IOException {
        EventLoopGroup nettyLoops = SocketIo.newLoops(1, new DefaultThreadFactory("sample"));
        Map<Long, InetSocketAddress> addresses = Map.of();
        RaftServerBuilder builder = RaftServer.builder().dataFolder(path);
        try {
            NettyTransport transport = new NettyTransport("counters", 1, nettyLoops, addresses::get, 1200);
            builder.clusterId("counters").serverId(1).transport(transport, NettyLoop.all(nettyLoops));
            serve(started(builder));
        } finally {
            close();
            nettyLoops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    @Test
    void aProgramOpensTheFolderFirst() throws IOException {
        try (ServerFolder folder = ServerFolder.open(path, "inventory server");
                RaftServer server = RaftServer.builder()
                        .dataFolder(folder)
                        .clusterId(register(folder.serverId()))
                        .start()) {
            serve(server);
        }
    }

    private static String register(long serverId) {
        return "cluster-of-" + serverId;
    }

    private void serve(RaftServer server) throws IOException {
        assertThat(leading(server.openGroup(1, new Counter()))
                        .propose(command)
                        .toCompletableFuture()
                        .join())
                .isEqualTo(5L);
    }

    @Test
    void sessionsAreAddedAndUsed() throws IOException {
        SessionMachine machine = SessionMachine.addedTo(new Tickets(), ResultCodec.BYTES);
        RaftGroup group = leading(alone().foundGroup(1, machine));
        group.enable(SessionMachine.FEATURE).toCompletableFuture().join();
        SessionLink link = new LocalSessionLink(List.of(group), SessionLimits.DEFAULT);
        EventLoop loop = group.loop();
        long clientId = 77;
        long number = 1;
        long ackedBelow = 1;

        RaftSession.open(link, loop, SessionOptions.DEFAULT, "worker 7")
                .thenCompose(session -> session.run(command))
                .thenAccept(results::add);
        Bytes numbered = SessionCommand.openingCommand(clientId, number, ackedBelow, command);
        CompletionStage<SessionReply> reply = group.forward(numbered).thenApply(SessionReply.class::cast);

        assertThat(reply.toCompletableFuture().join())
                .isEqualTo(new SessionReply(SessionReply.Status.EXECUTED, 0, command));
        await().until(() -> results.equals(List.of(command)));
    }

    @Test
    void aGoalAddsAServer() throws IOException {
        RaftGroup group = leading(alone().foundGroup(1, new Counter()));
        MembershipGoal goal = new MembershipGoal(new TreeSet<>(Set.of(1L, 2L)), 1);

        Completion.stage(completion -> takeStep(group, goal, null, completion));
        await().until(() -> group.status().configuration().learners().size() == 1);
    }

    private static void takeStep(
            RaftGroup group, MembershipGoal goal, SortedSet<ReplicaId> asked, Completion completion) {
        Configuration configuration = group.status().configuration();
        switch (goal.next(configuration, asked)) {
            case CHANGE -> group.changeMembers(goal.voters(configuration), goal.version(), completion);
            case ABORT -> group.abortChange(completion);
            case WAIT, NOTHING -> {}
        }
    }

    private RaftGroup inMemory(long id, RaftOptions options) throws IOException {
        RaftServerBuilder builder =
                RaftServer.builder().clusterId("test").serverId(id).options(options);
        builder.peer(1, "a:1").peer(2, "b:1").peer(3, "c:1").inMemory(network, new MemoryDisk());
        return started(builder).foundGroup(1, new Counter());
    }

    @Test
    @Tag("full")
    void serversInMemoryHaveAPartition() throws IOException {
        RaftOptions betweenCities = new RaftOptions().with(o -> {
            o.electionMinMs = 2000;
            o.electionMaxMs = 4000;
        });
        List<RaftGroup> groups =
                List.of(inMemory(1, betweenCities), inMemory(2, betweenCities), inMemory(3, betweenCities));
        long leader =
                await().until(() -> groups.get(0).leader(), Objects::nonNull).server();

        network.isolate(leader);
        network.heal();
        await().until(() -> groups.stream().anyMatch(RaftGroup::isLeader));
    }
}
