package io.raftkv.raft;

/**
 * The place and the times of a log entry. They are the same on all replicas.
 *
 * @param index log index; several commands can share one entry
 * @param logTimeMs log time in milliseconds. Use it to measure how long ago an earlier command was, not to tell the
 *     date: log time stops while there is no leader and does not follow clocks that jump
 * @param clusterTimeMs cluster time in milliseconds since 1970. Use it for dates and deadlines
 */
public record EntryInfo(long index, long logTimeMs, long clusterTimeMs) {}
