package io.raftkv.kvserver.command.hash;

import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.View;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The deadlines of the fields of a hash. Their rows stand behind all fields:
 *
 * <pre>
 * 6 × 0xff | 0 | field                 → u64 deadline
 * 6 × 0xff | 1 | u64 deadline | field  → nothing
 * </pre>
 *
 * <p>One field in 2^48 has a row with the same beginning. It cannot be in a hash with deadlines.
 *
 * <p>Threads: as {@link Rows}.
 */
record DeadlineRows(Rows rows) {
    private static final byte[] START = Members.startOf(Members.END - 1, 0);
    private static final byte BY_FIELD = 0;
    private static final byte BY_TIME = 1;
    private static final int FIELD_AT = START.length + 1 + Long.BYTES;
    private static final byte[] NOTHING = {};

    /** Returns whether the row of a field would stand among these rows. */
    static boolean isAmong(byte[] field) {
        return Position.of(0, field) == Members.END - 1;
    }

    private static byte[] byField(byte[] field) {
        return ByteBuffer.allocate(START.length + 1 + field.length)
                .put(START)
                .put(BY_FIELD)
                .put(field)
                .array();
    }

    private static byte[] byTime(long deadlineMs, byte[] field) {
        return ByteBuffer.allocate(FIELD_AT + field.length)
                .put(START)
                .put(BY_TIME)
                .putLong(deadlineMs)
                .put(field)
                .array();
    }

    /** Returns the number of rows, two for each deadline. */
    long rowCount() {
        return rows.size() - rows.rank(START);
    }

    long of(byte[] field) {
        byte[] stored = rows.get(byField(field));
        return stored == null ? View.NO_DEADLINE : ByteBuffer.wrap(stored).getLong();
    }

    /** Replaces the deadline of a field. Either one may be {@link View#NO_DEADLINE}. */
    void change(byte[] field, long oldMs, long newMs) {
        if (oldMs == newMs) {
            return;
        } else if (oldMs != View.NO_DEADLINE) {
            rows.remove(byTime(oldMs, field));
        }
        if (newMs == View.NO_DEADLINE) {
            rows.remove(byField(field));
        } else {
            rows.put(
                    byField(field),
                    ByteBuffer.allocate(Long.BYTES).putLong(newMs).array());
            rows.put(byTime(newMs, field), NOTHING);
        }
    }

    /** Returns the number of deadlines up to a time. */
    long countUntil(long timeMs) {
        return rows.rank(byTime(timeMs + 1, NOTHING)) - firstByTime();
    }

    private long firstByTime() {
        return rows.rank(byTime(0, NOTHING));
    }

    /** Returns the deadline that has this rank among all. */
    long deadlineAt(long rank) {
        Rows.Cursor at = rows.at(firstByTime() + rank);
        at.next();
        return ByteBuffer.wrap(at.row()).getLong(FIELD_AT - Long.BYTES);
    }

    /** Returns the fields with the earliest deadlines. */
    List<byte[]> earliest(long count) {
        List<byte[]> fields = new ArrayList<>();
        for (Rows.Cursor at = rows.at(firstByTime()); fields.size() < count && at.next(); ) {
            byte[] row = at.row();
            fields.add(Arrays.copyOfRange(row, FIELD_AT, row.length));
        }
        return fields;
    }
}
