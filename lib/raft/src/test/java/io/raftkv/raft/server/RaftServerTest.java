package io.raftkv.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.driver.RaftNodeOptions;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.memory.MemoryNetwork;
import io.raftkv.raft.transport.netty.NettyLoops;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RaftServer with real files and sockets. */
class RaftServerTest {
    private static final long GROUP = 5;

    @TempDir
    Path folder;

    private final Map<Long, RaftServer> servers = new TreeMap<>();
    private final Map<Long, RaftGroup> groups = new TreeMap<>();
    private final Map<Long, Sum> sums = new TreeMap<>();

    @AfterEach
    void closeAll() throws IOException {
        for (RaftServer server : servers.values()) {
            server.close();
        }
    }

    private RaftServerBuilder alone(String name) {
        return RaftServer.builder().clusterId("test").dataFolder(folder.resolve(name));
    }

    /** Starts servers on free ports and exchanges their addresses. */
    private void start(long... ids) throws IOException {
        for (long id : ids) {
            RaftServerBuilder builder = alone("server-" + id).serverId(id).listen("127.0.0.1:0");
            for (long peer : new long[] {1, 2, 3}) {
                builder.peer(peer, "127.0.0.1:" + peer);
            }
            servers.put(id, builder.start());
        }
        introduce();
        for (long id : ids) {
            sums.put(id, new Sum());
            groups.put(id, servers.get(id).openGroup(GROUP, sums.get(id)));
        }
    }

    private void introduce() {
        servers.forEach(
                (id, server) -> servers.values().forEach(other -> other.peer(id, "127.0.0.1:" + server.port())));
    }

    private RaftGroup leader() {
        return await().until(
                        () -> groups.values().stream()
                                .filter(RaftGroup::isLeader)
                                .findFirst()
                                .orElse(null),
                        found -> found != null);
    }

    private static <T> T get(CompletionStage<T> stage) throws Exception {
        return Patience.get(stage);
    }

    @Test
    void threeServersKeepAcknowledgedCommandsAfterARestart() throws Exception {
        start(1, 2, 3);
        for (int i = 1; i <= 100; i++) {
            assertThat(Sum.add(this::leader, 1)).isEqualTo(i);
        }
        for (RaftServer server : servers.values()) {
            server.close();
            server.close();
        }

        start(1, 2, 3);
        RaftGroup leader = leader();
        Sum sum = sums.get(leader.self().server());
        assertThat(get(leader.read(sum::sum))).isEqualTo(100);
        assertThatThrownBy(() -> get(leader.read(() -> {
                    throw new IllegalArgumentException("the caller's own fault");
                })))
                .hasCauseInstanceOf(IllegalArgumentException.class);
        assertThat(get(leader.propose(Sum.add(1)))).as("the server goes on").isEqualTo(101L);
    }

    @Test
    @Tag("full")
    void recoversADamagedFolderFromThePeersOrRefusesIt() throws Exception {
        start(1, 2, 3);
        for (int i = 1; i <= 100; i++) {
            Sum.add(this::leader, 1);
        }
        servers.remove(1L).close();
        groups.remove(1L);
        TestCluster.flipAByte(folder.resolve("server-1").resolve("log"));

        RaftServerBuilder strict =
                alone("server-1").serverId(1).listen("127.0.0.1:0").onDamage(RaftNodeOptions.OnDamage.REFUSE);
        for (long peer : new long[] {1, 2, 3}) {
            strict.peer(peer, "127.0.0.1:" + peer);
        }
        assertThatThrownBy(strict::start).isInstanceOf(LogException.class).hasMessageContaining("is damaged");

        start(1);
        await().until(() -> sums.get(1L).sum() == 100);
    }

    @Test
    @Tag("full")
    void aServerJoinsUnderARandomId() throws Exception {
        start(1, 2, 3);
        Sum.add(this::leader, 7);
        RaftServer joining = alone("joining").listen("127.0.0.1:0").start();
        servers.put(joining.id(), joining);
        introduce();
        Sum sum = new Sum();
        RaftGroup replica = joining.joinGroup(GROUP, 1, sum);

        RaftGroup leader = leader();
        TreeSet<ReplicaId> voters =
                new TreeSet<>(leader.status().configuration().voters());
        voters.add(replica.self());
        get(leader.changeMembers(voters, 1));

        await().until(() -> replica.status().configuration().voters().contains(replica.self()));
        assertThat(Sum.add(this::leader, 1)).isEqualTo(8);

        joining.close();
        RaftServer again = alone("joining").listen("127.0.0.1:0").start();
        servers.remove(joining.id());
        servers.put(again.id(), again);
        introduce();
        RaftGroup reopened = again.openGroup(GROUP, sum);
        assertThat(reopened.self()).isEqualTo(replica.self());
        await().until(() -> reopened.leader() != null);
    }

