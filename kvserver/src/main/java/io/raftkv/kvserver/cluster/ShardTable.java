package io.raftkv.kvserver.cluster;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.shard.ShardDirectory;
import io.raftkv.kvserver.shard.ShardFinder;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.pace.Rounds;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Contains this server's replicas and the last state of the coordinator. Routes
 * requests for shards of other servers.
 *
 * <p>Threads: any. Readers see consistent values. Changes come from the control thread and from the loops of the groups, one at
 * a time.
 */
public final class ShardTable implements ShardFinder {
    private static final RespValue NO_MAP = RespValue.error(
            "CLUSTERDOWN this server does not know the shards yet: it has not reached a coordinator since it was created");
    private static final String DOES_NOT_FIT = " has no leader, and does not fit the heap of ";

    /**
     * A shard that has left this server.
     *
     * @param registered the leader in the coordinator's slot at that time, or null
     * @param leader the address of the leader at that time
     */
    private record Departure(@Nullable String registered, String leader) {}

    private final long serverId;
    private volatile HostPort self;
    private volatile Set<Integer> leaderless = Set.of();
    private volatile ClusterState state = ClusterState.UNKNOWN;
    private volatile Map<Long, HostPort> addresses = Map.of();
    /** What the shard map and the replicas of this server have said. */
    private volatile SlotOwners owners = ClusterState.UNKNOWN.map().owners();
    /** Null until the coordinator has replied. Until then all servers count as alive. */
    private volatile @Nullable Set<String> alive;

    private volatile AtomicReferenceArray<@Nullable ShardGroup> groups = new AtomicReferenceArray<>(0);
    /** The shards that have left this server, by number. */
    private final Map<Integer, Departure> departures = new ConcurrentHashMap<>();

    private volatile Map<Integer, String> waiting = Map.of();

    private final PeerConnector peers;

    private final List<Consumer<ShardGroup>> leaderListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<ShardGroup>> removalListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<ShardGroup>> slotListeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> mapListeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> sharingListeners = new CopyOnWriteArrayList<>();
    private final List<Rounds> sleepers = new CopyOnWriteArrayList<>();
    private final AtomicLong changes = new AtomicLong();
    private volatile @Nullable Topology topology;

    private volatile boolean isAddressTaken;
    /** See {@link #sharedDatabase}. */
    private volatile int sharedDatabase;

    /**
     * Creates a table of a server without TLS.
     *
     * @param self the announced address
     */
    public ShardTable(long serverId, HostPort self) {
        this(serverId, self, PeerConnector.PLAIN);
    }

    /**
     * Creates a table.
     *
     * @param self the announced address
     * @param peers connects to other servers
     */
    public ShardTable(long serverId, HostPort self, PeerConnector peers) {
        this.serverId = serverId;
        this.self = self;
        this.peers = peers;
    }

    /** Returns how to connect to the other servers. */
    public PeerConnector peers() {
        return peers;
    }

    /** Returns a sum over all replicas. Allocates nothing. */
    public long sum(ToLongFunction<ShardGroup> part) {
        long sum = 0;
        AtomicReferenceArray<@Nullable ShardGroup> all = groups;
        for (int shard = 0; shard < all.length(); shard++) {
            ShardGroup group = all.get(shard);
            sum += group == null ? 0 : part.applyAsLong(group);
        }
        return sum;
    }

    /** Returns the announced address of this server. */
    public HostPort self() {
        return self;
    }

    /** Sets the announced address, if its port was chosen by the system. Must be called first. */
    public void setSelf(HostPort address) {
        self = address;
        changed();
    }

    /** Returns the id of this server. */
    public long serverId() {
        return serverId;
    }

    /** Returns the last known state of the coordinator. */
    public ClusterState state() {
        return state;
    }

    /** Returns the number of shards; 0 until it is known. */
    public int shards() {
        return groups.length();
    }

