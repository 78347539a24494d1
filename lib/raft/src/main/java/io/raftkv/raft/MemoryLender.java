package io.raftkv.raft;

/**
 * Lends the memory of the embedding program to a server, for commands and log entries. So the program can share one heap between Raft and its
 * own needs. The limits of {@link RaftOptions} apply as well.
 *
 * <p>A leader refuses proposals that get no memory. A follower accepts no further entries while it has a backlog. Elections, heartbeats and
 * reads need no memory, and a committed entry is applied as soon as the heap {@linkplain #canHoldEntries can hold} it.
 *
 * <p>Threads: any, also the event loops. All methods must be cheap, and must not throw.
 */
public interface MemoryLender {
    /** Always has memory. */
    MemoryLender UNLIMITED = new MemoryLender() {};

    /** Reserves memory for a command, from its submission until it is applied. If this returns false, the proposal fails as busy. */
    default boolean tryBorrow(long bytes) {
        return true;
    }

    /** Returns memory of {@link #tryBorrow}. */
    default void giveBack(long bytes) {}

    /** Counts the log entries in memory, which have grown by so many bytes, or shrunk if the number is negative. */
    default void countEntries(long bytes) {}

    /** Returns how much memory of the entries the program wants back. The server drops those that it can read from the disk again. */
    default long excessEntryBytes() {
        return 0;
    }

    /** Returns whether there is room for further entries from a leader. */
    default boolean hasRoomForEntries(long bytes) {
        return true;
    }

    /**
     * Returns whether the heap can hold further entries at all. Otherwise the server neither receives them nor reads them from its disk, and tries
     * again later. These entries may be the ones that free memory, so refuse only what could end the process.
     */
    default boolean canHoldEntries(long bytes) {
        return true;
    }

    /**
     * Returns whether all commands must wait, also at followers. That state must end without any further command, as when a snapshot ends and
     * releases its frozen state.
     */
    default boolean isPaused() {
        return false;
    }

    /**
     * Returns how urgently the program needs the memory that frozen states keep, from 0 to 1. Snapshots pause so that requests
     * do not wait for them, and leave out this part of their pauses.
     */
    default double pressure() {
        return 0;
    }
}
