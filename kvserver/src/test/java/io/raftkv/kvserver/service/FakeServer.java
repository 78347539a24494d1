package io.raftkv.kvserver.service;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.access.AccessControl;
import io.raftkv.access.AccessLog;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.cluster.ClusterFiles;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.engine.CacheMemory;
import io.raftkv.kvserver.engine.PageStore;
import io.raftkv.kvserver.engine.StoredEngine;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.StoppedClockLoop;
import io.raftkv.kvserver.shard.loop.DataLoops;
import io.raftkv.kvserver.shard.loop.ShardLoop;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.ShardMap;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.transport.netty.NettyLoop;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespLimits;
import io.raftkv.resp.RespServer;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The command table on a real port, with groups that have no log. It has two loops, so that requests change threads. Every second shard has a
 * data loop.
 */
final class FakeServer implements AutoCloseable {
    static final HostPort OTHER = new HostPort("127.0.0.1", 7002);
    /** Room for few pages, so that most are read from the store. */
    private static final int CACHE_BYTES = 20_000;

    private static final int HEAP_BYTES = 128 << 20;

    /** Opens the pages of a shard. */
    interface Disk {
        StoredEngine open(StoredEngine.RestReader rest) throws IOException;
    }

    final ShardTable table;
    final ServerMemory memory;
    final List<FakeGroup> groups = new ArrayList<>();
    private final List<StoppedClockLoop> clocks = new ArrayList<>();
    final EventLoopGroup loops = SocketIo.newLoops(2, new DefaultThreadFactory("test-loop", true));
    private final DataLoops dataLoops = new DataLoops();
    private final ExecutorService longWrites = Executors.newCachedThreadPool();

    /** Each long write takes one before it begins. */
    final Semaphore longWritePermits = new Semaphore(1 << 30);

    private final Limits limits;
    private final RespServer server;
    /** Null if the shards are in memory. */
    private final @Nullable Disk disk;

    /** The users. Only tests of users change them. */
    final LocalUsers users = new LocalUsers();

    final LocalSettings settings = new LocalSettings();

    private final List<RespClient> clients = new ArrayList<>();

    FakeServer(int shards) throws Exception {
        this(shards, new Limits(1024, 64 * 1024));
    }

    FakeServer(int shards, Limits limits) throws Exception {
        this(shards, limits, 1 << 30);
    }

    FakeServer(int shards, Limits limits, long maxMemory) throws Exception {
        this(shards, limits, maxMemory, OTHER);
    }

    /** @param other the address of {@link FakeGroup#OTHER} */
    FakeServer(int shards, Limits limits, long maxMemory, HostPort other) throws Exception {
        this(
                shards,
                limits,
                new ServerMemory(maxMemory, limits.maxValueBytes() > 8 << 20 ? 1 << 30 : HEAP_BYTES),
                other,
                null);
    }

    /** Creates a server with one shard, whose pages are in a store. */
    FakeServer(PageStore store) throws Exception {
        this(
                1,
                new Limits(1024, 64 * 1024),
                new ServerMemory(1 << 30, HEAP_BYTES),
                OTHER,
                rest -> new StoredEngine(store, new CacheMemory(CACHE_BYTES), Runnable::run, rest));
    }

    /** Creates a server with one shard, which may use the whole heap. Without a disk, the pages are in memory. */
    static FakeServer large(int maxValueBytes, @Nullable Disk disk) throws Exception {
        long heap = Runtime.getRuntime().maxMemory();
        return new FakeServer(1, new Limits(1024, maxValueBytes), new ServerMemory(heap, heap), OTHER, disk);
    }