    /** Applies {@code change} to the state of the coordinator and returns the result. */
    public synchronized ClusterState update(UnaryOperator<ClusterState> change) {
        ClusterState next = change.apply(state);
        if (!next.equals(state)) {
            if (groups.length() != next.shards()) {
                resize(next.shards());
            }
            boolean isNewMap = !next.map().equals(state.map());
            if (owners.founders() != next.map().owners().founders()) {
                owners = next.map().owners();
            }
            if (!next.servers().equals(state.servers()) || !next.genesis().equals(state.genesis())) {
                addresses = addressesOf(next);
            }
            String shared = next.settings().values().getOrDefault(AcrossSlots.SETTING, "");
            if (shared.matches("\\d|1[0-5]")) {
                sharedDatabase = PlainDatabases.inEngine(Integer.parseInt(shared));
            }
            boolean hasNewSettings = !next.settings().equals(state.settings());
            state = next;
            changed();
            if (hasNewSettings) {
                sharingListeners.forEach(Runnable::run);
            }
            if (isNewMap) {
                learn(next.map().owners());
                mapListeners.forEach(Runnable::run);
            }
        }
        return next;
    }

    @Override
    public SlotOwners owners() {
        return owners;
    }

    /** Notes where slots are, as a log or the coordinator has committed it. */
    public synchronized void learn(SlotOwners known) {
        SlotOwners merged = owners.merge(known);
        if (!merged.equals(owners)) {
            owners = merged;
            changed();
        }
    }

    /** Notes that the slots of a replica have changed. */
    public void slotsChanged(ShardGroup shard) {
        learn(shard.ownership().owners());
        slotListeners.forEach(listener -> listener.accept(shard));
    }

    /** Adds a listener for {@link #slotsChanged}. It is called on the loop of the shard, and must not use its data. */
    public void onSlotsChange(Consumer<ShardGroup> listener) {
        slotListeners.add(listener);
    }

    /** Adds a listener for new shard maps, which must not block. Threads: any. */
    public void onMapChange(Runnable listener) {
        mapListeners.add(listener);
    }

    /** Returns how many shards have databases of clients without cluster support. They are the first ones. */
    public int shardsWithDatabases() {
        ClusterState known = state;
        return known.databases().shardsUsed(known.map().founders());
    }

    /** Returns the database of the plain port that shows the keys of the cluster, as the engine numbers it. 0 if this server knows none. */
    public int sharedDatabase() {
        return sharedDatabase;
    }

    /** Returns the database that stores the keys of another: 0 for the shared one, else the same. Both are numbers of the engine. */
    public int storedIn(int database) {
        return database == sharedDatabase() ? 0 : database;
    }

    /** Notes that the log of its shard has shared a database. That never changes again. */
    public synchronized void share(int database) {
        if (sharedDatabase != database) {
            sharedDatabase = database;
            sharingListeners.forEach(Runnable::run);
        }
    }

    /** Adds a listener for the {@link #sharedDatabase} and the settings of the cluster. It must not block. Threads: any, one at a time. */
    public void onSharingChange(Runnable listener) {
        sharingListeners.add(listener);
    }

    /** Returns the shard of a database while that is whole. The number is that of the engine. */
    public int shardOfDatabase(int database) {
        return state().databases()
                .shardOf(PlainDatabases.forRights(database), state().map().founders());
    }

    /** Returns whether clients without cluster support may use a shard. */
    public boolean servesPlainClients(int shard) {
        return sharedDatabase != 0 || shard < shardsWithDatabases();
    }

    private void resize(int shards) {
        AtomicReferenceArray<@Nullable ShardGroup> resized = new AtomicReferenceArray<>(shards);
        for (int i = 0; i < Math.min(shards, groups.length()); i++) {
            resized.set(i, groups.get(i));
        }
        groups = resized;
    }

    private static Map<Long, HostPort> addressesOf(ClusterState state) {
        Map<Long, HostPort> result = new HashMap<>();
        for (Genesis genesis : state.genesis().values()) {
            for (Genesis.Voter voter : genesis.voters()) {
                result.put(voter.server(), HostPort.parse(voter.address()));
            }
        }
        // A bound address is newer than the address in an initial configuration.
        state.servers().forEach((address, id) -> result.put(id, HostPort.parse(address)));
        return Map.copyOf(result);
    }

    /**
     * Sets the servers that have a session with the coordinator.
     *
     * @param members the members of the service; texts that are not addresses belong to other programs and are ignored
     */
    public void setAlive(List<String> members) {
        Set<String> next = new HashSet<>();
        for (String member : members) {
            HostPort address = HostPort.parseOrNull(member);
            if (address != null) {
                next.add(address.toString());
            }
        }
        if (!next.equals(alive)) {
            alive = next;
            changed();
        }
    }

