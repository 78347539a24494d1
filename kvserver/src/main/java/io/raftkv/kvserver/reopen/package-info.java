/**
 * Opens the replicas again that were closed because they did not fit the heap. {@link io.raftkv.kvserver.reopen.ClosedReplicas} acts,
 * {@code ClosedReplica} decides when, and {@code LeaderCopy} proves that a replica may give up its state.
 */
@NullMarked
package io.raftkv.kvserver.reopen;

import org.jspecify.annotations.NullMarked;
