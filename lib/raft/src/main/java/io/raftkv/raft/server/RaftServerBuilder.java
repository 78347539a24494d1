package io.raftkv.raft.server;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.driver.NodePacer;
import io.raftkv.raft.driver.RaftNode;
import io.raftkv.raft.driver.RaftNodeOptions;
import io.raftkv.raft.driver.RaftNodeOptions.OnDamage;
import io.raftkv.raft.driver.RaftNodeOptions.OnInvited;
import io.raftkv.raft.firstformat.FolderConversion;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.memory.MemoryDisk;
import io.raftkv.raft.memory.MemoryNetwork;
import io.raftkv.raft.pace.Pace;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.replica.UserCode;
import io.raftkv.raft.transport.Transport;
import io.raftkv.raft.transport.netty.NettyLoops;
import io.raftkv.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the settings of a {@link RaftServer} and starts it. Required are a cluster id and a data folder, and, unless the
 * server is alone, its peers and its server id.
 *
 * <p>Threads: one at a time.
 */
public final class RaftServerBuilder {
    /** Deleted files keep their space only while so much is free beyond the reserve, also for other writers. */
    private static final long ROOM_FOR_DELETED_BYTES = 1 << 30;

    private static final Logger LOG = LoggerFactory.getLogger(RaftServerBuilder.class);

    /** The limit of the handshake between peers. */
    private static final int MAX_CLUSTER_ID_BYTES = 255;

    private static final int MAX_LOOPS = 64;

    private static final String PROGRAM = "Raft server";

    private final Peers peers = new Peers();
    private @Nullable String clusterId;
    private long serverId;
    private @Nullable Path dataFolder;
    private @Nullable ServerFolder openFolder;
    private @Nullable MemoryDisk memoryDisk;
    private @Nullable MemoryNetwork memoryNetwork;
    private @Nullable Transport transport;
    private List<EventLoop> sharedLoops = List.of();
    private @Nullable InetSocketAddress listen;
    private @Nullable Path peerKey;
    private int loops = Math.max(1, Math.min(4, Runtime.getRuntime().availableProcessors() / 2));
    private int leaseMs;
    private RaftOptions options = new RaftOptions();
    private OnDamage onDamage = OnDamage.RECOVER;
    private boolean replacesLostFolder;
    private RaftMetrics metrics = RaftMetrics.NONE;
    private MemoryLender lender = MemoryLender.UNLIMITED;
    private Supplier<MemoryState> memory = () -> MemoryState.FREE;
    private OnInvited onInvited = (groupId, replica) -> {};
    private Consumer<Throwable> onFailure = failure -> {};

    RaftServerBuilder() {}

    /** Names the cluster. Servers and data folders of other clusters are refused. */
    public RaftServerBuilder clusterId(String id) {
        int bytes = id.getBytes(StandardCharsets.UTF_8).length;
        if (id.isBlank() || bytes > MAX_CLUSTER_ID_BYTES || id.contains("\n") || id.contains("\r")) {
            throw new IllegalArgumentException(
                    "a cluster id is one line of 1 to " + MAX_CLUSTER_ID_BYTES + " bytes; \"" + id + "\" is not");
        }
        clusterId = id;
        return this;
    }

    /** Sets the id of this server. Default: the id in the data folder, which is random in a new folder. */
    public RaftServerBuilder serverId(long id) {
        if (id == 0) {
            throw new IllegalArgumentException("0 is not a server id; give each server a number of its own");
        }
        serverId = id;
        return this;
    }

    /** Sets the folder for all files of this server. No other program may use it. It is created if it is missing. */
    public RaftServerBuilder dataFolder(Path folder) {
        dataFolder = folder;
        return this;
    }

    /**
     * Uses a folder that the caller has opened, because it needs the id of the server before the cluster id is known. The
     * caller closes the folder after the server.
     */
    public RaftServerBuilder dataFolder(ServerFolder folder) {
        openFolder = folder;
        return serverId(folder.serverId());
    }

    /**
     * Uses a transport and event loops of the caller instead of Netty ones of its own. Then {@link #listen}, {@link #loops}, {@link
     * #peerKey} and the addresses given to {@link #peer} have no effect.
     *
     * <pre>{@code
     * NettyTransport transport = new NettyTransport("counters", 1, nettyLoops, addresses::get, 1200);
     * builder.clusterId("counters").serverId(1).transport(transport, NettyLoop.all(nettyLoops));
     * }</pre>
     *
     * @param transport closed with the server, or when the start fails
     * @param eventLoops at least one. The groups are spread over them by their ids. The caller ends them after the server
     */
    public RaftServerBuilder transport(Transport transport, List<EventLoop> eventLoops) {
        if (eventLoops.isEmpty()) {
            throw new IllegalArgumentException("a server needs at least one event loop");
        }
        this.transport = transport;
        sharedLoops = List.copyOf(eventLoops);
        return this;
    }

    /** Sets where this server listens for peers, as {@code host:port}. Port 0 is chosen by the system. Default: its own peer address. */
    public RaftServerBuilder listen(String address) {
        listen = Peers.parse(address);
        return this;
    }

