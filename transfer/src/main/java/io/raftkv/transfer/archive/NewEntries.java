package io.raftkv.transfer.archive;

import io.raftkv.kvserver.tools.ArchiveStreams;
import io.raftkv.raft.CommittedEntry;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Reads the entries of one shard that an archive lacks. If a server fails, the next one continues behind the last entry.
 *
 * <p>Threads: one.
 */
final class NewEntries implements Closeable {
    /** The shard cannot continue the archive. */
    static final class Gap extends IOException {
        private static final long serialVersionUID = 1L;

        Gap(String why) {
            super(why);
        }
    }

    private final int shard;
    private final long to;
    private final Iterator<ArchiveSource.Replica> replicas;

    private Position position;
    private @Nullable DataInputStream in;
    /** Twice the servers that have deleted the next entry, less those that have failed otherwise and may still have it. */
    private int compacted;

    private IOException failure = new IOException("it has no servers");

    /** @param to the index of a committed entry that was written after the archive had reached {@code after} */
    NewEntries(ArchiveSource cluster, int shard, Position after, long to) throws IOException {
        this.shard = shard;
        this.to = to;
        this.position = after;
        this.replicas = cluster.replicas(shard).iterator();
        if (to <= after.index()) {
            throw recovered();
        }
    }

    private Gap recovered() {
        return new Gap("shard " + shard + " has lost entry " + position.index() + " in a manual recovery");
    }

    Position position() {
        return position;
    }

    /** Returns null behind the last entry. */
    @Nullable
    CommittedEntry next() throws IOException {
        while (position.index() < to) {
            if (in == null && !replicas.hasNext()) {
                throw compacted > 0
                        ? new Gap("the servers of shard " + shard + " have deleted entries behind " + position.index())
                        : new IOException(
                                "could not read the log of shard " + shard + ": " + failure.getMessage(), failure);
            }
            try {
                CommittedEntry entry = read(in == null ? open() : in, position.index() + 1);
                position = Position.of(entry);
                return entry;
            } catch (Gap | InterruptedIOException e) {
                throw e;
            } catch (IOException e) {
                compacted += e instanceof ArchiveSource.Compacted ? 2 : -1;
                failure = e;
                close();
            }
        }
        return null;
    }

    /** Reads the last entry again, which proves that the log continues the archive. */
    private DataInputStream open() throws IOException {
        DataInputStream opened = new DataInputStream(replicas.next().log(Math.max(1, position.index()), to));
        in = opened;
        if (position.index() > 0 && !position.is(read(opened, position.index()))) {
            throw recovered();
        }
        return opened;
    }

    private static CommittedEntry read(DataInputStream from, long index) throws IOException {
        CommittedEntry entry = ArchiveStreams.readEntry(from);
        if (entry == null || entry.info().index() != index) {
            throw new IOException("the server has not sent entry " + index);
        }
        return entry;
    }

    @Override
    public void close() throws IOException {
        DataInputStream open = in;
        in = null;
        if (open != null) {
            open.close();
        }
    }
}
