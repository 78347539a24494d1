package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of a group as records of a {@link io.raftkv.raft.DurableState}.
 *
 * <pre>
 * "sessions"               -> u64 last id | limits
 * "sessions" | u64 id      -> u64 order of the last use | session
 * </pre>
 *
 * {@link SessionSnapshot} describes limits and sessions. Threads: one at a time.
 */
final class SessionRecords {
    private static final Bytes TABLE = Bytes.utf8("sessions");

    private SessionRecords() {}

    private static boolean isOwn(Bytes key) {
        return key.startsWith(TABLE);
    }

    private static Bytes key(long id) {
        ByteBuffer key = ByteBuffer.allocate(TABLE.length() + Long.BYTES);
        TABLE.putTo(key);
        return Bytes.wrap(key.putLong(id).array());
    }

    /** Adds the sessions that have changed since the last call to {@code records}. */
    static void putChanges(SessionTable table, Map<Bytes, Bytes> records) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.writeLong(table.lastId());
        SessionSnapshot.write(table.limits(), out);
        records.put(TABLE, Bytes.wrap(bytes.toByteArray()));
        for (long id : table.takeChanges()) {
            SessionRecord session = table.get(id);
            records.put(key(id), session == null ? Bytes.EMPTY : encode(session));
        }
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
        DataInputStream in = in(header);
        long lastId = in.readLong();
        SessionTable table = new SessionTable(SessionSnapshot.limits(in), lastId);
        Map<Long, SessionRecord> byOrder = new TreeMap<>();
        for (Map.Entry<Bytes, Bytes> record : records.entrySet()) {
            if (isOwn(record.getKey())) {
                DataInputStream session = in(record.getValue());
                byOrder.put(session.readLong(), SessionSnapshot.session(session));
            }
        }
        records.keySet().removeIf(SessionRecords::isOwn);
        byOrder.forEach(table::restore);
        return table;
    }

    private static DataInputStream in(Bytes record) {
        return new DataInputStream(new ByteArrayInputStream(record.toArray()));
    }
}
