package io.raftkv.kvserver.metrics;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.shard.request.DatabaseKey;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Finds the keys that occur most in a sample of commands, with bounded memory. The counts are too low by at most the number of samples
 * divided by the number of counters (Misra and Gries, 1982). So every key with more than 1/256 of the samples is found.
 *
 * <p>Counts of the last one to two windows are kept.
 *
 * <p>Threads: any.
 */
final class HotKeys {
    private static final int COUNTERS = 256;
    /** Longer keys are not counted. */
    private static final int MAX_KEY_BYTES = 1024;

    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(30);

    private Map<DatabaseKey, Long> counts = new HashMap<>();
    private Map<DatabaseKey, Long> before = Map.of();
    private long windowNanos = System.nanoTime();
    private long beforeNanos;

    /** Counts a key, and takes ownership of it. */
    synchronized void add(int database, byte[] key) {
        if (key.length > MAX_KEY_BYTES) {
            return;
        }
        turn();
        DatabaseKey counted = new DatabaseKey(database, Key.of(key));
        if (counts.size() < COUNTERS || counts.containsKey(counted)) {
            counts.merge(counted, 1L, Long::sum);
            return;
        }
        // Takes one from all counters. Each was increased before, so this costs one step for each sample on average.
        for (Iterator<Map.Entry<DatabaseKey, Long>> entries = counts.entrySet().iterator(); entries.hasNext(); ) {
            Map.Entry<DatabaseKey, Long> entry = entries.next();
            if (entry.getValue() == 1) {
                entries.remove();
            } else {
                entry.setValue(entry.getValue() - 1);
            }
        }
    }

    private void turn() {
        long now = System.nanoTime();
        if (now - windowNanos < WINDOW_NANOS) {
            return;
        }
        boolean isRecent = now - windowNanos < 2 * WINDOW_NANOS;
        before = isRecent ? counts : Map.of();
        beforeNanos = isRecent ? now - windowNanos : 0;
        counts = new HashMap<>();
        windowNanos = now;
    }

    /** Adds the samples per second of each key to {@code sums}. */
    synchronized void addTo(Map<DatabaseKey, Double> sums) {
        turn();
        double seconds = Math.max(1, (System.nanoTime() - windowNanos + beforeNanos) / 1e9);
        counts.forEach((key, count) -> sums.merge(key, count / seconds, Double::sum));
        before.forEach((key, count) -> sums.merge(key, count / seconds, Double::sum));
    }

    synchronized void reset() {
        counts = new HashMap<>();
        before = Map.of();
        beforeNanos = 0;
        windowNanos = System.nanoTime();
    }
}
