package io.raftkv.coordinator.sim;

import io.raftkv.raft.sim.world.SimWorld;

/** The network between one client and the nodes. What meets a cut link arrives when the link is back, as with TCP. */
final class Route {
    private final SimWorld world;
    private final long[] requestsCutUntil = new long[SimCoordinator.NODES + 1];
    private final long[] repliesCutUntil = new long[SimCoordinator.NODES + 1];
    /** Added to the way of each reply. */
    long replyDelayNanos;

    Route(SimWorld world) {
        this.world = world;
    }

    /** @param node 0 for all */
    void cut(int node, boolean requests, boolean replies, long nanos) {
        for (int each = 1; each <= SimCoordinator.NODES; each++) {
            if (node == 0 || node == each) {
                requestsCutUntil[each] = requests ? world.nowNanos() + nanos : 0;
                repliesCutUntil[each] = replies ? world.nowNanos() + nanos : 0;
            }
        }
    }

    long requestArrives(int node) {
        return Math.max(world.presentNanos(), requestsCutUntil[node]) + world.exponential(300_000);
    }

    long replyArrives(int node) {
        return Math.max(world.presentNanos(), repliesCutUntil[node]) + world.exponential(300_000) + replyDelayNanos;
    }
}
