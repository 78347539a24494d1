/**
 * Transfers leadership to other servers (Raft §3.10): of one group to its preferred leader, and of all groups before a
 * node stops. The decisions are made in {@link io.raftkv.raft.core}. Internal to the library: use
 * {@link io.raftkv.raft.RaftGroup#preferLeader} and {@link io.raftkv.raft.server.RaftServer#drain}.
 */
@NullMarked
package io.raftkv.raft.transfer;

import org.jspecify.annotations.NullMarked;
