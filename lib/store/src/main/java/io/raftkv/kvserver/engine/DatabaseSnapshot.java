package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Collection;
import java.util.function.LongConsumer;

/**
 * The bytes of a shard's snapshot. They depend only on the content of the databases, not on pages. {@link SnapshotLoader} reads them.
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
    static final int MAGIC = 0x524B5653;
    static final int VERSION = 1;
    static final int END = 0;
    static final int DATABASE = 1;
    static final int HAS_DEADLINE = 0x80;
    static final int HAS_FIELD_TIMES = 0x40;

    private DatabaseSnapshot() {}

    /**
     * Writes all databases. Threads: the reader of a frozen state.
     *
     * @param passed receives each page once, after its last use
     */
    static void write(
            Pages pages,
            LongConsumer passed,
            Collection<Database> databases,
            int level,
            long timeMs,
            OutputStream target)
            throws IOException {
        SnapshotOutput out = new SnapshotOutput(target);
        out.writeNumber(MAGIC, Integer.BYTES);
        out.writeNumber(VERSION, Short.BYTES);
        out.writeNumber(level, Short.BYTES);
        out.writeNumber(timeMs, Long.BYTES);
        Writer writer = new Writer(pages, passed, out);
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
        private final Pages pages;
        private final LongConsumer passed;
        private final SnapshotOutput out;
        private final TreeReader pieces;
        private final LongStrings strings;

        Writer(Pages pages, LongConsumer passed, SnapshotOutput out) {
            this.pages = pages;
            this.passed = passed;
            this.out = out;
            pieces = new TreeReader(pages);
            strings = new LongStrings(pages);
        }

        void write(Database database) throws IOException {
            out.writeByte(DATABASE);
            out.writeNumber(database.number, Integer.BYTES);
            out.writeNumber(database.size, Long.BYTES);
            pass(database.deadlines);
            forEachLeaf(database.keys, (a, page) -> {
                for (int i = 0; i < Page.count(a, page); i++) {
                    writeKey(a, page, i);
                }
            });
        }

        /** Visits the leaves of a tree, and passes its pages. */
        private void forEachLeaf(long place, LeafVisitor visitor) throws IOException {
            byte[] a = pages.array(place);
            int page = Pages.offset(place);
            if (Page.level(a, page) == 0) {
                visitor.visit(a, page);
            } else {
                for (int i = 0; i < Page.count(a, page); i++) {
                    forEachLeaf(Page.child(a, page, i), visitor);
                }
            }
            passed.accept(place);
        }

        /** Pages on a disk are not worth a read for that. */
        private void pass(long root) throws IOException {
            if (root != Pages.NONE && pages.areInMemory()) {
                forEachLeaf(root, (a, page) -> {});
            }
        }

        private interface LeafVisitor {
            void visit(byte[] array, int page) throws IOException;
        }

        private void writeKey(byte[] a, int page, int i) throws IOException {
            int row = Page.row(a, page, i);
            int keyAt = Page.keyRestAt(a, row);
            int at = Page.valueAt(a, row);
            int length = row + Page.rowBytes(a, page, i, i + 1) - at;
            int payload = at + StoredValue.HEAD_BYTES;
            long head = StoredValue.number(a, at);
            Type type = StoredValue.type(head);
            boolean expires = StoredValue.expires(head);
            FieldTimes fields = StoredValue.fieldTimes(head, a, at + length);
            out.writeByte(type.ordinal() | (expires ? HAS_DEADLINE : 0) | (fields.isNone() ? 0 : HAS_FIELD_TIMES));
            writeBytes(a, keyAt, at - keyAt);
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
                pass(tree ? StoredValue.number(a, payload) : Pages.NONE);
            } else if (tree) {
                out.writeVarint(StoredValue.number(a, payload + 2 * Long.BYTES));
                forEachLeaf(StoredValue.number(a, payload), (array, leaf) -> writeRows(type, array, leaf));
            } else {
                out.writeVarint(Page.count(a, payload));
                writeRows(type, a, payload);
            }
        }

        private void writeRows(Type type, byte[] a, int page) throws IOException {
            int row = Page.row(a, page, 0);
            for (int i = 0, count = Page.count(a, page); i < count; i++) {
                int at = Page.valueAt(a, row);
                if (type != Type.LIST) {
                    int length = Page.keyLength(a, row);
                    int headLength = Math.min(length, Page.KEY_HEAD_BYTES);
                    out.writeVarint(length);
                    out.writeFirstBytes(Page.keyHead(a, page, i), headLength);
                    out.writeBytes(a, at - (length - headLength), length - headLength);
                }
                row += Page.rowBytes(a, page, i, i + 1);
                writeBytes(a, at, row - at);
            }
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
                writeOnlyPiece(root, (int) length);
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

        /** Writes a string of one piece, which may be missing or short. */
        private void writeOnlyPiece(long root, int length) throws IOException {
            int stored = 0;
            if (root != Pages.NONE) {
                pieces.at(root, 0);
                stored = pieces.valueLength();
                out.writeBytes(pieces.array(), pieces.valueAt(), stored);
            }
            for (; stored < length; stored++) {
                out.writeByte(0);
            }
        }
    }
}
