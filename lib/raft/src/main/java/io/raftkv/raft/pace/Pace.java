package io.raftkv.raft.pace;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;

/**
 * Lets the thread of a snapshot, a backup or a deletion sleep between its pieces, for as long as the {@link Pacer}
 * requires. Such work holds memory or space until it ends, so its pauses shrink when the server needs those.
 *
 * <p>On virtual time a piece takes no time, and so nothing sleeps.
 *
 * <p>Threads: one that is no event loop.
 */
public final class Pace {
    /**
     * Work pauses only while it has processed this many times the bytes that the log has written meanwhile. So three replicas can
     * write their snapshots one after the other, and files are freed sooner than they are written.
     */
    private static final int LEAD = 3;

    private static final int PIECE_BYTES = 256 << 10;

    private final Pacer pacer;
    private final LongConsumer sleep;
    private final long logBytesBefore;
    private long doneBytes;
    /** {@link #doneBytes} and time when the present piece began. */
    private long pieceBytes;

    private long pieceNanos;

    /** Begins the work. */
    public Pace(Pacer pacer) {
        this(pacer, LockSupport::parkNanos);
    }

    /** @param sleep blocks for so many nanoseconds */
    Pace(Pacer pacer, LongConsumer sleep) {
        this.pacer = pacer;
        this.sleep = sleep;
        this.logBytesBefore = pacer.logBytes();
        this.pieceNanos = pacer.nowNanos();
    }

    /** Counts processed bytes, and sleeps if they complete a piece. */
    public void advance(long bytes) {
        doneBytes += bytes;
        if (doneBytes - pieceBytes < PIECE_BYTES) {
            return;
        }
        long workNanos = pacer.nowNanos() - pieceNanos;
        if (workNanos > 0) {
            double behind = (double) LEAD * (pacer.logBytes() - logBytesBefore) / doneBytes;
            double urgency = Math.min(1, Math.max(behind, pacer.urgency()));
            sleep.accept((long) ((1 - urgency) * pacer.pauseAfter(workNanos)));
        }
        pieceBytes = doneBytes;
        resume();
    }

    /** Continues after the thread has waited for something else. That time causes no pause. */
    public void resume() {
        pieceNanos = pacer.nowNanos();
    }

    /** Returns a stream that passes everything to {@code out} at this pace. */
    public OutputStream output(OutputStream out) {
        return new FilterOutputStream(out) {
            @Override
            public void write(int value) throws IOException {
                out.write(value);
                advance(1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                out.write(bytes, offset, length);
                advance(length);
            }
        };
    }
}
