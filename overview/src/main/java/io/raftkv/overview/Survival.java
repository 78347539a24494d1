package io.raftkv.overview;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The further failures after which all shards would still have a majority. Only replicas that follow their leader now count.
 *
 * <p>Threads: immutable.
 *
 * @param servers how many servers may fail, whichever they are; -1 if a shard has no leader already
 * @param vitalServers those whose failure alone would stop a shard
 * @param vitalZones those whose failure would stop a shard
 * @param zones those of all servers that count
 */
public record Survival(
        int servers, SortedSet<String> vitalServers, SortedSet<String> vitalZones, SortedSet<String> zones) {
    private static final int MAX_NAMED = 4;

    public static Survival of(ClusterView view) {
        int least = Integer.MAX_VALUE;
        NavigableSet<String> vitalServers = new TreeSet<>();
        NavigableSet<String> vitalZones = new TreeSet<>();
        NavigableSet<String> zones = new TreeSet<>();
        for (ClusterView.Shard shard : view.shards()) {
            ReplicaStatus leader = shard.status();
            if (leader == null) {
                least = -1;
                continue;
            }
            Map<String, ReplicaStatus> replicas = view.replicas(shard);
            // During a move, the old and the new voters each need a majority.
            for (List<String> voters : List.of(leader.voters(true), leader.voters(false))) {
                List<String> up = voters.stream()
                        .filter(voter -> takesPart(replicas.get(voter)))
                        .toList();
                int spare = Math.max(0, up.size() - (voters.size() / 2 + 1));
                least = Math.min(least, spare);
                if (spare == 0) {
                    vitalServers.addAll(up);
                }
                List<String> upZones = up.stream()
                        .map(view::zoneOf)
                        .filter(zone -> !zone.isEmpty())
                        .toList();
                zones.addAll(upZones);
                upZones.stream()
                        .filter(zone -> Collections.frequency(upZones, zone) > spare)
                        .forEach(vitalZones::add);
            }
        }
        return new Survival(least == Integer.MAX_VALUE ? -1 : least, vitalServers, vitalZones, zones);
    }

    private static boolean takesPart(@Nullable ReplicaStatus replica) {
        return replica != null && replica.takesPart();
    }

    /** Returns whether one failure of a server or zone would stop a shard. */
    public Severity severity() {
        return servers < 0 ? Severity.TROUBLE : servers == 0 || !vitalZones.isEmpty() ? Severity.WARNING : Severity.OK;
    }

    /** Returns a sentence without its subject, the cluster. */
    public String text() {
        if (servers < 0) {
            return "survives no further failure: not all shards have a leader";
        } else if (servers == 0) {
            return "does not survive the loss of " + (vitalServers.isEmpty() ? "a server" : anyOf(vitalServers))
                    + (vitalZones.isEmpty() ? "" : ", nor of zone " + anyOf(vitalZones));
        }
        String ofServers = "survives the loss of any " + (servers == 1 ? "one server" : servers + " servers");
        if (!vitalZones.isEmpty()) {
            return ofServers + ", but not of zone " + anyOf(vitalZones);
        }
        return ofServers + (zones.isEmpty() ? "" : ", or of zone " + anyOf(zones));
    }

    private static String anyOf(SortedSet<String> names) {
        List<String> named = new ArrayList<>(names.stream().limit(MAX_NAMED).toList());
        String last = names.size() > MAX_NAMED
                ? "one of " + (names.size() - MAX_NAMED) + " others"
                : named.remove(named.size() - 1);
        return named.isEmpty() ? last : String.join(", ", named) + " or " + last;
    }
}
