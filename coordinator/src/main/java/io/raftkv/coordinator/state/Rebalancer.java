package io.raftkv.coordinator.state;

import io.raftkv.protocol.ShardMap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Distributes shards over groups, so that the sizes of two groups differ by at most one. Moves as few shards as possible.
 *
 * <ol>
 *   <li>Each shard without a group, in ascending order, goes to the smallest group. Of several, the lowest group number wins.
 *   <li>While the largest group has at least two shards more than the smallest group, its highest shard moves there. Of several largest
 *       groups, the highest number wins; of several smallest groups, the lowest.
 * </ol>
 *
 * <p>These tie-breaks are part of the protocol. All replicas need the same result, and operators rely on it.
 *
 * <p>Threads: one at a time.
 */
final class Rebalancer {
    private final List<Integer> gids;
    private final TreeMap<Integer, NavigableSet<Integer>> shardsOf = new TreeMap<>();

    private Rebalancer(List<Integer> before, SortedSet<Integer> groups) {
        gids = new ArrayList<>(before);
        groups.forEach(gid -> shardsOf.put(gid, new TreeSet<>()));
    }

    /** Like the next method. Unused shards do not count, and the target of a migration stays with its source. */
    static List<Integer> spread(ShardMap map, SortedSet<Integer> groups) {
        SortedSet<Integer> uncounted = new TreeSet<>(map.layout().unused());
        map.layout().migrations().forEach(migration -> uncounted.add(migration.target()));
        List<Integer> counted = IntStream.range(0, map.shards())
                .filter(shard -> !uncounted.contains(shard))
                .boxed()
                .toList();
        List<Integer> spread = spread(counted.stream().map(map.gids()::get).toList(), groups);
        List<Integer> gids = new ArrayList<>(map.gids());
        gids.replaceAll(gid -> groups.contains(gid) ? gid : spread.get(0));
        for (int i = 0; i < counted.size(); i++) {
            gids.set(counted.get(i), spread.get(i));
        }
        map.layout().migrations().forEach(migration -> gids.set(migration.target(), gids.get(migration.source())));
        return gids;
    }

    /** Returns the new group of each shard, or 0 for all shards if {@code groups} is empty. */
    static List<Integer> spread(List<Integer> before, SortedSet<Integer> groups) {
        if (groups.isEmpty()) {
            return Collections.nCopies(before.size(), 0);
        }
        Rebalancer rebalancer = new Rebalancer(before, groups);
        rebalancer.assignOrphans();
        rebalancer.balance();
        return rebalancer.gids;
    }

    private void assignOrphans() {
        List<Integer> orphans = new ArrayList<>();
        for (int shard = 0; shard < gids.size(); shard++) {
            NavigableSet<Integer> owned = shardsOf.get(gids.get(shard));
            if (owned == null) {
                orphans.add(shard);
            } else {
                owned.add(shard);
            }
        }
        orphans.forEach(shard -> assign(shard, smallest()));
    }

    private void balance() {
        for (int from = largest(), to = smallest(); size(from) - size(to) > 1; from = largest(), to = smallest()) {
            assign(shards(from).pollLast(), to);
        }
    }

    private void assign(int shard, int gid) {
        shards(gid).add(shard);
        gids.set(shard, gid);
    }

    private int smallest() {
        int best = shardsOf.firstKey();
        for (int gid : shardsOf.keySet()) {
            if (size(gid) < size(best)) {
                best = gid;
            }
        }
        return best;
    }

    private int largest() {
        int best = shardsOf.firstKey();
        for (int gid : shardsOf.keySet()) {
            if (size(gid) >= size(best)) {
                best = gid;
            }
        }
        return best;
    }

    private int size(int gid) {
        return shards(gid).size();
    }

    private NavigableSet<Integer> shards(int gid) {
        NavigableSet<Integer> shards = shardsOf.get(gid);
        if (shards == null) {
            throw new IllegalStateException("group " + gid + " of " + shardsOf.keySet());
        }
        return shards;
    }
}
