package io.raftkv.kvserver.engine;

/** A page of {@link StoredPages} in memory. Threads: the loop of the shard. */
final class CachedPage {
    private static final byte[] NO_BYTES = {};
    /** The approximate bytes of this object and of the places that refer to it. */
    private static final int HEAP_BYTES = 64;

    enum State {
        /** The store has the same content. */
        STORED,
        /** The store does not have the content yet. */
        CHANGED,
        /** The content is being written, and must not change meanwhile. */
        WRITING,
        /** The page was freed. */
        FREED
    }

    final long number;
    byte[] bytes;
    State state;
    /** Whether the store has, or will soon have, a page with this number. */
    boolean isKnownToStore;
    /** Whether the page was used since the cache has last looked for pages to evict. */
    boolean isUsed;
    /** Whether the page is in the queue of the cache. */
    boolean isQueued;

    CachedPage(long number, byte[] bytes, State state) {
        this.number = number;
        this.bytes = bytes;
        this.state = state;
        this.isKnownToStore = state == State.STORED;
    }

    long heapBytes() {
        return HEAP_BYTES + LargeArrays.heapBytes(bytes.length);
    }

    /** Drops the content, because queues keep this object for a while, and no account counts it any more. */
    void free() {
        state = State.FREED;
        bytes = NO_BYTES;
    }
}
