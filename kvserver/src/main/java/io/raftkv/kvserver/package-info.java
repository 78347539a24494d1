/**
 * A KV server: shards of keys, each replicated by a Raft group of its own, behind the Redis protocol.
 *
 * <p>Public API: {@link io.raftkv.kvserver.KvServer}. {@link io.raftkv.kvserver.ReplicaManager} runs the replicas. ARCHITECTURE.md
 * lists the sub-packages in the order in which a request passes them.
 */
@NullMarked
package io.raftkv.kvserver;

import org.jspecify.annotations.NullMarked;
