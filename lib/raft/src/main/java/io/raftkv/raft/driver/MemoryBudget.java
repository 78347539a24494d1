package io.raftkv.raft.driver;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of all commands of a node, from submission to completion. The limits per group are not enough for a
 * thousand groups. Threads: any.
 */
final class MemoryBudget {
    private final long maxBytes;
    private final AtomicLong held = new AtomicLong();

    MemoryBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Takes {@code bytes} from the budget if it has that many. The caller gives them back later. */
    boolean take(long bytes) {
        if (held.addAndGet(bytes) <= maxBytes) {
            return true;
        }
        held.addAndGet(-bytes);
        return false;
    }

    void giveBack(long bytes) {
        held.addAndGet(-bytes);
    }

    long heldBytes() {
        return held.get();
    }
}
