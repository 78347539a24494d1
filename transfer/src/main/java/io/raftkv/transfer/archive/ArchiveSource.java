package io.raftkv.transfer.archive;

import io.raftkv.kvserver.tools.ArchiveStreams;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/**
 * The cluster, as the archiver uses it. All calls block.
 *
 * <p>Threads: one.
 */
public interface ArchiveSource {
    /**
     * An entry that {@link #mark} has written.
     *
     * @param timeMs its cluster time
     */
    record Mark(long index, long timeMs) {}

    /** A server that may have a replica of a shard. The streams have the formats of {@link ArchiveStreams}. */
    interface Replica {
        /** The stream throws {@link Compacted} if the server has deleted an entry. */
        InputStream log(long from, long to) throws IOException;

        InputStream state() throws IOException;
    }

    /** A server has deleted entries that the archive lacks. */
    final class Compacted extends IOException {
        private static final long serialVersionUID = 1L;

        public Compacted(String message) {
            super(message);
        }
    }

    /** Returns the present number of shards. */
    int shards() throws IOException;

    /** Returns the number of shards with which the cluster was created. */
    int founders() throws IOException;

    /**
     * Writes the bookmark of this archive into the log of a shard. All replicas keep the entries from {@code index} on.
     *
     * @param timeMs up to which the archive is complete
     */
    Mark mark(int shard, long index, long timeMs) throws IOException;

    /** Returns the servers of a shard, in the order in which to ask them. */
    List<Replica> replicas(int shard) throws IOException;

    /** Returns the present state of the coordinator; empty if it cannot be read now. */
    byte[] coordinator();
}
