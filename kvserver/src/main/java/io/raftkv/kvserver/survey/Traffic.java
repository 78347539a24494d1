package io.raftkv.kvserver.survey;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.shard.request.DatabaseKey;
import io.raftkv.protocol.KeySlot;
import java.util.BitSet;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The recent requests of cluster clients at this server, by hash slot and by key. They come from the samples of {@link CommandStatistics}.
 *
 * <p>Threads: the control thread.
 */
final class Traffic {
    /** The weight of the newest measurement in the average. */
    private static final float NEWEST = 0.25f;

    /** Lower rates, per second, count as none. */
    private static final float LEAST_RATE = 0.01f;

    private final CommandStatistics statistics;
    private final float[] rates = new float[KeySlot.SLOTS];
    private long[] before = new long[KeySlot.SLOTS];
    private Map<DatabaseKey, Double> keys = Map.of();

    Traffic(CommandStatistics statistics) {
        this.statistics = statistics;
    }

    /** @param seconds since the last call */
    void update(double seconds) {
        long[] now = statistics.commandsBySlot();
        for (int slot = 0; slot < KeySlot.SLOTS; slot++) {

            rates[slot] += NEWEST * ((float) ((now[slot] - before[slot]) / seconds) - rates[slot]);
            rates[slot] = rates[slot] < LEAST_RATE ? 0 : rates[slot];
        }
        before = now;
        keys = statistics.hotKeys();
    }

    /** Returns the requests per second for some slots. */
    SlotWeights of(BitSet slots) {
        SlotWeights weights = new SlotWeights();
        slots.stream().filter(slot -> rates[slot] > 0).forEach(slot -> weights.add(slot, rates[slot]));
        return weights;
    }

    /** Returns the most used key of some slots if it has more requests per second than {@code rate}, or null. */
    @Nullable
    Key keyAbove(double rate, BitSet slots) {
        return keys.entrySet().stream()
                .filter(key -> key.getValue() > rate
                        && key.getKey().database() == 0
                        && slots.get(key.getKey().key().hashSlot()))
                .max(Map.Entry.comparingByValue())
                .map(key -> key.getKey().key())
                .orElse(null);
    }
}
