package io.raftkv.kvserver.engine;

import java.util.Arrays;

/**
 * Reads long strings, which are trees of pieces. The key of a row is the number of the piece, u32. Bytes that are not stored are zeros: a
 * piece may be missing or short.
 *
 * <p>Threads: one; a reader of a frozen state needs an object of its own.
 */
final class LongStrings {
    /** With the heads of row, page and slot, a piece takes at most 4 KiB. The number is part of the snapshot format. */
    static final int PIECE_BYTES = 4_000;

    private static final byte[] ZEROS = new byte[PIECE_BYTES];

    private final TreeReader reader;

    LongStrings(Pages pages) {
        reader = new TreeReader(pages);
    }

    static byte[] rowOf(long piece) {
        return new byte[] {(byte) (piece >>> 24), (byte) (piece >>> 16), (byte) (piece >>> 8), (byte) piece};
    }

    /** Returns the bytes {@code [from, to)}. */
    byte[] read(long root, long from, long to) {
        byte[] value = new byte[Math.toIntExact(to - from)];
        visit(root, from, to, (offset, a, at, length) -> System.arraycopy(a, at, value, (int) (offset - from), length));
        return value;
    }

    /** Visits the bytes {@code [from, to)} in order, with the zeros that are not stored. */
    void visit(long root, long from, long to, View.PartVisitor visitor) {
        long[] visited = {from};
        forEach(root, from, to, (piece, a, at, length) -> {
            long start = piece * PIECE_BYTES;
            long first = Math.max(from, start);
            long end = Math.min(to, start + length);
            if (first < end) {
                visitZeros(visited[0], first, visitor);
                visitor.visit(first, a, at + (int) (first - start), (int) (end - first));
                visited[0] = end;
            }
        });
        visitZeros(visited[0], to, visitor);
    }

    private static void visitZeros(long from, long to, View.PartVisitor visitor) {
        for (long offset = from; offset < to; offset += ZEROS.length) {
            visitor.visit(offset, ZEROS, 0, (int) Math.min(ZEROS.length, to - offset));
        }
    }

    /** Visits the stored pieces that contain some of the bytes {@code [from, to)}, in order. */
    <E extends Exception> void forEach(long root, long from, long to, Visitor<E> visitor) throws E {
        if (root == Pages.NONE || from >= to) {
            return;
        }
        long last = (to - 1) / PIECE_BYTES;
        for (boolean found = reader.seek(root, rowOf(from / PIECE_BYTES)); found; ) {
            long piece = reader.keyHead() >>> Integer.SIZE;
            if (piece <= last) {
                visitor.visit(piece, reader.array(), reader.valueAt(), reader.valueLength());
            }
            found = piece < last && (reader.move(1) || reader.seek(root, rowOf(piece + 1)));
        }
    }

    /** Receives a piece, which is in {@code array} at {@code [at, at + length)}. */
    interface Visitor<E extends Exception> {
        void visit(long piece, byte[] array, int at, int length) throws E;
    }

    /** Returns the number of bytes without the zeros at the end. */
    static int lengthWithoutZeros(byte[] a, int at, int length) {
        int end = at + length;
        while (end > at && a[end - 1] == 0) {
            end--;
        }
        return end - at;
    }

    /** Writes into a string and returns its new root. */
    static long write(TreeEditor editor, long oldRoot, long offset, byte[] part) {
        long root = oldRoot;
        int done = 0;
        while (done < part.length) {
            long piece = (offset + done) / PIECE_BYTES;
            int from = (int) ((offset + done) % PIECE_BYTES);
            int length = Math.min(PIECE_BYTES - from, part.length - done);
            byte[] row = rowOf(piece);
            int present = 0;
            if (editor.find(root, row, row.length)) {
                present = editor.valueLength();
                editor.resize(Math.max(present, from + length));
            } else {
                editor.insert(row, row.length, from + length);
            }
            byte[] a = editor.array();
            int at = editor.valueAt();
            if (from > present) {
                Arrays.fill(a, at + present, at + from, (byte) 0);
            }
            System.arraycopy(part, done, a, at + from, length);
            root = editor.root();
            done += length;
        }
        return root;
    }
}
