package io.raftkv.raft.sim.faults;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.sim.cluster.MembershipChanges;
import io.raftkv.raft.sim.cluster.SimCluster;
import io.raftkv.raft.sim.cluster.SimNode;
import io.raftkv.raft.sim.cluster.SimServer;
import io.raftkv.raft.sim.world.FaultyDisk;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Injects a random fault of those that the run allows, every few seconds, each for a while. */
public final class FaultInjector {
    private static final double MEAN_PAUSE_NANOS = 4e9;
    /** Longer than the detection limit of a pause, and shorter than a lease. */
    static final long COUNTED_PAUSE_NANOS = SimWorld.millis(450);

    private final SimCluster cluster;
    private final SimWorld world;
    private final SimNetwork network;
    private final List<Fault> faults;
    private final int servers;
    private final MembershipChanges changes;
    private final TargetedDiskDamage damage;
    /** The server that gets the leadership back, by group. */
    private final Map<Long, SimServer> lentLeaderships = new TreeMap<>();

    private boolean stopped;

    public FaultInjector(SimCluster cluster, MembershipChanges changes) {
        this.changes = changes;
        this.cluster = cluster;
        this.world = cluster.world();
        this.network = cluster.network();
        this.faults = new ArrayList<>(cluster.settings().faults());
        this.servers = cluster.servers().size();
        this.damage = new TargetedDiskDamage(cluster, this);
    }

    public void start() {
        world.after(world.exponential(MEAN_PAUSE_NANOS), this::injectRandomFault);
        if (cluster.diskDamage().isFrequent()) {
            world.after(world.exponential(MEAN_PAUSE_NANOS), this::repeatDamage);
            world.after(world.exponential(MEAN_PAUSE_NANOS), this::repeatRollbacks);
        }
        if (cluster.diskDamage().isFrequent() || faults.contains(Fault.DISK_ROLLBACK)) {
            world.after(world.exponential(MEAN_PAUSE_NANOS), this::repeatCopies);
        }
        if (faults.contains(Fault.DISK_ERROR)) {
            world.after(world.exponential(MEAN_PAUSE_NANOS), this::repeatDiskErrors);
        }
        if (cluster.settings().leases()) {
            world.after(world.exponential(MEAN_PAUSE_NANOS), this::repeatBrokenPromises);
        }
        cluster.onSnapshotTransfer(this::injectAtSnapshotTransfer);
        cluster.onLeadershipTransfer(this::injectAtLeadershipTransfer);
        cluster.onCampaign(this::injectAtCampaign);
        cluster.onHibernate(this::injectAtHibernation);
        cluster.onLead(this::injectAtElection);
        if (cluster.settings().prefersLeaders()) {
            prefer();
        }
        if (faults.contains(Fault.CHANGE_MEMBERS)) {
            world.after(world.exponential(MEAN_PAUSE_NANOS), this::changeMembers);
            cluster.onChange(new Changes());
        }
    }

    /** Damages a disk again and again. */
    private void repeatDamage() {
        if (!stopped) {
            if (world.chance(0.5)) {
                damageADisk();
            } else {
                damage.loseAcknowledged();
            }
            world.after(world.exponential(MEAN_PAUSE_NANOS), this::repeatDamage);
        }
    }

    /** Breaks the promises of voters again and again. Random faults rarely do so. */
    private void repeatBrokenPromises() {
        if (!stopped) {
            cluster.counters().faults++;
            breakAPromise();
            world.after(2 * world.exponential(MEAN_PAUSE_NANOS), this::repeatBrokenPromises);
        }
    }

    /** Changes the preferred leaders again and again, as a program does that balances load. */
    private void prefer() {
        if (!stopped) {
            preferSome();
            world.after(2 * world.exponential(MEAN_PAUSE_NANOS), this::prefer);
        }
    }

    /** Selects another preferred server for each group. */
    public void preferSome() {
        cluster.groups().forEach(cluster::preferAnother);
    }

