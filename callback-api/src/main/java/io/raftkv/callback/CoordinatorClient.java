package io.raftkv.callback;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.FastThreadLocalThread;
import io.netty.util.concurrent.Future;
import io.raftkv.config.HostPort;
import io.raftkv.config.Internal;
import io.raftkv.config.PlacementSettings;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.BalanceSettings;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.protocol.ClusterKey;
import io.raftkv.protocol.ClusterNode;
import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.protocol.CoordinatorNodes;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.FeatureLevels;
import io.raftkv.protocol.Fence;
import io.raftkv.protocol.FollowedState;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.KvCommands;
import io.raftkv.protocol.Member;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ServerId;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.UserLines;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the coordinator: reads and changes the shard map, the slots and the members of services.
 *
 * <pre>{@code
 * try (CoordinatorClient client = CoordinatorClient.open(ClientConfig.of("10.0.0.1:50000,10.0.0.2:50000"))) {
 *     client.setSlot("billing", 0, "10.0.0.7:9000", false);
 *     List<String> slots = client.slots("billing");
 * }
 * }</pre>
 *
 * <p>Any node of the coordinator accepts requests. If a node fails or has no leader, the client repeats the request at the next
 * node, with growing pauses. All attempts together have one deadline, 10 seconds by default ({@link
 * ClientConfig#requestTimeoutMs()}). The coordinator recognizes a repeated write by its number, executes it only once, and returns
 * the first result.
 *
 * <p>A request that fails throws a {@link CoordinatorException}. {@link CoordinatorException#mayHaveHappened()} returns whether the
 * request may have been executed. Reads are linearizable, except {@link #info} and {@link #routing}.
 *
 * <p>Threads: any. A blocking method throws an {@link IllegalStateException} on the client's own event loop.
 */
public final class CoordinatorClient implements AutoCloseable {
    /** The largest index of a slot. */
    public static final int MAX_SLOT_INDEX = 65_535;

    /** The largest text of a slot, in bytes of UTF-8. */
    public static final int MAX_SLOT_BYTES = 64 * 1024;

    private static final AtomicInteger loops = new AtomicInteger();

    private final ClientConfig config;
    private final CoordinatorDispatcher dispatcher;
    private final @Nullable EventLoopGroup ownGroup;

    private CoordinatorClient(
            ClientConfig config, CoordinatorDispatcher dispatcher, @Nullable EventLoopGroup ownGroup) {
        this.config = config;
        this.dispatcher = dispatcher;
        this.ownGroup = ownGroup;
    }

    /** Creates a client with an event loop of its own. The first request connects to the coordinator. */
    public static CoordinatorClient open(ClientConfig config) {
        EventLoopGroup group = SocketIo.newLoops(1, CoordinatorClient::newThread);
        return new CoordinatorClient(config, new CoordinatorDispatcher(Surroundings.real(group.next()), config), group);
    }

    private static Thread newThread(Runnable loop) {
        Thread thread = new FastThreadLocalThread(loop, "raftkv-callback-io-" + loops.incrementAndGet());
        thread.setDaemon(true);
        return thread;
    }

    /**
     * Creates a client on one event loop of a group. The first request connects to the coordinator.
     *
     * @param shared event loops. The client does not close them. They must outlive the client.
     */
    public static CoordinatorClient open(ClientConfig config, EventLoopGroup shared) {
        return open(config, Surroundings.real(shared.next()));
    }

    static CoordinatorClient open(ClientConfig config, Surroundings around) {
        return new CoordinatorClient(config, new CoordinatorDispatcher(around, config), null);
    }

    /**
     * Returns a client with another deadline for requests. Both clients share the connection; closing one of them closes both.
     *
     * @param ms 100 to 60,000, for all attempts of a request together
     */
    public CoordinatorClient withRequestTimeoutMs(int ms) {
        return new CoordinatorClient(config.withRequestTimeoutMs(ms), dispatcher, ownGroup);
    }

    /** Returns the configuration of this client. */
    public ClientConfig config() {
        return config;
    }

    CoordinatorDispatcher requests() {
        return dispatcher;
    }

    /** Returns the cluster as the connected node sees it. The result may be out of date. */
    public ClusterInfo info() {
        return ask(ClusterInfo::of, "COORD.INFO");
    }

    /** Returns the coordinator's nodes as the leader sees them. */
    public CoordinatorNodes nodes() {
        return ask(CoordinatorNodes::of, "COORD.NODES");
    }

    /**
     * Adds a new node to the coordinator. Returns when the request is committed; the leader then carries out the change. The change
     * is complete when {@link #nodes} shows this version or a later one, and no {@code change}.
     *
     * @param node the node's client address, or its id in hexadecimal
     * @return the version of the change
     * @throws CoordinatorException with the code NOTREADY if no node answers there, or with REFUSED if another
     *     change is in progress or too few members would be alive
     */
    public long addNode(String node) {
        return ask(RespValue::asLong, "COORD.ADD", node);
    }

    /** Removes a node from the coordinator, or cancels its addition. The node may be dead. See {@link #addNode}. */
    public long removeNode(String node) {
        return ask(RespValue::asLong, "COORD.REMOVE", node);
    }

    /**
     * Replaces a member of the coordinator by a new node, in one change. See {@link #addNode}.
     *
     * @param member the address or id of the member that leaves; it may be dead
     * @param node the address or id of the new node; both may have the same address
     */
    public long replaceNode(String member, String node) {
        return ask(RespValue::asLong, "COORD.REPLACE", member, node);
    }

    /** Returns the newest shard map. */
    public ShardMap query() {
        return ask(ShardMap::of, "QUERY");
    }

    /**
     * Returns an earlier shard map.
     *
     * @param version from 0
     * @throws CoordinatorException if the coordinator no longer keeps this version, or has not reached it yet
     */
    public ShardMap query(long version) {
        return ask(ShardMap::of, "QUERY", Long.toString(version));
    }

    /**
     * Returns the servers and leaders of all shards, without blocking. Unlike {@link #query} and {@link #slots}, this also succeeds
     * while the coordinator has no leader; the result is then {@linkplain ShardRouting#isStale stale}. The future completes like
     * that of {@link #call}.
     *
     * @param service the service in whose slots the leaders of the shards register
     */
    public CompletableFuture<ShardRouting> routing(String service) {
        return askAsync(ListenerCalls.THREADS, ShardRouting::of, "ROUTING", service);
    }

    /**
     * Adds groups of servers, or replaces the servers of existing groups, in one change.
     *
     * @param groups the addresses of each group, by group id. The servers need not run. The coordinator keeps the texts: {@code
     *     :8088} stays {@code :8088} and means 127.0.0.1:8088.
     * @return the version of the new shard map
     */
    public long join(SortedMap<Integer, List<String>> groups) {
        return join(groups, false);
    }

    /**
     * Like {@link #join(SortedMap)}.
     *
     * @param force whether to accept a group that loses its majority with one zone
     * @throws CoordinatorException with the code REFUSED for such a group, unless {@code force} is true
     */
    public long join(SortedMap<Integer, List<String>> groups, boolean force) {
        List<String> args = new ArrayList<>(List.of("JOIN"));
        groups.forEach((gid, servers) -> args.addAll(List.of(gid.toString(), String.join(",", servers))));
        if (force) {
            args.add("FORCE");
        }
        return ask(RespValue::asLong, args.toArray(String[]::new));
    }

    /** Returns what the coordinator does about dead servers, and why. Needs feature level 4. */
    public Plan plan() {
        return ask(Plan::of, "PLAN");
    }

    /**
     * Sets how long a server must be dead before a spare server takes its place. Needs feature level 4.
     *
     * @param ms from 1,000; or 0 for never
     */
    public void setReplaceAfterMs(long ms) {
        execute("PLAN.SET", Plan.REPLACE_AFTER, Long.toString(ms));
    }

    /** Sets whether the coordinator splits and moves shards by itself. Needs feature level 4. */
    public void setBalance(BalanceSettings.Mode mode) {
        execute("PLAN.SET", BalanceSettings.BALANCE, mode.text());
    }

    /**
     * Sets the size above which a shard is split. Needs feature level 4.
     *
     * @param bytes from 1 MiB; or 0 for the default of each engine
     */
    public void setShardBytes(long bytes) {
        execute("PLAN.SET", BalanceSettings.SHARD_BYTES, Long.toString(bytes));
    }

    /**
     * Sets how long a shard stays where the coordinator has moved it. Needs feature level 4.
     *
     * @param ms from 1,000 to a day
     */
    public void setRestMs(long ms) {
        execute("PLAN.SET", BalanceSettings.REST, Long.toString(ms));
    }

    /** Lets the coordinator move a shard again that {@link #move} has pinned. Needs feature level 4. */
    public void unpin(int shard) {
        execute("SHARD.UNPIN", Integer.toString(shard));
    }

    /**
     * Removes groups, in one change.
     *
     * @return the version of the new shard map
     */
    public long leave(List<Integer> gids) {
        List<String> args = new ArrayList<>(List.of("LEAVE"));
        gids.forEach(gid -> args.add(gid.toString()));
        return ask(RespValue::asLong, args.toArray(String[]::new));
    }

    /**
     * Assigns a shard to a group, and pins it there: the planner does not move it.
     *
     * @return the version of the new shard map
     */
    public long move(int shard, int gid) {
        return ask(RespValue::asLong, "SHARD.MOVE", Integer.toString(shard), Integer.toString(gid));
    }

    /**
     * Begins to give the hash slots of a shard from {@code firstSlot} on to a new shard, or to an unused one.
     *
     * @return the version of the new shard map, which is the id of the {@link Migration}
     */
    public long split(int shard, int firstSlot) {
        return ask(RespValue::asLong, "SHARD.SPLIT", Integer.toString(shard), Integer.toString(firstSlot));
    }

    /**
     * Begins to give all hash slots of a shard to another one. The shard moves to the group of the other one first.
     *
     * @return as {@link #split}
     */
    public long merge(int shard, int into) {
        return ask(RespValue::asLong, "SHARD.MERGE", Integer.toString(shard), Integer.toString(into));
    }

    /**
     * Ends the split or merge in which a shard takes part. The slots that have moved stay where they are.
     *
     * @return the version of the new shard map
     */
    public long cancelMigration(int shard) {
        return ask(RespValue::asLong, "SHARD.CANCEL", Integer.toString(shard));
    }

    /**
     * Reports the end of a migration. Has no effect if it was reported before.
     *
     * @param isUnused whether the source has neither slots nor databases now
     */
    public void migrated(long id, boolean isUnused, List<SlotRange> moved) {
        List<String> words = new ArrayList<>(List.of("MIGRATED", Long.toString(id), isUnused ? "1" : "0"));
        moved.forEach(range -> words.addAll(List.of(Integer.toString(range.first()), Integer.toString(range.last()))));
        execute(words.toArray(String[]::new));
    }

    /** Returns all slots of a service by index, in a new list. A slot that was never set is null. */
    public List<@Nullable String> slots(String service) {
        return ask(reply -> reply.asList(RespValue::asNullableText), "SLOTS", service);
    }

    /**
     * Sets a slot. The array of slots grows if necessary. Returns when the change is committed.
     *
     * @param idx 0 to {@value #MAX_SLOT_INDEX}
     * @param info up to 64 KiB of UTF-8
     * @param force whether to overwrite a slot that has a fence
     * @throws CoordinatorException with the code FENCED if the slot has a fence and {@code force} is false
     */
    public void setSlot(String service, int idx, String info, boolean force) {
        if (force) {
            set(service, idx, info, "FORCE");
        } else {
            set(service, idx, info);
        }
    }

    /**
     * Sets a slot together with its fence.
     *
     * @throws CoordinatorException with the code FENCED if the slot has a larger fence
     */
    public void setSlot(String service, int idx, String info, Fence fence) {
        set(service, idx, info, options(fence));
    }

    static String[] options(Fence fence) {
        return new String[] {"FENCE", Long.toString(fence.generation()), Long.toString(fence.term())};
    }

    /** Sets a slot. The condition consists of the last arguments of the command SETSLOT. */
    void set(String service, int idx, String info, String... condition) {
        Slots.check(idx, info);
        List<String> args = new ArrayList<>(List.of("SETSLOT", service, Integer.toString(idx), info));
        args.addAll(List.of(condition));
        execute(args.toArray(String[]::new));
    }

    /** Returns the slots of a service, with versions and conditions. This client has no session that could own slots. */
    public Slots slotsOf(String service) {
        return new Slots(this, service, ListenerCalls.THREADS, null);
    }

    /** Returns all services that have a session, a slot or an epoch, ordered by name. */
    public List<ServiceSummary> services() {
        return ask(reply -> reply.asList(ServiceSummary::of), "SERVICE.LIST");
    }

    /** Returns the holders of all locks of a service, ordered by the name of the lock. */
    public List<Holder> locks(String service) {
        return ask(reply -> reply.asList(Holder::of), "LOCK.LIST", service);
    }

    /**
     * Removes a service with its slots. Its epochs begin anew; fencing tokens and the versions of slots do not.
     *
     * @throws CoordinatorException with the code REFUSED if the service has a session
     */
    public void removeService(String service) {
        execute("SERVICE.REMOVE", service);
    }

    /** Returns the addresses of all members of a service. A member whose session has ended is no longer a member. */
    public List<String> alive(String service) {
        return ask(reply -> reply.asList(RespValue::asText), "ALIVE", service);
    }

    /** Returns all members of a service. */
    public List<Member> members(String service) {
        return ask(reply -> reply.asList(Member::of), "MEMBERS", service);
    }

    /**
     * Binds an address to a server id, permanently, and reports the {@link FeatureLevel} of this process.
     *
     * @return the {@link ClusterKey}
     * @throws CoordinatorException with the code ADDRESSBOUND if the address belongs to another server id, or REFUSED if the
     *     cluster has a higher level
     */
    public String bind(HostPort address, long serverId) {
        return bind("SERVER.BIND", address, serverId);
    }

    /** Like {@link #bind}, for a node. It gives up its earlier address. Needs feature level 5. */
    @Internal
    public String bindNode(HostPort address, long serverId) {
        return bind("NODE.BIND", address, serverId);
    }

    private String bind(String command, HostPort address, long serverId) {
        return ask(
                RespValue::asText,
                command,
                address.toString(),
                String.format("%016x", serverId),
                Integer.toString(FeatureLevel.own()));
    }

    /** Returns the processes of {@code raftkv node}, ordered by address. */
    public List<ClusterNode> clusterNodes() {
        return ask(reply -> reply.asList(ClusterNode::of), "NODE.LIST");
    }

    /**
     * Begins to move the shards and the coordinator away from a node. {@link #clusterNodes} shows the end. Needs feature level 5.
     *
     * @param force whether to accept that fewer than three nodes remain
     * @throws CoordinatorException with the code REFUSED if too few nodes would remain
     */
    public void retire(HostPort node, boolean force) {
        if (force) {
            execute("NODE.RETIRE", node.toString(), "FORCE");
        } else {
            execute("NODE.RETIRE", node.toString());
        }
    }

    /** Lets a node that retires, or has retired, take part again. */
    public void cancelRetirement(HostPort node) {
        execute("NODE.RETIRE", node.toString(), "CANCEL");
    }

    /** Stores the zone of a bound server, and whether it is a spare server. For KV servers; needs feature level 4. */
    public void describe(long serverId, PlacementSettings placement) {
        execute("SERVER.DESCRIBE", Long.toHexString(serverId), placement.zone(), placement.spare() ? "1" : "0");
    }

    /** Returns the {@link FeatureLevel} of the cluster. */
    public int level() {
        return ask(RespValue::asInt, "LEVEL");
    }

    /**
     * Returns the users of the cluster, or nothing if they still have this version. For KV servers.
     *
     * @param version -1 if none is known
     */
    public Optional<UserLines> users(long version) {
        return ask(
                reply -> reply.isNull() ? Optional.empty() : Optional.of(UserLines.of(reply)),
                "USERS",
                Long.toString(version));
    }

    /** Returns the present state, and reads only what differs from the known one. For KV servers; needs feature level 6. */
    @Internal
    public FollowedState follow(String service, FollowedState known) {
        return ask(known::with, known.request(service));
    }

    /** Returns the settings that all KV servers share. Needs feature level 4. */
    public SettingValues settings() {
        return ask(SettingValues::of, "SETTINGS");
    }

    /** Returns the levels of the cluster and its processes. */
    public FeatureLevels levels() {
        return ask(FeatureLevels::of, "UPGRADE");
    }

    /**
     * Finishes an upgrade: raises the level of the cluster to that of its processes. They cannot return to the previous release then.
     *
     * @return the level of the cluster
     * @throws CoordinatorException with the code REFUSED if a process runs the previous release; the text names it
     */
    public int finishUpgrade() {
        return ask(RespValue::asInt, "UPGRADE.FINISH");
    }

    /** Returns the initial configurations of all shards that have one, ordered by shard. */
    public List<Genesis> genesis() {
        return ask(reply -> reply.asList(Genesis::of), "GENESIS");
    }

    /** Returns the initial configuration of a shard, if it has one. */
    public Optional<Genesis> genesis(int shard) {
        return ask(reply -> reply.asList(Genesis::of), "GENESIS", Integer.toString(shard)).stream()
                .findFirst();
    }

    /**
     * Stores the initial configuration of a shard, unless the shard has one.
     *
     * @return the stored configuration
     * @throws CoordinatorException with the code NOTREADY if servers of the shard's group have not registered yet
     */
    public Genesis activate(int shard) {
        return ask(Genesis::of, "ACTIVATE", Integer.toString(shard));
    }

    /** Returns the servers that hold each shard, as the leaders of the shards reported them. */
    public List<Placement> placements() {
        return ask(reply -> reply.asList(Placement::of), "PLACEMENT");
    }

    /** Reports the servers that hold a shard. The coordinator keeps the newest configuration. */
    public void place(Placement placement) {
        execute(
                "PLACED",
                Integer.toString(placement.shard()),
                Long.toString(placement.generation()),
                Long.toString(placement.index()),
                Long.toString(placement.mapVersion()),
                replicas(placement.voters()),
                replicas(placement.retired()));
    }

    private static String replicas(SortedMap<Long, Long> replicas) {
        return replicas.isEmpty()
                ? "-"
                : replicas.entrySet().stream()
                        .map(replica -> Long.toHexString(replica.getKey()) + "/" + replica.getValue())
                        .collect(Collectors.joining(","));
    }

    /**
     * Lets a new server take an address whose server has lost its data. The next server that registers there receives the data from
     * the other servers of its group.
     *
     * @return the version of the new shard map
     */
    public long replaceServer(HostPort address) {
        return ask(RespValue::asLong, "SERVER.REPLACE", address.toString());
    }

    /** Returns the server id of each bound address. */
    public Map<String, Long> servers() {
        return ask(ServerId::byAddress, "SERVER.LIST");
    }

    /**
     * Sends any command, without blocking. The future fails with a {@link CoordinatorException}, also after an error reply. It
     * completes on another thread, so its callbacks may call blocking methods of this client. A command that would change the shared
     * connection, such as AUTH or CLIENT REPLY, is not sent, and fails with the code REFUSED.
     */
    public CompletableFuture<RespValue> call(String... args) {
        if (args.length > 0 && CoordinatorCommands.find(args[0]) == null) {
            // The coordinator has the same commands about connections as the KV servers.
            String refusal = KvCommands.whyNotShared(Arrays.stream(args)
                    .map(arg -> arg.getBytes(StandardCharsets.UTF_8))
                    .toArray(byte[][]::new));
            if (refusal != null) {
                return CompletableFuture.failedFuture(
                        new CoordinatorException(CoordinatorException.REFUSED, refusal, false));
            }
        }
        return askAsync(ListenerCalls.THREADS, reply -> reply, args.clone());
    }

    /** Sends a command. The future completes on a thread of {@code executor}. */
    <T> CompletableFuture<T> askAsync(Executor executor, Function<RespValue, T> reader, String... args) {
        CompletableFuture<T> result = new CompletableFuture<>();
        dispatcher
                .submit(config.requestTimeoutMs(), args)
                .thenApply(reply -> read(reply, reader))
                .handleAsync(
                        (value, failure) -> failure == null
                                ? result.complete(value)
                                : result.completeExceptionally(RespClient.causeOf(failure)),
                        executor)
                .exceptionally(result::completeExceptionally); // The executor has refused the task.
        return result;
    }

    <T> T ask(Function<RespValue, T> reader, String... args) {
        return read(await(dispatcher.submit(config.requestTimeoutMs(), args), args[0]), reader);
    }

    /**
     * Reads a reply.
     *
     * @throws CoordinatorException if the reply has an unexpected form
     */
    static <T> T read(RespValue reply, Function<RespValue, T> reader) {
        try {
            return reader.apply(reply);
        } catch (IllegalArgumentException e) {
            throw new CoordinatorException("ERR", "the coordinator sent an unexpected reply: " + reply, true);
        }
    }

    /** Sends a command whose reply is OK. */
    void execute(String... args) {
        await(dispatcher.submit(config.requestTimeoutMs(), args), args[0]);
    }

    void checkMayBlock(String what) {
        if (dispatcher.engine().loop().inEventLoop()) {
            throw new IllegalStateException(what + " would block the client's event loop; use call() there");
        }
    }

    /** Waits for a future that completes on the event loop. */
    <T> T await(CompletableFuture<T> future, String what) {
        checkMayBlock(what);
        try {
            // The loop ends the request at its deadline. This limit only matters if a shared loop was shut down.
            return future.get(config.requestTimeoutMs() + 5_000L, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof CoordinatorException known
                    ? known.here()
                    : new IllegalStateException(what + " failed", e.getCause());
        } catch (TimeoutException e) {
            throw new CoordinatorException(
                    CoordinatorException.TIMEOUT, what + " did not end; was the shared event loop shut down?", true);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            future.cancel(false);
            throw new CoordinatorException(
                    CoordinatorException.INTERRUPTED, "interrupted while waiting for the reply to " + what, true);
        }
    }

    /** Closes the connection. Open requests fail with the code CLOSED. */
    @Override
    public void close() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        boolean alive = dispatcher.engine().run(() -> {
            dispatcher.close();
            done.complete(null);
        });
        if (alive && !dispatcher.engine().loop().inEventLoop()) {
            done.completeOnTimeout(null, 5, TimeUnit.SECONDS).join();
        }
        if (ownGroup != null) {
            Future<?> ended = ownGroup.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            if (!dispatcher.engine().loop().inEventLoop()) {
                ended.awaitUninterruptibly(5, TimeUnit.SECONDS);
            }
        }
    }
}
