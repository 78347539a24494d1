package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The members of a value that are found by name, such as those of a set. Each member is a row:
 *
 * <pre>
 * row = hash of the member (48 bits) | member
 * </pre>
 *
 * <p>So the members have the same order on all replicas, and a hash is a cursor for scans (docs/adr/0001).
 *
 * <p>Threads: as {@link Rows}.
 */
public final class Members {
    /** Above all hashes. */
    public static final long END = Position.firstOf(1);

    /** The members of an absent key. */
    public static final Members EMPTY = new Members(null);

    private static final int HASH_BYTES = 6;
    private static final byte[] NO_VALUE = {};
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    /** Null if the key is absent. */
    private final @Nullable Rows rows;

    private Members(@Nullable Rows rows) {
        this.rows = rows;
    }

    /** Returns the members of a value for reading. An absent key has none. */
    public static Members of(View view, Key key, Type type) {
        return new Members(view.rows(key, type));
    }

    /** Returns the members of a value that the command is about to change. */
    public static Members change(Tx tx, Key key, Type type) {
        return new Members(tx.create(key, type));
    }

    /** Returns the row of a member. */
    public static byte[] rowOf(byte[] member) {
        return rowOf(Position.of(0, member), member);
    }

    private static byte[] rowOf(long hash, byte[] member) {
        byte[] row = startOf(hash, member.length);
        System.arraycopy(member, 0, row, HASH_BYTES, member.length);
        return row;
    }

    /** Returns a row that begins with {@code hash} and has free bytes behind it. */
    public static byte[] startOf(long hash, int freeBytes) {
        byte[] row = new byte[HASH_BYTES + freeBytes];
        row[0] = (byte) (hash >>> 40);
        row[1] = (byte) (hash >>> 32);
        INTS.set(row, 2, (int) hash);
        return row;
    }

    private Rows rows() {
        if (rows == null) {
            throw new IllegalStateException("the key is absent");
        }
        return rows;
    }

    public boolean isEmpty() {
        return rows == null;
    }

    public long size() {
        return rows == null ? 0 : rows.size();
    }

    /** Returns what is stored with a member, or null if there is no such member. */
    public byte @Nullable [] get(byte[] member) {
        return rows == null ? null : rows.get(rowOf(member));
    }

    /** Returns the length of what is stored with a member, or 0 if there is no such member. */
    public long length(byte[] member) {
        return rows == null ? 0 : rows.length(rowOf(member));
    }

    public boolean contains(byte[] member) {
        return rows != null && rows.contains(rowOf(member));
    }

    /** Returns whether this value has the member at which a cursor of any value stands. */
    public boolean contains(Cursor other) {
        return rows != null && rows.contains(rowOf(other.hash, other.member));
    }

    /** Compares the members of two cursors, in the order that the members of all values have. */
    public static int compare(Cursor first, Cursor second) {
        return first.hash != second.hash
                ? Long.compare(first.hash, second.hash)
                : Arrays.compareUnsigned(first.member, second.member);
    }

    /** Writes a member. Returns whether it is new. */
    public boolean put(byte[] member, byte[] value) {
        return rows().put(rowOf(member), value);
    }

    /** Removes a member. Returns whether it existed. */
    public boolean remove(byte[] member) {
        return rows().remove(rowOf(member));
    }

    /** Adds a member without a value. Returns false if it exists; then nothing changes. */
    public boolean add(byte[] member) {
        byte[] row = rowOf(member);
        return !rows().contains(row) && rows().put(row, NO_VALUE);
    }

    /** Like {@link #add} for each member of a list, in a value without members. The members are different, and quickest in their order. */
    public void fill(Tx tx, List<byte[]> members) {
        try (Rows.Appender end = rows().append()) {
            for (byte[] member : members) {
                tx.step(1); // The search of add.
                end.add(rowOf(member), NO_VALUE);
            }
        }
    }

    /**
     * Visits random members. The key must exist.
     *
     * @param count see {@link Randomness#ranks}
     */
    public void random(View view, Randomness random, long count, Consumer<Cursor> visitor) {
        random.ranks(view, count, size()).forEach(rank -> {
            Cursor at = at(rank);
            at.next();
            visitor.accept(at);
        });
    }

    /** Returns the expected bytes of {@code count} random members and their values, of a value with {@code size} members. */
    public static long randomBytes(View view, Key key, long size, long count) {
        long bytes = view.bytes(key);
        if (size == 0 || count >= size) {
            return bytes;
        }
        long each = bytes / size + 1;
        return Math.abs(count) > Long.MAX_VALUE / each ? Long.MAX_VALUE : Math.abs(count) * each;
    }

    /** Returns a cursor before the member with this rank. The key must exist. */
    public Cursor at(long rank) {
        return new Cursor(rows().at(rank));
    }

    /** Returns a cursor before the first member whose hash is {@code hash} or higher. The key must exist. */
    Cursor from(long hash) {
        return at(rows().rank(startOf(hash, 0)));
    }

    /** Moves over the members. */
    public static final class Cursor implements ScanRequest.Cursor {
        private final Rows.Cursor cursor;
        private long hash;
        private byte[] member = NO_VALUE;

        public Cursor(Rows.Cursor cursor) {
            this.cursor = cursor;
        }

        @Override
        public boolean next() {
            if (!cursor.next()) {
                return false;
            }
            hash = cursor.head() >>> Long.SIZE - Byte.SIZE * HASH_BYTES;
            member = cursor.row(HASH_BYTES);
            return true;
        }

        @Override
        public long hash() {
            return hash;
        }

        @Override
        public byte[] member() {
            return member;
        }

        @Override
        public byte[] value() {
            return cursor.value();
        }
    }
}
