package io.raftkv.kvserver.engine;

/**
 * The roots and totals of one database.
 *
 * <p>Threads: the loop of the shard; a copy in a frozen state belongs to its reader.
 */
final class Database {
    final int number;
    /** The tree of keys; see {@link StoredValue}. */
    long keys = Pages.NONE;
    /** The tree of deadlines; see {@link Deadlines}. */
    long deadlines = Pages.NONE;

    long size;
    /** Keys with a deadline. */
    long expiring;
    /** Logical bytes of all keys and values. */
    long bytes;
    /** Grows with each change of the tree of keys, which may move all values. */
    int changes;

    Database(int number) {
        this.number = number;
    }

    /** Exchanges the keys with those of another database. */
    void swap(Database other) {
        Database before = copy();
        take(other);
        other.take(before);
    }

    /** Takes the keys of another database. */
    void take(Database other) {
        keys = other.keys;
        deadlines = other.deadlines;
        size = other.size;
        expiring = other.expiring;
        bytes = other.bytes;
        changes++;
    }

    Database copy() {
        Database copy = new Database(number);
        copy.keys = keys;
        copy.deadlines = deadlines;
        copy.size = size;
        copy.expiring = expiring;
        copy.bytes = bytes;
        return copy;
    }
}
