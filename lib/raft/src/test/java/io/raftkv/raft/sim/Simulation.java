package io.raftkv.raft.sim;

import io.raftkv.raft.StateMachine;
import io.raftkv.raft.sim.checks.LinearizabilityChecker;
import io.raftkv.raft.sim.clients.SessionClient;
import io.raftkv.raft.sim.clients.SessionKv;
import io.raftkv.raft.sim.clients.SessionWorkload;
import io.raftkv.raft.sim.clients.SimClient;
import io.raftkv.raft.sim.cluster.MembershipChanges;
import io.raftkv.raft.sim.cluster.SimCluster;
import io.raftkv.raft.sim.cluster.SimServer;
import io.raftkv.raft.sim.faults.DiskDamage;
import io.raftkv.raft.sim.faults.Fault;
import io.raftkv.raft.sim.faults.FaultInjector;
import io.raftkv.raft.sim.faults.RareSituations;
import io.raftkv.raft.sim.world.SimWorld;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * One run. First, faults occur under load, and all safety properties are checked after each event. Then the faults end,
 * and the cluster must recover. At the end, the history of the clients must be linearizable.
 */
public final class Simulation<M extends StateMachine, I> {
    private static final long RECOVERY_NANOS = SimWorld.seconds(60);
    private static final long QUIET_NANOS = SimWorld.seconds(15);
    /** Groups hibernate after half of this time. */
    private static final long REST_NANOS = SimWorld.seconds(3);

    private static final long POLL_NANOS = SimWorld.millis(100);
    /** The mean time between reads by lease, short enough for some reads at each important moment. */
    private static final double LEASE_READ_NANOS = 15e6;

    private final SimWorld world;
    private final Workload<M, I> workload;
    private final RunSettings settings;
    private final RunCounters counters = new RunCounters();
    private final SimCluster cluster;
    private final FaultInjector injector;
    private final MembershipChanges changes;
    /** The history of each group, because groups have separate state machines. */
    private final SortedMap<Long, List<Operation<I>>> histories = new TreeMap<>();

    private final List<SimClient<M, I>> clients = new ArrayList<>();
    private final List<SessionClient> sessions = new ArrayList<>();

    /** @param trace receives a description of all events, or null */
    public Simulation(Workload<M, I> workload, long seed, PrintStream trace) {
        this(workload, new SimWorld(seed, trace), RunSettings::of);
    }

    public Simulation(Workload<M, I> workload, SimWorld world, Function<SimWorld, RunSettings> settings) {
        this.workload = workload;
        this.world = world;
        this.settings = settings.apply(world);
        world.trace(this.settings::toString);
        this.cluster = new SimCluster(world, workload, this.settings, counters);
        this.changes = cluster.changes();
        this.injector = new FaultInjector(cluster, changes);
        double thinkNanos = this.settings.thinkMs() * 1e6;
        for (int id = 0; id < this.settings.clients(); id++) {
            long group = 1 + id % this.settings.groups();
            clients.add(client(id, group, thinkNanos, false));
        }
        for (int id = 0; this.settings.leases() && id < this.settings.servers(); id++) {
            clients.add(client(clients.size(), 1, LEASE_READ_NANOS, true));
        }
        for (int id = 0; workload instanceof SessionWorkload && id < SessionClient.CLIENTS; id++) {
            sessions.add(new SessionClient(cluster, id, 3 * thinkNanos));
        }
    }

    private SimClient<M, I> client(int id, long group, double thinkNanos, boolean stays) {
        List<Operation<I>> history = histories.computeIfAbsent(group, unused -> new ArrayList<>());
        return new SimClient<>(
                world,
                workload,
                id,
                group,
                cluster.servers(),
                thinkNanos,
                settings.hasQuietPhases(),
                stays,
                history,
                counters);
    }

    /**
     * Executes the run and returns its counters.
     *
     * @throws SimFailure if a check fails
     */
    public RunCounters run() {
        cluster.start();
        clients.forEach(SimClient::start);
        sessions.forEach(SessionClient::start);
        injector.start();
        injector.watch();
        world.run(SimWorld.seconds(settings.faultySeconds()));
        world.trace(() -> "the faults end");
        injector.stop();
        world.outlastFaults();
        if (settings.damage() == DiskDamage.Extent.ANY) {
            // The group may have lost its leader forever.
            clients.forEach(SimClient::stop);
            world.run(QUIET_NANOS);
        } else {
            recover();
        }
        if (workload.model() != null) {
            for (List<Operation<I>> history : histories.values()) {
                LinearizabilityChecker.check(history, workload.model()).ifPresent(wrong -> {
                    throw world.failure(wrong);
                });
            }
        }
        counters.events = world.executed();
        counters.simulatedNanos = world.elapsedNanos();
        return counters;
    }

