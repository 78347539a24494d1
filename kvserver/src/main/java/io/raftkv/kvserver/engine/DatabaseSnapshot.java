package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Collection;

/**
 * The bytes of a shard's snapshot. They depend only on the content of the databases, not on pages.
 *
 * <pre>
 * u32 "RKVS" | u16 version = 1 | u16 feature level | u64 time of the last entry
 * database*:  u8 1 | u32 number | u64 keys | keys × key, in scan order
 * u8 0 (end) | u64 keys in all databases | u32 CRC32C of everything before
 *
 * key:        u8 type + 128 × has a deadline + 64 × has field times | varint length | key | varint version | [u64 deadline]
 *             | [u64 first, u64 last: the {@link FieldTimes}, from feature level 4 on] | value
 * string:     varint length | bytes, if the length is at most 4,000; otherwise pieces
 * pieces:     (varint distance from the number of the previous piece, at first from -1 | varint length | bytes)* | varint 0
 * list:       varint rows | rows × (varint length | value)
 * other type: varint rows | rows × (varint length | key | varint length | value), in order
 * </pre>
 *
 * <p>A piece has 4,000 bytes. Zeros at its end are omitted, and so are pieces of zeros.
 */
final class DatabaseSnapshot {
    private static final int MAGIC = 0x524B5653;
    private static final int VERSION = 1;
    private static final int END = 0;
    private static final int DATABASE = 1;
    private static final int HAS_DEADLINE = 0x80;
    private static final int HAS_FIELD_TIMES = 0x40;
    private static final Type[] TYPES = Type.values();
    private static final long MAX_VERSION = (1L << 56) - 1;
    private static final int MAX_LENGTH = Integer.MAX_VALUE - 64;

    private DatabaseSnapshot() {}

    /** Writes all databases. Threads: the reader of a frozen state. */
    static void write(Pages pages, Collection<Database> databases, int level, long timeMs, OutputStream target)
            throws IOException {
        SnapshotOutput out = new SnapshotOutput(target);
        out.writeNumber(MAGIC, Integer.BYTES);
        out.writeNumber(VERSION, Short.BYTES);
        out.writeNumber(level, Short.BYTES);
        out.writeNumber(timeMs, Long.BYTES);
        Writer writer = new Writer(pages, out);
        long keys = 0;
        for (Database database : databases) {
            if (database.size > 0) {
                writer.write(database);
                keys += database.size;
            }
        }
        out.writeByte(END);
        out.writeNumber(keys, Long.BYTES);
        out.finish();
    }

    private static final class Writer {
        private final SnapshotOutput out;
        private final TreeReader keys;
        private final TreeReader rows;
        private final LongStrings strings;

        Writer(Pages pages, SnapshotOutput out) {
            this.out = out;
            keys = new TreeReader(pages);
            rows = new TreeReader(pages);
            strings = new LongStrings(pages);
        }

        void write(Database database) throws IOException {
            out.writeByte(DATABASE);
            out.writeNumber(database.number, Integer.BYTES);
            out.writeNumber(database.size, Long.BYTES);
            for (long rank = 0; rank < database.size; rank++) {
                if (rank == 0 || !keys.move(1)) {
                    keys.at(database.keys, rank);
                }
                writeKey(keys.array());
            }
        }

