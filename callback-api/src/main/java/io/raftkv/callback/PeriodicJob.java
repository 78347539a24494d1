package io.raftkv.callback;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work of {@link ServiceClient#every}: it runs the job if a period begins, and otherwise sleeps until the next one.
 *
 * <p>Threads: one at a time.
 */
final class PeriodicJob implements Work<Exception> {
    private static final Logger log = LoggerFactory.getLogger(PeriodicJob.class);

    /** The leader asks this often how long the period lasts, because clocks drift. */
    private static final int MAX_SLEEP_MS = 60_000;

    /** @param isNew whether this request has begun the period */
    record Period(boolean isNew, long restMs) {}

    private final String name;
    private final Supplier<Period> begin;
    private final Work<?> job;

    /** The token of the last run if that was interrupted, or else 0. With the same token, no other client has led since. */
    private long interruptedToken;

    private long periodEndNanos;

    PeriodicJob(String name, Supplier<Period> begin, Work<?> job) {
        this.name = name;
        this.begin = begin;
        this.job = job;
    }

    @Override
    public void run(long token) throws Exception {
        boolean isOwed = token == interruptedToken && System.nanoTime() - periodEndNanos < 0;
        interruptedToken = 0;
        if (!isOwed) {
            Period period = begin.get();
            if (!period.isNew) {
                TimeUnit.MILLISECONDS.sleep(Math.min(period.restMs, MAX_SLEEP_MS));
                return;
            }
            periodEndNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(period.restMs);
        }
        try {
            job.run(token);
        } catch (Exception e) {
            if (Interruption.isRequestedHere()) {
                log.warn("the job {} was interrupted; it starts again if this client keeps its role", name);
                interruptedToken = token;
            }
            throw e;
        }
    }
}