    /**
     * Isolates the leader from all servers that it does not need for a majority. Then one of the needed voters fails:
     * it restarts immediately, its link breaks, or its last responses arrive after its promise has ended.
     */
    private void breakAPromise() {
        long group = 1 + world.random.nextInt(cluster.settings().groups());
        SimServer leader = cluster.leaderOrAny(group);
        List<SimServer> others = votersBeside(group, leader);
        if (others.isEmpty()) {
            return;
        }
        int needed = (others.size() + 1) / 2;
        for (SimServer other : others.subList(needed, others.size())) {
            network.cutBoth(leader.id(), other.id());
        }
        SimServer victim = others.get(0);
        world.after(SimWorld.millis(600) + world.exponential(300e6), () -> {
            if (stopped) {
                return;
            }
            switch (world.random.nextInt(4)) {
                case 0 -> {
                    victim.kill();
                    network.cutBoth(victim.id(), leader.id());
                    world.after(SimWorld.millis(20), victim::start);
                }
                case 1 -> {
                    network.reset(victim.id(), leader.id());
                    network.cutBoth(victim.id(), leader.id());
                }
                default -> {
                    long now = world.nowNanos();
                    network.clog(victim.id(), leader.id(), now + SimWorld.millis(780) + world.exponential(100e6));
                    world.after(SimWorld.millis(120), () -> {
                        if (!stopped) {
                            network.clog(leader.id(), victim.id(), now + SimWorld.seconds(2));
                        }
                    });
                }
            }
            healLater();
        });
    }

    /**
     * Returns the voters of a group in random order, without {@code leader}. If {@code leader} does not lead, returns
     * all other servers.
     */
    List<SimServer> votersBeside(long group, SimServer leader) {
        List<SimServer> others = some(servers);
        others.remove(leader);
        if (leader.isLeader(group)) {
            Configuration configuration = leader.node().group(group).status().configuration();
            others.removeIf(server -> !configuration.isVoter(server.replica(group)));
        }
        return others;
    }

    /**
     * Transfers the leadership to another server and back. Meanwhile, earlier responses of one follower to the leader
     * are delayed, and new messages of the leader do not reach that follower.
     */
    private void delayResponses() {
        long group = 1 + world.random.nextInt(cluster.settings().groups());
        SimServer leader = cluster.leaderOrAny(group);
        List<SimServer> others = votersBeside(group, leader);
        if (others.size() < 2) {
            return;
        }
        SimServer late = others.get(0);
        SimServer between = others.get(1);
        network.clog(late.id(), leader.id(), world.nowNanos() + SimWorld.seconds(1) + world.exponential(500e6));
        soonAfter(SimWorld.millis(150), 1e6, () -> {
            network.cut(leader.id(), late.id());
            lentLeaderships.put(group, leader);
            leader.transferLeadership(group, between);
            healLater();
        });
    }

    /** Delays all responses to a candidate, so that it campaigns again. */
    private void injectAtCampaign(SimServer candidate) {
        if (!stopped && world.chance(0.1)) {
            long until = world.nowNanos() + SimWorld.millis(900) + world.exponential(300e6);
            for (int other = 1; other <= servers; other++) {
                if (other != candidate.id()) {
                    network.clog(other, candidate.id(), until);
                }
            }
        }
    }

    /**
     * Isolates and pauses a hibernating leader until the others have elected another one. Then a client sends it a
     * request.
     */
    private void injectAtHibernation(long group, SimServer leader) {
        if (stopped || !leader.isLeader(group) || !world.chance(0.3)) {
            return;
        }
        soon(100e6, () -> {
            if (!leader.isUp()) {
                return;
            }
            network.isolate(leader.id());
            long pause = SimWorld.millis(2500);
            leader.node().pause(pause, world.chance(0.5) ? COUNTED_PAUSE_NANOS : pause);
            world.after(pause, leader::requestNow);
            world.after(pause + SimWorld.millis(700), () -> {
                leader.endImmediateRequests();
                if (!stopped) {
                    network.healAll();
                }
            });
        });
    }

