package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.dump.ValueRestorer;
import io.raftkv.kvserver.engine.FieldTimes;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;

/**
 * Copies a database in parts of limited size. Values travel as their rows, so all types keep every detail. A value may span parts.
 *
 * <pre>
 * part     = fragment*
 * fragment = u8 type + 128 × has times | bytes key | [i64 deadline | i64 first | i64 last field time] | content
 * content  = i64 offset | bytes, of a string; otherwise (u8 1 | bytes row | bytes value)* | u8 0
 * bytes    = u32 length | the bytes
 * </pre>
 *
 * <p>Threads: the loop of the shard.
 */
public final class KeyParts {
    private static final int HAS_TIMES = 0x80;
    private static final Type[] TYPES = Type.values();
    private static final byte[] ZEROS = new byte[View.PIECE_BYTES];
    /** Longer strings may have gaps, which take no memory. */
    private static final int DENSE_BYTES = 4_000;
    /** What a gap in a string, and a row, count towards the size of a part. They take time although they take few bytes. */
    private static final int GAP_WEIGHT = 4_096;

    private static final int ROW_WEIGHT = 64;

    /**
     * A place in a database.
     *
     * @param rank of a key
     * @param offset in its value: bytes of a string, or rows
     */
    public record Cursor(long rank, long offset) {
        static final Cursor START = new Cursor(0, 0);
    }

    /** The content from one place up to another one. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Part(Cursor from, Cursor to, boolean isLast, byte[] bytes) {}

    private final View view;
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final DataOutputStream out = new DataOutputStream(bytes);
    private long left;

    private KeyParts(View view, long limit) {
        this.view = view;
        this.left = limit;
    }

    /**
     * Reads a part. It exceeds the limit by one row or one piece of a string at most.
     *
     * @param view in which no key has expired
     */
    static Part read(View view, Cursor from, long limit) {
        KeyParts parts = new KeyParts(view, limit);
        Cursor at = from;
        try {
            while (at.rank < view.size() && parts.left > 0) {
                long next = parts.write(Objects.requireNonNull(view.keyAt(at.rank)), at.offset);
                at = next < 0 ? new Cursor(at.rank + 1, 0) : new Cursor(at.rank, next);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Part(from, at, at.rank == view.size(), parts.bytes.toByteArray());
    }

    /** Writes at most one fragment. Returns the offset of the next one, or -1 at the end of the value. */
    private long write(Key key, long offset) throws IOException {
        Type type = Objects.requireNonNull(view.type(key));
        if (type == Type.STRING) {
            return writePiece(key, offset);
        }
        writeHead(key, type);
        Rows rows = Objects.requireNonNull(view.rows(key, type));
        long size = rows.size();
        long next = offset;
        for (Rows.Cursor row = rows.at(offset); (next == offset || left > 0) && row.next(); next++) {
            out.writeBoolean(true);
            writeBytes(type == Type.LIST ? new byte[0] : row.row());
            writeBytes(row.value());
        }
        out.writeBoolean(false);
        return next == size ? -1 : next;
    }

    private long writePiece(Key key, long offset) throws IOException {
        long length = view.length(key);
        long end = Math.min(length, offset + View.PIECE_BYTES);
        byte[] piece = view.get(key, offset, end);
        if (end < length && Arrays.equals(piece, ZEROS)) {
            left -= GAP_WEIGHT;
        } else {
            writeHead(key, Type.STRING);
            out.writeLong(offset);
            writeBytes(piece);
        }
        return end == length ? -1 : end;
    }

    private void writeHead(Key key, Type type) throws IOException {
        long deadlineMs = view.deadlineMs(key);
        FieldTimes fields = type == Type.HASH ? view.fieldTimes(key) : FieldTimes.NONE;
        boolean hasTimes = deadlineMs != View.NO_DEADLINE || !fields.isNone();
        out.writeByte(type.ordinal() | (hasTimes ? HAS_TIMES : 0));
        writeBytes(key.bytes());
        if (hasTimes) {
            out.writeLong(deadlineMs);
            out.writeLong(fields.firstMs());
            out.writeLong(fields.lastMs());
        }
    }

    private void writeBytes(byte[] field) throws IOException {
        out.writeInt(field.length);
        out.write(field);
        left -= ROW_WEIGHT / 2 + field.length;
    }

    /** Adds a part to the earlier ones. */
    static void store(byte[] part, Tx tx) {
        for (ByteBuffer in = ByteBuffer.wrap(part); in.hasRemaining(); ) {
            int kind = in.get() & 0xff;
            Type type = TYPES[kind & ~HAS_TIMES];
            Key key = Key.of(bytes(in));
            boolean hasTimes = (kind & HAS_TIMES) != 0;
            long deadlineMs = hasTimes ? in.getLong() : View.NO_DEADLINE;
            FieldTimes fields = hasTimes ? new FieldTimes(in.getLong(), in.getLong()) : FieldTimes.NONE;
            if (type == Type.STRING) {
                storePiece(tx, key, in.getLong(), bytes(in));
            } else {
                storeRows(in, tx.create(key, type), type).setTimes(fields);
            }
            if (deadlineMs != View.NO_DEADLINE) {
                tx.expireAt(key, deadlineMs);
            }
        }
    }

    private static void storePiece(Tx tx, Key key, long offset, byte[] piece) {
        if (offset == 0 && piece.length <= DENSE_BYTES) {
            tx.set(key, piece);
        } else {
            ValueRestorer.writeSparse(tx, key, offset, piece);
        }
    }

    private static Rows storeRows(ByteBuffer in, Rows rows, Type type) {
        while (in.get() != 0) {
            byte[] row = bytes(in);
            if (type == Type.LIST) {
                rows.insert(rows.size(), bytes(in));
            } else {
                rows.put(row, bytes(in));
            }
        }
        return rows;
    }

    private static byte[] bytes(ByteBuffer in) {
        byte[] field = new byte[in.getInt()];
        in.get(field);
        return field;
    }
}
