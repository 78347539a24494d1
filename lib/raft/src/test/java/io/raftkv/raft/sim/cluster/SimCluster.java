package io.raftkv.raft.sim.cluster;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.core.Effect.TransferStarted.Trigger;
import io.raftkv.raft.sim.Embedder;
import io.raftkv.raft.sim.RunCounters;
import io.raftkv.raft.sim.RunSettings;
import io.raftkv.raft.sim.Workload;
import io.raftkv.raft.sim.checks.CheckedStateMachine;
import io.raftkv.raft.sim.checks.FrameChecks;
import io.raftkv.raft.sim.checks.Invariants;
import io.raftkv.raft.sim.faults.DiskDamage;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** The servers of a run, their network, and the checks. */
public final class SimCluster {
    /** Without faults, a removed replica learns of its removal from its group within this time if it can. */
    private static final long TIMEOUT_NANOS = SimWorld.seconds(15);

    private record TransferTarget(ReplicaId replica, Trigger trigger) {}

    private record RemovedReplica(long group, ReplicaId left) {}

    private final SimWorld world;
    private final Workload<?, ?> workload;
    private final RunSettings settings;
    private final RunCounters counters;
    private final SimNetwork network;
    private final List<SimServer> servers = new ArrayList<>();
    private final Map<Long, Invariants> invariants = new TreeMap<>();
    private final Configuration genesis;
    private final DiskDamage diskDamage;
    private final GroupGoals goals;
    private final MembershipChanges changes;
    /** The preferred leader, by group. */
    private final Map<Long, Integer> preferred = new TreeMap<>();
    /** The target of the last leadership transfer, by group, until a replica becomes leader. */
    private final Map<Long, TransferTarget> transferTargets = new TreeMap<>();

    /** The time since which a removed replica waits for the message about its removal. Never iterated. */
    private final Map<RemovedReplica, Long> waitingSince = new HashMap<>();
    /** Since when a removed replica could have learned of its removal from a member. */
    private final Map<RemovedReplica, Long> knowsMemberSince = new HashMap<>();

    private ChangeListener changeListener = ChangeListener.NONE;
    private BiConsumer<Long, SimServer> leadListener = (group, server) -> {};
    private Consumer<SimServer> leadershipTransferListener = server -> {};
    private BiConsumer<Long, SimServer> snapshotTransferListener = (group, server) -> {};
    private BiConsumer<Long, SimServer> hibernationListener = (group, server) -> {};
    private Consumer<SimServer> campaignListener = server -> {};

    /** Receives the changes of members that leaders make. */
    public interface ChangeListener {
        ChangeListener NONE = new ChangeListener() {
            @Override
            public void appended(long group, ReplicaId leader, long index, Configuration next) {}

            @Override
            public void committed(long group, ReplicaId leader, long index) {}
        };

        /** Called when {@code leader} has appended a configuration. */
        void appended(long group, ReplicaId leader, long index, Configuration next);

        /** Called when {@code replica} has committed the entries up to {@code index}. */
        void committed(long group, ReplicaId replica, long index);
    }

    public SimCluster(SimWorld world, Workload<?, ?> workload, RunSettings settings, RunCounters counters) {
        this.world = world;
        this.workload = workload;
        this.settings = settings;
        this.counters = counters;
        this.network = new SimNetwork(world, settings.servers(), new FrameChecks(this));
        network.behave(
                SimWorld.millis(settings.networkDelayMs()),
                SimWorld.millis(settings.bulkDelayMs()),
                settings.reorders());
        List<ReplicaId> voters = new ArrayList<>();
        for (int id = 1; id <= settings.firstVoters(); id++) {
            voters.add(firstReplica(id));
        }
        Configuration first = Configuration.of(voters);
        this.genesis = settings.leases() ? first.withLease(new RaftOptions().electionMinMs) : first;
        for (long group = 1; group <= settings.groups(); group++) {
            invariants.put(group, new Invariants(world, group, genesis, counters));
        }
        this.diskDamage = new DiskDamage(world, servers, settings, counters);
        for (int id = 1; id <= settings.servers(); id++) {
            servers.add(new SimServer(this, id));
        }
        Embedder<?> embedder = workload.embedder();
        if (embedder != null) {
            embedder.begins(settings.servers(), settings.firstVoters(), world.random);
        }
        this.goals = settings.moves() && embedder == null ? new GroupGoals(this, genesis) : null;
        this.changes = goals != null ? goals : embedder != null ? new EmbedderChanges(this) : new OperatorChanges(this);
    }

    /** Sets the listener for changes of members. */
    public void onChange(ChangeListener listener) {
        changeListener = listener;
    }

