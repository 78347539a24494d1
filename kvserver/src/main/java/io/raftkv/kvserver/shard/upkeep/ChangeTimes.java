package io.raftkv.kvserver.shard.upkeep;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Tells from the version of a key about when it was changed. A version is an index of one log, so other shards cannot compare it. The further
 * back a change is, the coarser is its time.
 *
 * <p>Threads: the loop of the shard.
 */
final class ChangeTimes {
    /** More than {@link #thin} leaves of ten years. */
    private static final int MAX_NOTES = 256;
    /** Two notes are at most this part of their age apart. */
    private static final int PRECISION = 4;

    private final NavigableMap<Long, Long> timeByIndex = new TreeMap<>();

    private long lastIndex = -1;

    /** Notes that the log has reached an index. If it has not grown, the next change cannot be earlier than now. */
    void note(long index, long nowMs) {
        timeByIndex.put(index == lastIndex ? index + 1 : index, nowMs);
        lastIndex = index;
        if (timeByIndex.size() > MAX_NOTES) {
            thin(nowMs);
        }
    }

    /** Removes each note whose neighbours are close enough to each other. */
    private void thin(long nowMs) {
        List<Long> indexes = List.copyOf(timeByIndex.keySet());
        List<Long> times = List.copyOf(timeByIndex.values());
        long olderMs = times.get(0);
        for (int i = 1; i + 1 < times.size(); i++) {
            long newerMs = times.get(i + 1);
            if (newerMs - olderMs <= (nowMs - newerMs) / PRECISION) {
                timeByIndex.remove(indexes.get(i));
            } else {
                olderMs = times.get(i);
            }
        }
    }

    /** Returns a time in ms. Changes before the first note have small numbers, in their order. */
    long timeMs(long version) {
        Map.Entry<Long, Long> before = timeByIndex.floorEntry(version);
        Map.Entry<Long, Long> after = timeByIndex.higherEntry(version);
        if (before == null || after == null) {
            return before == null ? version : before.getValue();
        }
        double part = (double) (version - before.getKey()) / (after.getKey() - before.getKey());
        return before.getValue() + (long) (part * (after.getValue() - before.getValue()));
    }
}
