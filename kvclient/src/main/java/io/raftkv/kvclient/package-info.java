/**
 * The client of the KV servers. {@link io.raftkv.kvclient.KvClient} is the entry point.
 *
 * <p>A call passes {@code KvDispatcher}, {@code Routing} (which server leads the shard), {@code ServerConnections} and, if it is a
 * write, {@code ShardQueue} (its number in the session). {@code KvRequest} retries it. A command across hash slots, and each step of a
 * transaction, is an {@code AcrossRequest} on one of the {@code OwnConnections}. {@code SlotOrder} keeps the order between both kinds.
 *
 * <p>Threads: any thread may use the public classes. Callbacks of futures run on the client's callback thread.
 */
@NullMarked
package io.raftkv.kvclient;

import org.jspecify.annotations.NullMarked;
