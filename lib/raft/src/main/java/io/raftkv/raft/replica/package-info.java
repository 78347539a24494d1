/**
 * The replica as its parts see it: {@link io.raftkv.raft.replica.Replica} gives them inputs, messages and background
 * tasks. Internal to the library, except {@link io.raftkv.raft.replica.RaftObserver}.
 */
@NullMarked
package io.raftkv.raft.replica;

import org.jspecify.annotations.NullMarked;
