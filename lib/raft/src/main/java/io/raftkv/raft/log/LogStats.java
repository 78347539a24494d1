package io.raftkv.raft.log;

/**
 * Counters of a {@link SharedLog} since it was opened.
 *
 * @param forces number of syncs
 * @param records durable append calls
 * @param entries durable entries
 * @param bytesWritten without preallocated zeros
 * @param segments present number of files
 * @param movedBytes bytes of entries that were copied from old files
 */
public record LogStats(long forces, long records, long entries, long bytesWritten, int segments, long movedBytes) {}
