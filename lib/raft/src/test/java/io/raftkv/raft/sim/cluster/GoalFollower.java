package io.raftkv.raft.sim.cluster;

import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.MembershipGoal;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.driver.Invitation;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * Lets the groups of a server follow their goals, as an embedding program does. It periodically starts the next step of
 * the groups that are led here, opens replicas that leaders have invited, and drops removed replicas. All its state is
 * lost with the process. Its decisions take effect after a delay, because a real program runs them on another thread.
 */
final class GoalFollower {
    private static final double ROUND_NANOS = 300e6;
    private static final double SOON_NANOS = 30e6;
    private static final double CALL_NANOS = 1e6;

    private final SimCluster cluster;
    private final SimWorld world;
    private final SimNode node;
    private final int server;
    /** The requested voters, by group, until the change ends. */
    private final Map<Long, SortedSet<ReplicaId>> requested = new TreeMap<>();
    /** The replicas that are about to be opened, by group. */
    private final Map<Long, ReplicaId> invited = new TreeMap<>();

    private final Queue<Runnable> calls = new ArrayDeque<>();

    GoalFollower(SimCluster cluster, SimNode node, int server) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.node = node;
        this.server = server;
    }

    void start() {
        node.later(world.exponential(ROUND_NANOS), () -> {
            cluster.groups().forEach(this::round);
            start();
        });
    }

    /** Called when the replica of this server has become leader. */
    void leads(long group) {
        roundSoon(group);
    }

    boolean hasRequestedChange(long group) {
        return requested.containsKey(group);
    }

    private void roundSoon(long group) {
        node.later(world.exponential(SOON_NANOS), () -> round(group));
    }

    private void round(long groupId) {
        RaftGroup group = node.group(groupId);
        if (group == null) {
            return;
        }
        if (cluster.goals().hasLeft(groupId, group.self())) {
            group.askWhetherRemoved(cluster.goals().members(groupId));
        } else if (group.isLeader()) {
            GroupStatus status = group.status();
            cluster.goals().report(groupId, status);
            MembershipGoal goal = cluster.goals().known(groupId, server);
            if (goal != null) {
                follow(group, status.configuration(), goal);
            }
        }
    }

    private void follow(RaftGroup group, Configuration current, MembershipGoal goal) {
        switch (goal.next(current, requested.get(group.id()))) {
            case CHANGE -> requestChange(group, goal.voters(current), goal.version());
            case ABORT ->
                call(() -> group.abortChange(new Completion() {
                    @Override
                    public void succeeded(Object nothing) {
                        roundSoon(group.id());
                    }

                    @Override
                    public void failed(RaftException failure) {
                        world.trace(() -> node + " cannot abort: " + failure.getMessage());
                    }
                }));
            case NOTHING, WAIT -> {}
        }
    }

    /** The calls of one thread reach the loop in their order. */
    private void call(Runnable call) {
        calls.add(call);
        node.later(world.exponential(CALL_NANOS), () -> calls.remove().run());
    }

    private void requestChange(RaftGroup group, SortedSet<ReplicaId> voters, long version) {
        world.trace(() ->
                node + " requests that group " + group.id() + " has the voters " + voters + " for version " + version);
        requested.put(group.id(), voters);
        call(() -> group.changeMembers(voters, version, new Completion() {
            @Override
            public void succeeded(Object nothing) {
                cluster.counters().changesDone++;
                ended("is done");
            }

            @Override
            public void failed(RaftException failure) {
                ended(failure.getMessage());
            }

            private void ended(String how) {
                world.trace(() -> node + " requested the voters " + voters + " for group " + group.id() + ": " + how);
                requested.remove(group.id(), voters);
                roundSoon(group.id());
            }
        }));
    }

    /**
     * Called when a leader expects a replica that is not open. Sometimes the invitation is processed late, and opening
     * the replica takes time too. The leader may repeat the invitation meanwhile.
     */
    void invited(long group, ReplicaId replica) {
        if (!replica.equals(invited.put(group, replica))) {
            later(() -> {
                invited.remove(group);
                later(() -> open(group, replica));
            });
        }
    }

    /** Runs a task after a few milliseconds, and sometimes after seconds, as if its thread was busy. */
    private void later(Runnable task) {
        double rare = world.chance(0.2) ? 3e9 : 300e6;
        node.later(world.exponential(world.chance(0.2) ? rare : 5e6), task);
    }

    private void open(long groupId, ReplicaId replica) {
        RaftGroup earlier = node.group(groupId);
        if (earlier != null && node.isDropping(groupId)) {
            return;
        }
        GroupStatus open = earlier == null ? null : earlier.status();
        switch (Invitation.judge(replica, open, node.droppedIncarnation(groupId))) {
            case OPEN -> node.openAdded(groupId, replica);
            case REPLACE -> node.dropLater(groupId, earlier.self());
            case IGNORE -> {}
        }
    }
}
