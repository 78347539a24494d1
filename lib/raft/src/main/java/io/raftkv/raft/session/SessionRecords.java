package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of a group as records of a {@link io.raftkv.raft.DurableState}.
 *
 * <pre>
 * "sessions"               -> u64 last id | limits
 * "sessions" | u64 id      -> u64 order of the last use | session
 * "sessions" | u64 id | u32 n -> the further pieces of that record, from n = 1; only with {@link BoundedResults}
 * </pre>
 *
 * {@link SessionSnapshot} describes limits and sessions. Threads: one at a time.
 */
final class SessionRecords {
    private static final Bytes TABLE = Bytes.utf8("sessions");
    private static final int FIRST_KEY_BYTES = TABLE.length() + Long.BYTES;

    private SessionRecords() {}

    private static boolean isFirstKey(Bytes key) {
        return key.startsWith(TABLE) && key.length() == FIRST_KEY_BYTES;
    }

    private static Bytes key(long id, int piece) {
        ByteBuffer key = ByteBuffer.allocate(FIRST_KEY_BYTES + Integer.BYTES);
        TABLE.putTo(key);
        key.putLong(id).putInt(piece);
        return Bytes.wrap(key.array(), 0, piece == 0 ? FIRST_KEY_BYTES : key.capacity());
    }

    /** Adds the sessions that have changed since the last call to {@code records}. */
    static void putChanges(SessionTable table, Map<Bytes, Bytes> records, boolean inPieces) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeLong(table.lastId());
        SessionSnapshot.write(table.limits(), out);
        records.put(TABLE, Bytes.wrap(bytes.toByteArray()));
        for (long id : table.takeChanges()) {
            SessionRecord session = table.get(id);
            List<Bytes> pieces = session == null ? List.of() : inPieces ? split(session) : List.of(encode(session));
            int stored = table.replacePieces(id, pieces.size());
            for (int piece = 0; piece < Math.max(stored, pieces.size()); piece++) {
                records.put(key(id, piece), piece < pieces.size() ? pieces.get(piece) : Bytes.EMPTY);
            }
        }
    }

    private static List<Bytes> split(SessionRecord session) throws IOException {
        RecordPieces pieces = new RecordPieces();
        DataOutputStream out = new DataOutputStream(pieces);
        out.writeLong(session.order);
        SessionSnapshot.write(session, out, pieces::add);
        return pieces.finish();
    }

    /** Allocates one array, because results can be large. */
    private static Bytes encode(SessionRecord session) throws IOException {
        var bytes = new ByteArrayOutputStream(Math.toIntExact(session.resultBytes() + SessionRecord.HEAP_BYTES)) {
            Bytes withoutCopy() {
                return Bytes.wrap(buf, 0, count);
            }
        };
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeLong(session.order);
        SessionSnapshot.write(session, out);
        return bytes.withoutCopy();
    }

    /** Removes the records of the sessions from {@code records} and returns the sessions; null if there are no records. */
    static @Nullable SessionTable take(Map<Bytes, Bytes> records) throws IOException {
        Bytes header = records.remove(TABLE);
        if (header == null) {
            return null;
        }
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(header.toArray()));
        long lastId = in.readLong();
        SessionTable table = new SessionTable(SessionSnapshot.limits(in), lastId);
        Map<Long, SessionRecord> byOrder = new TreeMap<>();
        for (Bytes first :
                records.keySet().stream().filter(SessionRecords::isFirstKey).toList()) {
            long id =
                    first.slice(TABLE.length(), FIRST_KEY_BYTES).asByteBuffer().getLong();
            Queue<Bytes> pieces = new ArrayDeque<>();
            for (Bytes piece = records.remove(first); piece != null; piece = records.remove(key(id, pieces.size()))) {
                pieces.add(piece);
            }
            table.replacePieces(id, pieces.size());
            DataInputStream session = new DataInputStream(RecordPieces.read(pieces));
            byOrder.put(session.readLong(), SessionSnapshot.session(session));
        }
        byOrder.forEach(table::restore);
        return table;
    }
}
