package io.raftkv.raft.sim.cluster;

import io.raftkv.raft.sim.Embedder;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Asks the {@link Embedder} of a run to change the members of its groups. */
final class EmbedderChanges implements MembershipChanges {
    private static final long RETRY_NANOS = SimWorld.millis(500);

    private final SimCluster cluster;
    private final SimWorld world;
    /** The members of each group when it had reached its last configuration. */
    private final Map<Long, Set<Long>> settled = new TreeMap<>();

    EmbedderChanges(SimCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world();
    }

    @Override
    public void changeSome() {
        long group = 1 + world.random.nextInt(cluster.settings().groups());
        changeSome(group, cluster.leaderOrAny(group));
    }

    @Override
    public void changeSome(long group, SimServer receiver) {
        call(group, receiver, Embedder.MemberControl::changeSome);
    }

    @Override
    public void abort() {
        long group = 1 + world.random.nextInt(cluster.settings().groups());
        call(group, cluster.leaderOrAny(group), Embedder.MemberControl::abortChange);
    }

    private void call(long group, SimServer receiver, Consumer<Embedder.MemberControl> request) {
        receiver.serve(node -> node.callEmbedder(group, request), () -> {});
    }

    @Override
    public void settle() {
        cluster.groups().forEach(this::settle);
    }

    private void settle(long group) {
        if (settled.containsKey(group)) {
            return;
        }
        SimServer leader = cluster.leaderOrAny(group);
        if (leader.isLeader(group)) {
            call(group, leader, control -> {
                if (leader.isLeader(group) && !settled.containsKey(group) && control.settle()) {
                    Set<Long> members = new TreeSet<>();
                    leader.node()
                            .group(group)
                            .status()
                            .configuration()
                            .members()
                            .forEach(member -> members.add(member.server()));
                    settled.put(group, members);
                }
            });
        }
        world.after(RETRY_NANOS, () -> settle(group));
    }

    @Override
    public boolean isSettled() {
        return settled.size() == cluster.settings().groups();
    }

    @Override
    public boolean isWanted(long group, SimServer server) {
        Set<Long> members = settled.get(group);
        return members == null || members.contains((long) server.id());
    }
}
