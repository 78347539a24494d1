/**
 * Executes commands on the cluster's keys for clients that know no hash slots (docs/adr/0038). The server of the client divides them among the
 * shards ({@code Plan}), and lets them take effect at one moment ({@code AcrossWrite}, {@code AcrossRead}). {@link
 * io.raftkv.kvserver.across.ClusterKeys} is the entry point.
 */
@NullMarked
package io.raftkv.kvserver.across;

import org.jspecify.annotations.NullMarked;
