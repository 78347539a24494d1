package io.raftkv.cli.ctl;

import io.raftkv.config.NodeAddress;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ReplicaStatus;
import io.raftkv.protocol.CoordinatorNodes;
import io.raftkv.protocol.Feature;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether all shards keep a majority if a server stops, or the coordinator if one of its nodes stops.
 *
 * <p>Threads: one.
 */
final class StopCheck {
    private static final Set<String> NON_VOTERS = Set.of("learner", "waiting", "removed");

    private final CtlSession session;
    private final ClusterWaiter waiting;

    /** @param waiting waits for replicas that are behind */
    StopCheck(CtlSession session, ClusterWaiter waiting) {
        this.session = session;
        this.waiting = waiting;
    }

    /**
     * Returns what would remain without a process.
     *
     * @throws ClusterWaiter.NotReady if a majority would be lost
     */
    String check(String address) {
        NodeAddress node = nodeWith(address);
        if (node != null) {
            return server(node.toString()) + "; "
                    + coordinator(node.coordinator().toString());
        }
        return isCoordinator(address) ? coordinator(address) : server(address);
    }

    /** Returns the process of {@code raftkv node} whose server or coordinator node has an address, or null. Both stop together. */
    private @Nullable NodeAddress nodeWith(String address) {
        if (!Feature.NODES.isIn(session.coordinator().level())) {
            return null;
        }
        return session.coordinator().clusterNodes().stream()
                .map(node -> NodeAddress.parse(node.address()))
                .filter(node ->
                        List.of(node.toString(), node.coordinator().toString()).contains(address))
                .findFirst()
                .orElse(null);
    }

    private String server(String server) {
        if (!session.coordinator().servers().containsKey(server)) {
            throw new IllegalArgumentException("there is no server or coordinator at " + server);
        }
        CatchUpCheck caughtUp = new CatchUpCheck();
        ClusterView view = waiting.forShards((seen, shard) -> objection(seen, shard, caughtUp, server));
        long held = view.shards().stream()
                .filter(shard ->
                        shard.status() != null && shard.status().members().containsKey(server))
                .count();
        return held == 0
                ? server + " holds no shard"
                : "all " + held + " shards of " + server + " keep a majority without it";
    }

    /** Returns a description of the majority that the shard would lose without the server, or an empty text. */
    static String objection(ClusterView view, ClusterView.Shard shard, CatchUpCheck caughtUp, String server) {
        ReplicaStatus leader = shard.status();
        if (leader == null) {
            return shard.servers().contains(server) ? view.state(shard) : "";
        }
        Set<String> late = caughtUp.late(view, shard).keySet();
        for (boolean old : new boolean[] {true, false}) {
            List<String> voters = leader.voters(old);
            long left = voters.stream()
                    .filter(voter -> !late.contains(voter) && !voter.equals(server))
                    .count();
            if (voters.contains(server) && 2 * left <= voters.size()) {
                return left + " of " + voters.size() + " replicas would be left"
                        + (late.isEmpty() ? "" : ", as " + caughtUp.missing(view, shard));
            }
        }
        return "";
    }

    private boolean isCoordinator(String address) {
        return session.coordinator().nodes().nodes().stream()
                .anyMatch(node -> node.address().equals(address));
    }

    private String coordinator(String address) {
        long goal = session.coordinator().nodes().commit();
        return waiting.until(() -> {
            List<CoordinatorNodes.Row> members = session.coordinator().nodes().nodes().stream()
                    .filter(row -> !NON_VOTERS.contains(row.state()))
                    .toList();
            long left = members.stream()
                    .filter(row -> row.isVoter() && !row.address().equals(address))
                    .filter(row -> row.match() != null && row.match() >= goal)
                    .count();
            String count = left + " of " + members.size() + " coordinator nodes would be left";
            return 2 * left > members.size() ? ClusterWaiter.Attempt.ready(count) : ClusterWaiter.Attempt.notYet(count);
        });
    }
}
