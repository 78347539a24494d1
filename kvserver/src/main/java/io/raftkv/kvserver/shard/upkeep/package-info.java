/**
 * What the leader of a shard proposes by itself: the removal of expired and evicted keys, and the comparison of the replicas.
 */
@NullMarked
package io.raftkv.kvserver.shard.upkeep;

import org.jspecify.annotations.NullMarked;