    /**
     * Uses TLS between the servers. All have the same file, or files that trust each other: a private key, its certificate, and the
     * self-signed certificates of trusted servers, in PEM. Servers without it are refused. Default: plain text, and every program that
     * reaches the port can send messages.
     */
    public RaftServerBuilder peerKey(Path file) {
        peerKey = file;
        return this;
    }

    /**
     * Adds one of the servers that start the cluster, this server included, with its {@code host:port}. A server that joins
     * later leaves itself out and sets {@link #listen}.
     *
     * @param server not 0
     */
    public RaftServerBuilder peer(long server, String address) {
        if (peers.addressOf(server) != null) {
            throw new IllegalArgumentException("server " + server + " is given twice among the peers");
        }
        peers.put(server, address);
        return this;
    }

    /**
     * Keeps all data in memory, for tests without files and sockets. Peers still need addresses, which are not used.
     *
     * @param disk reuse it to restart a server with its data
     */
    public RaftServerBuilder inMemory(MemoryNetwork network, MemoryDisk disk) {
        memoryNetwork = network;
        memoryDisk = disk;
        return this;
    }

    /** Sets the number of event loops. Groups are spread over them by their ids. Default: half the processors, from 1 to 4. */
    public RaftServerBuilder loops(int count) {
        if (count < 1 || count > MAX_LOOPS) {
            throw new IllegalArgumentException("loops is " + count + ", allowed is [1, " + MAX_LOOPS + "]");
        }
        loops = count;
        return this;
    }

    /**
     * Lets leaders serve {@link ReadMode#LEASE} without asking their followers. 0, the default, disables leases, because they
     * depend on clocks. The value becomes part of the initial configuration of each group and never changes, so it must be the
     * same on all first voters.
     *
     * <p>A voter that has received a heartbeat elects no other leader for this time. So a value above {@code electionMinMs}
     * delays elections, and the first election after a restart of all servers too. A lease ends 90 % of this time after the
     * heartbeat that renewed it; several heartbeats should fit into it.
     *
     * @param ms such as 600, with heartbeats every 100 ms
     */
    public RaftServerBuilder leaseMs(int ms) {
        if (ms < 0 || ms > Configuration.MAX_LEASE_MS) {
            throw new IllegalArgumentException(
                    "leaseMs is " + ms + ", allowed is [0, " + Configuration.MAX_LEASE_MS + "]");
        }
        leaseMs = ms;
        return this;
    }

    /**
     * Sets times and limits. Later changes of {@code value} have no effect.
     *
     * @throws IllegalArgumentException if a setting is out of its range
     */
    public RaftServerBuilder options(RaftOptions value) {
        options = value.with(copy -> {});
        return this;
    }

    /** @deprecated call {@link #options(RaftOptions)} */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public RaftServerBuilder options(io.raftkv.raft.driver.RaftOptions value) {
        return options(value.toPresent());
    }

    /** @deprecated call {@link #leaseMs}, with 600 for {@code true} */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public RaftServerBuilder leaseReads(boolean value) {
        return leaseMs(value ? 600 : 0);
    }

    /** Sets whether a server with a damaged folder recovers from its peers, which is the default, or refuses to start. */
    public RaftServerBuilder onDamage(OnDamage value) {
        onDamage = value;
        return this;
    }

    /**
     * Sets whether the new folder replaces a folder of this server that is lost for good. The replicas neither vote nor count
     * until they have recovered from a majority of the other voters. Without this setting, the server stops when a peer reports
     * the other folder. Never run two servers with one id.
     */
    public RaftServerBuilder replacesLostFolder(boolean value) {
        replacesLostFolder = value;
        return this;
    }

    /** Sets the receiver of metrics. */
    public RaftServerBuilder metrics(RaftMetrics value) {
        metrics = value;
        return this;
    }

    /**
     * Sets the source of this server's memory state. A leader refuses commands that need memory while a majority needs a
     * server without any. A leader without memory transfers its leadership to a majority that has some. Default: always free.
     *
     * @param value called with each acknowledgement on any event loop; must be cheap
     */
    public RaftServerBuilder memory(Supplier<MemoryState> value) {
        memory = value;
        return this;
    }

    /** Sets the source of the memory for commands and log entries. Default: only the limits of {@link RaftOptions} apply. */
    public RaftServerBuilder memoryLender(MemoryLender value) {
        lender = Objects.requireNonNull(value, "lender");
        return this;
    }

    /** Sets the listener for replicas that a leader has added on this server and that are not open yet. */
    public RaftServerBuilder onInvited(OnInvited value) {
        onInvited = value;
        return this;
    }

    /**
     * Sets the listener that is called once if the server must stop. The failure is logged in any case. The listener runs on a
     * thread of its own, so it may close the server or end the process.
     */
    public RaftServerBuilder onFailure(Consumer<Throwable> value) {
        onFailure = failure -> runAlone(() -> UserCode.call(value, () -> value.accept(failure)));
        return this;
    }

