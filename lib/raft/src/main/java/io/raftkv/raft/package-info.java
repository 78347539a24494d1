/**
 * The public API of the Raft library.
 *
 * <p>Write a {@link io.raftkv.raft.StateMachine}, start a {@link io.raftkv.raft.server.RaftServer}, open a group with the state
 * machine, and use the {@link io.raftkv.raft.RaftGroup} that it returns.
 */
@NullMarked
package io.raftkv.raft;

import org.jspecify.annotations.NullMarked;
