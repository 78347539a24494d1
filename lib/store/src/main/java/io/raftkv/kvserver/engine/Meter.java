package io.raftkv.kvserver.engine;

import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the steps and the memory of one write: a command, a transaction or a script. The numbers depend only on the commands and on the
 * content of the database, never on pages. So all replicas stop the same writes.
 *
 * <p>Under a savepoint, {@link LimitException} ends a write at any call. Otherwise it is thrown only before the first change.
 *
 * <p>Threads: the loop of the shard.
 */
public final class Meter {
    /** The heap of a copied row besides its bytes: the head of the array, and the objects that refer to it. */
    private static final int COPY_BYTES = 48;

    /** Further copies of a result: the server of the client receives it, and decodes it. */
    private static final int LATER_COPIES = 2;

    /**
     * The largest default value, with its name. A result up to this size needs no room for later copies, so a write can take that value
     * from a small, full server. For a larger result, this much is deducted.
     */
    private static final long UNCOUNTED_BYTES = (8 << 20) + (128 << 10);

    /** Larger numbers count as this one, so that no sum overflows. */
    private static final long MAX = 1L << 60;

    private final long largeBytes;
    private final LongConsumer onLarge;

    private long maxSteps;
    private long maxBytes;
    private long maxCopied = Long.MAX_VALUE;
    private long steps;

    /** What the present command has copied from the engine. */
    private long copied;

    /** The stored bytes in all copies of the write, without their objects. */
    private long content;

    /** The padding of all rows that the write has stored, also of those that it has replaced since. */
    private long storedPadding;

    private long held;
    private long ofScript;
    private long grown;
    private long peak;

    private boolean countsPadding;
    private boolean expectsResult;
    private boolean hasChanged;
    /** {@link #onLarge} is called above these bytes. */
    private long nextReport;

    /** Null without a savepoint. */
    private @Nullable NewPages newPages;

    /**
     * @param onLarge receives the memory outside the engine of a write that needs more than {@code largeBytes}, before the write takes it, and
     *     again when it has grown; may wait
     */
    public Meter(long largeBytes, LongConsumer onLarge) {
        this.largeBytes = largeBytes;
        this.onLarge = onLarge;
    }

    /** Begins a write. */
    public void begin(long newMaxSteps, long newMaxBytes) {
        maxSteps = newMaxSteps;
        maxBytes = newMaxBytes;
        steps = 0;
        copied = 0;
        held = 0;
        ofScript = 0;
        grown = 0;
        peak = 0;
        content = 0;
        storedPadding = 0;
        expectsResult = false;
        hasChanged = false;
        nextReport = largeBytes;
    }

    /** Sets a further limit for the next writes: what one command may copy from the engine. */
    public void limitCopies(long bytes) {
        maxCopied = bytes;
    }

    /** Sets whether the next writes count {@link LargeArrays#padding} for their copies and new values, once these are large. */
    public void countPadding(boolean counts) {
        countsPadding = counts;
    }

    /** Returns the steps until now. */
    public long steps() {
        return steps;
    }

    /** Returns how many more steps are allowed. */
    public long stepsLeft() {
        return Math.max(0, maxSteps - steps);
    }

    /** Returns by how many bytes the data have grown. The gaps of strings do not count. */
    public long grown() {
        return grown;
    }

    /** Returns the most memory that the write has had, up to its limit. */
    public long peakBytes() {
        return peak;
    }

    /** The write was undone. */
    public void forgetGrowth() {
        grown = 0;
    }

    /** Counts steps. */
    public void step(long more) {
        steps = Math.min(MAX, steps + Math.min(MAX, more));
        if (steps > maxSteps && mayStop()) {
            throw LimitException.STEPS;
        }
    }

    /** Counts the last steps of a write that has reached a limit. */
    public void stopAfter(long more) {
        steps += Math.max(0, more);
    }

    /** Counts memory that is in use until the write ends, such as a reply. */
    public void hold(long bytes) {
        copied = 0;
        held += bytes;
        check(0);
    }

    /** Counts the result of the write, as objects and encoded. {@link #hold} may have counted its parts already. */
    public void holdResult(long objectBytes, long encodedBytes) {
        long bytes = objectBytes + encodedBytes;
        copied = 0;
        held = Math.max(held, bytes);
        check(Math.max(0, bytes + laterBytes(encodedBytes) - held));
        if (bytes > largeBytes) {
            onLarge.accept(held); // A replica may have less room than its leader.
        }
    }

    /** These bytes must fit too, but only some servers take them, after the write. */
    private static long laterBytes(long encodedBytes) {
        return encodedBytes <= UNCOUNTED_BYTES ? 0 : LATER_COPIES * encodedBytes - UNCOUNTED_BYTES;
    }

    /** States that the write is one command, which returns what it copies before its first change. */
    public void expectResult() {
        expectsResult = true;
    }

    /** Returns the most memory that {@link #holdForScript} accepts now. */
    public long roomForScript() {
        return maxBytes - (bytes() - copied - ofScript);
    }

    /** Sets the memory of the script that runs. */
    public void holdForScript(long bytes) {
        copied = 0;
        ofScript = bytes;
        check(0);
    }

    /** Sets the estimate of the pages that a savepoint costs, or null at its end. */
    void count(@Nullable NewPages pages) {
        newPages = pages;
    }

    void beginCommand() {
        copied = 0;
    }

    /** Counts an array that the present command may keep until it ends, see {@link View#allocate(long, long)}. */
    void copy(long bytes, long contentBytes) {
        long length = Math.min(MAX, bytes);
        long padding = countsPadding && copied > largeBytes ? LargeArrays.padding(length) : 0;
        copied = Math.min(MAX, copied + length + padding + COPY_BYTES);
        content = Math.min(MAX, content + contentBytes);
        check(0);
    }

    /** Called before each change. A command that cannot be undone must have room to store all that it has copied. */
    void change(long bytes) {
        check(newPages == null ? Math.max(bytes, copied) : bytes);
        if (expectsResult && newPages == null && !hasChanged) {
            check(content + laterBytes(content));
        }
        hasChanged = true;
    }

    /** Notes a new row. Unlike a string, it is stored in one array. */
    void storeRow(long bytes) {
        storedPadding += countsPadding ? LargeArrays.padding(bytes) : 0;
    }

    void grow(long bytes) {
        grown += bytes;
    }

    boolean mayStop() {
        return newPages != null || !hasChanged;
    }

    /** Returns the memory that the write has now. */
    long bytes() {
        long pages = newPages == null ? 0 : newPages.bytes();
        // Pages count with half as much again as their rows, and a padded row takes at most twice its size.
        long padding = pages > largeBytes ? Math.min(storedPadding, pages / 3) : 0;
        return copied + held + ofScript + pages + padding;
    }

    private void check(long more) {
        long bytes = bytes() + more;
        peak = Math.max(peak, Math.min(bytes, maxBytes));
        if ((bytes > maxBytes || copied > maxCopied) && mayStop()) {
            throw LimitException.BYTES;
        } else if (bytes > nextReport && bytes <= maxBytes) {
            nextReport = bytes + largeBytes / 4;
            onLarge.accept(copied + held + ofScript);
        }
    }
}
