package io.raftkv.raft.sim.cluster;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.MembershipGoal;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Moves groups as their embedders do. Each group has a goal that changes at any moment. Each server learns of a goal
 * after a random delay, or never. The leader follows the goal that it knows ({@link GoalFollower}). This class also
 * stores the reports of the leaders about their groups, as a coordinator does.
 */
public final class GroupGoals implements MembershipChanges {
    private static final int USUAL_VOTERS = 3;

    /** A committed configuration that a leader has reported. */
    private record Placement(long index, Configuration configuration) {}

    /** The goals and the reported placement of a group. */
    private static final class Plan {
        private MembershipGoal newest;
        private SortedSet<Long> before;
        /** The newest goal that each server knows. */
        private final Map<Long, MembershipGoal> known = new TreeMap<>();

        private Placement placement;

        Plan(MembershipGoal first) {
            newest = first;
            before = first.servers();
        }
    }

    private final SimCluster cluster;
    private final SimWorld world;
    private final Map<Long, Plan> plans = new TreeMap<>();
    private boolean faultsHaveEnded;

    GroupGoals(SimCluster cluster, Configuration genesis) {
        this.cluster = cluster;
        this.world = cluster.world();
        SortedSet<Long> servers = new TreeSet<>();
        genesis.voters().forEach(voter -> servers.add(voter.server()));
        for (long group : cluster.groups()) {
            plans.put(group, new Plan(new MembershipGoal(servers, 1)));
        }
    }

    @Override
    public void changeSome() {
        long group = 1 + world.random.nextInt(cluster.settings().groups());
        changeSome(group, cluster.leaderOrAny(group));
    }

    @Override
    public void changeSome(long group, SimServer leader) {
        Plan plan = plans.get(group);
        int kind = world.random.nextInt(10);
        if (kind < 5) {
            change(group, some(USUAL_VOTERS, plan.newest.servers()), leader);
        } else if (kind < 7) {
            change(group, plan.before, leader);
        } else {
            int count = world.chance(0.5)
                    ? USUAL_VOTERS
                    : cluster.fewestVoters() + world.random.nextInt(6 - cluster.fewestVoters());
            change(group, some(count, new TreeSet<>()), leader);
        }
    }

    /** Changes a goal, possibly during a move: back to the previous servers, or to other ones. */
    @Override
    public void abort() {
        changeSome();
    }

    /** Sets a new goal for the group. All servers learn of it immediately. */
    public void move(long group, SortedSet<Long> servers) {
        Plan plan = plans.get(group);
        plan.before = plan.newest.servers();
        plan.newest = new MembershipGoal(servers, plan.newest.version() + 1);
        cluster.servers().forEach(server -> plan.known.put((long) server.id(), plan.newest));
    }

    private SortedSet<Long> some(int count, SortedSet<Long> not) {
        List<Long> servers = new ArrayList<>();
        cluster.servers().forEach(server -> servers.add((long) server.id()));
        servers.removeAll(not);
        SortedSet<Long> chosen = new TreeSet<>();
        while (chosen.size() < count && !servers.isEmpty()) {
            chosen.add(servers.remove(world.random.nextInt(servers.size())));
        }
        return chosen;
    }

    private void change(long group, SortedSet<Long> servers, SimServer leader) {
        if (servers.size() < cluster.fewestVoters()) {
            return;
        }
        Plan plan = plans.get(group);
        plan.before = plan.newest.servers();
        MembershipGoal goal = new MembershipGoal(servers, plan.newest.version() + 1);
        plan.newest = goal;
        cluster.counters().goals++;
        world.trace(() -> "group " + group + " should become " + goal);
        for (SimServer server : cluster.servers()) {
            int luck = world.random.nextInt(10);
            if (server == leader && world.chance(0.6)) {
                learnAfter(20e6, server, group, goal);
            } else if (luck < 6) {
                learnAfter(200e6, server, group, goal);
            } else if (luck < 8) {
                learnAfter(4e9, server, group, goal);
            } // else never
        }
    }

