/**
 * Executes the commands of clients without cluster support. Such a client may connect to any server. All its keys are in one shard, and its
 * server sends the commands to the leader of this shard (docs/adr/0013).
 *
 * <p>{@code PlainBatch} collects what a client pipelines. {@code ShardClient} repeats the request until it has a reply, and writes belong to
 * exactly-once sessions. So the loss of the leader is a pause. A single read at the leader goes straight to {@code Delivery}, and takes this way
 * only after a refusal.
 */
@NullMarked
package io.raftkv.kvserver.plain;

import org.jspecify.annotations.NullMarked;
