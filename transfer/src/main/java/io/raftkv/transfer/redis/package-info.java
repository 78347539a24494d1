/**
 * Reads the data of Redis, from its files or while it runs.
 *
 * <p>{@code LiveImport} behaves as a replica of each primary. A {@code Feed} writes the replication stream to the disk as it arrives, and a {@code Replay}
 * executes each write once. No key expires in the cluster meanwhile (docs/adr/0016).
 */
@NullMarked
package io.raftkv.transfer.redis;

import org.jspecify.annotations.NullMarked;
