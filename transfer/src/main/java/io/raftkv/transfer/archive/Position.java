package io.raftkv.transfer.archive;

import io.raftkv.raft.CommittedEntry;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * The last entry of a shard that an archive has.
 *
 * @param term 0 if it is unknown
 * @param timeMs the cluster time of the entry
 */
record Position(long index, long term, long timeMs) {
    /** Of a shard that was created while the archiver ran. */
    static final Position BEGINNING = new Position(0, 0, 0);

    static Position of(CommittedEntry entry) {
        return new Position(entry.info().index(), entry.term(), entry.info().clusterTimeMs());
    }

    /** Returns false if a manual recovery has put another entry in this place. */
    boolean is(CommittedEntry entry) {
        return index == entry.info().index()
                && timeMs == entry.info().clusterTimeMs()
                && (term == 0 || term == entry.term());
    }

    void writeTo(DataOutputStream out) throws IOException {
        out.writeLong(index);
        out.writeLong(term);
        out.writeLong(timeMs);
    }

    static Position read(DataInputStream in) throws IOException {
        return new Position(in.readLong(), in.readLong(), in.readLong());
    }
}