        private void writeKey(byte[] a) throws IOException {
            int at = keys.valueAt();
            int length = keys.valueLength();
            int payload = at + StoredValue.HEAD_BYTES;
            long head = StoredValue.number(a, at);
            Type type = StoredValue.type(head);
            boolean expires = StoredValue.expires(head);
            FieldTimes fields = StoredValue.fieldTimes(head, a, at + length);
            out.writeByte(type.ordinal() | (expires ? HAS_DEADLINE : 0) | (fields.isNone() ? 0 : HAS_FIELD_TIMES));
            writeBytes(a, keys.keyRestAt(), keys.keyLength() - Long.BYTES);
            out.writeVarint(StoredValue.version(head));
            if (expires) {
                out.writeNumber(StoredValue.number(a, at + length - StoredValue.DEADLINE_BYTES), Long.BYTES);
            }
            if (!fields.isNone()) {
                out.writeNumber(fields.firstMs(), Long.BYTES);
                out.writeNumber(fields.lastMs(), Long.BYTES);
            }
            boolean tree = StoredValue.hasTree(head);
            if (type == Type.STRING) {
                writeString(a, payload, tree, length - StoredValue.frameBytes(head));
            } else if (tree) {
                long root = StoredValue.number(a, payload);
                long count = StoredValue.number(a, payload + 2 * Long.BYTES);
                out.writeVarint(count);
                for (long rank = 0; rank < count; rank++) {
                    if (rank == 0 || !rows.move(1)) {
                        rows.at(root, rank);
                    }
                    writeRow(type);
                }
            } else {
                int count = Page.count(a, payload);
                out.writeVarint(count);
                for (int i = 0; i < count; i++) {
                    rows.at(a, payload, i);
                    writeRow(type);
                }
            }
        }

        private void writeRow(Type type) throws IOException {
            if (type != Type.LIST) {
                int length = rows.keyLength();
                int headLength = Math.min(length, Long.BYTES);
                out.writeVarint(length);
                out.writeNumber(length == 0 ? 0 : rows.keyHead() >>> Long.SIZE - 8 * headLength, headLength);
                out.writeBytes(rows.array(), rows.keyRestAt(), length - headLength);
            }
            writeBytes(rows.array(), rows.valueAt(), rows.valueLength());
        }

        private void writeBytes(byte[] a, int at, int length) throws IOException {
            out.writeVarint(length);
            out.writeBytes(a, at, length);
        }

        private void writeString(byte[] a, int payload, boolean tree, int payloadLength) throws IOException {
            if (!tree) {
                writeBytes(a, payload, payloadLength);
                return;
            }
            long root = StoredValue.number(a, payload);
            long length = StoredValue.number(a, payload + Long.BYTES);
            out.writeVarint(length);
            if (length <= LongStrings.PIECE_BYTES) {
                out.writeBytes(strings.read(root, 0, length), 0, (int) length);
                return;
            }
            long[] previous = {-1};
            strings.forEach(root, 0, length, (piece, array, at, pieceLength) -> {
                int stored = LongStrings.lengthWithoutZeros(array, at, pieceLength);
                if (stored > 0) {
                    out.writeVarint(piece - previous[0]);
                    writeBytes(array, at, stored);
                    previous[0] = piece;
                }
            });
            out.writeVarint(0);
        }
    }

    /**
     * Reads all databases into an engine without keys. Threads: any one; the engine is handed over as a whole.
     *
     * @throws IOException if the snapshot is damaged, incomplete, or needs a higher feature level than {@code maxLevel}
     */
    static void read(InputStream source, int maxLevel, PageEngine engine) throws IOException {
        SnapshotInput in = new SnapshotInput(source);
        long magic = in.readNumber(Integer.BYTES);
        long version = in.readNumber(Short.BYTES);
        int level = (int) in.readNumber(Short.BYTES);
        if (magic != MAGIC || version != VERSION) {
            throw new IOException(String.format(
                    "the file is not a shard snapshot of version %d: magic %08x, version %d", VERSION, magic, version));
        }
        if (level > maxLevel) {
            throw new IOException("the snapshot needs feature level " + level + ", but this server has " + maxLevel
                    + "; upgrade this server");
        }
        engine.setFeatureLevel(level);
        engine.setLogTimeMs(in.readNumber(Long.BYTES));
        long previous = -1;
        int kind = in.readByte();
        for (; kind == DATABASE; kind = in.readByte()) {
            long number = in.readNumber(Integer.BYTES);
            if (number <= previous || number > Integer.MAX_VALUE) {
                throw damaged("database " + number + " after " + previous);
            }
            previous = number;
            readKeys(in, engine, (int) number);
        }
        if (kind != END) {
            throw damaged("a section has kind " + kind);
        }
        long keys = in.readNumber(Long.BYTES);
        if (keys != engine.size()) {
            throw damaged("the snapshot has " + engine.size() + " keys in place of " + keys);
        }
        in.finish();
    }