    @Test
    void aSingleServerKeepsItsRandomId() throws Exception {
        long id;
        try (RaftServer server = alone("alone").start()) {
            id = server.id();
            assertThat(id).isNotZero();
            groups.put(id, server.openGroup(GROUP, new Sum()));
            assertThat(Sum.add(this::leader, 3)).isEqualTo(3);
        }
        try (RaftServer server = alone("alone").start()) {
            assertThat(server.id()).isEqualTo(id);
            Sum sum = new Sum();
            groups.put(id, server.openGroup(GROUP, sum));
            assertThat(get(leader().read(sum::sum))).isEqualTo(3);
        }
    }

    @Test
    void refusesAFolderThatIsInUse() throws Exception {
        servers.put(1L, alone("one").start());
        assertThatThrownBy(() -> alone("one").start())
                .isInstanceOf(LogException.class)
                .hasMessageContaining("in use")
                .hasMessageContaining(folder.resolve("one").toString());
        servers.get(1L).close();
        // The refused start must have released everything.
        alone("one").start().close();
    }

    @Test
    void refusesAFolderOfAnotherServer() throws Exception {
        alone("one").serverId(1).start().close();
        assertThatThrownBy(() -> alone("one").serverId(2).start())
                .isInstanceOf(LogException.class)
                .hasMessageContaining("belongs to server 1, not to server 2");
        assertThatThrownBy(() -> alone("one").clusterId("other").start())
                .isInstanceOf(LogException.class)
                .hasMessageContaining("belongs to cluster \"test\", not to \"other\"");
        Path photos = Files.createDirectories(folder.resolve("photos"));
        Files.writeString(photos.resolve("sunset.jpg"), "not ours");
        assertThatThrownBy(() -> alone("photos").start())
                .isInstanceOf(LogException.class)
                .hasMessageContaining("sunset.jpg");
        Files.writeString(folder.resolve("one/identity"), "nobody");
        assertThatThrownBy(() -> alone("one").start())
                .isInstanceOf(LogException.class)
                .hasMessageContaining("the checksum at its end does not match");
    }

    @Test
    void aProgramOpensTheFolderAndBringsItsTransportAndLoops() throws Exception {
        MemoryNetwork network = new MemoryNetwork();
        try (NettyLoops netty = new NettyLoops(1);
                ServerFolder opened = ServerFolder.open(folder.resolve("one"), "inventory server")) {
            long id = opened.serverId();
            List<EventLoop> loops = netty.loops();
            RaftServerBuilder builder =
                    RaftServer.builder().clusterId("test").dataFolder(opened).transport(network.transport(id), loops);
            Configuration initial = Configuration.of(List.of(new ReplicaId(id, 1)));
            for (int life = 1; life <= 2; life++) {
                try (RaftServer server = builder.start()) {
                    assertThat(server.id()).isEqualTo(id);
                    RaftGroup group = server.openGroup(GROUP, 1, initial, new Sum());
                    assertThat(group.loop()).isSameAs(loops.get(0));
                    groups.put(id, group);
                    assertThat(Sum.add(this::leader, 1)).isEqualTo(life);
                }
                builder.transport(network.transport(id), loops);
            }
        }
        assertThatThrownBy(() -> ServerFolder.open(folder.resolve("one"), "coordinator"))
                .isInstanceOf(LogException.class)
                .hasMessageContaining("belongs to program \"inventory server\", not to \"coordinator\"");
    }

    @Test
    void continuesAStartThatCrashedWhileItWroteTheIdentity() throws Exception {
        Path one = Files.createDirectories(folder.resolve("one"));
        Files.writeString(one.resolve("identity.tmp"), "raft 1\nser");
        Files.writeString(one.resolve("LOCK"), "1");
        alone("one").serverId(1).start().close();
        assertThat(Files.readString(one.resolve("identity"))).contains("server 0000000000000001", "cluster test");
    }

