package io.raftkv.resp;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Limits the large {@link SharedMessage messages} that the connections of a server have not sent yet. Connections of both ports can keep
 * the same message.
 *
 * <p>Threads: any.
 */
final class UnreadMessages {
    private final long budgetBytes;
    private final long maxBytes;
    private final LongSupplier room;
    private final AtomicLong bytes = new AtomicLong();

    /**
     * @param budgetBytes the size of the {@link OutputBudget} of one port
     * @param room see {@link DirectMemory#roomBytes}
     */
    UnreadMessages(long budgetBytes, long maxBytes, LongSupplier room) {
        this.budgetBytes = budgetBytes;
        this.maxBytes = maxBytes;
        this.room = room;
    }

    long bytes() {
        return bytes.get();
    }

    /**
     * Returns whether a further message may be encoded. One command can send thousands, before any client could read them. Each may take
     * half of the room that is left, so smaller ones still fit after such a burst.
     */
    boolean hasRoomFor(long further) {
        long kept = bytes.get();
        return kept < budgetBytes / 2 || 2 * further <= Math.min(maxBytes - kept, room.getAsLong());
    }

    /** Returns whether the messages alone use up a budget. The next one cannot wait for room. */
    boolean fillBudget() {
        return bytes.get() >= budgetBytes;
    }

    void add(long more) {
        bytes.addAndGet(more);
    }
}
