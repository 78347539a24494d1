package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.ledger.Tab;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.log.CompactedException;
import io.raftkv.rdb.DumpOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends the entries of a replica from one index to another, for {@code RKV.BACKUP LOG}.
 *
 * <p>Threads: that of the stream.
 *
 * @param memory counts the entries that were read
 */
record LogSource(RaftGroup group, long from, long to, int batchBytes, Tab memory) implements BackupStream.Source {
    /** A follower applies an entry some time after its leader. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final int COMMAND_BYTES = 48;

    @Override
    public void encode(DumpOutput records) throws CommandException {
        if (from < 1) {
            throw new CommandException("ERR the first entry of a log has the index 1");
        }
        DataOutputStream out = new DataOutputStream(records.asStream());
        try {
            for (long next = from; next <= to; ) {
                for (CommittedEntry entry : read(next)) {
                    if (next <= to) {
                        ArchiveStreams.writeEntry(out, entry);
                        next++;
                    }
                }
            }
            ArchiveStreams.endEntries(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<CommittedEntry> read(long index) throws CommandException {
        memory.set(batchBytes);
        for (long begin = System.nanoTime(); System.nanoTime() - begin < PATIENCE_NANOS; ) {
            List<CommittedEntry> entries = readOnce(index);
            if (!entries.isEmpty()) {
                memory.set(entries.stream()
                        .flatMap(entry -> entry.commands().stream())
                        .mapToLong(command -> command.length() + COMMAND_BYTES)
                        .sum());
                return entries;
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        throw new CommandException("TRYAGAIN this replica has not applied entry " + index + " yet");
    }

    private List<CommittedEntry> readOnce(long index) throws CommandException {
        try {
            return group.readLog(index, batchBytes)
                    .toCompletableFuture()
                    .orTimeout(BackupStream.PATIENCE_SECONDS, TimeUnit.SECONDS)
                    .join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof CompactedException
                    ? new CommandException("COMPACTED this replica has deleted entry " + index)
                    : new CommandException("TRYAGAIN could not read entry " + index + ": " + e.getCause());
        }
    }

    @Override
    public void release() {
        memory.set(0);
    }
}
