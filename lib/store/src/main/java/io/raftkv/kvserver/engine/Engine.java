package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The data of one shard. Each database is a keyspace of its own. Database 0 holds the keys of cluster clients.
 *
 * <p>Threads: the loop of the shard, unless stated otherwise.
 */
public interface Engine {
    /** The most steps of a read on the loop, and of a write before feature level 4. */
    long MAX_STEPS = 100_000;

    /** No client sees the databases from this number on, and their keys are never removed for a deadline. */
    int FIRST_SYSTEM_DATABASE = 17;

    /**
     * Begins a command of the log. The command ends when the next one begins, or with {@link #end}.
     *
     * @param index log index of the entry
     * @param timeMs cluster time of the entry
     * @param maxSteps the command is refused if it would take more steps before its first change
     */
    Tx begin(int database, long index, long timeMs, long maxSteps);

    /** Begins a command with the usual limit of steps. */
    default Tx begin(int database, long index, long timeMs) {
        return begin(database, index, timeMs, MAX_STEPS);
    }

    /** Begins a command for which deadlines are only data: no key and no field has expired. Its steps have no limit. */
    Tx beginTimeless(int database, long index, long timeMs);

    /** Completes the changes of the last command. */
    void end();

    /** Sets what counts and limits the work of later commands, or null. Must not be called under a savepoint. */
    void measure(@Nullable Meter meter);

    /** Notes the present state, so that later commands can be undone. No state may be frozen or saved until the savepoint ends. */
    Savepoint save();

    /** A state to which the engine can go back. Exactly one of the methods ends it. */
    interface Savepoint {
        /** Keeps all changes. */
        void keep();

        /** Takes back all changes, also those of a command that an exception has ended. */
        void undo();
    }

    /** Receives the keys that commands change, create or remove. */
    interface Listener {
        /** Called at least once for each key of a command. */
        void changed(int database, Key key);

        /** Called instead if all keys were removed or exchanged. */
        void replaced(int database);
    }

    /** Sets the receiver of changed keys. */
    void listen(@Nullable Listener changed);

    /** Runs work of the server itself between two commands. It counts against no limit, and is neither a change nor a use for any listener. */
    default void unobserved(Runnable work) {
        work.run();
    }

    /**
     * Returns a view without limits in which nothing has expired, for {@link #unobserved} work directly after a command. It need not search the
     * key that the command has used last.
     */
    default View readWritten(int database) {
        return readAll(database, Long.MIN_VALUE);
    }

    /** Sets what notes the uses of keys by later commands and reads, or null. */
    default void track(@Nullable KeyUsage usage) {}

    /** Sets the {@link View#usageSource} of later reads. */
    default void offer(KeyUsage.Source source) {}

    /** Returns whether deleted values wait for {@link #tidy}. */
    default boolean hasDeletedValues() {
        return false;
    }

    /** Returns the number of those values, and of their parts. */
    default long deletedValues() {
        return 0;
    }

    /** Returns whether the heap has only present data now: no deleted values, and no old pages for a frozen state. */
    default boolean hasOnlyLiveData() {
        return true;
    }

    /** Returns whether a frozen state is open. Threads: between commands. */
    default boolean isFrozen() {
        return false;
    }

    /** Returns the number of steps of the last command, equal on all replicas. */
    long lastSteps();

    /** Returns how often a command has searched a key whose path in the tree was not known. For tests. */
    default long searches() {
        return 0;
    }

    /**
     * Returns the present state for one read.
     *
     * @param timeMs the estimate of cluster time, at least that of the last entry
     */
    View read(int database, long timeMs);

    /** Like {@link #read}, without a limit of steps. For a reader whose work the last write has bounded. */
    default View readAll(int database, long timeMs) {
        return read(database, timeMs);
    }

    /**
     * Sets whether reads end with a {@link TooManyStepsException} if they would read many pages from a disk. The caller removes this limit before
     * anything else uses the engine.
     */
    void limitDiskReads(boolean isLimited);

    /**
     * Returns whether the last read has treated a key as expired whose deadline is after the last entry. Another leader, whose estimate
     * is lower, could return this key again, so an entry must be committed before the reply is sent.
     */
    boolean readAheadOfLog();

    /** Returns the time of the last entry. */
    long lastTimeMs();

    /** Returns the next deadline of a key or a field, or {@link View#NO_DEADLINE}. */
    long nextDeadlineMs();

    /** Knows the rows of hashes. */
    @FunctionalInterface
    interface FieldRemover {
        /** Removes from 1 to {@code most} expired fields of a hash, or the whole hash if all have expired. Returns their number, or 1. */
        int removeExpired(Tx tx, Key key, int most);
    }

    /**
     * Removes up to {@code most} expired keys and fields. Returns their number.
     *
     * @param index of the log entry
     */
    int removeExpired(long index, long timeMs, int most, FieldRemover fields);

    /** Frees memory of deleted values. Returns whether some is left. */
    boolean tidy(int maxSteps);

    /** Freezes the present state, in a constant number of steps. Several frozen states may be open. */
    Frozen freeze();

    /** Returns the number of keys in all databases. Threads: any. */
    long size();

    /** Returns the number of keys in one of the first 32 databases. Threads: any. */
    long size(int database);

    /** Returns the number of keys with a deadline in one of the first 32 databases. Threads: any. */
    long expiringKeys(int database);

    /** Returns the number of keys with a deadline. Threads: any. */
    long expiringKeys();

    /** Returns the logical bytes, equal on all replicas. Threads: any. */
    long bytes();

    /** Returns the logical bytes of one database. Threads: any. */
    long bytes(int database);

    /** Returns the bytes in the heap of this server, with old values that a frozen state needs. Threads: any. */
    long heapBytes();

    /** Returns the part of {@link #heapBytes} that only frozen states need. Threads: any. */
    default long oldBytes() {
        return 0;
    }

    /** Returns the bytes of the heap that are reserved for later values. Threads: any. */
    long freeBytes();

    /** Returns whether writes wait for a disk, or have done so in the last seconds. Threads: any. */
    boolean waitsForDisk();

    /** The state at one moment. */
    interface Frozen extends AutoCloseable {
        /** Returns a view at the time of the last command, without a limit of steps. Threads: one background thread. */
        View read(int database);

        /** Writes the state, and releases it meanwhile. No read and no further write may follow. Threads: one background thread. */
        void writeTo(OutputStream out) throws IOException;

        /** Promises that only {@link #close} follows. So a command that waits for memory can release the pages before. Threads: any. */
        default void endReading() {}

        /** Releases the state. No other method may run. */
        @Override
        void close();
    }
}