    private static void readKeys(SnapshotInput in, PageEngine engine, int number) throws IOException {
        long count = in.readNumber(Long.BYTES);
        if (count <= 0) {
            throw damaged("a database has " + count + " keys");
        }
        Key previous = null;
        for (long i = 0; i < count; i++) {
            int kind = in.readByte();
            boolean hasFieldTimes = (kind & ~HAS_DEADLINE) == (HAS_FIELD_TIMES | Type.HASH.ordinal());
            int type = hasFieldTimes ? Type.HASH.ordinal() : kind & ~HAS_DEADLINE;
            if (type >= TYPES.length) {
                throw damaged("a value has type " + type);
            }
            Key key = Key.of(readBytes(in));
            if (previous != null && previous.compareTo(key) >= 0) {
                throw damaged("the keys are not in order");
            }
            previous = key;
            long version = in.readVarint(MAX_VERSION);
            long deadline = (kind & HAS_DEADLINE) == 0 ? View.NO_DEADLINE : in.readNumber(Long.BYTES);
            if (deadline == View.NO_DEADLINE && (kind & HAS_DEADLINE) != 0) {
                throw damaged("a key has an invalid deadline");
            }
            FieldTimes fields = hasFieldTimes
                    ? new FieldTimes(in.readNumber(Long.BYTES), in.readNumber(Long.BYTES))
                    : FieldTimes.NONE;
            Tx tx = engine.beginLoading(number, version);
            if (TYPES[type] == Type.STRING) {
                readString(in, tx, key);
            } else {
                Rows rows = tx.create(key, TYPES[type]);
                readRows(in, rows, TYPES[type]);
                rows.setTimes(fields);
            }
            if (deadline != View.NO_DEADLINE) {
                tx.expireAt(key, deadline);
            }
        }
        engine.end();
    }

    private static void readRows(SnapshotInput in, Rows rows, Type type) throws IOException {
        long count = in.readVarint(Long.MAX_VALUE);
        if (count == 0) {
            throw damaged("a value has no rows");
        }
        byte[] previous = null;
        for (long i = 0; i < count; i++) {
            if (type == Type.LIST) {
                rows.insert(i, readBytes(in));
            } else {
                byte[] row = readBytes(in);
                if (previous != null && Arrays.compareUnsigned(previous, row) >= 0) {
                    throw damaged("the rows of a value are not in order");
                }
                previous = row;
                rows.put(row, readBytes(in));
            }
        }
    }

    private static void readString(SnapshotInput in, Tx tx, Key key) throws IOException {
        long length = in.readVarint(MAX_LENGTH);
        if (length <= LongStrings.PIECE_BYTES) {
            tx.set(key, in.readBytes((int) length));
            return;
        }
        long piece = -1;
        for (long distance = in.readVarint(length); distance != 0; distance = in.readVarint(length)) {
            piece += distance;
            byte[] part = readBytes(in);
            long end = piece * LongStrings.PIECE_BYTES + part.length;
            if (part.length == 0
                    || part.length > LongStrings.PIECE_BYTES
                    || part[part.length - 1] == 0
                    || end > length) {
                throw damaged("a string of " + length + " bytes has an invalid piece");
            }
            tx.write(key, piece * LongStrings.PIECE_BYTES, part);
        }
        tx.write(key, length, new byte[0]);
    }

    private static byte[] readBytes(SnapshotInput in) throws IOException {
        return in.readBytes((int) in.readVarint(MAX_LENGTH));
    }

    private static IOException damaged(String reason) {
        return new IOException("the snapshot is damaged: " + reason);
    }
}
