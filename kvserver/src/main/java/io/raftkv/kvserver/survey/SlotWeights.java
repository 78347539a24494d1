package io.raftkv.kvserver.survey;

import io.raftkv.protocol.ShardLoad;
import java.util.BitSet;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The bytes or the requests of one shard by hash slot, and the split that halves them.
 *
 * <p>Threads: one at a time.
 */
final class SlotWeights {
    private final TreeMap<Integer, Double> slots = new TreeMap<>();

    void add(int slot, double weight) {
        slots.merge(slot, weight, Double::sum);
    }

    double sum() {
        return slots.values().stream().mapToDouble(Double::doubleValue).sum();
    }

    /**
     * Returns the split with the heaviest smaller half.
     *
     * @param whole the weight of the shard, with what no slot accounts for
     * @param rest names that part
     * @param staying the slots that are too large to move
     */
    ShardLoad.Cut cut(double whole, String rest, BitSet staying) {
        double sum = sum();
        double all = Math.max(sum, whole);
        int best = -1;
        double gain = 0;
        double moved = 0;
        for (Map.Entry<Integer, Double> slot : slots.descendingMap().entrySet()) {
            moved += staying.get(slot.getKey()) ? 0 : slot.getValue();
            // The source keeps a slot.
            if (slot.getKey() > slots.firstKey() && Math.min(moved, sum - moved) > gain) {
                gain = Math.min(moved, sum - moved);
                best = slot.getKey();
            }
        }
        return new ShardLoad.Cut(
                best, best < 0 ? 0 : (int) Math.round(100 * gain / all), 2 * sum <= all ? rest : cause(sum));
    }

    private String cause(double sum) {
        Map.Entry<Integer, Double> heaviest = Collections.max(slots.entrySet(), Map.Entry.comparingByValue());
        return 2 * heaviest.getValue() > sum ? "slot " + heaviest.getKey() : "slots that are too large to move";
    }
}
