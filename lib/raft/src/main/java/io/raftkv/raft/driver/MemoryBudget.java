package io.raftkv.raft.driver;

import io.raftkv.raft.MemoryLender;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of all commands of a node, from submission to completion. The limits per group are not enough for a
 * thousand groups. Threads: any.
 */
final class MemoryBudget {
    private final long maxBytes;
    private final MemoryLender lender;
    private final AtomicLong held = new AtomicLong();

    MemoryBudget(long maxBytes, MemoryLender lender) {
        this.lender = lender;
        this.maxBytes = maxBytes;
    }

    /** Takes {@code bytes} from the budget if it has that many. The caller gives them back later. */
    boolean take(long bytes) {
        if (held.addAndGet(bytes) <= maxBytes && !lender.isPaused() && lender.tryBorrow(bytes)) {
            return true;
        }
        held.addAndGet(-bytes);
        return false;
    }

    void giveBack(long bytes) {
        lender.giveBack(bytes);
        held.addAndGet(-bytes);
    }

    long heldBytes() {
        return held.get();
    }
}
