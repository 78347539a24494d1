package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * Reads a {@link DatabaseSnapshot} into pages. Keys and rows arrive in order, so {@link TreeBuilder} builds their trees.
 *
 * <p>Threads: any one; the pages are handed over as a whole.
 */
final class SnapshotLoader {
    private static final Type[] TYPES = Type.values();
    private static final long MAX_VERSION = (1L << 56) - 1;
    private static final int MAX_LENGTH = Integer.MAX_VALUE - 64;

    /** A longer value gets its page only after it has arrived, because its length may be damaged. */
    private static final int TRUSTED_LENGTH = 64 << 10;

    private static final byte[] FIRST_PIECE = LongStrings.rowOf(0);

    private final SnapshotInput in;
    private final TreeBuilder keys;
    private final TreeBuilder rows;
    private final Deadlines deadlines;

    private Database database = new Database(0);

    // The key that is being read, and the parts of its StoredValue around the payload.
    private byte[] row = TreeBuilder.NO_KEY;
    private long head;
    private long deadlineMs;
    private FieldTimes fields = FieldTimes.NONE;

    SnapshotLoader(InputStream source, Pages pages) {
        in = new SnapshotInput(source);
        keys = new TreeBuilder(pages);
        rows = new TreeBuilder(pages);
        deadlines = new Deadlines(pages);
    }

    /**
     * Reads the whole snapshot into an engine without keys, which owns the pages.
     *
     * @throws IOException if the snapshot is damaged, incomplete, or needs a higher feature level than {@code maxLevel}
     */
    void load(PageEngine engine, int maxLevel) throws IOException {
        engine.setFeatureLevel(readLevel(maxLevel));
        engine.setLogTimeMs(in.readNumber(Long.BYTES));
        long previous = -1;
        int kind = in.readByte();
        for (; kind == DatabaseSnapshot.DATABASE; kind = in.readByte()) {
            long number = in.readNumber(Integer.BYTES);
            if (number <= previous || number > Integer.MAX_VALUE) {
                throw damaged("database " + number + " after " + previous);
            }
            previous = number;
            engine.restore(readDatabase((int) number));
        }
        if (kind != DatabaseSnapshot.END) {
            throw damaged("a section has kind " + kind);
        }
        long count = in.readNumber(Long.BYTES);
        if (count != engine.size()) {
            throw damaged("the snapshot has " + engine.size() + " keys in place of " + count);
        }
        in.finish();
    }

    private int readLevel(int maxLevel) throws IOException {
        long magic = in.readNumber(Integer.BYTES);
        long version = in.readNumber(Short.BYTES);
        int level = (int) in.readNumber(Short.BYTES);
        if (magic != DatabaseSnapshot.MAGIC || version != DatabaseSnapshot.VERSION) {
            throw new IOException(String.format(
                    "the file is not a shard snapshot of version %d: magic %08x, version %d",
                    DatabaseSnapshot.VERSION, magic, version));
        }
        if (level > maxLevel) {
            throw new IOException("the snapshot needs feature level " + level + ", but this server has " + maxLevel
                    + "; upgrade this server");
        }
        return level;
    }

    private Database readDatabase(int number) throws IOException {
        database = new Database(number);
        database.size = in.readNumber(Long.BYTES);
        if (database.size <= 0) {
            throw damaged("a database has " + database.size + " keys");
        }
        keys.begin(true);
        row = TreeBuilder.NO_KEY;
        for (long i = 0; i < database.size; i++) {
            readKey();
        }
        database.keys = keys.finish();
        return database;
    }

    private void readKey() throws IOException {
        int kind = in.readByte();
        boolean expires = (kind & DatabaseSnapshot.HAS_DEADLINE) != 0;
        int ordinal = kind & ~DatabaseSnapshot.HAS_DEADLINE;
        boolean hasFieldTimes = ordinal == (DatabaseSnapshot.HAS_FIELD_TIMES | Type.HASH.ordinal());
        if (!hasFieldTimes && ordinal >= TYPES.length) {
            throw damaged("a value has type " + ordinal);
        }
        Type type = hasFieldTimes ? Type.HASH : TYPES[ordinal];
        Key key = Key.of(in.readBytes(readLength()));
        byte[] previous = row;
        row = KeyBuffer.rowOf(key);
        if (Arrays.compareUnsigned(previous, row) >= 0) {
            throw damaged("the keys are not in order");
        }
        long version = in.readVarint(MAX_VERSION);
        deadlineMs = expires ? in.readNumber(Long.BYTES) : View.NO_DEADLINE;
        fields = hasFieldTimes ? new FieldTimes(in.readNumber(Long.BYTES), in.readNumber(Long.BYTES)) : FieldTimes.NONE;
        if (expires && deadlineMs == View.NO_DEADLINE) {
            throw damaged("a key has an invalid deadline");
        }
        head = StoredValue.withTimes(StoredValue.head(type, false, false, version), deadlineMs, fields);

        database.bytes += LogicalBytes.KEY + key.bytes().length + (type == Type.STRING ? readString() : readRows(type));
        database.expiring += expires ? 1 : 0;
        if (StoredValue.hasTimes(head)) {
            deadlines.add(database, Math.min(deadlineMs, fields.firstMs()), key);
        }
    }

