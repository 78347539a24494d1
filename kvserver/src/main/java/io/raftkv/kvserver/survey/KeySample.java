package io.raftkv.kvserver.survey;

import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.migration.Migrator;
import io.raftkv.protocol.ShardLoad;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how the bytes of a shard are spread over its hash slots, from keys at evenly spaced ranks. If these do not explain the size of the
 * shard, or a few of them alone do, the values are very unequal, and a denser sample follows. The data may change between two steps.
 *
 * <p>Threads: the loop of the shard.
 */
final class KeySample {
    private static final int FIRST_KEYS = 256;
    private static final int MOST_KEYS = 65_536;

    /** Few, because on disk each key may need a page. */
    private static final int KEYS_PER_STEP = 16;

    /** The halves of less data say nothing about the keys to come. */
    private static final long LEAST_BYTES = 64 << 10;

    /** @param staying the slots that are too large for a split */
    record Result(ShardLoad.Cut cut, BitSet staying) {
        static final Result UNKNOWN = new Result(ShardLoad.Cut.UNKNOWN, new BitSet());
    }

    /** @param keys all of the slot */
    private record Slot(long keys, int sampled, long sampledBytes) {
        Slot plus(Slot next) {
            return new Slot(next.keys, sampled + next.sampled, sampledBytes + next.sampledBytes);
        }
    }

    private final Migrator.Sizes limits;
    private final Map<Integer, Slot> slots = new HashMap<>();
    private long plainBytes;
    private long largestBytes;
    private int wanted = FIRST_KEYS;
    private int taken;

    KeySample(Migrator.Sizes limits) {
        this.limits = limits;
    }

    /** Looks at a few more keys. Returns null if further steps are necessary. */
    @Nullable
    Result step(Engine engine) {
        long keys = IntStream.rangeClosed(0, PlainDatabases.COUNT)
                .mapToLong(engine::size)
                .sum();
        long count = Math.min(wanted, keys);
        for (int i = 0; i < KEYS_PER_STEP && taken < count; i++) {
            take(engine, (2L * taken++ + 1) * keys / (2 * count));
        }
        if (taken < count) {
            return null;
        }
        double scale = (double) keys / Math.max(1, taken);
        double estimate = scale
                * (plainBytes
                        + slots.values().stream().mapToLong(Slot::sampledBytes).sum());
        boolean explains = estimate > engine.bytes() * 0.75
                && estimate < engine.bytes() * 1.25
                && scale * largestBytes < estimate / 16;
        if (explains || count == keys || wanted == MOST_KEYS) {
            return result(scale, engine.bytes());
        }
        wanted *= 4;
        taken = 0;
        plainBytes = 0;
        largestBytes = 0;
        slots.clear();
        return null;
    }

    /** @param rank among the keys of all databases of clients */
    private void take(Engine engine, long rank) {
        int database = 0;
        long rest = rank;
        while (rest >= engine.size(database)) {
            rest -= engine.size(database++);
        }
        View view = engine.readAll(database, Long.MIN_VALUE); // Expired keys take space too.
        Key key = view.keyAt(rest);
        if (key == null) {
            return;
        }
        long bytes = view.bytes(key);
        largestBytes = Math.max(largestBytes, bytes);
        if (database > 0) {
            plainBytes += bytes;
        } else {
            int slot = key.hashSlot();
            long neighbours = view.count(Position.firstOf(slot), Position.firstOf(slot + 1));
            slots.merge(slot, new Slot(neighbours, 1, bytes), Slot::plus);
        }
    }

    private Result result(double scale, long bytes) {
        if (bytes < LEAST_BYTES) {
            return Result.UNKNOWN;
        }
        SlotWeights weights = new SlotWeights();
        BitSet staying = new BitSet();
        slots.forEach((number, slot) -> {
            weights.add(number, scale * slot.sampledBytes());
            staying.set(
                    number,
                    slot.keys() > limits.slotKeys()
                            || slot.sampledBytes() / slot.sampled() * slot.keys() > limits.slotBytes());
        });
        String rest = 2 * scale * plainBytes > bytes - weights.sum() ? ShardSurvey.PLAIN : "a few large keys";
        return new Result(weights.cut((double) bytes, rest, staying), staying);
    }
}
