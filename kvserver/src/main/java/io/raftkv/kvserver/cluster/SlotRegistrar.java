package io.raftkv.kvserver.cluster;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.kvserver.shard.LeaderView;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Fence;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the address of this server into the slots of the shards that it leads, and retries until the coordinator accepts. The
 * fencing token, made of shard generation and term, keeps a former leader from overwriting its successor.
 *
 * <p>Threads: {@link #leaderChanged} any; {@link #registerAll} the control thread, as it blocks.
 */
final class SlotRegistrar {
    private static final Logger LOG = LoggerFactory.getLogger(SlotRegistrar.class);

    private final ShardTable table;
    private final BooleanSupplier isClosing;
    /** Shards that are not registered yet, with the term of this leader. */
    private final Map<Integer, Long> unregistered = new ConcurrentSkipListMap<>();

    /** The slots of the coordinator. */
    interface Slots {
        void set(int shard, String address, Fence fence);
    }

    /** @param isClosing whether the server stops, which fails the requests of its session */
    SlotRegistrar(ShardTable table, BooleanSupplier isClosing) {
        this.table = table;
        this.isClosing = isClosing;
    }

    /** Notes a leader change. Returns whether this server must register. */
    boolean leaderChanged(ShardGroup group) {
        LeaderView view = group.view();
        if (view.ready()) {
            unregistered.put(group.shard(), view.term());
        } else {
            unregistered.remove(group.shard());
        }
        return view.ready();
    }

    /** Registers again where a slot read from the coordinator names another server. Any client can write into slots. */
    void slotsRead() {
        String self = table.self().toString();
        for (ShardGroup group : table.groups()) {
            if (group.view().ready() && !self.equals(table.state().slot(group.shard()))) {
                leaderChanged(group);
            }
        }
    }

    /** Registers all noted shards. Returns false if some must be retried. */
    boolean registerAll(Slots slots) {
        for (Map.Entry<Integer, Long> entry : List.copyOf(unregistered.entrySet())) {
            ShardGroup group = table.group(entry.getKey());
            if (group != null && register(slots, group, entry.getValue())) {
                unregistered.remove(entry.getKey(), entry.getValue());
            }
        }
        return unregistered.isEmpty();
    }

    /** Registers one shard. Returns true if it is registered or has another leader. */
    private boolean register(Slots slots, ShardGroup group, long term) {
        LeaderView view = group.view();
        if (!view.ready() || view.term() != term) {
            return true;
        }
        try {
            slots.set(group.shard(), table.self().toString(), new Fence(group.generation(), term));
            return true;
        } catch (CoordinatorException e) {
            if (e.is(CoordinatorException.FENCED)) {
                LOG.info(
                        "shard {}: not registered, because a later leader has registered ({})",
                        group.shard(),
                        e.getMessage());
                return true;
            }
            if (!isClosing.getAsBoolean()) {
                LOG.warn(
                        "shard {}: could not register this server as leader ({}); retrying",
                        group.shard(),
                        e.getMessage());
            }
            return false;
        }
    }
}