    /** Sets the listener for new leaders. */
    public void onLead(BiConsumer<Long, SimServer> listener) {
        leadListener = listener;
    }

    /** Sets the listener for leadership transfers. */
    public void onLeadershipTransfer(Consumer<SimServer> listener) {
        leadershipTransferListener = listener;
    }

    /** Sets the listener for replicas that begin or continue to receive a snapshot. */
    public void onSnapshotTransfer(BiConsumer<Long, SimServer> listener) {
        snapshotTransferListener = listener;
    }

    /** Sets the listener for replicas that hibernate. */
    public void onHibernate(BiConsumer<Long, SimServer> listener) {
        hibernationListener = listener;
    }

    /** Sets the listener for candidates. */
    public void onCampaign(Consumer<SimServer> listener) {
        campaignListener = listener;
    }

    void hibernates(long group, int server) {
        counters.hibernations++;
        hibernationListener.accept(group, servers.get(server - 1));
    }

    void campaigns(int server) {
        campaignListener.accept(servers.get(server - 1));
    }

    void receivesSnapshot(long group, int server) {
        snapshotTransferListener.accept(group, servers.get(server - 1));
    }

    /** Selects another preferred leader. Each replica learns of it after a random delay. */
    public void preferAnother(long group) {
        int present = preferred.getOrDefault(group, 0);
        int other = 1 + world.random.nextInt(servers.size());
        prefer(group, other == present ? 1 + present % servers.size() : other);
    }

    void prefer(long group, int server) {
        preferred.put(group, server);
        for (SimServer receiver : servers) {
            world.after(
                    world.exponential(10e6),
                    () -> receiver.serve(node -> passPreferredLeader(group, node.group(group)), () -> {}));
        }
    }

    /**
     * Passes the preferred leader to a replica.
     *
     * @param replica null if the server has none
     */
    void passPreferredLeader(long group, RaftGroup replica) {
        Integer server = preferred.get(group);
        if (server != null && replica != null) {
            replica.preferLeader(replica(group, server));
        }
    }

    /** Returns whether the preferred replicas lead. A preferred server that is not a member does not count. */
    public boolean isLedAsPreferred() {
        return preferred.entrySet().stream().allMatch(entry -> {
            SimServer server = servers.get(entry.getValue() - 1);
            return server.isLeader(entry.getKey()) || !changes.isWanted(entry.getKey(), server);
        });
    }

    void transfersLeadership(long group, ReplicaId from, ReplicaId target, Trigger trigger) {
        transferTargets.put(group, new TransferTarget(target, trigger));
        leadershipTransferListener.accept(servers.get((int) from.server() - 1));
    }

    void leads(long group, int server, long term) {
        for (SimServer other : servers) {
            if (other.id() != server && other.isUp()) {
                other.node().checkLease(group, term);
            }
        }
        TransferTarget target = transferTargets.remove(group);
        if (target != null && target.replica().equals(replica(group, server))) {
            counters.leadershipTransfers.merge(target.trigger(), 1L, Long::sum);
        }
        leadListener.accept(group, servers.get(server - 1));
    }

    public void changes(long group, ReplicaId leader, long index, Configuration next) {
        changeListener.appended(group, leader, index, next);
    }

    void commits(long group, ReplicaId replica, long index) {
        changeListener.committed(group, replica, index);
    }

    /**
     * Returns whether a removed replica has waited long enough for the message about its removal from its own group.
     * Fails if a member could have sent this message for as long. Only a replica that knows no current member may need the message
     * from another source.
     *
     * @param current the configuration in force, which does not contain the replica
     */
    boolean hasMissedRemovalNotice(long group, ReplicaId left, Configuration current) {
        RemovedReplica removed = new RemovedReplica(group, left);
        boolean hasWaited = hasLasted(waitingSince, removed);
        SimServer member = memberKnownTo(removed, current);
        if (member == null) {
            knowsMemberSince.remove(removed);
            return hasWaited;
        } else if (hasLasted(knowsMemberSince, removed)) {
            throw world.failure("liveness: " + left + " was removed from group " + group + " (" + current + "), and "
                    + member + " does not report that to it");
        }
        return false;
    }

    private boolean hasLasted(Map<RemovedReplica, Long> since, RemovedReplica removed) {
        return world.nowNanos() - since.computeIfAbsent(removed, unused -> world.nowNanos()) >= TIMEOUT_NANOS;
    }