    /** Returns the length of the string. */
    private long readString() throws IOException {
        int length = readLength();
        if (length <= KeyspaceTx.MAX_SHORT_STRING_BYTES) {
            int at = addKey(false, length);
            in.read(keys.array(), at, length);
            return length;
        }
        rows.begin(true);
        if (length <= LongStrings.PIECE_BYTES) {
            readValue(FIRST_PIECE, length);
        } else {
            readPieces(length);
        }
        addTree(StoredValue.STRING_TREE_BYTES, length);
        return length;
    }

    private void readPieces(int length) throws IOException {
        long piece = -1;
        for (long distance = in.readVarint(length); distance != 0; distance = in.readVarint(length)) {
            piece += distance;
            int stored = readLength();
            if (stored == 0 || stored > LongStrings.PIECE_BYTES || piece * LongStrings.PIECE_BYTES + stored > length) {
                throw damaged("a string of " + length + " bytes has an invalid piece");
            }
            int at = readValue(LongStrings.rowOf(piece), stored);
            if (rows.array()[at + stored - 1] == 0) {
                throw damaged("a piece of a string ends with a zero");
            }
        }
    }

    /** Returns the logical bytes of the rows. */
    private long readRows(Type type) throws IOException {
        long count = in.readVarint(Long.MAX_VALUE);
        if (count == 0) {
            throw damaged("a value has no rows");
        }
        rows.begin(type != Type.LIST);
        long bytes = 0;
        byte[] key = TreeBuilder.NO_KEY;
        for (long i = 0; i < count; i++) {
            if (type != Type.LIST) {
                byte[] previous = key;
                key = in.readBytes(readLength());
                if (i > 0 && Arrays.compareUnsigned(previous, key) >= 0) {
                    throw damaged("the rows of a value are not in order");
                }
            }
            int length = readLength();
            readValue(key, length);
            bytes += LogicalBytes.ofRow(key.length, length);
        }
        if (rows.isLeafWithin(EditableRows.MAX_PACKED_BYTES)) {
            int length = Page.length(rows.array(), 0);
            int at = addKey(false, length);
            System.arraycopy(rows.array(), 0, keys.array(), at, length);
        } else {
            int at = addTree(StoredValue.ROWS_TREE_BYTES, bytes);
            StoredValue.setNumber(keys.array(), at + 2 * Long.BYTES, count);
        }
        return bytes;
    }

    /** Reads the value of a new row of {@link #rows}. Returns where the value is in its array. */
    private int readValue(byte[] key, int length) throws IOException {
        if (length <= TRUSTED_LENGTH) {
            int at = rows.add(key, length);
            in.read(rows.array(), at, length);
            return at;
        }
        byte[] value = in.readBytes(length);
        int at = rows.add(key, length);
        System.arraycopy(value, 0, rows.array(), at, length);
        return at;
    }

    /** Like {@link #addKey}, and begins the payload with the root of {@link #rows} and with {@code bytes}. */
    private int addTree(int payloadLength, long bytes) {
        long root = rows.finish();
        int at = addKey(true, payloadLength);
        StoredValue.setNumber(keys.array(), at, root);
        StoredValue.setNumber(keys.array(), at + Long.BYTES, bytes);
        return at;
    }

    /** Adds the present key to {@link #keys}. Returns where the caller writes the payload in its array. */
    private int addKey(boolean hasTree, int payloadLength) {
        int length = StoredValue.frameBytes(head) + payloadLength;
        int at = keys.add(row, length);
        StoredValue.setNumber(keys.array(), at, StoredValue.withTree(head, hasTree));
        StoredValue.setTimes(head, keys.array(), at + length, deadlineMs, fields);
        return at + StoredValue.HEAD_BYTES;
    }

    private int readLength() throws IOException {
        return (int) in.readVarint(MAX_LENGTH);
    }

    private static IOException damaged(String reason) {
        return new IOException("the snapshot is damaged: " + reason);
    }
}
