/**
 * Executes commands on the cluster's keys for clients that know no hash slots (docs/adr/0038). The server of the client divides them among the
 * shards ({@code Plan}), and lets them take effect at one moment ({@code AcrossWrite}, {@code AcrossRead}). {@link
 * io.raftkv.kvserver.across.ClusterKeys} is the entry point.
 *
 * <p>A write locks its keys in all shards but the highest, whose entry commits it. Other requests wait for locks at the leader
 * ({@code LockWaits}). A read compares two rounds ({@code KeyStamps}). {@code Recovery} ends the transactions of a failed server.
 */
@NullMarked
package io.raftkv.kvserver.across;

import org.jspecify.annotations.NullMarked;
