package io.raftkv.kvserver.survey;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads the CPU time of the threads that serve requests. The operating system counts it anyway. Snapshots, compactions and the garbage collector
 * are left out, because no split makes them less.
 *
 * <p>Threads: the control thread, except {@link #addCurrentThread}.
 */
final class LoopTimes {
    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();

    /** The CPU time at the last reading, by the id of the thread; negative before the first one. */
    private final Map<Long, Long> lastNanos = new ConcurrentHashMap<>();

    /** Threads: a loop. */
    void addCurrentThread() {
        lastNanos.putIfAbsent(Thread.currentThread().threadId(), -1L);
    }

    /** Returns how many cores the loops can use. */
    int cores() {
        return Math.max(1, Math.min(lastNanos.size(), Runtime.getRuntime().availableProcessors()));
    }

    /** Returns the CPU time since the last call. */
    long takeNanos() {
        long sum = 0;
        for (Map.Entry<Long, Long> thread : lastNanos.entrySet()) {
            long now = threads.getThreadCpuTime(thread.getKey());
            long before = thread.setValue(now);
            sum += before < 0 ? 0 : Math.max(0, now - before);
        }
        return sum;
    }
}
