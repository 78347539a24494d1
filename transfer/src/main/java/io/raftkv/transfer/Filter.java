package io.raftkv.transfer;

import io.raftkv.rdb.RdbRecord;
import java.io.IOException;

/**
 * Passes a part of a source to a visitor.
 *
 * <p>Threads: one.
 */
@FunctionalInterface
public interface Filter {
    /** Returns the same result for all parts of a value. */
    boolean passes(int database, RdbRecord.Value value);

    /** Returns whether a record passes that is no value, such as a library. */
    default boolean passes(RdbRecord other) {
        return false;
    }

    /** Returns the database under which the visitor receives a value. */
    default int databaseFor(int database) {
        return database;
    }

    default Visitor before(Visitor visitor) {
        return new Visitor() {
            @Override
            public void value(int database, RdbRecord.Value value) throws IOException {
                if (passes(database, value)) {
                    visitor.value(databaseFor(database), value);
                }
            }

            @Override
            public void other(int database, RdbRecord next) throws IOException {
                if (passes(next)) {
                    visitor.other(databaseFor(database), next);
                }
            }

            @Override
            public void mark() throws IOException {
                visitor.mark();
            }

            @Override
            public void withdraw() throws IOException {
                visitor.withdraw();
            }
        };
    }

    default Source of(RdbFiles files) {
        return new Source() {
            @Override
            public String name() {
                return files.name();
            }

            @Override
            public void read(int partBytes, Visitor visitor, TransferProgress progress) throws IOException {
                files.read(partBytes, before(visitor), progress);
            }
        };
    }
}