    private void learnAfter(double meanNanos, SimServer server, long group, MembershipGoal goal) {
        world.after(world.exponential(meanNanos), () -> plans.get(group)
                .known
                .merge((long) server.id(), goal, (old, now) -> now.version() > old.version() ? now : old));
    }

    /** Returns the newest goal that a server knows, or null if it knows none. */
    MembershipGoal known(long group, int server) {
        return plans.get(group).known.get((long) server);
    }

    /** Stores the report of a leader about its group, unless a change is in progress. */
    void report(long group, GroupStatus status) {
        Placement reported = plans.get(group).placement;
        boolean isCertain = status.configurationIndex() > 0
                && status.configurationIndex() <= status.commitIndex()
                && !status.configuration().isJoint();
        if (isCertain && (reported == null || reported.index() < status.configurationIndex())) {
            plans.get(group).placement = new Placement(status.configurationIndex(), status.configuration());
        }
    }

    /** Returns the members of the group that its leaders have reported. */
    SortedSet<ReplicaId> members(long group) {
        return plans.get(group).placement.configuration().voters();
    }

    /**
     * Returns whether the replica was removed, as a coordinator does. The replica may know no other server that could
     * report its removal.
     */
    boolean hasLeft(long group, ReplicaId replica) {
        Placement reported = plans.get(group).placement;
        if (reported == null || !reported.configuration().hasRetired(replica)) {
            return false;
        }
        return faultsHaveEnded
                ? cluster.hasMissedRemovalNotice(group, replica, reported.configuration())
                : world.chance(0.1);
    }

    @Override
    public void settle() {
        faultsHaveEnded = true;
        plans.forEach((group, plan) -> {
            for (SimServer server : cluster.servers()) {
                learnAfter(500e6, server, group, plan.newest);
            }
        });
    }

    /** Returns whether each group is exactly on the servers of its newest goal, and no other server has a replica. */
    @Override
    public boolean isSettled() {
        return plans.keySet().stream().allMatch(this::isSettled);
    }

    private boolean isSettled(long group) {
        MembershipGoal newest = plans.get(group).newest;
        if (cluster.servers().stream().anyMatch(server -> mayMoveAgain(group, server))) {
            return false;
        }
        SimServer leader = cluster.leaderOrAny(group);
        if (!leader.isLeader(group)) {
            return false;
        }
        GroupStatus status = leader.node().group(group).status();
        Configuration current = status.configuration();
        if (!newest.isReached(current) || status.configurationIndex() > status.commitIndex()) {
            return false;
        }
        for (SimServer server : cluster.servers()) {
            RaftGroup open = server.isUp() ? server.node().group(group) : null;
            boolean isRight = open == null
                    ? server.isUp() && !isWanted(group, server)
                    : current.voters().contains(open.self()) || isLeftover(current, open.self());
            if (!isRight) {
                return false;
            }
        }
        return true;
    }

    /** An older goal, or a request for one, can move a group that is on the right servers only by chance. */
    private boolean mayMoveAgain(long group, SimServer server) {
        return !plans.get(group).newest.equals(known(group, server.id()))
                || server.isUp() && server.node().hasRequestedChange(group);
    }

    /**
     * Returns whether the replica was invited by an entry that was truncated later. It never was a member and may still
     * become one, so it waits.
     */
    private static boolean isLeftover(Configuration current, ReplicaId replica) {
        return !current.members().contains(replica) && current.permits(replica);
    }

    @Override
    public boolean isWanted(long group, SimServer server) {
        return plans.get(group).newest.servers().contains((long) server.id());
    }

    /** Returns the goals and states of all groups, for failure messages. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        plans.forEach((group, plan) -> {
            text.append("group ").append(group).append(" should be ").append(plan.newest);
            text.append(", was reported as ").append(plan.placement).append('\n');
            for (SimServer server : cluster.servers()) {
                RaftGroup open = server.isUp() ? server.node().group(group) : null;
                text.append("  ").append(server).append(open == null ? " has none" : " has " + open.status());
                text.append('\n');
            }
        });
        return text.toString();
    }
}
