package io.raftkv.rdb;

import org.jspecify.annotations.Nullable;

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
    record Setting(String name, byte[] value) implements RdbRecord {
        /** The number of keys of cluster clients on the node that has saved the file. The file lacks them. */
        public static final String KEYS_LEFT_OUT = "raftkv-keys-left-out";
    }

    /** The following keys belong to this database. */
    record Database(int number) implements RdbRecord {}

    /** A library of functions. */
    record Library(byte[] text) implements RdbRecord {}

    /**
     * A value, or a part of a value that is larger than the reader's limit. The parts of a value follow one another.
     *
     * @param deadlineMs ms since 1970, or {@link #NO_DEADLINE}
     * @param payload for RESTORE. That of a part has some bytes or elements, see {@link RdbValue#readPart}
     */
    record Value(byte[] key, long deadlineMs, byte[] payload, boolean isFirst, boolean isLast) implements RdbRecord {
        /** Returns whether the payload is the whole value. */
        public boolean isWhole() {
            return isFirst && isLast;
        }
    }

    /**
     * Data of a module of Redis, which only this module can read.
     *
     * @param key null if the data belong to no key, as the definitions of search indexes do
     */
    record ModuleData(String module, byte @Nullable [] key) implements RdbRecord {}
}