    private void injectAtElection(long group, SimServer leader) {
        if (stopped) {
            return;
        }
        SimServer lender = lentLeaderships.remove(group);
        if (lender != null && lender != leader) {
            soonAfter(SimWorld.millis(20), 20e6, () -> leader.transferLeadership(group, lender));
        }
        if (world.chance(0.3)) {
            returnTheFormerLeader(group, leader);
        }
        if (cluster.diskDamage().isFrequent() && world.chance(0.5)) {
            damage.loseVote(group, leader);
        }
        if (faults.contains(Fault.CHANGE_MEMBERS) && world.chance(0.2)) {
            // Before an entry of the new leader's term is committed.
            changes.changeSome(group, leader);
        }
    }

    /**
     * Isolates a new leader that has committed only a few entries, and reconnects the former leader, which may have a
     * longer log.
     */
    private void returnTheFormerLeader(long group, SimServer elected) {
        boolean isOther = cluster.servers().stream().anyMatch(server -> server != elected && server.isLeader(group));
        if (isOther) {
            soon(20e6, () -> {
                network.healAll();
                cutOff(Set.of((long) elected.id()));
            });
        }
    }

    /** Isolates the old leader, so that it does not learn of its successor. */
    private void injectAtLeadershipTransfer(SimServer leader) {
        if (!stopped && world.chance(0.4)) {
            soon(() -> isolate(leader));
        }
    }

    /** Changes members independently of other faults, so that the faults occur during changes. */
    private void changeMembers() {
        if (!stopped) {
            changes.changeSome();
            world.after(world.exponential(MEAN_PAUSE_NANOS), this::changeMembers);
        }
    }

    /** Ends all faults, and starts all stopped servers. */
    public void stop() {
        stopped = true;
        network.healAll();
        network.behave(SimWorld.millis(1), SimWorld.millis(1), false);
        for (SimServer server : cluster.servers()) {
            server.disk().setCapacityBytes(Long.MAX_VALUE);
            server.failAtNextStart(null, 0);
            if (server.isUp()) {
                server.node().endFaults();
            }
            server.start();
        }
    }

    private void injectRandomFault() {
        if (stopped) {
            return;
        }
        Fault fault = faults.get(world.random.nextInt(faults.size()));
        cluster.counters().faults++;
        world.mix(fault.ordinal());
        world.trace(() -> "fault " + fault);
        begin(fault);
        world.after(world.exponential(MEAN_PAUSE_NANOS), this::injectRandomFault);
    }

    private void begin(Fault fault) {
        switch (fault) {
            case CRASH_ONE -> crash(some(1));
            case CRASH_LEADER -> crash(List.of(cluster.leaderOrAny()));
            case CRASH_MINORITY -> crash(some((servers - 1) / 2));
            case CRASH_MAJORITY -> crash(some(servers / 2 + 1));
            case CRASH_ALL -> crash(some(servers));
            case ISOLATE_LEADER -> isolate(cluster.leaderOrAny());
            case ISOLATE_ONE -> isolate(some(1).get(0));
            case PARTITION -> split();
            case ONE_WAY -> oneWay();
            case BRIDGE -> bridge();
            case FLAP -> flap(some(1).get(0).id(), 10);
            case LOSS -> lose();
            case RESET -> some(1).forEach(server -> network.resetAll(server.id()));
            case CLOG -> clog();
            case PAUSE -> pause();
            case SLOW_DISK -> slowDisk();
            case STALL_DISK -> stallDisk(world.chance(0.7) ? cluster.leaderOrAny() : some(1).get(0));
            case WALL_CLOCK -> jump();
            case TRANSFER -> transfer();
            case SHUT_DOWN -> shutDown(world.chance(0.5) ? cluster.leaderOrAny() : some(1).get(0));
            case BREAK_PROMISE -> breakAPromise();
            case LATE_RESPONSES -> delayResponses();
            case CHANGE_MEMBERS -> changes.changeSome();
            case ABORT_CHANGE -> changes.abort();
            case DISK_DAMAGE -> damageADisk();
            case DISK_ROLLBACK -> rollBackADisk();
            case DISK_ERROR -> failDisk();
            case FULL_DISK -> fillDisk(world.chance(0.5) ? cluster.leaderOrAny() : some(1).get(0));
        }
    }

