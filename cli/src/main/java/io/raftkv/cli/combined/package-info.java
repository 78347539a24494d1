/**
 * {@code raftkv node}: a coordinator node and a KV server in one process (docs/adr/0037).
 *
 * <p>{@code NodeSettings} sorts the directives. {@code Founding} decides from them and the {@code NodeFolder} which address the node has, and
 * whether it may found a cluster. {@code FirstImport} brings in the data of Redis. {@code RunningNode} starts both servers, and opens the
 * {@code PlainPorts} when the cluster has the {@code FileUsers}.
 */
@NullMarked
package io.raftkv.cli.combined;

import org.jspecify.annotations.NullMarked;
