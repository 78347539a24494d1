package io.raftkv.resp;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits what the connections of all ports of a server keep outside the heap. Java limits that memory to the heap's size, and ends the process
 * above it. Each use has a limit of its own, but these add up to more. So all of them also share one limit, and while that is reached, each
 * gets only a small part that is always allowed.
 *
 * <p>Threads: any.
 */
final class DirectMemory {
    /** Of the heap, for {@link #slowReaders} and again for {@link #messages}. The last third is for the allocator and for Raft. */
    private static final int PART_FOR_UNREAD = 3;

    final SlowReaders slowReaders;
    final UnreadMessages messages;
    final ReadBuffers readBuffers;

    private final long maxBytes;
    /** The pipelines of paused connections. Each {@link OutputBudget} limits those of its port. */
    private final AtomicLong keptInput = new AtomicLong();

    /** @param budgetBytes the size of the {@link OutputBudget} of one port */
    DirectMemory(long budgetBytes, long heapBytes) {
        // Replies that fit into the budgets of both ports disconnect no client.
        long forOutput = Math.max(2 * budgetBytes, heapBytes / PART_FOR_UNREAD);
        long forMessages = Math.max(budgetBytes, heapBytes / PART_FOR_UNREAD);
        maxBytes = forOutput + forMessages;
        slowReaders = new SlowReaders(budgetBytes, forOutput, this::roomBytes);
        messages = new UnreadMessages(budgetBytes, forMessages, this::roomBytes);
        readBuffers = new ReadBuffers(budgetBytes / 2, this::roomBytes);
    }

    /** Returns what is left of the shared limit. It can be negative. */
    long roomBytes() {
        return maxBytes - slowReaders.bytes() - messages.bytes() - readBuffers.keptBytes() - keptInput.get();
    }

    /** {@code bytes} may be negative. */
    void addKeptInput(long bytes) {
        keptInput.addAndGet(bytes);
    }
}
