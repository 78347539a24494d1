package io.raftkv.raft.sim.cluster;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.MembershipGoal;
import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.core.ConfigurationCodec;
import io.raftkv.raft.core.Effect;
import io.raftkv.raft.core.Effect.TransferStarted.Trigger;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.driver.NodeStatus;
import io.raftkv.raft.driver.RaftNode;
import io.raftkv.raft.driver.RaftNodeOptions;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.sim.Embedder;
import io.raftkv.raft.sim.RunSettings;
import io.raftkv.raft.sim.Service;
import io.raftkv.raft.sim.SimFailure;
import io.raftkv.raft.sim.Workload;
import io.raftkv.raft.sim.checks.CheckedStateMachine;
import io.raftkv.raft.sim.checks.ClusterTimeChecks;
import io.raftkv.raft.sim.checks.Invariants;
import io.raftkv.raft.sim.clients.SessionClient;
import io.raftkv.raft.sim.clients.SessionKv;
import io.raftkv.raft.sim.world.FaultyDisk;
import io.raftkv.raft.sim.world.ProcessDied;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimLoop;
import io.raftkv.raft.sim.world.SimProcess;
import io.raftkv.raft.sim.world.SimThread;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.raft.sim.world.StateFile;
import io.raftkv.raft.transport.Transport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A real {@link RaftNode} on simulated threads, network and disk, from a start of its server to the next crash. */
public final class SimNode {
    private static final String CLUSTER_ID = "simulation";
    private static final int DRAIN_MS = 2000;
    private static final long HOUR_MS = 3_600_000;
    /** A server must stop within this time after its disk has failed, however slow or paused it is. */
    private static final long STOPS_WITHIN_NANOS = SimWorld.seconds(20);
    /** The election time-outs in runs in which they differ between servers. */
    private static final int[] ELECTION_MIN_MS = {300, 600, 900};

    public static final int LONGEST_ELECTION_MS = 1500;

    /** The disk space that is reserved for terms and votes. */
    public static final int RESERVE_BYTES = 32 << 10;

    private final SimCluster cluster;
    private final SimWorld world;
    private final int server;
    private final SimProcess process;
    private final FaultyDisk disk;
    private final SimLoop loop;
    private final SimThread log;
    private final SimThread background;
    private final Map<Long, CheckedStateMachine> machines = new TreeMap<>();
    private final Map<Long, RaftGroup> groups = new TreeMap<>();
    /** The replica that is being dropped or was dropped last, by group. */
    private final Map<Long, ReplicaId> dropping = new TreeMap<>();
    /** The embedder's control of the replica, by group, if the run has an embedder. */
    private final Map<Long, Embedder.MemberControl> memberControls = new TreeMap<>();
    /** The programs that serve clients, by group, if the workload has them. */
    private final Map<Long, Service<?>> services = new TreeMap<>();
    /** Null if the groups of the run have no goals. */
    private final GoalFollower mover;

    private RaftNode node;
    private boolean hasStopped;
    /** The groups that this node has opened. */
    private final Set<Long> recovered = new HashSet<>();

    private final List<Runnable> onDeath = new ArrayList<>();