    private List<SimServer> some(int count) {
        List<SimServer> all = new ArrayList<>(cluster.servers());
        List<SimServer> chosen = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            chosen.add(all.remove(world.random.nextInt(all.size())));
        }
        return chosen;
    }

    /** Crashes the servers at the same moment, or each one during one of its next disk operations. */
    void crash(List<SimServer> victims) {
        boolean inOperation = world.chance(0.7);
        for (SimServer victim : victims) {
            SimNode node = victim.node();
            if (node == null) {
                continue;
            }
            if (inOperation) {
                node.losePowerAfter(1 + world.random.nextInt(10));
                world.after(SimWorld.millis(300), () -> {
                    if (victim.node() == node && !stopped) {
                        victim.crash();
                    }
                });
            } else if (world.chance(0.5)) {
                victim.kill();
            } else {
                victim.crash();
            }
            restartLater(victim);
        }
    }

    private void restartLater(SimServer victim) {
        world.after(SimWorld.millis(400) + world.exponential(1.5e9), () -> {
            victim.start();
            SimNode node = victim.node();
            if (node != null && world.chance(0.2) && !stopped) {
                // Again, while it catches up.
                node.losePowerAfter(1 + world.random.nextInt(20));
            }
        });
    }

    /** Restarts stopped servers every 5 s. A server may lose power later than planned, or during a start. */
    public void watch() {
        world.after(SimWorld.seconds(5), () -> {
            for (SimServer server : cluster.servers()) {
                if (!server.isUp()) {
                    server.start();
                }
            }
            watch();
        });
    }

    void healLater() {
        soon(3e9, () -> {
            world.trace(() -> "network heals");
            network.healAll();
        });
    }

    /** Isolates a server. Its peers may see their connections break, or only receive no more messages. */
    void isolate(SimServer victim) {
        if (world.chance(0.5)) {
            network.resetAll(victim.id());
        }
        network.isolate(victim.id());
        healLater();
    }

    private void split() {
        Set<Long> side = new TreeSet<>();
        some(1 + world.random.nextInt(servers - 1)).forEach(server -> side.add((long) server.id()));
        cutOff(side);
    }

    /** Disconnects these servers from all others for a while. */
    void cutOff(Set<Long> side) {
        network.pairsAcross(id -> side.contains(id)).forEach(pair -> network.cutBoth(pair[0], pair[1]));
        healLater();
    }

    private void oneWay() {
        int victim = some(1).get(0).id();
        boolean receives = world.chance(0.5);
        for (int other = 1; other <= servers; other++) {
            if (other != victim && world.chance(0.7)) {
                network.cut(receives ? victim : other, receives ? other : victim);
            }
        }
        healLater();
    }

    /** Disconnects two sides, except for one server that reaches both. */
    private void bridge() {
        int bridge = some(1).get(0).id();
        network.pairsAcross(id -> id % 2 == 0).stream()
                .filter(pair -> pair[0] != bridge && pair[1] != bridge)
                .forEach(pair -> network.cutBoth(pair[0], pair[1]));
        healLater();
    }

    private void flap(int victim, int times) {
        if (stopped) {
            return;
        }
        boolean cut = times % 2 == 0;
        for (int other = 1; other <= servers; other++) {
            if (cut) {
                network.cutBoth(victim, other);
            } else {
                network.heal(victim, other);
                network.heal(other, victim);
            }
        }
        if (times > 1) {
            world.after(SimWorld.millis(200), () -> flap(victim, times - 1));
        }
    }

    /** Delays the messages to the leader until later terms have begun, or delays both directions. */
    private void clog() {
        int one = cluster.leaderOrAny().id();
        if (world.chance(0.5)) {
            hang(one);
            return;
        }
        long until = world.nowNanos() + SimWorld.seconds(1) + world.exponential(3e9);
        for (int other = 1; other <= servers; other++) {
            if (other != one && world.chance(0.5)) {
                network.clog(other, one, until);
            }
        }
    }

    /** Delays all messages from and to a server, each for about the duration of an election. */
    private void hang(int one) {
        for (int other = 1; other <= servers; other++) {
            if (other != one) {
                network.clog(other, one, world.nowNanos() + SimWorld.millis(600) + world.exponential(600e6));
                network.clog(one, other, world.nowNanos() + SimWorld.millis(600) + world.exponential(600e6));
            }
        }
    }

    private void lose() {
        network.misbehave(0.01 + 0.4 * world.random.nextDouble(), world.chance(0.5) ? 0.2 : 0);
        world.after(world.exponential(3e9), () -> network.misbehave(0, 0));
    }

    private void pause() {
        SimServer victim = world.chance(0.5) ? cluster.leaderOrAny() : some(1).get(0);
        if (victim.isUp()) {
            long pause = SimWorld.millis(10) + world.exponential(1.2e9);
            // The clock of a suspended machine may stand still for most of the pause.
            long counted = world.chance(0.5) ? COUNTED_PAUSE_NANOS : pause;
            victim.node().pause(pause, counted);
            if (world.chance(0.3)) {
                isolate(victim);
            }
        }
    }

    private void slowDisk() {
        for (SimServer victim : some(1 + world.random.nextInt(servers))) {
            SimNode node = victim.node();
            if (node != null) {
                node.setSyncNanos(world.exponential(200e6));
                world.after(world.exponential(3e9), node::endFaults);
            }
        }
    }

    private void stallDisk(SimServer victim) {
        if (victim.isUp()) {
            cluster.counters().diskStalls++;
            victim.node().stallDisk(Math.min(SimWorld.seconds(15), SimWorld.millis(500) + world.exponential(4e9)));
        }
    }

    /** Injects faults when a leader changes its members. */
    private final class Changes implements SimCluster.ChangeListener {
        private final MoveFaults moves = new MoveFaults(cluster, FaultInjector.this, changes);

        @Override
        public void appended(long group, ReplicaId leader, long index, Configuration next) {
            if (cluster.goals() == null) {
                injectAtMemberChange(cluster.servers().get((int) leader.server() - 1));
            } else if (!stopped) {
                moves.appended(group, leader, index, next);
            }
        }

        @Override
        public void committed(long group, ReplicaId replica, long index) {
            if (cluster.goals() != null && !stopped) {
                moves.committed(group, replica, index);
            }
        }
    }

    /** Injects a fault at the moment when only the leader has a new configuration. Random faults rarely hit it. */
    private void injectAtMemberChange(SimServer leader) {
        if (stopped || !world.chance(0.2)) {
            return;
        }
        switch (world.random.nextInt(4)) {
            case 0 -> isolate(leader);
            case 1 -> split();
            case 2 -> soon(() -> isolate(leader));
            default -> soon(() -> crash(List.of(leader)));
        }
    }

    /** Injects a fault while a snapshot is sent: at the receiver, the leader, both, or the link. */
    private void injectAtSnapshotTransfer(long group, SimServer receiver) {
        if (stopped || !world.chance(0.4)) {
            return;
        }
        soon(50e6, () -> {
            SimServer leader = cluster.leaderOrAny(group);
            switch (world.random.nextInt(6)) {
                case 0, 5 -> crash(List.of(receiver));
                case 1 -> crash(List.of(leader));
                case 2 -> crash(receiver == leader ? List.of(leader) : List.of(receiver, leader));
                case 3 -> isolate(leader);
                default -> network.reset(receiver.id(), leader.id());
            }
        });
    }

    private void soon(Runnable fault) {
        soon(5e6, fault);
    }

    /** Injects a fault after a while, unless the faults have ended by then. */
    void soon(double meanNanos, Runnable fault) {
        soonAfter(0, meanNanos, fault);
    }

    /** Injects a fault after {@code nanos} and a random delay, unless the faults have ended by then. */
    void soonAfter(long nanos, double meanNanos, Runnable fault) {
        world.after(nanos + world.exponential(meanNanos), () -> {
            if (!stopped) {
                fault.run();
            }
        });
    }

    private void transfer() {
        SimServer leader = cluster.leaderOrAny();
        leader.transferLeadership(1, some(1).get(0));
        injectAtLeadershipTransfer(leader);
    }

    /** Drains a server and stops it. */
    private void shutDown(SimServer victim) {
        SimNode node = victim.node();
        if (node == null) {
            return;
        }
        cluster.counters().shutdowns++;
        node.drain(() -> soon(() -> {
            if (victim.node() == node) {
                victim.kill();
                restartLater(victim);
            }
        }));
    }

    /** Flips bits on the disk of a stopped server, which must detect them when it starts. */
    private void damageADisk() {
        SimServer victim = some(1).get(0);
        if (cluster.diskDamage().permits(victim)) {
            victim.crash();
            cluster.diskDamage().flipBits(victim);
            restartLater(victim);
        }
    }

    /** Lets disks fail again and again, as there are several kinds of errors. */
    private void repeatDiskErrors() {
        if (!stopped) {
            failDisk();
            world.after(2 * world.exponential(MEAN_PAUSE_NANOS), this::repeatDiskErrors);
        }
    }

    /** Lets a disk operation fail: one of the next ones, or one during the next start. */
    private void failDisk() {
        SimServer victim = some(1).get(0);
        FaultyDisk.Failure kind = FaultyDisk.Failure.values()[world.random.nextInt(FaultyDisk.Failure.values().length)];
        if (kind == FaultyDisk.Failure.READ || world.chance(0.3)) {
            victim.failAtNextStart(kind, 1 + world.random.nextInt(kind == FaultyDisk.Failure.READ ? 40 : 6));
            crash(List.of(victim));
        } else if (victim.isUp()) {
            victim.node().failDisk(kind, 1 + world.random.nextInt(8));
        }
    }

    /** Fills the disk for a few seconds. */
    private void fillDisk(SimServer victim) {
        if (victim.isUp()) {
            cluster.counters().fullDisks++;
            victim.disk()
                    .setCapacityBytes(victim.disk().usedBytes()
                            + SimNode.RESERVE_BYTES
                            - world.random.nextInt(SimNode.RESERVE_BYTES / 4));
            world.after(SimWorld.seconds(3) + world.exponential(3e9), () -> victim.disk()
                    .setCapacityBytes(Long.MAX_VALUE));
        }
    }

    private void repeatCopies() {
        if (!stopped) {
            cluster.diskDamage().backups().copy(some(1).get(0));
            world.after(world.exponential(MEAN_PAUSE_NANOS / 2), this::repeatCopies);
        }
    }

    private void repeatRollbacks() {
        if (!stopped) {
            rollBackADisk();
            world.after(world.exponential(MEAN_PAUSE_NANOS), this::repeatRollbacks);
        }
    }

    /** Restores the copy of the first server, in random order, that has a suitable one. */
    private void rollBackADisk() {
        for (SimServer victim : some(servers)) {
            if (cluster.diskDamage().rollBack(victim)) {
                restartLater(victim);
                return;
            }
        }
    }

    private void jump() {
        SimServer victim = some(1).get(0);
        if (victim.isUp()) {
            victim.node().jumpWallClock();
        }
    }
}
