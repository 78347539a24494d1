package io.raftkv.raft.sim.faults;

import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.sim.cluster.SimCluster;
import io.raftkv.raft.sim.cluster.SimNode;
import io.raftkv.raft.sim.cluster.SimServer;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.raft.transport.BadFrameException;
import io.raftkv.raft.transport.BootMessage;
import io.raftkv.raft.transport.FrameCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Creates situations that random faults produce in one of thousands of runs only, or end before a check can see their
 * result. Each run executes about half of them after its faults have ended, step by step, with its own sizes, times,
 * members and states. All of them use the first group. After each situation the replicas must become equal. The other
 * checks continue meanwhile.
 */
public final class RareSituations {
    private static final long GROUP = 1;
    private static final long TIMEOUT_NANOS = SimWorld.seconds(10);
    private static final long POLL_NANOS = SimWorld.millis(1);
    private static final long RESTART_NANOS = SimWorld.millis(20);
    private static final long HEARTBEAT_NANOS = SimWorld.millis(new RaftOptions().heartbeatMs);
    private static final long TRANSFER_NANOS = SimWorld.millis(500);
    private static final long LONG_PAUSE_NANOS = SimWorld.seconds(8);
    private static final long LATE_NANOS = SimWorld.seconds(3);
    /** A lower bound for the time in which a replica sends no votes after its start if it reaches no other replica. */
    private static final long SILENCE_NANOS = SimWorld.millis(3L * new RaftOptions().electionMaxMs);

    /** The operations of a run that the situations use. */
    public interface Run {
        /** Advances the time until {@code condition} holds, and fails if that takes too long. */
        void await(String what, BooleanSupplier condition);

        /** Sends some writes to the leader and waits for their results. */
        void write();

        /** Sends some writes to {@code server} immediately. Their outcome does not matter. */
        void send(SimServer server);

        /** Waits until all requests and changes of members have ended. */
        void awaitCalm();
    }

    private final SimCluster cluster;
    private final SimWorld world;
    private final SimNetwork network;
    private final Run run;

