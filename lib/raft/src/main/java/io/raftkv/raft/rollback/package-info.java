/**
 * Rollback protection: detects that a server started with a data folder that was restored from an older copy, or with a
 * new folder, and so has forgotten votes and entries (docs/internals/data-loss.md). Its replicas then recover from their peers.
 *
 * <p>Each start of a server, and each minute of writing, is a new <em>boot epoch</em>.
 * {@link io.raftkv.raft.rollback.BootHandshake} lets peers store the last epoch in which they saw a server. If the
 * server's own {@link io.raftkv.raft.rollback.BootHistory} does not contain that epoch, the folder is an older copy.
 *
 * <p>Internal to the library, except {@link io.raftkv.raft.rollback.BootHistory}, which tools read.
 */
@NullMarked
package io.raftkv.raft.rollback;

import org.jspecify.annotations.NullMarked;
