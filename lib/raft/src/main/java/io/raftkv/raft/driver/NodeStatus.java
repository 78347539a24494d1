package io.raftkv.raft.driver;

/**
 * Figures of a {@link RaftNode}.
 *
 * @param groups number of open groups
 * @param hibernatingGroups number of these that hibernate
 * @param heldBytes bytes of the commands that are not completed yet
 * @param cachedBytes bytes of the entries in memory; 0 when all groups hibernate
 * @param logQueuedBytes bytes that wait for the disk
 */
public record NodeStatus(int groups, int hibernatingGroups, long heldBytes, long cachedBytes, long logQueuedBytes) {}
