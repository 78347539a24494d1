package io.raftkv.kvserver.shard.upkeep;

import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.View;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Estimates when the keys of each database expire on average, from a few keys at even distances in the order of deadlines.
 *
 * <p>Threads: the loop of the shard, except {@link #leftMs}.
 */
final class MeanDeadlines {
    private static final int SAMPLES = 16;
    private static final long INTERVAL_MS = 1_000;

    /** 0 without an estimate. */
    private final AtomicLongArray means = new AtomicLongArray(PlainDatabases.COUNT + 1);

    /** The cluster time of the last check. */
    private volatile long checkedMs;

    private long sampledMs;
    /** The time of the last entry at the last sample. */
    private long entryMs;

    /** Renews the estimates if they are old, and the data have changed. */
    void check(Engine engine, long nowMs) {
        checkedMs = nowMs;
        if (nowMs - sampledMs < INTERVAL_MS || engine.lastTimeMs() == entryMs) {
            return;
        }
        sampledMs = nowMs;
        entryMs = engine.lastTimeMs();
        for (int database = 0; database < means.length(); database++) {
            means.set(database, engine.expiringKeys(database) == 0 ? 0 : mean(engine.read(database, entryMs)));
        }
    }

    private static long mean(View view) {
        double sum = 0;
        int count = 0;
        try {
            long due = view.dueCount();
            long samples = Math.min(SAMPLES, due);
            for (int i = 0; i < samples; i++) {
                long deadlineMs = view.deadlineMs(view.dueKeyAt(due * (2 * i + 1) / (2 * samples)));
                if (deadlineMs != View.NO_DEADLINE) { // Otherwise the key has expired, or only its fields do.
                    sum += deadlineMs;
                    count++;
                }
            }
        } catch (IllegalStateException e) {
            // A page on disk is unreadable. The engine keeps that failure, and reports it at the next command.
            return 0;
        }
        return count == 0 ? 0 : Math.round(sum / count);
    }

    /** Returns the mean time that the keys with a deadline have left, or 0 without an estimate. Threads: any. */
    long leftMs(int database) {
        return Math.max(0, means.get(database) - checkedMs);
    }
}
