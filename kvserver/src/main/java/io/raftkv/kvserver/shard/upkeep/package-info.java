/**
 * What the leader of a shard proposes by itself: the removal of expired and evicted keys, and the comparison of the replicas.
 *
 * <p>A key or field is absent as soon as cluster time has reached its deadline. If a read finds one that is due, but the log has not
 * reached the deadline, the leader first commits an entry with the present time. So no later leader returns it again.
 */
@NullMarked
package io.raftkv.kvserver.shard.upkeep;

import org.jspecify.annotations.NullMarked;
