package io.raftkv.kvserver.engine;

/**
 * The heap of a server, as an engine in memory uses it. No result of a command depends on it.
 *
 * <p>Threads: the one that changes the engine, unless stated otherwise.
 */
public interface HeapRoom {
    /** Counts nothing, and always has room. */
    HeapRoom UNLIMITED = new HeapRoom() {};

    /**
     * States the size of the engine, in bytes.
     *
     * @param data the pages in use, and those of deleted values that were not freed yet
     * @param freeSlots what only later pages can use
     * @param passing the pages that only frozen states hold, and the free slots that a compaction can return
     */
    default void count(long data, long freeSlots, long passing) {}

    /** Returns whether the engine should return what it can. */
    default boolean isShort() {
        return false;
    }

    /**
     * Blocks for a moment, if the heap is used up and the thread may wait. A frozen state may have been read to its end meanwhile.
     *
     * @return false if this has not blocked, so that the engine continues
     */
    default boolean awaitReader() {
        return false;
    }

    /** A state was frozen. Its reader keeps all pages of the engine in the heap. */
    default void readerBegan() {}

    /** A frozen state has been read to its end, or was given up. Threads: any. */
    default void readerEnded() {}

    /**
     * The engine has grown.
     *
     * @throws NoRoomException if it must not grow any further
     */
    default void grew() {}
}