    public RareSituations(SimCluster cluster, Run run) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.network = cluster.network();
        this.run = run;
    }

    public void runSome() {
        some("a restart of all servers from snapshots", this::restartAllFromSnapshots);
        some("entries that the next leader replaces", this::replaceUncommittedEntries);
        some("entries behind a received snapshot", this::appendBehindAReceivedSnapshot);
        some("a crash after a received snapshot", this::crashAfterAReceivedSnapshot);
        some("a damaged snapshot of a running server", this::damageASnapshotThatIsNeeded);
        some("an unknown member as leader", this::electAnUnknownMember);
        some("a late return before hibernation", this::returnBeforeHibernation);
        if (cluster.settings().leases()) {
            some("a lease during a pause", this::pauseWithALease);
            some("a lease after a late transfer", this::transferLate);
        }
        some("a crash before old snapshots are deleted", this::crashBeforeOldSnapshotsAreDeleted);
        if (cluster.diskDamage().isFrequent()) {
            some("a vote after a rollback", this::voteAfterARollback);
        }
        if (cluster.goals() != null) {
            some("a goal that replaces another one", this::loseTheLeaderOfAChange);
        }
        some("a replica that fails", this::failAReplica);
    }

    private void some(String what, Runnable situation) {
        if (world.chance(0.5)) {
            world.trace(() -> "situation: " + what);
            situation.run();
            network.healAll();
            run.awaitCalm();
            run.await("replicas do not become equal after " + what, cluster::agrees);
        }
    }

    /** Restarts all servers from snapshots with empty logs, after their wall clocks have jumped back. */
    private void restartAllFromSnapshots() {
        cluster.servers().forEach(this::takeSnapshot);
        cluster.servers().forEach(SimServer::crash);
        world.run(RESTART_NANOS);
        for (SimServer server : cluster.servers()) {
            server.start();
            server.node().setWallClockBack();
        }
        run.write();
    }

    /**
     * An isolated leader appends entries that no other replica receives. The next leader commits other entries at the
     * same indexes, and compacts some of them before the first leader returns. Or a third leader, whose log is as long
     * as that of the first one, replicates to it.
     */
    private void replaceUncommittedEntries() {
        SimServer leader = leader();
        List<SimServer> others = votersBeside(leader);
        if (others.size() < 2) {
            return;
        }
        cutOff(leader);
        run.send(leader);
        SimServer next = anotherLeader(leader);
        takeSnapshot(next);
        if (world.chance(0.5)) {
            others.forEach(this::takeSnapshot);
            restart(next, SimServer::kill);
            anotherLeader(leader);
        }
    }

    /**
     * A follower has received a snapshot and not installed it yet. Meanwhile the next leader sends entries behind the
     * snapshot, and does not know that any of them is committed.
     */
    private void appendBehindAReceivedSnapshot() {
        SimServer leader = leader();
        List<SimServer> others = votersBeside(leader);
        int needed = (others.size() + 1) / 2;
        if (others.size() < 2) {
            return;
        }
        SimServer late = others.remove(0);
        if (!needsSnapshot(leader, late)) {
            return;
        }
        long end = last(leader);
        long installing = SimWorld.seconds(3) + world.exponential(1e9);
        long[] began = new long[1];
        late.node().delayReceived(installing, () -> {
            began[0] = world.nowNanos();
            cutOff(leader);
            // Together with the late server they are exactly a majority. The restart resets their commit indexes.
            others.subList(needed, others.size()).forEach(this::cutOff);
            others.forEach(SimServer::kill);
            world.after(RESTART_NANOS, () -> others.forEach(SimServer::start));
        });
        network.healAll();
        if (!holdsSoon(() -> began[0] > 0)) {
            late.node().delayReceived(0, null);
            return;
        }
        while (last(late) <= end && world.nowNanos() < began[0] + installing) {
            world.run(POLL_NANOS);
        }
        cutOff(late);
        world.run(Math.max(0, began[0] + installing + SimWorld.millis(500) - world.nowNanos()));
    }

    /** A follower loses power when a received snapshot is durable and the term of its sender is not. */
    private void crashAfterAReceivedSnapshot() {
        SimServer leader = leader();
        List<SimServer> others = votersBeside(leader);
        if (others.size() < 2) {
            return;
        }
        SimServer late = others.remove(0);
        SimServer next = others.get(0);
        cutOff(late);
        leader.transferLeadership(GROUP, next);
        world.run(TRANSFER_NANOS);
        if (!next.isLeader(GROUP) || !needsSnapshot(next, late)) {
            return;
        }
        boolean[] received = new boolean[1];
        late.node().delayLog(SimWorld.seconds(30));
        late.node().delayReceived(0, () -> received[0] = true);
        network.healAll();
        if (!holdsSoon(() -> received[0])) {
            late.node().delayReceived(0, null);
            late.node().delayLog(0);
            return;
        }
        world.run(SimWorld.millis(50) + world.exponential(200e6));
        restart(late, SimServer::crash);
    }

    /** Damages a snapshot that a follower needs. The receiver refuses it, so the leader must replace it. */
    private void damageASnapshotThatIsNeeded() {
        SimServer leader = leader();
        List<SimServer> others = votersBeside(leader);
        if (others.size() < 2 || !cluster.diskDamage().permits(leader)) {
            return;
        }
        SimServer late = others.get(0);
        cutOff(late);
        if (needsSnapshot(leader, late)) {
            cluster.diskDamage().damageSnapshot(leader, GROUP);
        }
    }

    /**
     * A voter that has missed a change of the members is needed to elect a candidate that its configuration does not
     * contain.
     */
    private void electAnUnknownMember() {
        SimServer leader = leader();
        List<SimServer> others = votersBeside(leader);
        List<SimServer> nonVoters = nonVoters(leader);
        if (cluster.goals() == null || others.size() < 2 || nonVoters.size() < 2) {
            return;
        }
        SimServer late = others.get(0);
        List<SimServer> members = new ArrayList<>(List.of(late, nonVoters.get(0), nonVoters.get(1)));
        cutOff(late);
        SortedSet<Long> goal = ids(members);
        cluster.goals().move(GROUP, goal);
        members.remove(late);
        run.await("no new member leads", () -> members.stream().anyMatch(server -> hasMoved(server, goal)));
        SimServer first = members.stream()
                .filter(server -> hasMoved(server, goal))
                .findFirst()
                .orElseThrow();
        members.remove(first);
        network.healAll();
        cutOff(first);
        run.await(late + " does not elect " + members, () -> members.get(0).isLeader(GROUP));
    }

    /** A follower that lacks entries returns just before its leader would hibernate. */
    private void returnBeforeHibernation() {
        int hibernateAfterMs = cluster.settings().hibernateAfterMs();
        SimServer leader = leader();
        List<SimServer> others = votersBeside(leader);
        if (hibernateAfterMs == 0 || others.size() < 2) {
            return;
        }
        cutOff(others.get(0));
        run.send(leader);
        // Between the last heartbeat that is sent and the one at which the group hibernates.
        long beat = ((world.nowNanos() + SimWorld.millis(hibernateAfterMs)) / HEARTBEAT_NANOS + 1) * HEARTBEAT_NANOS;
        world.run(beat - world.between(1, HEARTBEAT_NANOS) - world.nowNanos());
    }

    /**
     * A leader with a lease is paused together with its clock, which counts only a short time. Meanwhile the others
     * elect another leader. Then a client reads from the paused leader.
     */
    private void pauseWithALease() {
        SimServer leader = leader();
        if (votersBeside(leader).size() < 2) {
            return;
        }
        run.write();
        if (!leader.isLeader(GROUP)) {
            return;
        }
        cutOff(leader);
        leader.node().pause(LONG_PAUSE_NANOS, FaultInjector.COUNTED_PAUSE_NANOS);
        long end = world.nowNanos() + LONG_PAUSE_NANOS;
        anotherLeader(leader);
        run.write();
        if (world.nowNanos() < end) {
            read(leader);
            world.run(end + SimWorld.millis(100) - world.nowNanos());
        }
    }

    /** The message to campaign arrives so late that the leader has abandoned the transfer and continues to lead. */
    private void transferLate() {
        SimServer leader = leader();
        List<SimServer> others = votersBeside(leader);
        if (others.size() < 2) {
            return;
        }
        SimServer target = others.get(0);
        network.clog(leader.id(), target.id(), world.nowNanos() + LATE_NANOS);
        leader.transferLeadership(GROUP, target);
        world.run(LATE_NANOS + TRANSFER_NANOS);
    }

    /** Reads from the server. The result must contain all entries that are committed now. */
    private void read(SimServer server) {
        server.serve(
                node -> {
                    long committed = node.committedIndex(GROUP);
                    node.group(GROUP).read(ReadMode.LEASE, () -> null, new Completion() {
                        @Override
                        public void succeeded(Object nothing) {
                            node.reads(GROUP, committed);
                        }

                        /** A failure is correct. Only a result can be wrong. */
                        @Override
                        public void failed(RaftException why) {}
                    });
                },
                () -> {});
    }

    /** The leader loses power when the log starts behind the newest snapshot, and an older snapshot still exists. */
    private void crashBeforeOldSnapshotsAreDeleted() {
        SimServer victim = leader();
        if (!takeSnapshot(victim)) {
            return;
        }
        run.write();
        long before = status(victim).snapshotIndex();
        requestSnapshot(victim, node -> node.delayBackground(TIMEOUT_NANOS), () -> {});
        if (holdsSoon(() -> status(victim).snapshotIndex() > before)) {
            world.run(TRANSFER_NANOS);
        }
        restart(victim, SimServer::crash);
    }

    /**
     * Restores an older copy of a voter's disk while all servers are unreachable that could report the rollback. The
     * voter is then asked to vote for replicas that lack entries which it had acknowledged.
     */
    private void voteAfterARollback() {
        SimServer leader = leader();
        List<SimServer> others = votersBeside(leader);
        if (others.size() < 2 || others.size() % 2 == 1) {
            return;
        }
        SimServer copied = others.remove(0);
        List<SimServer> unreachable = others.subList(0, (others.size() + 1) / 2);
        SimDisk.Image image = copied.disk().image();
        restart(copied, SimServer::kill);
        if (!holdsSoon(() -> cluster.diskDamage().backups().isDetectable(copied, image, others))) {
            return;
        }
        unreachable.forEach(this::cutOff);
        run.write();
        cluster.diskDamage().restore(copied, image);
        cutOff(copied);
        cutOff(leader);
        world.run(RESTART_NANOS);
        copied.start();
        world.run(SILENCE_NANOS);
        network.lose(RareSituations::isRefusal);
        for (SimServer server : unreachable) {
            network.healBoth(server.id(), copied.id());
            unreachable.forEach(other -> network.healBoth(server.id(), other.id()));
        }
        world.run(TIMEOUT_NANOS);
    }

    /**
     * A leader is lost while the learners of its change catch up, and the group gets a new goal without them. The next
     * leader removes the learners, and is lost before that is committed.
     */
    private void loseTheLeaderOfAChange() {
        SimServer leader = leader();
        List<SimServer> voters = voters(leader);
        List<SimServer> others = votersBeside(leader);
        List<SimServer> nonVoters = nonVoters(leader);
        if (others.size() < 2 || nonVoters.isEmpty()) {
            return;
        }
        SortedSet<Long> smaller = ids(voters);
        smaller.remove((long) others.get(0).id());
        SimServer learner = nonVoters.get(0);
        SortedSet<Long> other = new TreeSet<>(smaller);
        other.add((long) learner.id());
        cutOff(learner);
        cluster.goals().move(GROUP, other);
        if (!holdsSoon(() -> leader.isLeader(GROUP) && hasLearners(status(leader)))) {
            return;
        }
        List<SimServer> isolated = new ArrayList<>();
        cluster.onChange(new SimCluster.ChangeListener() {
            @Override
            public void appended(long group, ReplicaId replica, long index, Configuration next) {
                SimServer server = cluster.servers().get((int) replica.server() - 1);
                if (group == GROUP
                        && server != leader
                        && isolated.isEmpty()
                        && next.learners().isEmpty()) {
                    isolated.add(server);
                    voters.forEach(voter -> network.cut(voter.id(), server.id()));
                }
            }

            @Override
            public void committed(long group, ReplicaId replica, long index) {}
        });
        cutOff(leader);
        cluster.goals().move(GROUP, smaller);
        if (holdsSoon(() -> !isolated.isEmpty())) {
            others.removeAll(isolated);
            others.forEach(server -> network.healBoth(server.id(), leader.id()));
            long term = status(isolated.get(0)).term();
            holdsSoon(() -> cluster.servers().stream()
                    .anyMatch(server -> server.isLeader(GROUP) && status(server).term() > term));
        }
        cluster.onChange(SimCluster.ChangeListener.NONE);
        network.healAll();
        run.await("the group does not reach its goal", () -> cluster.servers().stream()
                .anyMatch(server -> hasMoved(server, smaller)));
    }

    /** A replica cannot apply a command. Its server continues, and a majority of the others serves the group until a restart. */
    private void failAReplica() {
        // A replica that has lost data needs the others.
        run.await("a recovery does not end", () -> cluster.servers().stream()
                .noneMatch(server -> server.isUp() && server.node().isRecovering()));
        SimServer leader = leader();
        List<SimServer> others = votersBeside(leader);
        if (others.size() < 2) {
            return;
        }
        SimServer victim = world.chance(0.5) ? leader : others.get(0);
        victim.node().machine(GROUP).failNextCommand();
        run.write();
        // Some workloads have no more writes.
        if (holdsSoon(() -> status(victim).failure() != null)) {
            world.run(world.between(1, 2 * TRANSFER_NANOS));
            run.write();
        }
        restart(victim, world.chance(0.5) ? SimServer::kill : SimServer::crash);
    }

    private static boolean hasLearners(GroupStatus status) {
        return !status.configuration().learners().isEmpty() && isConfigurationCommitted(status);
    }

    private static boolean isRefusal(ByteBuffer frame) {
        try {
            BootMessage message = FrameCodec.bootMessage(frame);
            return message != null && message.kind() == BootMessage.Kind.REJECT;
        } catch (BadFrameException e) {
            throw new IllegalStateException(e);
        }
    }

    private static boolean isConfigurationCommitted(GroupStatus status) {
        return status.configurationIndex() <= status.commitIndex();
    }

    private boolean hasMoved(SimServer server, SortedSet<Long> goal) {
        if (!server.isLeader(GROUP)) {
            return false;
        }
        GroupStatus status = status(server);
        SortedSet<Long> members = new TreeSet<>();
        status.configuration().members().forEach(member -> members.add(member.server()));
        return members.equals(goal) && !status.configuration().isJoint() && isConfigurationCommitted(status);
    }

    /** Isolates {@code late} and returns whether it now needs a snapshot of {@code leader}. */
    private boolean needsSnapshot(SimServer leader, SimServer late) {
        cutOff(late);
        run.write();
        return leader.isLeader(GROUP)
                && takeSnapshot(leader)
                && leader.isLeader(GROUP)
                && status(leader).firstIndex() > last(late) + 1;
    }

    /**
     * Waits for a condition for a limited time, and returns whether it holds. It may never hold, because another leader
     * with a longer log may have been elected.
     */
    private boolean holdsSoon(BooleanSupplier condition) {
        long end = world.nowNanos() + TIMEOUT_NANOS;
        while (!condition.getAsBoolean() && world.nowNanos() < end) {
            world.run(POLL_NANOS);
        }
        return condition.getAsBoolean();
    }

    private SimServer leader() {
        run.await("there is no leader", () -> cluster.servers().stream().anyMatch(server -> server.isLeader(GROUP)));
        return cluster.leaderOrAny(GROUP);
    }

    private SimServer anotherLeader(SimServer than) {
        List<SimServer> others = new ArrayList<>(cluster.servers());
        others.remove(than);
        run.await("no replica replaces the leader " + than, () -> others.stream()
                .anyMatch(server -> server.isLeader(GROUP)));
        return others.stream()
                .filter(server -> server.isLeader(GROUP))
                .findFirst()
                .orElseThrow();
    }

    private static GroupStatus status(SimServer server) {
        return server.node().group(GROUP).status();
    }

    private List<SimServer> voters(SimServer leader) {
        Configuration configuration = status(leader).configuration();
        List<SimServer> voters = new ArrayList<>();
        for (ReplicaId voter : configuration.voters()) {
            voters.add(cluster.servers().get((int) voter.server() - 1));
        }
        return voters;
    }

    private List<SimServer> votersBeside(SimServer leader) {
        List<SimServer> others = voters(leader);
        others.remove(leader);
        return others;
    }

    /** Returns the servers that are not voters. */
    private List<SimServer> nonVoters(SimServer leader) {
        List<SimServer> nonVoters = new ArrayList<>(cluster.servers());
        nonVoters.removeAll(voters(leader));
        return nonVoters;
    }

    private static SortedSet<Long> ids(List<SimServer> servers) {
        SortedSet<Long> ids = new TreeSet<>();
        servers.forEach(server -> ids.add((long) server.id()));
        return ids;
    }

    private void restart(SimServer server, Consumer<SimServer> end) {
        end.accept(server);
        world.run(RESTART_NANOS);
        server.start();
    }

    private long last(SimServer server) {
        return cluster.invariants(GROUP).lastIndex(server.replica(GROUP));
    }

    private void cutOff(SimServer server) {
        network.isolate(server.id());
    }

    /** Takes a snapshot and compacts the log. Returns whether that succeeded. */
    private boolean takeSnapshot(SimServer server) {
        boolean[] ended = new boolean[1];
        boolean[] succeeded = new boolean[1];
        requestSnapshot(server, node -> succeeded[0] = true, () -> ended[0] = true);
        run.await(server + " takes no snapshot", () -> ended[0]);
        world.run(SimWorld.millis(100));
        return succeeded[0];
    }

    /** @param ended called after success and after failure */
    private void requestSnapshot(SimServer server, Consumer<SimNode> succeeded, Runnable ended) {
        server.serve(
                node -> {
                    if (node.group(GROUP) == null) {
                        ended.run();
                        return;
                    }
                    node.group(GROUP).takeSnapshot(new Completion() {
                        @Override
                        public void succeeded(Object index) {
                            succeeded.accept(node);
                            ended.run();
                        }

                        @Override
                        public void failed(RaftException why) {
                            ended.run();
                        }
                    });
                },
                ended);
    }
}
