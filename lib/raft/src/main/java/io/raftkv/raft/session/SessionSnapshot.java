package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.UnsupportedFormat;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;

/**
 * The sessions of a group at one log index, and their form in a snapshot. The state of the wrapped state machine
 * follows. The checksums are those of the snapshot file.
 *
 * <pre>
 * u32 "RKSS" | u16 version = 1 | u16 0 | u64 last id | u32 max sessions | u32 max results | u32 max result bytes
 * | u64 max total bytes | u32 count | count × session, the one idle longest first
 * session: u64 id | u64 last used, ms of log time | u64 acknowledged below | u8 length | label | u32 count | count × result
 * result:  u64 sequence, ascending | i32 length, -1 for null, -2 for a dropped result | bytes
 * </pre>
 *
 * <p>Threads: one at a time.
 */
final class SessionSnapshot {
    static final int HEADER_BYTES = 8;
    static final String REMEDY =
            "open the group with its former state machine, or wrap that with SessionMachine.addedTo";

    private static final int MAGIC = 0x524b5353;
    private static final int VERSION = 1;
    private static final int NULL_LENGTH = -1;
    private static final int DROPPED_LENGTH = -2;
    /** No log entry is larger, so a larger length shows that the data is something else. */
    private static final int MAX_RESULT_BYTES = 1 << 30;
    /** A large result is not copied whole. */
    static final int PIECE_BYTES = 64 << 10;

    private final SessionLimits limits;
    private final long lastId;
    private final SessionRecord[] sessions;

    /** Freezes {@code table}; the caller must thaw it. */
    SessionSnapshot(SessionTable table) {
        this.limits = table.limits();
        this.lastId = table.lastId();
        this.sessions = table.freeze();
    }

    void writeTo(OutputStream target) throws IOException {
        DataOutputStream out = new DataOutputStream(target);
        out.writeInt(MAGIC);
        out.writeShort(VERSION);
        out.writeShort(0);
        out.writeLong(lastId);
        write(limits, out);
        out.writeInt(sessions.length);
        for (SessionRecord session : sessions) {
            write(session, out);
        }
        out.flush();
    }

    static void write(SessionLimits limits, DataOutputStream out) throws IOException {
        out.writeInt(limits.maxSessions());
        out.writeInt(limits.maxResults());
        out.writeInt(limits.maxResultBytes());
        out.writeLong(limits.maxTotalBytes());
    }

    /** Takes the bytes of results, in their place within the other output. */
    interface Slices {
        void add(Bytes slice) throws IOException;
    }

    static void write(SessionRecord session, DataOutputStream out) throws IOException {
        write(session, out, slice -> out.write(slice.toArray()));
    }

    static void write(SessionRecord session, DataOutputStream out, Slices slices) throws IOException {
        out.writeLong(session.id);
        out.writeLong(session.lastTimeMs);
        out.writeLong(session.ackedBelow);
        out.writeByte(session.label.length());
        out.write(session.label.toArray());
        out.writeInt(session.results());
        int left = session.results();
        for (long sequence = session.ackedBelow; left > 0; sequence++) {
            Bytes result = session.result(sequence);
            if (result != null) {
                left--;
                out.writeLong(sequence);
                write(result, out, slices);
            }
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private static void write(Bytes result, DataOutputStream out, Slices slices) throws IOException {
        if (result == SessionRecord.NULL_RESULT) {
            out.writeInt(NULL_LENGTH);
        } else if (result == SessionRecord.DROPPED_RESULT) {
            out.writeInt(DROPPED_LENGTH);
        } else {
            out.writeInt(result.length());
            for (int at = 0; at < result.length(); at += PIECE_BYTES) {
                slices.add(result.slice(at, Math.min(result.length(), at + PIECE_BYTES)));
            }
        }
    }

    /** Returns whether {@code in} begins with sessions, and consumes nothing. It must be able to take back {@link #HEADER_BYTES}. */
    static boolean begins(PushbackInputStream in) throws IOException {
        byte[] head = in.readNBytes(HEADER_BYTES);
        in.unread(head);
        return isHeader(head);
    }

    private static boolean isHeader(byte[] head) {
        return head.length == HEADER_BYTES && ByteBuffer.wrap(head).getLong() == ((long) MAGIC << 32 | VERSION << 16);
    }

    /** Reads the sessions. The next byte of {@code source} is then the first one of the wrapped state machine. */
    static SessionTable read(InputStream source) throws IOException {
        DataInputStream in = new DataInputStream(source);
        if (!isHeader(in.readNBytes(HEADER_BYTES))) {
            throw new UnsupportedFormat("the snapshot does not contain sessions of version " + VERSION + "; " + REMEDY);
        }
        long lastId = in.readLong();
        SessionTable table = new SessionTable(limits(in), lastId);
        int count = in.readInt();
        for (int i = 0; i < count; i++) {
            SessionRecord record = session(in);
            if (record.id == 0) {
                throw new IOException("the snapshot contains a session with the id 0");
            }
            table.add(record);
        }
        return table;
    }

    static SessionLimits limits(DataInputStream in) throws IOException {
        try {
            return new SessionLimits(in.readInt(), in.readInt(), in.readInt(), in.readLong());
        } catch (IllegalArgumentException e) {
            throw new IOException("the snapshot is invalid: " + e.getMessage(), e);
        }
    }

    static SessionRecord session(DataInputStream in) throws IOException {
        long id = in.readLong();
        long lastTimeMs = in.readLong();
        long ackedBelow = in.readLong();
        Bytes label = Bytes.wrap(in.readNBytes(in.readUnsignedByte()));
        SessionRecord record = new SessionRecord(id, label, lastTimeMs, 0);
        record.acknowledge(ackedBelow);
        int results = in.readInt();
        for (int i = 0; i < results; i++) {
            long sequence = in.readLong();
            if (sequence < ackedBelow || sequence - ackedBelow >= SessionLimits.MAX_RESULTS) {
                throw new IOException("the snapshot is invalid: session " + id + ", acknowledged below " + ackedBelow
                        + ", contains a result of command " + sequence);
            }
            record.store(sequence, result(in));
        }
        return record;
    }

    private static Bytes result(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length == NULL_LENGTH) {
            return SessionRecord.NULL_RESULT;
        }
        if (length == DROPPED_LENGTH) {
            return SessionRecord.DROPPED_RESULT;
        }
        if (length < 0 || length > MAX_RESULT_BYTES) {
            throw new IOException("the snapshot is invalid: it contains a result of " + length + " bytes");
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return Bytes.wrap(bytes);
    }
}