    /** Returns a server that the replica asks and that has a current member, or null. A server may have left the group and returned. */
    private SimServer memberKnownTo(RemovedReplica removed, Configuration current) {
        long group = removed.group();
        SimServer server = servers.get((int) removed.left().server() - 1);
        RaftGroup open = server.node().group(group);
        if (open == null) {
            return null;
        }
        Configuration known = open.status().configuration();
        for (ReplicaId member : known.members()) {
            SimServer other = servers.get((int) member.server() - 1);
            if (known.isVoter(member)
                    && other != server
                    && other.isUp()
                    && other.node().group(group) != null
                    && current.members().contains(replica(group, other.id()))) {
                return other;
            }
        }
        return null;
    }

    private static ReplicaId firstReplica(int server) {
        return new ReplicaId(server, 1);
    }

    /** Returns the newest replica of the group on {@code server}. A removed server returns with another replica id. */
    ReplicaId replica(long group, int server) {
        return servers.get(server - 1).replica(group);
    }

    public void start() {
        servers.forEach(SimServer::start);
    }

    public SimWorld world() {
        return world;
    }

    Workload<?, ?> workload() {
        return workload;
    }

    public RunSettings settings() {
        return settings;
    }

    public RunCounters counters() {
        return counters;
    }

    /** Returns the goals of the groups; null if members are changed by requests. */
    public GroupGoals goals() {
        return goals;
    }

    public MembershipChanges changes() {
        return changes;
    }

    public DiskDamage diskDamage() {
        return diskDamage;
    }

    /** Returns the smallest number of voters that a change may leave. Three of them survive the loss of one disk. */
    int fewestVoters() {
        return settings.damage() == DiskDamage.Extent.DURING_CHANGES ? 3 : 1;
    }

    public SimNetwork network() {
        return network;
    }

    /** Returns the initial configuration for {@code server}; null if the server is not in it. */
    Configuration genesisFor(int server) {
        return genesis.isVoter(firstReplica(server)) ? genesis : null;
    }

    public List<SimServer> servers() {
        return servers;
    }

    public Invariants invariants(long groupId) {
        return invariants.get(groupId);
    }

    public Iterable<Long> groups() {
        return invariants.keySet();
    }

    /** Checks the cluster time and the replicas of all groups, which are idle. */
    public void checkIdle() {
        for (long group : groups()) {
            for (SimServer server : servers) {
                if (server.isLeader(group)) {
                    long timeMs = server.node().clusterTimeMs(group);
                    invariants(group).clusterTime(server.replica(group), timeMs);
                    copies(group).forEach(copy -> checkIdle(workload, copy, timeMs));
                }
            }
        }
    }

    /** All replicas run the machine of the workload. */
    @SuppressWarnings("unchecked")
    private static <M extends StateMachine> void checkIdle(Workload<M, ?> workload, CheckedStateMachine copy, long ms) {
        workload.checkIdle((M) copy.watched(), ms);
    }

    /** Returns a server that leads the first group, or any server if there is none. */
    public SimServer leaderOrAny() {
        return leaderOrAny(1);
    }

    public SimServer leaderOrAny(long group) {
        for (SimServer server : servers) {
            if (server.isLeader(group)) {
                return server;
            }
        }
        return servers.get(world.random.nextInt(servers.size()));
    }

    /**
     * Returns the digests of all replicas, one line for each group. The replicas are equal if each line contains one
     * digest only.
     */
    public String digests() {
        StringBuilder text = new StringBuilder();
        for (long group : groups()) {
            for (SimServer server : servers) {
                CheckedStateMachine machine = server.isUp() ? server.node().machine(group) : null;
                text.append(" ").append(machine == null ? "none" : machine.digest());
            }
            text.append('\n');
        }
        return text + (goals == null ? "" : goals.toString());
    }

    public boolean holdsNoMemory() {
        return servers.stream()
                .allMatch(server -> !server.isUp()
                        || server.node().heldBytes() == 0 && server.node().idleCachedBytes() == 0);
    }

    /**
     * Returns the state machines of a group on all servers that should have one. The list contains null for a missing
     * one.
     */
    public List<CheckedStateMachine> copies(long group) {
        List<CheckedStateMachine> copies = new ArrayList<>();
        for (SimServer server : servers) {
            if (changes.isWanted(group, server)) {
                copies.add(server.isUp() ? server.node().machine(group) : null);
            }
        }
        return copies;
    }

    public boolean agrees() {
        for (long group : groups()) {
            Set<String> digests = new TreeSet<>();
            for (CheckedStateMachine copy : copies(group)) {
                String digest = copy == null ? null : copy.digest();
                if (digest == null) {
                    return false;
                }
                digests.add(digest);
            }
            if (digests.size() > 1) {
                return false;
            }
        }
        return true;
    }
}