    long traceHash() {
        return world.hash();
    }

    /** Checks liveness: all operations end, each group serves a write and a read, and all replicas become equal. */
    private void recover() {
        long deadline = world.nowNanos() + RECOVERY_NANOS;
        clients.forEach(SimClient::stop);
        sessions.forEach(SessionClient::stop);
        await(deadline, "operations do not end", () -> clients.stream().allMatch(SimClient::isIdle));
        await(deadline, "requests have no replies", () -> clients.stream().allMatch(SimClient::isAnswered));
        await(deadline, "sessions do not end", () -> sessions.stream().allMatch(SessionClient::isIdle));
        if (settings.faults().contains(Fault.CHANGE_MEMBERS)) {
            // All states can be compared only after the last change of members has ended.
            changes.settle();
            await(deadline, "the last change of members does not end", changes::isSettled);
        }
        boolean hasRequests = true;
        for (int number = 0; hasRequests; number++) {
            hasRequests = false;
            for (SimClient<M, I> client : clients) {
                hasRequests |= finish(deadline, client, number);
            }
        }
        await(deadline, "replicas do not become equal", cluster::agrees);
        if (settings.prefersLeaders()) {
            injector.preferSome();
            await(deadline, "the preferred replicas do not lead", cluster::isLedAsPreferred);
        }
        await(deadline, "not all damage is repaired", cluster.diskDamage()::isRepaired);
        if (!sessions.isEmpty()) {
            SessionKv any = (SessionKv) cluster.copies(1).get(0).watched();
            sessions.forEach(client -> client.check(any.kv()));
        }
        loseSleepingLeader(deadline);
        new RareSituations(cluster, new SituationRun()).runSome();
        deadline = world.nowNanos() + RECOVERY_NANOS;
        await(deadline, "memory is held although no request is open", cluster::holdsNoMemory);
    }

    /** Isolates the leader of a hibernating group. The other replicas must detect that without a request. */
    private void loseSleepingLeader(long deadline) {
        world.run(REST_NANOS);
        cluster.checkIdle();
        SimServer leader = cluster.leaderOrAny(1);
        int voters = leader.isLeader(1)
                ? leader.node().group(1).status().configuration().voters().size()
                : 0;
        if (voters < 3) {
            return;
        }
        world.trace(() -> leader + " is isolated");
        cluster.network().isolate(leader.id());
        await(deadline, "no replica replaces the isolated leader " + leader, () -> cluster.servers().stream()
                .anyMatch(server -> server != leader && server.isLeader(1)));
        cluster.network().healAll();
        await(deadline, "replicas do not become equal after the loss of " + leader, cluster::agrees);
    }

    /** The operations for {@link RareSituations}. Each step has the same time limit as the recovery. */
    private final class SituationRun implements RareSituations.Run {
        private static final int WRITES = 3;
        private static final long BETWEEN_NANOS = 5_000_000;

        private List<SimClient<M, I>> writers() {
            return clients.stream()
                    .filter(client -> client.group() == 1 && !client.stays())
                    .limit(WRITES)
                    .toList();
        }

        @Override
        public void await(String what, BooleanSupplier condition) {
            Simulation.this.await(world.nowNanos() + RECOVERY_NANOS, what, condition);
        }

        @Override
        public void write() {
            writers().forEach(client -> finish(world.nowNanos() + RECOVERY_NANOS, client, 0));
        }

        @Override
        public void send(SimServer server) {
            for (SimClient<M, I> client : writers()) {
                I input = workload.last(client, 0);
                if (input != null) {
                    client.run(input, server);
                    world.run(BETWEEN_NANOS);
                }
            }
        }

        @Override
        public void awaitCalm() {
            await("operations do not end", () -> clients.stream().allMatch(SimClient::isIdle));
            await("requests have no replies", () -> clients.stream().allMatch(SimClient::isAnswered));
            if (settings.faults().contains(Fault.CHANGE_MEMBERS)) {
                await("groups do not reach their goals", changes::isSettled);
            }
        }
    }

    /** Repeats the request of a client until its outcome is known. Returns false if the client has no request. */
    private boolean finish(long deadline, SimClient<M, I> client, int number) {
        long before = client.answers();
        while (client.answers() == before) {
            I input = client.stays() ? null : workload.last(client, number);
            if (input == null) {
                return false;
            }
            client.run(input);
            await(deadline, input + " does not end", client::isIdle);
        }
        return true;
    }

    private void await(long deadline, String what, BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            if (world.nowNanos() >= deadline) {
                throw world.failure("liveness: " + what + " within " + RECOVERY_NANOS / 1_000_000_000
                        + " s without faults; states:\n" + cluster.digests());
            }
            world.run(POLL_NANOS);
        }
    }
}
