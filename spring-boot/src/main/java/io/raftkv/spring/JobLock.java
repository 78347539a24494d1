package io.raftkv.spring;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.callback.FencedLock;
import io.raftkv.callback.ScheduledJobs;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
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
    private final ScheduledJobs.Job admitted;
    private final LockConfiguration first;
    private final Thread job = Thread.currentThread();

    /** Of the last extension. */
    private LockConfiguration last;

    private Future<?> expiry = CompletableFuture.completedFuture(null);
    /** Whether the job has unlocked, or has exceeded {@code lockAtMostFor}. */
    private boolean hasEnded;

    private JobLock(ScheduledJobs.Job admitted, LockConfiguration first) {
        this.lock = admitted.lock();
        this.admitted = admitted;
        this.first = first;
        this.last = first;
    }

    /** Takes over a lock for a job that runs on this thread. */
    static SimpleLock hold(ScheduledJobs.Job admitted, LockConfiguration config) {
        JobLock held = new JobLock(admitted, config);
        SimpleLock handle = held.limit(config);
        held.lock.onLost(held::lost);
        return handle;
    }

    private synchronized SimpleLock limit(LockConfiguration config) {
        last = config;
        expiry.cancel(false);
        expiry = TIMER.schedule(() -> expire(config), nanosUntil(config.getLockAtMostUntil()), TimeUnit.NANOSECONDS);
        return new Handle(config);
    }

    private Optional<SimpleLock> extend(LockConfiguration from, LockConfiguration to) {
        if (!isHeld() || ((lengthensPeriod(from) || lengthensPeriod(to)) && !storesPeriod(to))) {
            return Optional.empty();
        }
        synchronized (this) {
            return isHeld() ? Optional.of(limit(to)) : Optional.empty();
        }
    }

    private synchronized boolean isHeld() {
        boolean isInTime = nanosUntil(last.getLockAtMostUntil()) > 0; // The timer may be late.
        return !hasEnded && isInTime && lock.isHeld();
    }

    private boolean lengthensPeriod(LockConfiguration config) {
        return nanosUntil(config.getLockAtLeastUntil()) > 0
                && config.getLockAtLeastUntil().isAfter(first.getLockAtLeastUntil());
    }

    private boolean storesPeriod(LockConfiguration config) {
        Instant end = (lengthensPeriod(config) ? config : first).getLockAtLeastUntil();
        try {
            return admitted.setPeriod(Duration.between(ClockProvider.now(), end));
        } catch (CoordinatorException e) {
            throw new LockException("cannot extend the lock " + config.getName() + ": " + e.getMessage(), e);
        }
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
            admitted.end();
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
        if (lengthensPeriod(config)) { // Below feature level 6, only the lock lasts.
            TIMER.schedule(lock::close, nanosUntil(config.getLockAtLeastUntil()), TimeUnit.NANOSECONDS);
        } else {
            lock.close();
        }
        admitted.end();
    }

    private static long nanosUntil(Instant time) {
        return TimeUnit.NANOSECONDS.convert(Duration.between(ClockProvider.now(), time));
    }

    /** ShedLock replaces the handle at each extension. Unlike its own handles, this one can still unlock after an extension has failed. */
    private final class Handle implements SimpleLock {
        private final LockConfiguration config;
        private volatile boolean isSpent;

        Handle(LockConfiguration config) {
            this.config = config;
        }

        @Override
        public void unlock() {
            checkUnspent();
            isSpent = true;
            JobLock.this.unlock(config);
        }

        @Override
        public Optional<SimpleLock> extend(Duration atMost, Duration atLeast) {
            checkUnspent();
            Optional<SimpleLock> next = JobLock.this.extend(
                    config, new LockConfiguration(ClockProvider.now(), config.getName(), atMost, atLeast));
            isSpent = next.isPresent();
            return next;
        }

        private void checkUnspent() {
            if (isSpent) {
                throw new IllegalStateException("the lock " + config.getName() + " was already unlocked or extended");
            }
        }
    }
}
