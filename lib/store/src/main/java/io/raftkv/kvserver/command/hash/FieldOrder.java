package io.raftkv.kvserver.command.hash;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The order in which the fields of a small hash were added, which Redis keeps too. It is the row with the empty key: for each field from the
 * oldest one on, two bytes with its rank among the fields. A hash with one field needs no such row.
 *
 * <p>Threads: as {@link Rows}.
 */
final class FieldOrder {
    /** As in Redis, a hash that grows beyond this loses its order for good. */
    static final int MAX_FIELDS = 512;

    static final byte[] ROW = {};

    private char[] ranks;
    private int size;

    /** @param row null for a hash with at most one field */
    FieldOrder(byte @Nullable [] row, long fields) {
        size = (int) fields;
        ranks = new char[size + 4];
        if (row != null) {
            ByteBuffer.wrap(row).asCharBuffer().get(ranks, 0, size);
        }
    }

    int size() {
        return size;
    }

    /** Returns the rank of the field that has this place in the order. */
    int rankAt(int place) {
        return ranks[place];
    }

    /** Notes a new field. */
    void add(long rank) {
        for (int i = 0; i < size; i++) {
            ranks[i] += (char) (ranks[i] >= rank ? 1 : 0);
        }
        ranks = size == ranks.length ? Arrays.copyOf(ranks, 2 * size) : ranks;
        ranks[size++] = (char) rank;
    }

    void remove(long rank) {
        int kept = 0;
        for (int i = 0; i < size; i++) {
            if (ranks[i] != rank) {
                ranks[kept++] = (char) (ranks[i] > rank ? ranks[i] - 1 : ranks[i]);
            }
        }
        size = kept;
    }

    byte[] toRow() {
        ByteBuffer row = ByteBuffer.allocate(Character.BYTES * size);
        row.asCharBuffer().put(ranks, 0, size);
        return row.array();
    }
}