    @Test
    void namesThePortThatIsTaken() throws Exception {
        try (ServerSocket taken = new ServerSocket(0)) {
            String address = "127.0.0.1:" + taken.getLocalPort();
            RaftServerBuilder builder = alone("one").serverId(1).peer(1, address);
            assertThatThrownBy(builder::start)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(Integer.toString(taken.getLocalPort()))
                    .hasMessageContaining("check that the port is free");
        }
        alone("one").serverId(1).start().close();
    }

    @Test
    void refusesWrongPeers() {
        for (String address : List.of("", "host", "host:", ":7001", "host:70000", "host:-1", "1:2:3", "host:x")) {
            assertThatThrownBy(() -> alone("one").peer(1, address))
                    .as(address)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("host:port");
        }
        assertThat(Peers.parse("[::1]:7001").getHostString()).isEqualTo("::1");
        assertThatThrownBy(() -> alone("one").peer(0, "a:1")).hasMessageContaining("0");
        assertThatThrownBy(() -> alone("one").peer(1, "a:1").peer(1, "b:1")).hasMessageContaining("given twice");
        assertThatThrownBy(() ->
                        alone("one").serverId(1).peer(1, "a:1").peer(2, "a:1").start())
                .hasMessageContaining("servers 1 and 2 have the same address a:1");
        assertThatThrownBy(() ->
                        alone("one").serverId(3).peer(1, "a:1").peer(2, "a:2").start())
                .hasMessageContaining("server 3 and the peers are [1, 2]");
        assertThatThrownBy(() -> alone("one").peer(1, "a:1").start()).hasMessageContaining("serverId is not set");
        assertThatThrownBy(() -> alone("one").serverId(0)).hasMessageContaining("0 is not a server id");
        assertThatThrownBy(() -> RaftServer.builder().clusterId("two\nlines")).hasMessageContaining("one line");
        assertThatThrownBy(() -> RaftServer.builder().dataFolder(folder).start())
                .hasMessageContaining("set clusterId");
        assertThatThrownBy(() -> RaftServer.builder().clusterId("test").start()).hasMessageContaining("set dataFolder");
        assertThatThrownBy(() -> alone("one").loops(0)).hasMessageContaining("[1, 64]");
    }

    @Test
    void aServerThatJoinsLaterCannotStartAGroup() throws Exception {
        try (RaftServer server =
                alone("one").listen("127.0.0.1:0").peer(1, "127.0.0.1:1").start()) {
            assertThatThrownBy(() -> server.openGroup(GROUP, new Sum()))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("joinGroup");
        }
    }

    @Test
    @Tag("full")
    void failsPendingRequestsWhenItCloses() throws Exception {
        start(1, 2);
        RaftGroup leader = leader();
        servers.get(3 - leader.self().server()).close();
        CompletionStage<Object> never = leader.propose(Sum.add(1));
        servers.get(leader.self().server()).close();
        assertThatThrownBy(() -> get(never)).hasCauseInstanceOf(RaftException.class);
        assertThatThrownBy(() -> get(leader.propose(Sum.add(1)))).hasCauseInstanceOf(RaftException.Stopped.class);
        assertThatThrownBy(() -> get(leader.read(() -> 0))).hasCauseInstanceOf(RaftException.Stopped.class);
    }

    /** With a large state, the rest could take minutes. */
    @Test
    void endsWhileASnapshotIsBeingWritten() throws Exception {
        CompletableFuture<Void> writes = new CompletableFuture<>();
        StateMachine.FrozenState endless = new StateMachine.FrozenState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                while (true) {
                    out.write(0);
                    writes.complete(null);
                    LockSupport.parkNanos(1_000);
                }
            }

            @Override
            public void close() {}
        };
        RaftServer server = alone("server-1").start();
        RaftGroup group = server.openGroup(GROUP, new StateMachine() {
            @Override
            public Object apply(EntryInfo entry, Bytes command) {
                return command;
            }

            @Override
            public FrozenState freeze() {
                return endless;
            }

            @Override
            public Runnable load(InputStream in) {
                throw new IllegalStateException("there is no snapshot");
            }
        });
        await().until(group::isLeader);
        get(group.propose(Bytes.EMPTY));
        group.takeSnapshot(new Completion() {
            @Override
            public void succeeded(Object index) {}

            @Override
            public void failed(RaftException failure) {}
        });
        get(writes);
        server.close();
    }
}
