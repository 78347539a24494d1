package io.raftkv.transfer;

import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotSets;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;

/**
 * Reads each hash slot exactly once, while slots may move. The map only says where to ask. Each shard says which of the wanted slots it has
 * returned, and the others are wanted again in the next round.
 *
 * <p>Threads: one.
 */
public final class SlotWalk {
    /** No shard serves a slot while it is copied, which takes long for a large one. */
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final Duration PAUSE = Duration.ofMillis(50);

    /** Returns the present shard map. */
    @FunctionalInterface
    interface Maps {
        ShardMap get() throws IOException;
    }

    /** Reads one shard. */
    @FunctionalInterface
    public interface Reader {
        /** Returns those of the wanted slots that it has read. */
        BitSet read(Step step) throws IOException;
    }

    /**
     * What is wanted of a shard.
     *
     * @param done the number of slots that were read before
     */
    public record Step(int shard, BitSet slots, int done) {
        /** Returns the progress of the whole walk for that of this step. Both are from 0 to 1. */
        public double progress(double part) {
            return (done + part * slots.cardinality()) / KeySlot.SLOTS;
        }
    }

    private final BitSet missing = SlotSets.all();
    private final Reader reader;

    private SlotWalk(BitSet done, Reader reader) {
        this.missing.andNot(done);
        this.reader = reader;
    }

    /** Reads all slots except those that are done. */
    public static void run(ClusterServers cluster, BitSet done, Reader reader) throws IOException {
        run(() -> cluster.routing().map(), done, reader, PATIENCE);
    }

    static void run(Maps maps, BitSet done, Reader reader, Duration patience) throws IOException {
        SlotWalk walk = new SlotWalk(done, reader);
        Poll poll = new Poll(PAUSE, patience);
        while (!walk.missing.isEmpty()) {
            if (walk.round(maps.get())) {
                poll = new Poll(PAUSE, patience);
            } else if (!poll.next()) {
                throw new IOException("no shard has served the hash slots " + SlotSets.text(walk.missing) + " for "
                        + patience.toSeconds() + " s; see: raftkv ctl status");
            }
        }
    }

    /** Returns whether a slot was read. Targets come last, because a new one may not serve yet, and is not needed then. */
    private boolean round(ShardMap map) throws IOException {
        int before = missing.cardinality();
        for (int shard = 0; shard < map.shards(); shard++) {
            ask(shard, map.owners().slotsOf(shard));
        }
        for (Migration migration : map.layout().migrations()) {
            ask(migration.target(), migration.slotsLeft(map.owners()));
        }
        return missing.cardinality() < before;
    }

    private void ask(int shard, BitSet slots) throws IOException {
        slots.and(missing);
        if (!slots.isEmpty()) {
            missing.andNot(reader.read(new Step(shard, slots, KeySlot.SLOTS - missing.cardinality())));
        }
    }
}
