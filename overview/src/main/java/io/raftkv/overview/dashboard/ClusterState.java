package io.raftkv.overview.dashboard;

import io.raftkv.overview.ClusterView;
import io.raftkv.protocol.ClusterInfo;
import org.jspecify.annotations.Nullable;

/**
 * The state of the cluster at one time.
 *
 * @param node the coordinator node that has served this dashboard
 * @param coordinator null if the node has not replied
 * @param view null until the node knows the shard map
 */
record ClusterState(
        String node,
        @Nullable ClusterInfo coordinator,
        @Nullable ClusterView view) {}
