package io.raftkv.kvserver.firstformat;

import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.firstformat.OldProgram;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/**
 * Converts the snapshot and the commands of a shard. The old state is:
 *
 * <pre>sessions | u32 "RKVS" | u32 version | (u8 1 | u64 count | count × (key | value))* | u8 0 | u64 keys | u32 CRC</pre>
 *
 * <p>Threads: any; no state.
 */
final class OldShard implements OldProgram.Group {
    /** Magic, version, last id and limits. */
    private static final int SESSIONS_HEADER_BYTES = 36;

    /** Id, last use and acknowledged number. */
    private static final int SESSION_HEADER_BYTES = 3 * Long.BYTES;

    /** The new state begins with four numbers of the checksum, and three counts of scripts. All are 0. */
    private static final int EMPTY_FIELDS_BYTES = 4 * Long.BYTES + 3 * Integer.BYTES;

    private static final long MAGIC_AND_VERSION = 0x524B5653_0001_0000L;

    @Override
    public List<Bytes> command(long index, long logTimeMs, Bytes old) {
        return List.of(OldWrite.convert(old));
    }

    @Override
    public void state(InputStream old, OutputStream converted) throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(old));
        DataOutputStream out = new DataOutputStream(converted);
        copySessions(in, out);
        out.write(new byte[EMPTY_FIELDS_BYTES]);
        try (Engine.Frozen keys = readKeys(in).freeze()) {
            keys.writeTo(out);
        }
    }

    private static void copySessions(DataInputStream in, DataOutputStream out) throws IOException {
        out.write(in.readNBytes(SESSIONS_HEADER_BYTES));
        for (int sessions = copyInt(in, out); sessions > 0; sessions--) {
            out.write(in.readNBytes(SESSION_HEADER_BYTES));
            byte[] label = in.readNBytes(in.readUnsignedByte());
            out.writeByte(label.length);
            out.write(label);
            for (int replies = copyInt(in, out); replies > 0; replies--) {
                out.writeLong(in.readLong());
                int length = copyInt(in, out);
                out.writeByte(in.readByte() | OldReply.MARK);
                out.write(in.readNBytes(length - 1));
            }
        }
    }

    private static int copyInt(DataInputStream in, DataOutputStream out) throws IOException {
        int value = in.readInt();
        out.writeInt(value);
        return value;
    }

    private static PageEngine readKeys(DataInputStream in) throws IOException {
        if (in.readLong() != MAGIC_AND_VERSION) {
            throw new IOException("a snapshot does not contain the keys of a shard");
        }
        PageEngine engine = new PageEngine();
        while (in.readByte() != 0) {
            for (long left = in.readLong(); left > 0; left--) {
                engine.begin(0, OldWrite.KEY_VERSION, 0, Long.MAX_VALUE).set(Key.of(field(in)), field(in));
            }
        }
        engine.end();
        long keys = in.readLong();
        if (keys != engine.size()) {
            throw new IOException("a snapshot has " + engine.size() + " keys in place of " + keys);
        }
        return engine;
    }

    private static byte[] field(DataInputStream in) throws IOException {
        int length = 0;
        for (int shift = 0; ; shift += 7) {
            byte part = in.readByte();
            length |= (part & 0x7f) << shift;
            if (part >= 0) {
                return in.readNBytes(length);
            }
        }
    }
}
