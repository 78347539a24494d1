package io.raftkv.transfer;

import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Paces a loop that asks for a state of which no event informs it. All pauses of the tools are in this class.
 *
 * <pre>{@code
 * Poll poll = new Poll(PAUSE, limit);
 * while (!isDone()) {
 *     if (!poll.next()) {
 *         throw new IOException("not done after " + limit);
 *     }
 * }
 * }</pre>
 *
 * <p>Threads: any, but no event loop; immutable.
 */
public final class Poll {
    private final Duration pause;
    private final long deadlineNanos;

    /** @param limit the time from now until the deadline */
    public Poll(Duration pause, Duration limit) {
        this.pause = pause;
        this.deadlineNanos = System.nanoTime() + limit.toNanos();
    }

    /** Returns the time until the deadline; negative after it. */
    public Duration rest() {
        return Duration.ofNanos(deadlineNanos - System.nanoTime());
    }

    public boolean isOver() {
        return System.nanoTime() - deadlineNanos >= 0;
    }

    /** Pauses before the next attempt. From the deadline on, returns false at once. For interrupts, see {@link #pauseIo}. */
    public boolean next() throws InterruptedIOException {
        if (isOver()) {
            return false;
        }
        pauseIo(pause);
        return true;
    }

    /** Pauses in a loop without a fixed deadline. */
    public static void pause(Duration time) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(time.toNanos());
    }

    /** As {@link #pause}. After an interrupt, the thread stays interrupted. */
    public static void pauseIo(Duration time) throws InterruptedIOException {
        try {
            pause(time);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }

    /** As {@link #pause}, in a loop that must reach its end. An interrupt can shorten one pause, and the thread stays interrupted. */
    public static void pauseDespiteInterrupt(Duration time) {
        boolean wasInterrupted = Thread.interrupted();
        LockSupport.parkNanos(time.toNanos());
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
