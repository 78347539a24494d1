/**
 * Stores the data of a shard. Commands read it through {@link io.raftkv.kvserver.engine.View} and write it through {@link
 * io.raftkv.kvserver.engine.Tx}. {@link io.raftkv.kvserver.engine.PageEngine} keeps everything in trees of pages (docs/adr/0009).
 *
 * <p>This package depends neither on Raft nor on the Redis protocol. Threads: an engine belongs to the loop of its shard; background
 * threads may read frozen states at the same time.
 */
@NullMarked
package io.raftkv.kvserver.engine;

import org.jspecify.annotations.NullMarked;
