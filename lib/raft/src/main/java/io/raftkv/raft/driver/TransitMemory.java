package io.raftkv.raft.driver;

import io.raftkv.raft.MemoryLender;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The memory of entries that arrive from a leader or from the disk, until a replica has cached, applied or sent them.
 *
 * <p>A reservation must leave as much room as the earlier ones hold. So a single large entry can use all room, and many small ones half of it.
 *
 * <p>Threads: any.
 */
final class TransitMemory {
    /** The pause before refused entries are read or sent again. */
    static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Logger LOG = LoggerFactory.getLogger(TransitMemory.class);
    private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final MemoryLender lender;
    private final LongSupplier nowNanos;
    private final AtomicLong held = new AtomicLong();
    private OptionalLong warnedNanos = OptionalLong.empty();
    private volatile OptionalLong retryNanos = OptionalLong.empty();

    TransitMemory(MemoryLender lender, LongSupplier nowNanos) {
        this.lender = lender;
        this.nowNanos = nowNanos;
    }

    /** Reserves memory. If this returns true, the caller must {@link #release} the bytes. */
    synchronized boolean tryTake(long bytes) {
        long others = held.get();
        if (lender.canHoldEntries(others + bytes)) {
            held.addAndGet(bytes);
            lender.countEntries(bytes);
            return true;
        }
        long now = nowNanos.getAsLong();
        retryNanos = OptionalLong.of(now + RETRY_NANOS);
        if (others == 0 && (warnedNanos.isEmpty() || now - warnedNanos.getAsLong() >= WARNING_NANOS)) {
            warnedNanos = OptionalLong.of(now);
            LOG.warn("the heap has no room for {} bytes of log entries; a replica lags until there is room", bytes);
        }
        return false;
    }

    /** Returns when the pause after the last refusal ends; empty before the first refusal. */
    OptionalLong retryNanos() {
        return retryNanos;
    }

    void release(long bytes) {
        if (bytes > 0) {
            lender.countEntries(-bytes);
            held.addAndGet(-bytes);
        }
    }

    Reservation newReservation() {
        return new Reservation();
    }

    /** The memory of one read from the disk. The replica may close the reservation while the read still runs. */
    final class Reservation implements AutoCloseable {
        private long bytes;
        private boolean wasRefused;
        private boolean isClosed;

        synchronized boolean tryAdd(int more) {
            wasRefused = isClosed || !tryTake(more);
            bytes += wasRefused ? 0 : more;
            return !wasRefused;
        }

        /** Returns whether the last {@link #tryAdd} has failed. */
        synchronized boolean wasRefused() {
            return wasRefused;
        }

        @Override
        public synchronized void close() {
            isClosed = true;
            release(bytes);
            bytes = 0;
        }
    }
}
