/**
 * Snapshots (Raft §5.1, §5.3): {@link io.raftkv.raft.snapshot.SnapshotTaker} takes them,
 * {@link io.raftkv.raft.snapshot.SnapshotSender} and {@link io.raftkv.raft.snapshot.SnapshotReceiver} transfer them to
 * followers, and {@link io.raftkv.raft.snapshot.SnapshotStore} keeps the files. The format is in
 * {@code docs/internals/format.md}.
 *
 * <p>Only the store is for use outside the library, by tools.
 */
@NullMarked
package io.raftkv.raft.snapshot;

import org.jspecify.annotations.NullMarked;
