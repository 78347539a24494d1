package io.raftkv.kvserver.engine;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one value, such as the fields of a hash, in the order of their keys as unsigned bytes. All types except strings consist of
 * rows. The number of rows and the ranks take a logarithmic number of steps.
 *
 * <p>The rows of a list have no keys. They are found by rank, and added with {@link #insert}.
 *
 * <p>The methods that change rows must only be called on rows of {@link Tx#create}. A value without rows is deleted when the command
 * ends.
 *
 * <p>Threads: as the {@link View} that returned the rows. The rows must not be used after the command.
 */
public interface Rows {
    /** Returns the number of rows. */
    long size();

    /** Returns a copy of the value in a row, or null if there is no such row. */
    byte @Nullable [] get(byte[] row);

    /** Returns the length of the value in a row, or 0 if there is no such row. */
    long length(byte[] row);

    boolean contains(byte[] row);

    /** Writes a row. Returns whether the row is new. */
    boolean put(byte[] row, byte[] value);

    /** Removes a row. Returns whether it existed. */
    boolean remove(byte[] row);

    /** Returns whether there is a row whose key is empty. Counts no step. */
    default boolean hasEmptyKey() {
        return contains(new byte[0]);
    }

    /** Returns when the fields of a hash expire. Counts no step. */
    default FieldTimes times() {
        return FieldTimes.NONE;
    }

    /** Sets when the fields of a hash expire. */
    default void setTimes(FieldTimes times) {
        throw new IllegalStateException("the rows were opened to read them");
    }

    /** Returns the number of rows before {@code row}, which need not exist. */
    long rank(byte[] row);

    /**
     * Returns the first eight bytes of the row that continues with {@code rest} behind them, or -1 if there is none. Looks at one row after the
     * other, so it is meant for values with few rows.
     */
    long findHead(byte[] rest);

    /** Returns the bytes of the rows with the ranks {@code [from, to)} and of their keys, or slightly more. */
    long bytes(long from, long to);

    /**
     * Returns a cursor that stands before the row with this rank, so that {@link Cursor#next} goes to this row, and {@link
     * Cursor#previous} to the one before.
     *
     * @param rank from 0 to {@link #size}
     */
    Cursor at(long rank);

    /** Inserts a row without a key before the row with this rank. */
    void insert(long rank, byte[] value);

    /** Returns a quicker way to add many rows. The command must not use these rows or any key until it has closed the result. */
    Appender append();

    /** Appends rows without keys. */
    default void appendAll(List<byte[]> values) {
        byte[] noKey = {};
        try (Appender end = append()) {
            values.forEach(value -> end.add(noKey, value));
        }
    }

    /** Removes the row with this rank. */
    void removeAt(long rank);

    /** Replaces the value of the row with this rank. */
    void replaceAt(long rank, byte[] value);

    /** Adds rows to a value. That is quickest if the value was empty, and the rows arrive in the order of their keys. */
    interface Appender extends AutoCloseable {
        /**
         * Has the effect and the steps of {@link Rows#put}, or of {@link Rows#insert} at the end of a list.
         *
         * @param row empty in a list; the caller must not change the array
         */
        void add(byte[] row, byte[] value);

        @Override
        void close();
    }

    /**
     * Stands between two rows and moves over them. {@link #previous} after {@link #next} returns the same row again. A cursor is valid until
     * the rows change. Each move is one step of the command.
     */
    interface Cursor {
        /** Moves to the next row. Returns false if there is none. */
        boolean next();

        /** Moves to the previous row. Returns false if there is none. */
        boolean previous();

        /** Returns a copy of the key of the row. */
        default byte[] row() {
            return row(0);
        }

        /** Like {@link #row()}, without the first bytes, which are at most eight. Counts the steps and the memory of the whole key. */
        byte[] row(int from);

        /** Returns the first eight bytes of the key as a big-endian number, with zeros behind a shorter key. Counts no step. */
        long head();

        /** Returns the length of the value in the row. */
        int length();

        /** Returns a copy of the value in the row. */
        byte[] value();

        /** Returns whether the current row has this value, without a copy. */
        default boolean hasValue(byte[] value) {
            return Arrays.equals(value(), value);
        }
    }
}
