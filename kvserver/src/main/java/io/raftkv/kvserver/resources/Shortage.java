package io.raftkv.kvserver.resources;

/**
 * The need to evict, as the leader of one shard finds it.
 *
 * <p>Threads: immutable.
 *
 * @param sinceNanos since when each attempt of the leader has found this need
 * @param holdsWrites whether writes to the shard wait for room
 */
public record Shortage(CacheShare share, long sinceNanos, boolean holdsWrites) {}
