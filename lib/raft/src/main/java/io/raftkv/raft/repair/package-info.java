/**
 * Repairs the data folders of stopped servers: {@link io.raftkv.raft.repair.UnsafeRecovery} after the loss of a
 * majority, {@link io.raftkv.raft.repair.CommandSkip} for a command that no replica can apply.
 * {@link io.raftkv.raft.repair.RecoveryMarks} is internal to the library.
 */
@NullMarked
package io.raftkv.raft.repair;

import org.jspecify.annotations.NullMarked;
