package io.raftkv.coordinator.state;

import io.raftkv.protocol.Migration;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotLayout;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Computes the next shard map for splits and merges.
 *
 * <p>Threads: any; no state.
 */
final class LayoutChanges {
    private LayoutChanges() {}

    /** Returns the next version of the map, or the same map if the command has no effect. */
    static ShardMap apply(ShardMap map, Command.LayoutChange command) {
        if (command instanceof Command.SplitShard split) {
            return split(map, split.shard(), split.firstSlot());
        } else if (command instanceof Command.MergeShard merge) {
            return merge(map, merge.shard(), merge.into());
        } else if (command instanceof Command.EndMigration end) {
            return end(map, end);
        }
        return cancel(map, ((Command.CancelMigration) command).shard());
    }

    private static ShardMap split(ShardMap map, int shard, int firstSlot) {
        int gid = groupOf(map, shard);
        refuse(map.layout().obstacleToSplit(shard, firstSlot));
        List<Integer> unused = map.layout().unused();
        int target = unused.stream()
                .min(Comparator.comparing(other -> map.gids().get(other) != gid))
                .orElse(map.shards());
        if (target >= Limits.MAX_SHARDS) {
            throw Refusal.refused("there can be " + Limits.MAX_SHARDS + " shards");
        }
        return begin(map, new Migration(map.version() + 1, shard, target, firstSlot, false, false), gid);
    }

    private static ShardMap merge(ShardMap map, int shard, int into) {
        groupOf(map, shard);
        int gid = groupOf(map, into);
        refuse(map.layout().obstacleToMerge(shard, into));
        return begin(map, new Migration(map.version() + 1, shard, into, 0, true, false), gid);
    }

    private static ShardMap begin(ShardMap map, Migration migration, int gid) {
        List<Integer> gids = new ArrayList<>(map.gids());
        if (migration.target() == gids.size()) {
            gids.add(gid);
        }
        gids.set(migration.source(), gid);
        gids.set(migration.target(), gid);
        List<Migration> migrations = new ArrayList<>(map.layout().migrations());
        migrations.add(migration);
        List<Integer> unused = map.layout().unused().stream()
                .filter(shard -> shard != migration.target())
                .toList();
        return new ShardMap(migration.id(), gids, map.groups(), new SlotLayout(map.owners(), migrations, unused));
    }

    private static ShardMap cancel(ShardMap map, int shard) {
        groupOf(map, shard);
        Migration running = map.layout().migrationOf(shard);
        if (running == null) {
            throw Refusal.error("shard " + shard + " takes part in no split or merge");
        }
        List<Migration> migrations = without(map, running);
        migrations.add(new Migration(
                running.id(), running.source(), running.target(), running.firstSlot(), running.isMerge(), true));
        return next(map, new SlotLayout(map.owners(), migrations, map.layout().unused()));
    }

    private static ShardMap end(ShardMap map, Command.EndMigration command) {
        Migration ended = map.layout().migrations().stream()
                .filter(migration -> migration.id() == command.id())
                .findFirst()
                .orElse(null);
        if (ended == null) {
            return map;
        }
        SlotOwners owners = map.owners();
        for (int i = 0; i < command.bounds().size(); i += 2) {
            owners = owners.with(
                    new SlotRange(command.bounds().get(i), command.bounds().get(i + 1), ended.target(), ended.id()));
        }
        SortedSet<Integer> unused = new TreeSet<>(map.layout().unused());
        if (command.isUnused() && owners.runsOf(ended.source()).isEmpty()) {
            unused.add(ended.source());
        }
        if (owners.runsOf(ended.target()).isEmpty()) {
            unused.add(ended.target());
        }
        return next(map, new SlotLayout(owners, without(map, ended), List.copyOf(unused)));
    }

    private static List<Migration> without(ShardMap map, Migration migration) {
        List<Migration> others = new ArrayList<>(map.layout().migrations());
        others.remove(migration);
        return others;
    }

    private static ShardMap next(ShardMap map, SlotLayout layout) {
        return new ShardMap(map.version() + 1, map.gids(), map.groups(), layout);
    }

    private static int groupOf(ShardMap map, int shard) {
        if (shard < 0 || shard >= map.shards()) {
            throw Refusal.error("shard must be 0.." + (map.shards() - 1));
        } else if (map.gids().get(shard) == 0) {
            throw Refusal.refused("shard " + shard + " belongs to no group; join one");
        }
        return map.gids().get(shard);
    }

    private static void refuse(String obstacle) {
        if (!obstacle.isEmpty()) {
            throw Refusal.refused(obstacle);
        }
    }
}