    private static void runAlone(Runnable listener) {
        try {
            Thread thread = new Thread(listener, "raftkv-raft-failure");
            thread.setDaemon(true);
            thread.start();
        } catch (OutOfMemoryError noThread) {
            listener.run();
        }
    }

    /**
     * Recovers the data in the folder and listens for peers.
     *
     * @throws IllegalArgumentException if a setting is missing or settings contradict each other
     * @throws IOException if the port is taken, or the folder cannot be read, is in use or belongs to another server. The
     *     message says what to do, and nothing stays open
     */
    public RaftServer start() throws IOException {
        String cluster = required(clusterId, "clusterId");
        checkPeers();
        Resources resources = new Resources();
        try {
            if (transport != null) {
                resources.add(transport);
            }
            ServerFolder folder = openFolder != null ? openFolder : resources.add(openFolder());
            folder.joinCluster(cluster);
            return start(cluster, folder, resources);
        } catch (Throwable e) {
            resources.closeAfter(e);
            throw e;
        }
    }

    private ServerFolder openFolder() throws IOException {
        Disk disk = memoryDisk != null ? memoryDisk : new FileDisk(required(dataFolder, "dataFolder"));
        FolderConversion.ofLibrary(disk, PROGRAM);
        return ServerFolder.open(disk, PROGRAM, serverId);
    }

    private void checkPeers() {
        peers.checkDistinct();
        SortedSet<Long> ids = peers.ids();
        if (!ids.isEmpty() && !ids.contains(serverId) && listen == null && transport == null && memoryNetwork == null) {
            throw new IllegalArgumentException(
                    (serverId == 0 ? "serverId is not set" : "server " + serverId)
                            + " and the peers are " + ids
                            + "; list the server among them if it starts the cluster with them, or set listen if it joins later");
        }
        if (ids.size() % 2 == 0 && ids.contains(serverId)) {
            LOG.warn("{} servers tolerate no more failures than {}; use an odd number", ids.size(), ids.size() - 1);
        }
    }

    private RaftServer start(String cluster, ServerFolder folder, Resources resources) throws IOException {
        long id = folder.serverId();
        List<EventLoop> eventLoops = new ArrayList<>(sharedLoops);
        Transport links = transport;
        int port = 0;
        if (links == null) {
            NettyLoops netty = resources.add(new NettyLoops(loops));
            eventLoops.addAll(netty.loops());
            if (memoryNetwork != null) {
                links = resources.add(memoryNetwork.transport(id));
            } else {
                NettyTransport overTcp =
                        resources.add(netty.transport(cluster, id, peers::addressOf, options.electionMaxMs));
                if (peerKey != null) {
                    overTcp.secure(peerKey);
                }
                port = listen(overTcp, id);
                links = overTcp;
            }
        }
        WorkerThread logThread = resources.add(new WorkerThread("raftkv-raft-log"));
        WorkerThread background = resources.add(new WorkerThread("raftkv-raft-background"));
        RaftNode node = resources.add(RaftNode.open(new RaftNodeOptions(
                id,
                cluster,
                folder.disk(),
                eventLoops,
                logThread,
                background,
                resources.add(new WorkerThread("raftkv-raft-read")),
                resources.add(new WorkerThread("raftkv-raft-files")),
                links,
                options,
                onDamage,
                replacesLostFolder,
                new SecureRandom().nextLong(),
                RaftObserver.NONE,
                metrics,
                memory,
                lender,
                onInvited,
                onFailure)));
        if (folder.disk() instanceof FileDisk files) {
            WorkerThread deletions = resources.add(new WorkerThread("raftkv-raft-deletions"));
            resources.add(files.freeInSteps(
                    deletions,
                    () -> new Pace(NodePacer.of(node))::advance,
                    options.reserveBytes + ROOM_FOR_DELETED_BYTES));
        }
        return new RaftServer(id, port, peers, initialConfiguration(id), node, resources);
    }

    private int listen(NettyTransport links, long id) throws IOException {
        InetSocketAddress address = listen != null ? listen : peers.addressOf(id);
        if (address == null) { // The server is alone.
            return 0;
        }
        InetSocketAddress resolved = new InetSocketAddress(address.getHostString(), address.getPort());
        if (resolved.isUnresolved()) {
            throw new IOException(
                    "cannot listen on " + address + ": the host is unknown; set listen to an address of this machine");
        }
        return links.listen(resolved);
    }

    /** Returns the initial configuration of groups; null if this server joins them later. */
    private @Nullable Configuration initialConfiguration(long id) {
        SortedSet<Long> ids = peers.ids();
        if (ids.isEmpty()) {
            ids.add(id);
        }
        if (!ids.contains(id)) {
            return null;
        }
        Configuration first = Configuration.of(
                ids.stream().map(server -> new ReplicaId(server, 1)).toList());
        return first.withLease(leaseMs);
    }

    private static <T> T required(@Nullable T value, String name) {
        if (value == null) {
            throw new IllegalArgumentException("set " + name + "; it has no default");
        }
        return value;
    }
}
