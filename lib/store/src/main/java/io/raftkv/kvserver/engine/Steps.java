package io.raftkv.kvserver.engine;

import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Counts the steps of one command. The number depends only on the content of the database, never on pages, so that all replicas refuse the
 * same commands:
 *
 * <ul>
 *   <li>1 for each call that looks for a key or a row, for each move of a cursor, and for each key that a scan looks at
 *   <li>1 for each full KiB of a key or value that is copied
 * </ul>
 */
final class Steps {
    private static final int KIB_BITS = 10;
    /** Larger numbers of steps count as this one, so that no sum overflows. */
    private static final long MAX = 1L << 60;
    /** The heap of a row in a read besides its bytes: its objects, a score, the lists that refer to them, and their packed copy. */
    private static final int READ_ROW_BYTES = 112;

    private long limit;
    private long taken;
    private boolean changed;

    /** Counts the same work for the whole write; null for reads, and for writes before feature level 4. */
    @Nullable
    Meter meter;

    /** See {@link View#keepNoRows}. */
    boolean keepsRows = true;

    /** See {@link View#limitMemory}; null without a limit. */
    private @Nullable LongUnaryOperator atLimit;

    private long maxReadBytes;
    private long readBytes;

    /** See {@link View#packRows}. */
    boolean packsRows;

    void begin(long newLimit) {
        atLimit = null;
        beginRead();
        limit = newLimit;
        taken = 0;
        changed = false;
        if (meter != null) {
            meter.beginCommand();
        }
    }

    void limitMemory(long bytes, LongUnaryOperator newAtLimit) {
        maxReadBytes = bytes;
        atLimit = newAtLimit;
        beginRead();
    }

    /** The reads of a pipeline share their steps, but not their memory. */
    void beginRead() {
        readBytes = 0;
        keepsRows = true;
        packsRows = false;
    }

    void add(long more) {
        taken = Math.min(MAX, taken + Math.min(MAX, more));
        if (taken > limit && !changed) {
            throw TooManyStepsException.INSTANCE;
        } else if (meter != null) {
            meter.step(more);
        }
    }

    /** Counts a call that copies {@code bytes}. */
    void addCall(long bytes) {
        add(1 + (bytes >>> KIB_BITS));
    }

    /** Counts a call that returns a copy of {@code bytes}, which the command may keep. */
    void addRead(long bytes) {
        addCall(bytes);
        keep(bytes);
    }

    /** Counts the memory of a copy that the command may keep. */
    void keep(long bytes) {
        if (keepsRows) {
            allocate(bytes, bytes);
        } else {
            checkRead(readBytes + bytes);
        }
    }

    void allocate(long bytes, long contentBytes) {
        if (meter != null) {
            meter.copy(bytes, contentBytes);
        } else if (atLimit != null) {
            readBytes += Math.min(MAX, bytes) + (packsRows ? Integer.BYTES : READ_ROW_BYTES);
            checkRead(readBytes);
        }
    }

    private void checkRead(long neededBytes) {
        if (atLimit != null && neededBytes > maxReadBytes) {
            maxReadBytes = atLimit.applyAsLong(neededBytes);
        }
    }

    /** Counts a copy within a call that has its step already. */
    void addCopy(long bytes) {
        if (bytes >>> KIB_BITS != 0) {
            add(bytes >>> KIB_BITS);
        }
    }

    /** Must be called before each change. From then on, the command is ended only under a savepoint. */
    void change() {
        change(0);
    }

    /** Like {@link #change()}, for a change that stores {@code bytes}. */
    void change(long bytes) {
        if (meter != null) {
            meter.change(bytes);
        }
        changed = true;
    }

    /** Counts a call that changes and copies {@code bytes}. Must be called before the change. */
    void addChange(long bytes) {
        addCall(bytes);
        change(bytes);
    }

    /** Like {@link #addChange}, for a row of a collection. */
    void addRow(long bytes) {
        addChange(bytes);
        if (meter != null) {
            meter.storeRow(bytes);
        }
    }

    long taken() {
        return taken;
    }
}