    /** Sets the shards whose replica here is closed, and that no other server leads. The coordinator may still name a leader for them. */
    public void setLeaderless(Set<Integer> shards) {
        if (!shards.equals(leaderless)) {
            leaderless = Set.copyOf(shards);
            changed();
        }
    }

    /** Returns whether the registered leader counts, because this server has no open replica and no other evidence. */
    boolean reliesOnCoordinator(@Nullable ShardGroup own) {
        return own == null || own.isClosedForMemory() && !leaderless.contains(own.shard());
    }

    /** Returns whether a server has a session with the coordinator, or leads a shard of this server. */
    public boolean isAlive(HostPort address) {
        Set<String> known = alive;
        return known == null || address.equals(self) || known.contains(address.toString()) || leads(address);
    }

    /** A leader is alive, because its followers receive heartbeats more often than the coordinator. */
    private boolean leads(HostPort address) {
        for (ShardGroup group : groups()) {
            ReplicaId leader = group.view().leader();
            if (leader != null && address.equals(addressOf(leader.server()))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the coordinator refuses this server, because its address belongs to another one. */
    public boolean isAddressTaken() {
        return isAddressTaken;
    }

    void setAddressTaken(boolean isTaken) {
        isAddressTaken = isTaken;
    }

    /** Adds a replica of this server. */
    public synchronized void add(ShardGroup group) {
        groups.set(group.shard(), group);
        departures.remove(group.shard());
        changed();
    }

    /** Puts a replica that was opened again in the place of the closed one. */
    public synchronized void replace(ShardGroup closed, ShardGroup opened) {
        removalListeners.forEach(listener -> listener.accept(closed));
        add(opened);
    }

    /** Removes a replica of this server. Clients are redirected to its last leader. */
    public synchronized void remove(ShardGroup group) {
        int shard = group.shard();
        groups.compareAndSet(shard, group, null);
        ReplicaId leader = group.view().leader();
        HostPort address = leader == null ? null : addressOf(leader.server());
        if (address != null && !address.equals(self)) {
            departures.put(shard, new Departure(state.slot(shard), address.toString()));
        }
        changed();
        removalListeners.forEach(listener -> listener.accept(group));
    }

    /**
     * Returns the leader of a shard without a replica here, or null. This is the registered leader, except after a move: until the
     * new leader has registered, the last leader counts. Otherwise the former servers would redirect clients to each other.
     */
    @Nullable
    String leaderElsewhere(int shard) {
        String registered = state.slot(shard);
        Departure departure = departures.get(shard);
        // The new leader may have registered before the replica here has learned of it.
        if (departure != null && Objects.equals(registered, departure.registered()) && !isWanted(shard, registered)) {
            return departure.leader();
        }
        return self.toString().equals(registered) ? null : registered;
    }

    private boolean isWanted(int shard, @Nullable String server) {
        return !self.toString().equals(server)
                && shard < state.shards()
                && state.map().serversOf(shard).stream()
                        .anyMatch(wanted -> HostPort.parse(wanted).toString().equals(server));
    }

    @Override
    public @Nullable ShardGroup group(long shard) {
        AtomicReferenceArray<@Nullable ShardGroup> all = groups;
        return shard >= 0 && shard < all.length() ? all.get((int) shard) : null;
    }

    /** Returns the replicas of this server in the order of their shards. */
    public List<ShardGroup> groups() {
        List<ShardGroup> result = new ArrayList<>();
        for (int shard = 0; shard < shards(); shard++) {
            ShardGroup group = group(shard);
            if (group != null) {
                result.add(group);
            }
        }
        return result;
    }

    /** Returns the replicas that get all scripts and functions: those of the shards with slots or databases. */
    public List<ShardGroup> withScripts() {
        return groups().stream()
                .filter(group -> group.shard() < shardsWithDatabases()
                        || !group.ownership().served().isEmpty())
                .toList();
    }

    /** Returns the shards that this server leads. */
    public List<ShardGroup> led() {
        return groups().stream().filter(group -> group.view().ready()).toList();
    }

    /** Sets the reasons why shards of this server are not open yet. */
    public void setWaiting(Map<Integer, String> reasons) {
        waiting = Map.copyOf(reasons);
    }

    /** Returns what the shards of this server wait for that are not open yet, by shard. */
    public Map<Integer, String> waiting() {
        return waiting;
    }

    /** Returns a hash slot that this server serves, for commands without keys; 0 if it leads no shard. */
    public int ledSlot() {
        SlotOwners known = owners;
        for (int slot = 0; slot < KeySlot.SLOTS; slot = known.rangeAt(slot).last() + 1) {
            ShardGroup group = group(known.shardOf(slot));
            if (group != null && group.view().ready()) {
                return slot;
            }
        }
        return 0;
    }

    @Override
    public @Nullable HostPort addressOf(long serverId) {
        return addresses.get(serverId);
    }

    /** Returns the addresses of replicas for messages, or their ids where the address is unknown. */
    public String namesOf(Collection<ReplicaId> replicas) {
        return replicas.stream().map(this::nameOf).collect(Collectors.joining(", "));
    }

    /** Returns the address of a replica's server for messages, or the id if the address is unknown. */
    public String nameOf(ReplicaId replica) {
        HostPort address = addressOf(replica.server());
        return address == null ? replica.toString() : address.toString();
    }

    /** Returns the reply to a request for a hash slot that this server does not serve. */
    public RespValue redirect(int hashSlot) {
        return redirect(owners.shardOf(hashSlot), hashSlot);
    }

    @Override
    public RespValue redirect(int shard, int hashSlot) {
        Topology now = topology();
        // shards() can already count the shards of a map that the topology lacks.
        HostPort owner = shard < now.shards().size() ? now.ownerOf(shard) : null;
        return owner == null || owner.equals(self) || lacksHeap(now.shards().get(shard))
                ? leaderless(shard, hashSlot, false)
                : ShardDirectory.moved(hashSlot, owner);
    }

    /** Without a registered leader, servers with closed replicas would send clients to each other. */
    private boolean lacksHeap(Topology.Shard shard) {
        ShardGroup own = group(shard.number());
        return shard.service() != Topology.Service.SERVED && alive != null && own != null && own.isClosedForMemory();
    }

    @Override
    public RespValue leaderless(int number, int hashSlot, boolean ledLast) {
        List<Topology.Shard> shards = topology().shards();
        if (shards.isEmpty()) {
            return NO_MAP;
        } else if (number >= shards.size()) {
            return RespValue.error("CLUSTERDOWN this server does not know shard " + number + " yet");
        }
        ShardGroup own = group(number);
        if (own != null && own.isClosedForMemory()) {
            return RespValue.error("CLUSTERDOWN shard " + number + DOES_NOT_FIT + self + ": "
                    + own.group().status().failure() + " and restart the server; its data are on disk");
        }
        Topology.Shard shard = shards.get(number);
        if (ledLast && shard.service() != Topology.Service.DOWN) {
            return redirect(number, hashSlot);
        }
        return RespValue.error("CLUSTERDOWN shard " + number + " has no leader, " + shard.alive() + " of its "
                + shard.members() + " servers are up; for more: raftkv ctl explain " + number);
    }

    /** Returns whether an error says that a shard has no leader, and that a replica does not fit the heap of its server. */
    public static boolean isAboutHeap(RespValue error) {
        return ErrorCode.of(error) == ErrorCode.CLUSTERDOWN
                && error.errorMessage().contains(DOES_NOT_FIT);
    }

    /** Adds a listener for leader changes of this server's shards. It is called on the loop of the shard. */
    public void onLeaderChange(Consumer<ShardGroup> listener) {
        leaderListeners.add(listener);
    }

    /** Adds a listener for shards that leave this server. Threads: any. */
    public void onRemoval(Consumer<ShardGroup> listener) {
        removalListeners.add(listener);
    }

    /** Notes that the leader of a shard changed, as its replica here sees it. */
    public void leaderChanged(ShardGroup shard) {
        changed();
        leaderListeners.forEach(listener -> listener.accept(shard));
    }

    private void changed() {
        changes.incrementAndGet();
        dataChanged();
    }

    /** Notes that the state of a replica may have changed. */
    public void dataChanged() {
        sleepers.forEach(Rounds::wake);
    }

    /** Wakes these rounds after each change of this table, or of the state of a replica. */
    public void wakeOnChange(Rounds rounds) {
        sleepers.add(rounds);
    }

    /**
     * Returns the cluster as clients see it. The value is cached until a change, because all clients ask at once when a leader
     * changes.
     */
    public Topology topology() {
        long now = changes.get();
        Topology cached = topology;
        if (cached == null || cached.change() != now) {
            cached = Topology.of(this, now);
            topology = cached;
        }
        return cached;
    }
}
