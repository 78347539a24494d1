package io.raftkv.raft.driver;

import java.util.ArrayDeque;

/**
 * Limits how many replicas hold entries that were read from disk, see {@link CommittedEntryReader}. Grants permits in
 * the order of the requests.
 *
 * <p>Threads: any.
 */
final class ReplayPermits {
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
    private int free;

    ReplayPermits(int permits) {
        this.free = permits;
    }

    /** @param granted run once, on this thread or on that of a {@link #release} */
    void acquire(Runnable granted) {
        synchronized (this) {
            if (free == 0) {
                waiting.add(granted);
                return;
            }
            free--;
        }
        granted.run();
    }

    void release() {
        Runnable next;
        synchronized (this) {
            next = waiting.poll();
            if (next == null) {
                free++;
                return;
            }
        }
        next.run();
    }
}
