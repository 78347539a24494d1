/**
 * The log that all groups of a server share, and the disk below it.
 *
 * <ul>
 *   <li>{@link io.raftkv.raft.log.SharedLog} is the entry point. The driver decides when to write and what to keep.
 *   <li>{@link io.raftkv.raft.log.Disk} is the interface to files. {@link io.raftkv.raft.log.FileDisk} implements it;
 *       the simulator has its own implementation.
 *   <li>{@code docs/internals/format.md} describes the files.
 * </ul>
 *
 * <p>Threads: the package has none of its own. Everything except reads runs on the log executor.
 */
@NullMarked
package io.raftkv.raft.log;

import org.jspecify.annotations.NullMarked;