    private FakeServer(int shards, Limits limits, ServerMemory memory, HostPort other, @Nullable Disk disk)
            throws Exception {
        this.limits = limits;
        this.disk = disk;
        table = new ShardTable(FakeGroup.SELF.server(), new HostPort("127.0.0.1", 7001));
        this.memory = memory;

        TreeMap<String, Long> servers = new TreeMap<>();
        servers.put("127.0.0.1:7001", FakeGroup.SELF.server());
        servers.put(other.toString(), FakeGroup.OTHER.server());
        TreeMap<Integer, List<String>> map = new TreeMap<>();
        map.put(1, List.of(":7001", other.toString()));
        List<Genesis.Voter> voters = List.of(
                new Genesis.Voter(FakeGroup.SELF.server(), 1, "127.0.0.1:7001"),
                new Genesis.Voter(FakeGroup.OTHER.server(), 1, other.toString()));
        List<Integer> gids = IntStream.range(0, shards).mapToObj(i -> 1).toList();
        ClusterFiles.fill(
                table,
                "c",
                new ShardMap(4, gids, map),
                servers,
                IntStream.range(0, shards)
                        .mapToObj(i -> new Genesis(i, 1, voters, 0))
                        .toList());
        table.setAlive(List.of("127.0.0.1:7001", other.toString()));
        for (int shard = 0; shard < shards; shard++) {
            open(shard);
        }
        AccessControl access = new AccessControl(users.present, users, new AccessLog(), false, false);
        ServerConfig config = ServerConfig.builder()
                .set("ip", table.self())
                .set("maxKeyBytes", limits.maxKeyBytes())
                .build();
        KvHandler handler = new KvHandler(new LocalShards(table, memory, limits), config, access, settings);
        handler.notifier().servePlainClients();
        RespLimits requests = limits.maxValueBytes() > 8 << 20 ? limits.ofRequests() : RespLimits.DEFAULT;
        server = RespServer.builder()
                .bossAndWorkers(loops)
                .handler(handler)
                .secondPort(0)
                .ledger(memory.ledger())
                .limits(requests)
                .start();
    }

    /** Starts a server that follows {@code leader} in a cluster with one shard. It only forwards, and replicates nothing. */
    static FakeServer forwardingTo(FakeServer leader) throws Exception {
        FakeServer server =
                new FakeServer(leader.groups.size(), leader.limits, 1 << 30, new HostPort("127.0.0.1", leader.port()));
        server.groups.forEach(group -> group.lead(FakeGroup.OTHER, 2, false));
        return server;
    }

    private ShardStateMachine createState(int shard, EventLoop ofGroup) throws IOException {
        Ownership first = Ownership.first(shard, table.shards());
        if (disk != null) {
            return new ShardStateMachine(
                    new ShardLoop(clock(dataLoops.of(shard)), this::runLong), first, memory, disk::open);
        }
        boolean hasDataLoop = shard % 2 == 1 || Boolean.getBoolean("raftkv.dataLoops");
        return new ShardStateMachine(
                new ShardLoop(hasDataLoop ? clock(dataLoops.of(shard)) : ofGroup, this::runLong), first, memory);
    }

    private void runLong(Runnable write) {
        longWrites.execute(() -> {
            longWritePermits.acquireUninterruptibly();
            write.run();
        });
    }

    private void open(int shard) throws IOException {
        StoppedClockLoop loop = clock(new NettyLoop(loops.next()));
        ShardStateMachine state = createState(shard, loop);
        SessionMachine sessions = new SessionMachine(state, AnswerCodec.INSTANCE);
        FakeGroup group = new FakeGroup(1L << 32 | shard, loop, sessions);
        groups.add(group);
        ShardGroup opened = new ShardGroup(
                group,
                state,
                sessions,
                table,
                memory,
                (changed, before) -> table.leaderChanged(changed),
                SessionExpiry.DEFAULT_TTL_MS);
        table.add(opened);
        opened.start();
    }

    private StoppedClockLoop clock(EventLoop loop) {
        StoppedClockLoop clock = new StoppedClockLoop(loop);
        clocks.add(clock);
        return clock;
    }

    /** Moves the clocks of all groups forward. */
    void advance(Duration time) {
        clocks.forEach(clock -> clock.advance(time));
    }

    int port() {
        return server.port();
    }

    /** Returns the port for clients without cluster support. */
    int plainPort() {
        return server.secondPort();
    }

    RespClient client() throws Exception {
        return client(server.port(), RespClient.Options.DEFAULT);
    }

    /** Opens a connection without cluster support. */
    RespClient plainClient() throws Exception {
        return client(server.secondPort(), RespClient.Options.DEFAULT);
    }

    RespClient client(int port, RespClient.Options options) throws Exception {
        RespClient client = Patience.get(RespClient.connect(loops, "127.0.0.1", port, options));
        clients.add(client);
        return client;
    }

    RespValue call(String... args) throws Exception {
        if (clients.isEmpty()) {
            client();
        }
        return Patience.get(clients.get(0).send(args));
    }

    /** Closes the ports, as a server that stops in good order. */
    void stopServing() {

        server.close();
    }

    @Override
    public void close() {
        clients.forEach(RespClient::close);
        stopServing();
        longWrites.shutdown();
        dataLoops.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
