package io.raftkv.raft.driver;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.OpenSnapshot;
import io.raftkv.raft.core.CommandBatch;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.CompactedException;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.snapshot.StoredSnapshot;
import java.io.IOException;
import java.io.PushbackInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Reads the entries and snapshots of one replica for the embedding program. Leaves out the {@link Features}, which the state machine does not
 * receive either.
 *
 * <p>Threads: any. The results arrive on the thread that reads the disk.
 */
final class LogExport {
    private final Replica replica;
    private final EntryApplier applier;
    private final SharedLog log;
    private final Executor reader;
    private final TransitMemory transit;

    LogExport(Replica replica, EntryApplier applier, NodeResources node) {
        this.replica = replica;
        this.applier = applier;
        this.log = node.log();
        this.reader = node.options().readExecutor();
        this.transit = node.transit();
    }

    /** See {@link io.raftkv.raft.RaftGroup#readLog}. */
    CompletionStage<List<CommittedEntry>> read(long from, int maxBytes) {
        CompletableFuture<List<CommittedEntry>> result = new CompletableFuture<>();
        whileOpen(result, () -> {
            // An operator may still remove a command that this replica cannot apply.
            long last = applier.index();
            if (from < replica.core().firstIndex()) {
                result.completeExceptionally(new CompactedException(
                        replica.groupId(), from, replica.core().firstIndex() - 1));
            } else if (from > last) {
                result.complete(List.of());
            } else {
                readDisk(result, () -> readEntries(from, last, maxBytes));
            }
        });
        return result;
    }

    /** The memory of the result belongs to the caller. */
    private List<CommittedEntry> readEntries(long from, long to, int maxBytes) throws IOException {
        try (TransitMemory.Reservation memory = transit.newReservation()) {
            List<Entry> entries = log.read(replica.groupId(), from, to, maxBytes, memory::tryAdd);
            if (entries.isEmpty() && memory.wasRefused()) {
                throw new IOException("the heap has no room for entry " + from + " of the log; try again later");
            }
            return entries.stream().map(LogExport::exported).toList();
        }
    }

    private static CommittedEntry exported(Entry entry) {
        List<Bytes> commands = new ArrayList<>();
        if (entry.type() == Entry.Type.COMMANDS) {
            CommandBatch.forEach(entry.payload(), (position, command) -> commands.add(command));
            commands.removeIf(command -> Features.nameIn(command) != null);
        }
        return new CommittedEntry(
                new EntryInfo(entry.index(), entry.timeMs(), entry.clusterTimeMs()), entry.term(), commands);
    }

    CompletionStage<OpenSnapshot> open(StoredSnapshot snapshot) {
        CompletableFuture<OpenSnapshot> result = new CompletableFuture<>();
        whileOpen(result, () -> readDisk(result, () -> opened(snapshot)));
        return result;
    }

    private static OpenSnapshot opened(StoredSnapshot snapshot) throws IOException {
        PushbackInputStream state = new PushbackInputStream(snapshot.openState(), Features.MARK_BYTES);
        try {
            Features.read(state);
        } catch (IOException e) {
            try (state) {
                throw e;
            }
        }
        SnapshotMeta meta = snapshot.meta();
        return new OpenSnapshot(new EntryInfo(meta.index(), meta.timeMs(), meta.clusterTimeMs()), state);
    }

    private void whileOpen(CompletableFuture<?> result, Runnable task) {
        try {
            replica.loop().runInLoop(() -> {
                if (replica.isClosed()) {
                    result.completeExceptionally(replica.stopped());
                } else {
                    task.run();
                }
            });
        } catch (RejectedExecutionException loopEnded) {
            result.completeExceptionally(replica.stopped());
        }
    }

    /** Completes the result also if the replica is closed meanwhile. */
    private <T> void readDisk(CompletableFuture<T> result, Callable<T> read) {
        replica.inBackground(
                reader,
                () -> {
                    try {
                        return result.complete(read.call());
                    } catch (IOException e) {
                        return result.completeExceptionally(e);
                    }
                },
                done -> {},
                result::completeExceptionally);
    }
}
