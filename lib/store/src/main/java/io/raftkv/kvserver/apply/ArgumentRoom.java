package io.raftkv.kvserver.apply;

import io.raftkv.resp.RequestHeap;
import io.raftkv.resp.RespLimits;

/**
 * Counts large arguments before they are decoded. Short ones take many times their length in the log, and the leader may have had a
 * larger heap.
 *
 * <p>Threads: the loop of the shard.
 */
final class ArgumentRoom {
    private final LongWork longWork;
    private long outerBytes;
    private boolean counts;

    ArgumentRoom(LongWork longWork) {
        this.longWork = longWork;
    }

    /** Counts the arguments that the reader has next, until {@link #release}. */
    void take(LoggedCommand.Reader in) {
        if (isLarge(in)) {
            outerBytes += heapOf(in);
            count(outerBytes);
        }
    }

    /** The same for a command of a transaction. It takes the place of the previous one. */
    void takeNested(LoggedCommand.Reader in) {
        if (isLarge(in)) {
            count(outerBytes + heapOf(in));
        }
    }

    void release() {
        if (counts) {
            outerBytes = 0;
            count(0);
        }
    }

    private void count(long bytes) {
        counts = bytes > 0;
        longWork.countArguments(bytes);
    }

    private static boolean isLarge(LoggedCommand.Reader in) {
        return in.left() > RequestHeap.LARGE_BYTES;
    }

    private static long heapOf(LoggedCommand.Reader in) {
        return in.left() + (long) RespLimits.ARGUMENT_BYTES * new LoggedCommand.Reader(in.rest()).length();
    }
}
