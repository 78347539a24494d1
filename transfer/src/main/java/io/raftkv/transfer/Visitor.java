package io.raftkv.transfer;

import io.raftkv.rdb.RdbReader;
import io.raftkv.rdb.RdbRecord;
import java.io.IOException;

/**
 * Receives the content of a {@link Source}.
 *
 * <p>Threads: one.
 */
@FunctionalInterface
public interface Visitor {
    /** Receives a value, or one of its parts. */
    void value(int database, RdbRecord.Value value) throws IOException;

    /** Receives a library of functions, a fact about the file, or data of a module. */
    default void other(int database, RdbRecord next) throws IOException {}

    /** Says that the following values may be withdrawn by {@link #withdraw}. */
    default void mark() throws IOException {}

    /** Withdraws the values since the mark, because their server has failed. Those of another server follow. */
    default void withdraw() throws IOException {}

    /** Returns a receiver for the records of one file, which begin in this database. */
    default RdbReader.Receiver from(int firstDatabase) {
        int[] database = {firstDatabase};
        return next -> {
            if (next instanceof RdbRecord.Database selected) {
                database[0] = selected.number();
            } else if (next instanceof RdbRecord.Value value) {
                value(database[0], value);
            } else {
                other(database[0], next);
            }
        };
    }
}
