package io.raftkv.kvserver.tools;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.OpenSnapshot;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The formats in which servers send entries and snapshots. Archives store entries in the same form.
 *
 * <pre>
 * entries:  (u64 index | u64 term | u64 log time | u64 cluster time | u32 count | (u32 length | command)*)* | u64 0
 * state:    (u8 0)* | u8 1 | u64 index | the snapshot
 * </pre>
 *
 * <p>Threads: any; no state.
 */
public final class ArchiveStreams {
    /** Shows that the server still writes the snapshot. */
    public static final int WAIT = 0;

    private static final int STATE = 1;
    private static final int PIECE_BYTES = 64 << 10;

    private ArchiveStreams() {}

    public static void writeEntry(DataOutputStream out, CommittedEntry entry) throws IOException {
        out.writeLong(entry.info().index());
        out.writeLong(entry.term());
        out.writeLong(entry.info().logTimeMs());
        out.writeLong(entry.info().clusterTimeMs());
        out.writeInt(entry.commands().size());
        for (Bytes command : entry.commands()) {
            out.writeInt(command.length());
            for (int at = 0; at < command.length(); at += PIECE_BYTES) {
                out.write(command.slice(at, Math.min(command.length(), at + PIECE_BYTES))
                        .toArray());
            }
        }
    }

    /** Returns the length that {@link #writeEntry} writes. */
    public static long bytesOf(CommittedEntry entry) {
        long bytes = 4 * Long.BYTES + Integer.BYTES;
        for (Bytes command : entry.commands()) {
            bytes += Integer.BYTES + command.length();
        }
        return bytes;
    }

    public static void endEntries(DataOutputStream out) throws IOException {
        out.writeLong(0);
    }

    /** Returns null behind the last entry. */
    public static @Nullable CommittedEntry readEntry(DataInputStream in) throws IOException {
        long index = in.readLong();
        if (index == 0) {
            return null;
        }
        long term = in.readLong();
        EntryInfo info = new EntryInfo(index, in.readLong(), in.readLong());
        List<Bytes> commands = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            commands.add(Bytes.wrap(readBytes(in)));
        }
        return new CommittedEntry(info, term, commands);
    }

    /** Reads {@code u32 length | bytes}. A damaged length takes no more memory than the stream has bytes. */
    public static byte[] readBytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        byte[] bytes = in.readNBytes(Math.max(0, length));
        if (bytes.length != length) {
            throw new EOFException("a field of " + length + " bytes ends too early");
        }
        return bytes;
    }

    public static void writeState(DataOutputStream out, OpenSnapshot snapshot) throws IOException {
        out.write(STATE);
        out.writeLong(snapshot.last().index());
        snapshot.state().transferTo(out);
    }

    /** Returns the index of the snapshot, which follows. */
    public static long beginState(DataInputStream in) throws IOException {
        int tag;
        do {
            tag = in.readUnsignedByte();
        } while (tag == WAIT);
        if (tag != STATE) {
            throw new IOException("the server has sent a snapshot of the unknown form " + tag);
        }
        return in.readLong();
    }
}
