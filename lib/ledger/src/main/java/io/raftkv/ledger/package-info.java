/**
 * Accounts for the memory of a process. Each byte that outlives a call belongs to one {@link io.raftkv.ledger.Account} of the {@link
 * io.raftkv.ledger.Ledger}. Internal to RaftKV; docs/adr/0033 has the design.
 *
 * <p>In a KV server, {@code HeapPages} and {@code ReplicaRoom} count the data, {@code RequestDecoder} and {@code ReplyMemory} requests and replies, {@code MemoryGate}
 * transactions, subscriptions and scripts, {@code LedgerLender} proposals and log entries, and {@code CacheMemory} the pages of shards on disk.
 * {@code Backstop} books the rest.
 */
@NullMarked
package io.raftkv.ledger;

import org.jspecify.annotations.NullMarked;
