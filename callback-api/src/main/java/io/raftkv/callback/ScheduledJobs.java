package io.raftkv.callback;

import io.raftkv.callback.PeriodRequests.Period;
import io.raftkv.config.Internal;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits the jobs that a scheduler of the program starts on all instances. Their threads belong to that scheduler. So closing the client does
 * not interrupt them: the session and their locks stay until they have ended.
 *
 * <p>Threads: any.
 */
@Internal
public final class ScheduledJobs implements Pausable {
    private static final Logger log = LoggerFactory.getLogger(ScheduledJobs.class);

    /** A job that may run. */
    public final class Job {
        private final FencedLock lock;
        private final CompletableFuture<Void> ended;

        private Job(FencedLock lock, CompletableFuture<Void> ended) {
            this.lock = lock;
            this.ended = ended;
        }

        /** Returns its lock, which the caller closes. */
        public FencedLock lock() {
            return lock;
        }

        /** Reports the end of the job. */
        public void end() {
            ended.complete(null);
        }

        /**
         * Lets its period last for this time from now on. Changes nothing below feature level 6.
         *
         * @return false if another holder has begun a period
         * @throws CoordinatorException if the coordinator does not confirm it
         */
        public boolean setPeriod(Duration rest) {
            CompletableFuture<Period> asked = periods.replace(lock.claim().name(), rest, lock.token());
            keeper.confirm("PERIOD.BEGIN", () -> asked.thenRun(() -> {}), () -> {});
            return asked.join().isNew();
        }
    }

    private final SessionKeeper keeper;
    private final PeriodRequests periods;
    private final ReentrantFencedLock.Source locks;
    private volatile boolean isPaused;

    ScheduledJobs(SessionKeeper keeper, PeriodRequests periods, ReentrantFencedLock.Source locks) {
        this.keeper = keeper;
        this.periods = periods;
        this.locks = locks;
    }

    /**
     * Takes the lock of a job, and begins its period. The lock comes first, so that no period passes unused because an earlier run lasts.
     *
     * @param period for how long no further run may begin; may be zero
     * @return nothing if the lock is taken, the last period lasts, or jobs are paused
     * @throws CoordinatorException if the coordinator refuses, or does not reply. A period that begins nevertheless is given back
     */
    public Optional<Job> tryBegin(String name, Duration period) throws InterruptedException {
        long ms = period.toMillis() <= 0 ? 0 : PeriodRequests.checkedMs(period);
        CompletableFuture<Void> ended = keeper.jobBegins(); // Before isPaused is read, so that a pause misses no job.
        Optional<FencedLock> lock = Optional.empty();
        Optional<Job> job = Optional.empty();
        try {
            if (isPaused) {
                log.info("the application is stopping; the job {} is left to other instances", name);
            } else {
                lock = locks.take(name, 1, Duration.ZERO);
                job = lock.filter(held -> beginsPeriod(held, ms)).map(held -> new Job(held, ended));
            }
            return job;
        } finally {
            if (job.isEmpty()) {
                lock.ifPresent(FencedLock::close);
                ended.complete(null);
            }
        }
    }

    private boolean beginsPeriod(FencedLock lock, long ms) {
        lock.claim().outlastClose();
        CompletableFuture<Period> asked = periods.beginWhole(lock.claim().name(), ms, lock.token());
        CompletableFuture<Void> certain = asked.thenRun(() -> {
            if (lock.hasLapsed()) {
                throw lock.notHeld();
            }
        });
        keeper.confirm("PERIOD.BEGIN", () -> certain, () -> giveBack(asked));
        return asked.join().isNew();
    }

    private void giveBack(CompletableFuture<Period> asked) {
        CompletableFuture<Void> followed = keeper.workBegins();
        asked.thenCompose(
                        period -> period.isNew() ? periods.giveBack(period) : CompletableFuture.completedFuture(false))
                .whenComplete((isGivenBack, notBegun) -> followed.complete(null));
    }

    @Override
    public CompletableFuture<Void> pause() {
        isPaused = true;
        return keeper.jobsEnded();
    }

    @Override
    public void resume() {
        isPaused = false;
    }
}
