package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.raft.OpenSnapshot;
import io.raftkv.raft.RaftGroup;
import io.raftkv.rdb.DumpOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a new snapshot of a replica, for {@code RKV.BACKUP STATE}. It reads the file of the Raft library, so a slow client keeps no old
 * values in memory.
 *
 * <p>Threads: that of the stream.
 */
record StateSource(RaftGroup group) implements BackupStream.Source {
    private static final Logger LOG = LoggerFactory.getLogger(StateSource.class);
    /** Well below the time for which clients wait for a part. */
    private static final int SILENT_SECONDS = 5;

    @Override
    public void encode(DumpOutput records) throws CommandException {
        CompletableFuture<OpenSnapshot> taken = group.openSnapshot().toCompletableFuture();
        DataOutputStream out = new DataOutputStream(records.asStream());
        try {
            ArchiveStreams.writeState(out, await(taken, out));
            out.flush();
        } catch (IOException | ExecutionException e) {
            throw new CommandException("TRYAGAIN this server could not provide a snapshot: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException("ERR the server stops");
        } finally {
            CompletionStage<OpenSnapshot> alsoIfLate = taken;
            alsoIfLate.thenAccept(StateSource::close);
        }
    }

    private static OpenSnapshot await(Future<OpenSnapshot> taken, OutputStream out)
            throws IOException, ExecutionException, InterruptedException {
        while (true) {
            try {
                return taken.get(SILENT_SECONDS, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                out.write(ArchiveStreams.WAIT);
                out.flush();
            }
        }
    }

    private static void close(OpenSnapshot snapshot) {
        try {
            snapshot.close();
        } catch (IOException e) {
            LOG.warn("could not read a snapshot for an archive: {}", e.toString());
        }
    }

    @Override
    public void release() {}
}
