package io.raftkv.kvserver.shard.upkeep;

import java.util.Iterator;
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
    private static final int MAX_NOTES = 128;
    /** Two notes are at most this part of their age apart. */
    private static final int PRECISION = 4;

    private final NavigableMap<Long, Long> timeByIndex = new TreeMap<>();

    /** Notes that the log has reached an index. */
    void note(long index, long nowMs) {
        timeByIndex.putIfAbsent(index, nowMs);
        if (timeByIndex.size() > MAX_NOTES) {
            long keptMs = Long.MAX_VALUE / 2;
            for (Iterator<Long> times = timeByIndex.descendingMap().values().iterator(); times.hasNext(); ) {
                long timeMs = times.next();
                if (times.hasNext() && keptMs - timeMs <= (nowMs - timeMs) / PRECISION) {
                    times.remove();
                } else {
                    keptMs = timeMs;
                }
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
