package io.raftkv.rdb;

/**
 * One record of an RDB file.
 *
 * <p>Threads: any; nobody changes the arrays.
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public sealed interface RdbRecord {
    /** The deadline of a key that never expires. */
    long NO_DEADLINE = Long.MAX_VALUE;

    /** A fact about the file, such as the release that wrote it. RaftKV and older releases of Redis store scripts with the name {@code lua}. */
    record Setting(String name, byte[] value) implements RdbRecord {}

    /** The following keys belong to this database. */
    record Database(int number) implements RdbRecord {}

    /** A library of functions. */
    record Library(byte[] text) implements RdbRecord {}

    /**
     * A value, or a part of a value that is larger than the reader's limit. The parts of a value follow one another.
     *
     * @param deadlineMs ms since 1970, or {@link #NO_DEADLINE}
     * @param payload for RESTORE. That of a part has some of the elements; only the last part of a stream has its groups
     */
    record Value(byte[] key, long deadlineMs, byte[] payload, boolean isFirst, boolean isLast) implements RdbRecord {
        /** Returns whether the payload is the whole value. */
        public boolean isWhole() {
            return isFirst && isLast;
        }
    }

    /** A value that belongs to a module of Redis, and that only this module can read. */
    record ModuleValue(byte[] key) implements RdbRecord {}
}
