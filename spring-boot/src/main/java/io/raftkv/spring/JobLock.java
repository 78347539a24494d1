package io.raftkv.spring;

import io.raftkv.callback.FencedLock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lock of one run of a job, with all its extensions.
 *
 * <p>Threads: any.
 */
final class JobLock {
    private static final Logger LOG = LoggerFactory.getLogger(JobLock.class);

    /** Its thread ends while there is no lock. */
    private static final ScheduledThreadPoolExecutor TIMER = new ScheduledThreadPoolExecutor(1, task -> {
        Thread thread = new Thread(task, "raftkv-shedlock-timer");
        thread.setDaemon(true);
        return thread;
    });

    static {
        TIMER.setRemoveOnCancelPolicy(true);
        TIMER.setKeepAliveTime(10, TimeUnit.SECONDS);
        TIMER.allowCoreThreadTimeOut(true);
    }

    private final FencedLock lock;
    private final LockConfiguration first;
    private final Thread job = Thread.currentThread();

    /** Of the last extension. */
    private LockConfiguration last;

    private Future<?> expiry = CompletableFuture.completedFuture(null);
    /** Whether the job has unlocked, or has exceeded {@code lockAtMostFor}. */
    private boolean hasEnded;

    private JobLock(FencedLock lock, LockConfiguration first) {
        this.lock = lock;
        this.first = first;
        this.last = first;
    }

    /** Takes over a lock for a job that runs on this thread. */
    static SimpleLock hold(FencedLock lock, LockConfiguration config) {
        JobLock held = new JobLock(lock, config);
        SimpleLock handle = held.limit(config);
        lock.onLost(held::lost);
        return handle;
    }

    private synchronized SimpleLock limit(LockConfiguration config) {
        last = config;
        expiry.cancel(false);
        expiry = TIMER.schedule(() -> expire(config), nanosUntil(config.getLockAtMostUntil()), TimeUnit.NANOSECONDS);
        return new Handle(config);
    }

    private synchronized Optional<SimpleLock> extend(LockConfiguration config) {
        return !hasEnded && lock.isHeld() ? Optional.of(limit(config)) : Optional.empty();
    }

    /** Returns false if the lock has ended before, or was extended beyond this configuration. */
    private synchronized boolean end(LockConfiguration config) {
        if (hasEnded || !config.equals(last)) {
            return false;
        }
        hasEnded = true;
        expiry.cancel(false);
        return true;
    }

    private void expire(LockConfiguration config) {
        if (end(config)) {
            LOG.warn("the job {} has exceeded lockAtMostFor; another instance may now run it too", first.getName());
            lock.close();
        }
    }

    /** Keeps the lock until the job has returned: the session may survive. */
    private synchronized void lost() {
        if (!hasEnded) { // Synchronized, so that no interrupt reaches the next task of the thread.
            LOG.warn("the lock {} may be lost with the session; interrupting its job", first.getName());
            job.interrupt();
        }
    }

    private void unlock(LockConfiguration config) {
        if (!end(config)) {
            return;
        }
        long restNanos = nanosUntil(config.getLockAtLeastUntil());
        if (restNanos > 0 && config.getLockAtLeastUntil().isAfter(first.getLockAtLeastUntil())) {
            TIMER.schedule(lock::close, restNanos, TimeUnit.NANOSECONDS); // The period is too short.
        } else {
            lock.close();
        }
    }

    private static long nanosUntil(Instant time) {
        return TimeUnit.NANOSECONDS.convert(Duration.between(ClockProvider.now(), time));
    }

    /** ShedLock replaces the handle at each extension. */
    private final class Handle extends AbstractSimpleLock {
        Handle(LockConfiguration config) {
            super(config);
        }

        @Override
        protected void doUnlock() {
            JobLock.this.unlock(lockConfiguration);
        }

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration config) {
            return JobLock.this.extend(config);
        }
    }
}
