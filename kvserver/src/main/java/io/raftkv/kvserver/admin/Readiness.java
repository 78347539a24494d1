package io.raftkv.kvserver.admin;

import io.raftkv.admin.Health;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.GroupStatus;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the replicas of a server take part in their shards: they have a leader, and everything that was committed when they found
 * it. So the next server may be restarted when this one is ready. New replicas, which do not vote yet, are not checked.
 *
 * <p>Threads: one at a time.
 */
final class Readiness {
    private final ShardTable table;
    /** The log index that each replica must reach, by replica. Under load, no replica ever has the newest entry. */
    private final Map<ShardGroup, Long> goals = new HashMap<>();

    Readiness(ShardTable table) {
        this.table = table;
    }

    void check(Health health) {
        check(health, false);
    }

    /**
     * Checks only what is wrong with this server. A shard without a leader concerns all its servers alike, and counts only if no shard here has
     * one. So it does not take all servers out of a load balancer.
     */
    void checkOwn(Health health) {
        check(health, true);
    }

    private void check(Health health, boolean onlyOwn) {
        if (table.shards() == 0) {
            health.problem("shard map", "this server has not reached a coordinator since it was created");
            return;
        }
        goals.keySet().retainAll(table.groups());
        SortedMap<Integer, String> problems = new TreeMap<>(table.waiting());
        int ready = 0;
        for (ShardGroup group : table.groups()) {
            String problem = problem(group);
            if (problem == null) {
                ready++;
            } else {
                problems.put(group.shard(), problem);
            }
        }
        if (onlyOwn && ready > 0) {
            problems.keySet().removeIf(shard -> !hasLeader(shard));
        }
        problems.forEach((shard, reason) -> health.problem("shard " + shard, reason));
        health.ok(ready + " shards");
    }

    /** A replica that has failed knows no leader. Then the one that the coordinator names counts, while it is up. */
    private boolean hasLeader(int shard) {
        ShardGroup group = table.group(shard);
        if (group == null || group.group().status().failure() == null) {
            return group != null && group.view().leader() != null;
        }
        String registered = table.state().slot(shard);
        return registered != null
                && !registered.equals(table.self().toString())
                && table.isAlive(HostPort.parse(registered));
    }

    private @Nullable String problem(ShardGroup group) {
        GroupStatus status = group.group().status();
        if (status.failure() != null) {
            return (group.isClosedForMemory() ? "closed: " : "failed: ") + status.failure();
        } else if (group.difference() != null) {
            return "failed: " + group.difference();
        } else if (!status.configuration().isVoter(status.self())) {
            return null;
        } else if (group.view().leader() == null) {
            goals.remove(group);
            return "no leader";
        } else if (status.isRecovering()) {
            return "recovers lost data from the other servers";
        }
        long missing = goals.computeIfAbsent(group, found -> status.knownCommitIndex()) - status.lastApplied();
        return missing > 0 ? "is " + missing + " entries behind" : null;
    }
}