    SimNode(SimCluster cluster, int server, String name, SimDisk disk, Runnable powerLoss) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.server = server;
        // The maximum drift that leases allow.
        double rate = cluster.settings().clocksDrift() ? 0.95 + 0.05 * world.random.nextInt(3) : 1;
        this.process = new SimProcess(name, rate, clockErrorMs());
        this.disk = new FaultyDisk(world, process, disk, normalForceNanos(), powerLoss);
        this.loop = new SimLoop(world, process, "loop");
        this.log = new SimThread(world, process, "log");
        if (world.chance(0.5)) {
            loop.writesLogBeside(log);
        }
        this.background = new SimThread(world, process, "background");
        this.mover = cluster.goals() == null ? null : new GoalFollower(cluster, this, server);
    }

    private long clockErrorMs() {
        long most = server == ClusterTimeChecks.WRONG_CLOCK ? HOUR_MS : ClusterTimeChecks.MAX_ERROR_MS;
        return world.between(-most, most);
    }

    private double normalForceNanos() {
        return cluster.settings().forceMs() * 1e6;
    }

    /**
     * Opens the node and its groups.
     *
     * @throws ProcessDied if the process loses power meanwhile
     */
    void open() throws IOException {
        Transport transport = cluster.network().attach(process, server);
        node = RaftNode.open(new RaftNodeOptions(
                server,
                CLUSTER_ID,
                disk,
                List.of(loop),
                log,
                background,
                new SimThread(world, process, "read"),
                new SimThread(world, process, "files"),
                transport,
                raftOptions(),
                RaftNodeOptions.OnDamage.RECOVER,
                false,
                world.random.nextLong(),
                new Observer(),
                RaftMetrics.NONE,
                () -> MemoryState.FREE,
                MemoryLender.UNLIMITED,
                this::invited,
                this::failed));
        for (long group : cluster.groups()) {
            long incarnation = node.incarnationOnDisk(group);
            boolean isFounder = cluster.genesisFor(server) != null && node.droppedIncarnation(group) == 0;
            if (incarnation > 0) {
                openReplica(group, incarnation);
            } else if (cluster.workload().embedder() != null && !isFounder) {
                // The incarnation that MembershipGoal gives to an added replica.
                openReplica(group, MembershipGoal.FIRST_INCARNATION + 1);
            } else if (mover == null || isFounder) {
                openReplica(group, node.droppedIncarnation(group) + 1);
            }
        }
        if (mover != null) {
            mover.start();
        }
    }

    boolean hasRequestedChange(long group) {
        return mover != null && mover.hasRequestedChange(group);
    }

    private void invited(long group, ReplicaId replica) {
        if (mover != null) {
            mover.invited(group, replica);
        }
    }

    /** Opens an empty replica, which receives its state from the leader. */
    void openAdded(long group, ReplicaId replica) {
        world.trace(() -> process + " group " + group + " opens " + replica);
        try {
            openReplica(group, replica.incarnation());
        } catch (IOException damaged) {
            if (disk.mustStop()) {
                // Only a state machine with a state on disk writes here.
                world.trace(() -> process + " stops: " + damaged);
                hasStopped = true;
                killSoon();
                return;
            }
            throw world.failure(this + " cannot open " + replica + ": " + damaged.getMessage());
        }
    }

    private void openReplica(long group, long incarnation) throws IOException {
        ReplicaId self = new ReplicaId(server, incarnation);
        cluster.servers().get(server - 1).opens(group, incarnation);
        CheckedStateMachine machine = CheckedStateMachine.of(
                cluster.workload(),
                new Workload.Host(server, group, disk, new SimLoop(world, process, "group " + group)),
                loop,
                cluster.settings().applyMs() * 1e6,
                new MachineListener(group, self));
        machines.put(group, machine);
        if (world.chance(0.2)) {
            machine.failNextLoad();
        }
        RaftGroup opened = open(group, self, machine);
        machine.opened();
        cluster.invariants(group).opened(self, opened.status());
        groups.put(group, opened);
        cluster.passPreferredLeader(group, opened);
        embed(cluster.workload(), opened, machine);
        serve(cluster.workload(), opened, machine);
        if (machine.watched() instanceof SessionKv withSessions) {
            SessionExpiry.start(opened, withSessions.sessions(), SessionClient.TTL_MS);
        }
    }

    /** Opens a group, and retries after errors that do not have to end the process, as an embedder may. */
    private RaftGroup open(long group, ReplicaId self, CheckedStateMachine machine) throws IOException {
        Configuration genesis = self.incarnation() == 1 ? cluster.genesisFor(server) : null;
        while (true) {
            try {
                return node.openGroup(group, self, genesis, machine);
            } catch (IOException e) {
                if (disk.mustStop() || !(FaultyDisk.isError(e) || CheckedStateMachine.isFailedLoad(e))) {
                    throw e;
                }
                world.trace(() -> process + " group " + group + " is opened again: " + e.getMessage());
                cluster.counters().opensRepeated++;
            }
        }
    }

    /** All replicas run the machine of the workload. */
    @SuppressWarnings("unchecked")
    private <M extends StateMachine> void serve(Workload<M, ?> workload, RaftGroup group, CheckedStateMachine machine) {
        Service<?> service = workload.service(group, (M) machine.watched());
        if (service != null) {
            services.put(group.id(), service);
        }
    }

    /** Returns the program that serves the clients of a replica, or null if the workload has none. */
    @SuppressWarnings("unchecked") // All clients of a run send the requests of its workload.
    public <I> Service<I> service(long groupId) {
        return (Service<I>) services.get(groupId);
    }

    /** All replicas run the machine of the workload. */
    @SuppressWarnings("unchecked")
    private <M extends StateMachine> void embed(Workload<M, ?> workload, RaftGroup group, CheckedStateMachine machine) {
        Embedder<M> embedder = workload.embedder();
        if (embedder != null) {
            loop.execute(() -> memberControls.put(group.id(), embedder.opened(group, (M) machine.watched())));
        }
    }

    /**
     * Passes a request to the embedder, on the event loop. Ignores the request if the embedder has no control of the
     * group yet.
     */
    void callEmbedder(long group, Consumer<Embedder.MemberControl> request) {
        Embedder.MemberControl control = memberControls.get(group);
        if (control != null) {
            request.accept(control);
        }
    }

    /** Drops the data of a removed replica after a while. Another replica then waits to be added. */
    void dropLater(long group, ReplicaId self) {
        later(world.exponential(1e9), () -> {
            RaftGroup open = groups.get(group);
            if (open != null && self.equals(open.self()) && !isDropping(group)) {
                dropping.put(group, self);
                cluster.invariants(group).dropped(self);
                if (services.containsKey(group)) {
                    services.get(group).close();
                }
                node.dropGroup(group).whenComplete((done, failure) -> {
                    // A node that has stopped is killed soon.
                    if (!(failure instanceof RaftException.Stopped)) {
                        loop.execute(() -> dropped(group, self, failure));
                    }
                });
            }
        });
    }

    long droppedIncarnation(long group) {
        return node.droppedIncarnation(group);
    }

    boolean isDropping(long group) {
        return groups.get(group).self().equals(dropping.get(group));
    }

    /** Runs {@code task} on the event loop after {@code nanos}, unless the process has died by then. */
    void later(long nanos, Runnable task) {
        world.at(world.nowNanos() + nanos, process, () -> loop.execute(task));
    }

    private void dropped(long group, ReplicaId dropped, Throwable failure) {
        if (failure != null && (disk.mustStop() || FaultyDisk.isError(failure) || hasNoSpace(failure))) {
            // The node continues after its next start.
            world.trace(() -> process + " group " + group + " could not drop " + dropped + ": " + failure);
            killSoon();
            return;
        }
        if (failure != null) {
            throw world.failure(dropped + " could not be dropped: " + failure);
        }
        world.trace(() -> process + " group " + group + " dropped " + dropped);
        cluster.counters().replicasDropped++;
        recovered.remove(group);
        disk.discarded(StateFile.folderOf(group));
        if (mover == null) {
            openAdded(group, new ReplicaId(server, dropped.incarnation() + 1));
        } else {
            groups.remove(group);
            machines.remove(group);
        }
    }

    private RaftOptions raftOptions() {
        RunSettings settings = cluster.settings();
        int electionMinMs = settings.electionsDiffer()
                ? ELECTION_MIN_MS[world.random.nextInt(ELECTION_MIN_MS.length)]
                : new RaftOptions().electionMinMs;
        return new RaftOptions().with(o -> {
            // Servers of two releases may see it differently.
            o.maxJoining = 1 + world.random.nextInt(settings.maxJoining());
            o.maxAppendBytes = settings.maxAppendBytes();
            o.maxInflightMessages = settings.maxInflight();
            o.electionMaxMs += electionMinMs - o.electionMinMs;
            o.electionMinMs = electionMinMs;
            o.hibernateAfterMs = settings.hibernateAfterMs();
            o.cacheBytes = settings.cacheBytes();
            o.maxUnappliedBytes = settings.maxUnappliedBytes();
            o.tailBytes = settings.tailBytes();
            o.lagBytes = settings.lagBytes();
            o.maxCommandBytes = 1 << 20;
            o.maxPendingBytes = 1 << 20;
            o.maxLogQueueBytes = 1 << 20;
            o.maxCachedBytes = settings.cacheBytes();
            o.maxPeerQueueBytes = settings.maxPeerQueueBytes();
            o.snapshotThresholdBytes = settings.snapshotEveryBytes();
            o.snapshotChunkBytes = settings.snapshotChunkBytes();
            o.applyBudgetBytes = settings.applyBudgetBytes();
            o.bootEpochMs = settings.bootEpochMs();
            o.snapshotWindowChunks = settings.snapshotWindowChunks();
            o.snapshotBytesPerSecond = settings.snapshotBytesPerSecond();
            o.segmentBytes = settings.segmentBytes();
            o.stagingBytes = 4 << 10;
            o.preallocateBytes = settings.preallocateBytes();
            o.keepSegments = 2;
            o.maxSegments = settings.maxSegments();
            o.reserveBytes = RESERVE_BYTES;
        });
    }

    private void failed(Throwable cause) {
        if (!process.alive()) {
            return;
        }
        if (disk.mustStop() || FaultyDisk.isError(cause) || hasNoSpace(cause)) {
            world.trace(() -> process + " stops: " + cause);
            cluster.counters().stopsByDisk++;
            hasStopped = true;
            killSoon();
            return;
        }
        SimFailure failure = world.failure(process + " stopped itself: " + cause);
        failure.initCause(cause);
    }

    private void killSoon() {
        SimServer owner = cluster.servers().get(server - 1);
        world.after(world.exponential(5e6), () -> {
            if (owner.node() == this) {
                owner.kill();
            }
        });
    }

    static boolean hasNoSpace(Throwable cause) {
        return String.valueOf(cause.getMessage()).contains("no space left")
                || String.valueOf(cause.getMessage()).contains("the disk is full");
    }

    /** Lets the {@code count}-th operation of this kind fail, counted from now. */
    public void failDisk(FaultyDisk.Failure kind, int count) {
        disk.failAfter(kind, count, () -> {
            cluster.counters().diskErrors[kind.ordinal()]++;
            if (disk.mustStop()) {
                world.after(STOPS_WITHIN_NANOS, () -> {
                    if (disk.mustStop() && process.alive() && !hasStopped) {
                        throw world.failure("disk error: " + this + " continues after a disk error");
                    }
                });
            }
        });
    }

    /** Returns whether a disk error has occurred since the start. */
    boolean hasDiskFailed() {
        return disk.hasFailed();
    }

    /** Returns the memory that client commands hold. */
    long heldBytes() {
        return node.status().heldBytes();
    }

    /**
     * Returns the memory that entries of hibernating groups take, which should be none. Returns 0 while any group is
     * awake.
     */
    long idleCachedBytes() {
        NodeStatus status = node.status();
        return status.hibernatingGroups() == status.groups() ? status.cachedBytes() : 0;
    }

    public boolean isAlive() {
        return process.alive();
    }

    public boolean isRecovering() {
        return groups.values().stream().anyMatch(group -> group.status().isRecovering());
    }

    public boolean isLeader(long groupId) {
        RaftGroup group = groups.get(groupId);
        return group != null && group.isLeader();
    }

    public boolean holdsLease(long groupId) {
        return groups.get(groupId).status().holdsLease();
    }

    /** Checks that this node holds no lease of an earlier term after another replica was elected in {@code term}. */
    void checkLease(long groupId, long term) {
        if (process.isPaused(world.nowNanos())) {
            return;
        }
        loop.execute(() -> {
            RaftGroup group = groups.get(groupId);
            GroupStatus status = group == null ? null : group.status();
            if (status != null && status.holdsLease() && status.term() < term) {
                throw world.failure("lease: " + this + " holds a lease in term " + status.term() + " of group "
                        + groupId + " after another replica was elected in term " + term);
            }
        });
    }

    /** Returns the replica of a group, or null if there is none. */
    public RaftGroup group(long groupId) {
        return groups.get(groupId);
    }

    /** Returns the present cluster time of a group. */
    long clusterTimeMs(long groupId) {
        return loop.ask(groups.get(groupId)::clusterTimeMs);
    }

    /** Returns the state machine of a group, or null if there is none. */
    public CheckedStateMachine machine(long groupId) {
        return machines.get(groupId);
    }

    /** Returns the highest commit index that any replica of the group has reached. */
    public long committedIndex(long groupId) {
        return cluster.invariants(groupId).committedIndex();
    }

    /** Checks the state of this node, which is about to serve a read that was sent when {@code index} was committed. */
    public void reads(long groupId, long index) {
        RaftGroup group = groups.get(groupId);
        cluster.invariants(groupId).read(group.self(), index);
        if (group.isLeader()) {
            cluster.invariants(groupId).clusterTimeOfRead(group.self(), group.clusterTimeMs());
        }
    }

    /** Runs {@code request} on the event loop, unless the process dies first. */
    void serve(Consumer<SimNode> request) {
        loop.execute(() -> request.accept(this));
    }

    /** Runs {@code task} when the process dies. */
    public void onDeath(Runnable task) {
        onDeath.add(task);
    }

    void kill() {
        process.kill();
        onDeath.forEach(task -> world.after(world.exponential(1e6), task));
        onDeath.clear();
    }

    /** Drains the node as before a normal shutdown, and then calls {@code ended}. */
    public void drain(Runnable ended) {
        loop.execute(() -> {
            long led = leading();
            node.drain(DRAIN_MS).thenAccept(left -> {
                if (left == 0 && leading() > 0) {
                    throw world.failure(
                            this + " reports that it has transferred all leaderships, but still leads a group");
                }
                cluster.counters().drainedGroups += led - left;
                world.trace(() -> this + " transferred all but " + left + " of " + led + " leaderships");
                ended.run();
            });
        });
    }

    private long leading() {
        return groups.values().stream()
                .filter(group -> group.status().role() == Role.LEADER)
                .count();
    }

    public void losePowerAfter(int operations) {
        disk.losePowerAfter(operations);
    }

    public void setSyncNanos(double nanos) {
        disk.setSyncNanos(nanos);
    }

    /** Delays all later writes of the log. */
    public void delayLog(long nanos) {
        log.lag(nanos);
    }

    /** Delays all later background tasks. */
    public void delayBackground(long nanos) {
        background.lag(nanos);
    }

    /** Delays the rename of the next received snapshot by {@code nanos}. {@code then} runs when the rename begins. */
    public void delayReceived(long nanos, Runnable then) {
        disk.stallReceived(nanos, then);
    }

    /** Delays the next sync by {@code nanos}. */
    public void stallDisk(long nanos) {
        disk.stall(nanos);
    }

    /**
     * Pauses the process.
     *
     * @param countedNanos the part of the pause that the monotonic clock of the machine counts
     */
    public void pause(long nanos, long countedNanos) {
        process.pause(world.nowNanos(), nanos, countedNanos);
        world.faultLastsUntil(world.nowNanos() + nanos);
    }

    public void jumpWallClock() {
        process.setClockError(clockErrorMs());
    }

    public void setWallClockBack() {
        process.setClockError(-HOUR_MS);
    }

    /** Cancels planned power losses and disk errors, and slow disks. A pause lasts until its end. */
    public void endFaults() {
        disk.setSyncNanos(normalForceNanos());
        disk.stall(0);
        disk.losePowerAfter(-1);
        disk.failAfter(null, 0, () -> {});
    }

    @Override
    public String toString() {
        return process.toString();
    }

    /** Passes the reports of the state machine to the checks while the process runs. */
    private final class MachineListener implements CheckedStateMachine.Listener {
        private final long group;
        private final ReplicaId self;

        MachineListener(long group, ReplicaId self) {
            this.group = group;
            this.self = self;
        }

        @Override
        public void result(long index, int ordinal, Object result) {
            if (process.alive()) {
                cluster.invariants(group).result(self, index, ordinal, result);
            }
        }

        @Override
        public void state(long index, int ordinal, long hash) {
            if (process.alive()) {
                cluster.invariants(group).state(self, index, ordinal, hash);
            }
        }

        @Override
        public void kept(long index, int ordinal, long hash) {
            cluster.counters().statesKept++;
            state(index, ordinal, hash);
        }
    }

    /** Passes the events of the node to the checks while the process runs. */
    private final class Observer implements RaftObserver {
        private void observed(long group, Supplier<String> what, Consumer<Invariants> check) {
            if (process.alive()) {
                world.trace(() -> process + " group " + group + " " + what.get());
                check.accept(cluster.invariants(group));
            }
        }

        @Override
        public void becameLeader(long group, ReplicaId self, long term, long lastIndex) {
            observed(
                    group,
                    () -> "leads term " + term + " from " + lastIndex,
                    checks -> checks.becameLeader(
                            self, term, groups.get(group).status().configuration()));
            if (process.alive()) {
                cluster.leads(group, server, term);
                if (mover != null) {
                    mover.leads(group);
                }
            }
        }

        @Override
        public void steppedDown(long group, ReplicaId self, long term) {
            observed(group, () -> "steps down in term " + term, checks -> checks.steppedDown(self));
        }

        @Override
        public void transferStarted(long group, ReplicaId self, ReplicaId to, Trigger trigger) {
            observed(
                    group,
                    () -> "transfers leadership to " + to + ": " + trigger,
                    checks -> cluster.transfersLeadership(group, self, to, trigger));
        }

        @Override
        public void voted(long group, ReplicaId self, long term, ReplicaId candidate) {
            observed(group, () -> "votes for " + candidate + " in term " + term, checks -> {
                if (candidate.equals(self)) {
                    checks.campaigns(self, term);
                    cluster.campaigns(server);
                }
            });
        }

        @Override
        public void appended(long group, ReplicaId self, Entry entry) {
            observed(group, () -> "appends " + entry, checks -> checks.appended(self, entry));
            if (entry.type() == Entry.Type.CONFIGURATION
                    && groups.get(group).status().role() == Role.LEADER) {
                cluster.changes(
                        group,
                        self,
                        entry.index(),
                        ConfigurationCodec.decode(entry.payload().asByteBuffer()));
            }
        }

        @Override
        public void truncated(long group, ReplicaId self, long from) {
            observed(
                    group,
                    () -> "truncates its log from " + from,
                    checks -> checks.truncated(self, groups.get(group).status().term(), from));
        }

        @Override
        public void committed(long group, ReplicaId self, long commitIndex) {
            observed(group, () -> "commits " + commitIndex, checks -> {
                GroupStatus status = groups.get(group).status();
                checks.leaderCounts(self, status.term(), status.matchIndex());
                checks.committed(self, commitIndex);
                cluster.commits(group, self, commitIndex);
            });
        }

        @Override
        public void applied(long group, ReplicaId self, Entry entry) {
            observed(group, () -> "applied " + entry, checks -> checks.applied(self, entry));
        }

        @Override
        public void hibernated(long group, ReplicaId self) {
            observed(group, () -> "hibernates", checks -> {
                GroupStatus status = groups.get(group).status();
                if (status.role() == Role.LEADER) {
                    checks.hibernates(
                            self, status.term(), status.configuration().members());
                }
                cluster.hibernates(group, server);
            });
        }

        @Override
        public void woke(long group, ReplicaId self) {
            observed(group, () -> "wakes up", checks -> cluster.counters().wakeUps++);
        }

        @Override
        public void failed(long group, ReplicaId self, GroupFailure why) {
            if (machines.get(group).failsNextCommand()) {
                world.trace(() -> process + " group " + group + " fails: " + why);
            } else if (process.alive()) {
                throw world.failure(process + " group " + group + " stopped itself: " + why);
            }
        }

        @Override
        public void snapshotTaken(long group, ReplicaId self, SnapshotMeta meta) {
            observed(group, () -> "took snapshot " + meta.index(), checks -> checks.snapshotTaken(self, meta));
        }

        @Override
        public void snapshotReceiving(long group, ReplicaId self, SnapshotMeta meta, long offset) {
            observed(group, () -> "receives snapshot " + meta.index() + " from byte " + offset + " on", checks -> {
                cluster.counters().snapshotTransfers++;
                cluster.counters().resumedSnapshotTransfers += offset > 0 ? 1 : 0;
                cluster.receivesSnapshot(group, server);
            });
        }

        @Override
        public void loaded(long group, ReplicaId self, long index) {
            observed(group, () -> "loaded the state at " + index, checks -> checks.loaded(self, index));
        }

        @Override
        public void snapshotInstalled(long group, ReplicaId self, SnapshotMeta meta) {
            observed(group, () -> "installed snapshot " + meta.index(), checks -> checks.snapshotInstalled(self, meta));
        }

        @Override
        public void configurationChanged(long group, ReplicaId self, long index, Configuration configuration) {
            observed(group, () -> "has at " + index + " " + configuration, checks -> {});
        }

        @Override
        public void removed(long group, ReplicaId self, long index) {
            observed(group, () -> "was removed at " + index, checks -> {
                cluster.counters().removals++;
                checks.left(self);
            });
            if (cluster.workload().embedder() == null) {
                dropLater(group, self);
            }
        }

        @Override
        public void recovering(long group, ReplicaId self) {
            cluster.counters().damagedReplicas++;
            if (process.alive() && !cluster.diskDamage().mayReportDataLoss(server, recovered.contains(group))) {
                throw world.failure("false alarm: " + process + ": its disk has lost nothing, but it reports "
                        + cluster.servers().get(server - 1).damageTexts());
            }
            cluster.servers().get(server - 1).dataLossDetected();
            observed(group, () -> "has lost acknowledged data", checks -> checks.dataLost(self));
        }

        @Override
        public void recoveryEnded(long group, ReplicaId self) {
            cluster.counters().recoveries++;
            observed(group, () -> "has recovered", checks -> {});
        }

        @Override
        public void recovered(long group, ReplicaId self, HardState state, LogPosition start, StoredEntries stored) {
            recovered.add(group);
            List<Entry> entries = read(stored);
            observed(
                    group,
                    () -> "recovered " + state + ", " + entries.size() + " entries after " + start,
                    checks -> checks.recovered(self, state, start, entries));
        }

        private List<Entry> read(StoredEntries stored) {
            try {
                return stored.read();
            } catch (IOException error) {
                if (!FaultyDisk.isError(error)) {
                    throw new UncheckedIOException(error);
                }
                // The disk has failed once as planned, and the node has not seen the error.
                return read(stored);
            }
        }

        @Override
        public void paused(long group, ReplicaId self, long lateNanos) {
            observed(group, () -> "was paused for " + lateNanos / 1_000_000 + " ms", checks -> cluster.counters()
                    .pauses++);
        }

        @Override
        public void dropped(String why) {
            world.trace(() -> process + " drops: " + why);
            if (why.contains(Effect.Alarm.DATA_LOSS)) {
                // Simulated disks keep all synced data, and other checks would detect a loss.
                throw world.failure("false alarm: " + process + ": " + why);
            }
        }
    }
}
