package io.raftkv.kvclient;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leaders and servers of all shards, as one node reported them.
 *
 * <p>Threads: immutable.
 *
 * @param shards by shard number
 * @param owners the shard of each hash slot
 * @param isStale whether newer changes may be missing
 * @param level the highest feature level that was reported; 0 below {@link Feature#SPLITS}
 */
record ClusterMap(List<Shard> shards, SlotOwners owners, boolean isStale, int level) {
    /** The map before the first report. */
    static final ClusterMap EMPTY = new ClusterMap(List.of(), SlotOwners.founding(1), true, 0);

    private static final Logger log = LoggerFactory.getLogger(ClusterMap.class);

    ClusterMap {
        shards = List.copyOf(shards);
    }

    /**
     * A shard.
     *
     * @param leader null if unknown
     * @param members the servers that hold the shard, or are to hold it. After an election, these servers can name the leader first.
     * @param wasLed whether a leader ever registered. Without one the shard has no keys.
     */
    record Shard(@Nullable HostPort leader, List<HostPort> members, boolean wasLed) {
        Shard {
            members = List.copyOf(members);
        }
    }

    static ClusterMap of(ShardRouting routing) {
        List<Shard> shards = new ArrayList<>();
        for (int shard = 0; shard < routing.map().shards(); shard++) {
            List<HostPort> members = new ArrayList<>();
            for (String server : routing.map().serversOf(shard)) {
                HostPort address = address(shard, server);
                if (address != null) {
                    members.add(address);
                }
            }
            String slot = shard < routing.slots().size() ? routing.slots().get(shard) : null;
            shards.add(new Shard(slot == null ? null : address(shard, slot), members, slot != null));
        }
        return new ClusterMap(shards, routing.map().owners(), routing.isStale(), routing.level());
    }

    // Anyone may write any text into a slot. A wrong text must not make the other shards unreachable.
    private static @Nullable HostPort address(int shard, String text) {
        try {
            return HostPort.parse(text);
        } catch (IllegalArgumentException e) {
            log.warn("ignored the address '{}' of shard {}: {}", text, shard, e.getMessage());
            return null;
        }
    }

    /** Returns this map with the shards and the moved slots of another one that this one lacks. */
    ClusterMap including(ClusterMap other) {
        if (other.shards.isEmpty() || other.owners.founders() != owners.founders()) {
            return this;
        }
        List<Shard> all = new ArrayList<>(shards);
        all.addAll(other.shards.subList(Math.min(shards.size(), other.shards.size()), other.shards.size()));
        return new ClusterMap(all, owners.merge(other.owners), isStale, Math.max(level, other.level));
    }

    /** Returns a copy with slots that have moved. If their shard is new, its servers are at first those of the shard that had them. */
    ClusterMap with(SlotRange moved) {
        SlotOwners next = owners.with(moved);
        List<Shard> all = new ArrayList<>(shards);
        Shard source = shards.get(owners.shardOf(moved.first()));
        while (all.size() <= moved.shard()) {
            all.add(source);
        }
        return new ClusterMap(all, next, isStale, level);
    }

    /** Returns all servers, without duplicates. */
    Set<HostPort> servers() {
        Set<HostPort> servers = new LinkedHashSet<>();
        for (Shard shard : shards) {
            if (shard.leader() != null) {
                servers.add(shard.leader());
            }
            servers.addAll(shard.members());
        }
        return servers;
    }

    /** Returns this map with the leaders of an earlier one, except those that are {@code gone}. */
    ClusterMap completing(ClusterMap before, Predicate<HostPort> gone) {
        List<Shard> merged = new ArrayList<>();
        for (int i = 0; i < shards.size(); i++) {
            HostPort known = i < before.shards.size() ? before.shards.get(i).leader() : null;
            boolean keep = known != null && !gone.test(known);
            merged.add(keep ? new Shard(known, shards.get(i).members(), true) : shards.get(i));
        }
        return new ClusterMap(merged, owners, isStale, level);
    }

    /** Returns a copy with another leader of one shard. */
    ClusterMap withLeader(int shard, HostPort leader) {
        if (leader.equals(shards.get(shard).leader())) {
            return this;
        }
        List<Shard> changed = new ArrayList<>(shards);
        changed.set(shard, new Shard(leader, shards.get(shard).members(), true));
        return new ClusterMap(changed, owners, isStale, level);
    }
}
