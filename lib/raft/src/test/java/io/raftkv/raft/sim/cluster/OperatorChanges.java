package io.raftkv.raft.sim.cluster;

import io.raftkv.raft.Completion;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Requests changes of members as an operator does. A server whose replica was removed drops its data and returns with
 * another replica.
 */
final class OperatorChanges implements MembershipChanges {
    private static final long RETRY_NANOS = SimWorld.millis(500);

    private final SimCluster cluster;
    private final SimWorld world;
    private long mapVersion;
    private int missing;

    OperatorChanges(SimCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world();
    }

    @Override
    public void changeSome() {
        long group = 1 + world.random.nextInt(cluster.settings().groups());
        changeSome(group, cluster.leaderOrAny(group));
    }

    /** Sends the request to {@code receiver}, which may not be the leader. */
    @Override
    public void changeSome(long group, SimServer receiver) {
        List<SimServer> servers = new ArrayList<>(cluster.servers());
        SortedSet<ReplicaId> voters = new TreeSet<>();
        int fewest = cluster.fewestVoters();
        int count = fewest + world.random.nextInt(Math.min(5, servers.size()) - fewest + 1);
        for (int i = 0; i < count; i++) {
            voters.add(servers.remove(world.random.nextInt(servers.size())).replica(group));
        }
        // Some requests arrive late.
        mapVersion++;
        change(
                group,
                receiver,
                voters,
                world.chance(0.1) ? Math.max(1, mapVersion - 2) : mapVersion,
                () -> {},
                () -> {});
    }

    private void change(
            long group, SimServer receiver, SortedSet<ReplicaId> voters, long version, Runnable done, Runnable failed) {
        world.trace(() -> receiver + " receives a request for the voters " + voters + " of group " + group);
        receiver.serve(
                node -> {
                    boolean[] ended = new boolean[1];
                    Runnable reported = () -> {
                        if (!ended[0]) {
                            ended[0] = true;
                            failed.run();
                        }
                    };
                    node.onDeath(reported);
                    node.group(group).changeMembers(voters, version, new Completion() {
                        @Override
                        public void succeeded(Object result) {
                            if (node.isAlive()) {
                                ended[0] = true;
                                cluster.counters().changesDone++;
                                world.trace(() -> "group " + group + " has the voters " + voters);
                                done.run();
                            }
                        }

                        @Override
                        public void failed(RaftException failure) {
                            world.trace(() -> "the change to " + voters + " failed: " + failure.getMessage());
                            reported.run();
                        }
                    });
                },
                failed);
    }

    @Override
    public void abort() {
        cluster.leaderOrAny()
                .serve(
                        node -> node.group(1).abortChange(new Completion() {
                            @Override
                            public void succeeded(Object result) {}

                            @Override
                            public void failed(RaftException failure) {
                                world.trace(() -> "the abort failed: " + failure.getMessage());
                            }
                        }),
                        () -> {});
    }

    /** Repeats requests until all servers are voters of all groups. */
    @Override
    public void settle() {
        for (long group : cluster.groups()) {
            missing++;
            bringIn(group);
        }
    }

    private void bringIn(long group) {
        SortedSet<ReplicaId> all = new TreeSet<>();
        cluster.servers().forEach(server -> all.add(server.replica(group)));
        change(
                group,
                cluster.leaderOrAny(group),
                all,
                ++mapVersion,
                () -> missing--,
                () -> world.after(RETRY_NANOS, () -> {
                    dropRetired(group);
                    bringIn(group);
                }));
    }

    /**
     * Drops a removed replica whose configuration contains no current member, as an operator does after the members have confirmed the
     * removal.
     */
    private void dropRetired(long group) {
        SimServer leader = cluster.leaderOrAny(group);
        if (!leader.isLeader(group)) {
            return;
        }
        GroupStatus status = leader.node().group(group).status();
        if (status.commitIndex() < status.lastIndex()) {
            return;
        }
        for (SimServer server : cluster.servers()) {
            ReplicaId replica = server.replica(group);
            if (server.isUp()
                    && !status.configuration().permits(replica)
                    && cluster.hasMissedRemovalNotice(group, replica, status.configuration())) {
                server.node().dropLater(group, replica);
            }
        }
    }

    @Override
    public boolean isSettled() {
        return missing == 0;
    }
}
