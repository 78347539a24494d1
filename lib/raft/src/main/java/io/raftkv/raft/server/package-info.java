/**
 * The entry point for programs that embed Raft. {@link io.raftkv.raft.server.RaftServer} opens a Raft node from a data
 * folder, an address and a list of peers, with safe settings. Programs with their own event loops, transport or shard
 * placement set these on the same builder. No other package of this module depends on this package.
 */
@NullMarked
package io.raftkv.raft.server;

import org.jspecify.annotations.NullMarked;
