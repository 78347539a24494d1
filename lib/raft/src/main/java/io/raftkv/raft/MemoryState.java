package io.raftkv.raft;

/**
 * How much memory a server has left, as the embedding program measures it.
 *
 * <p>Followers report it to their leader. So the leader can refuse commands that need memory, see
 * {@link RaftGroup#lacksMemory}.
 */
public enum MemoryState {
    /** Memory is available. */
    FREE,
    /** The limit is reached. Commands that need memory should be refused. */
    FULL,
    /** Almost nothing is left. This server receives no more entries of groups that have a majority without it. */
    EXHAUSTED
}
