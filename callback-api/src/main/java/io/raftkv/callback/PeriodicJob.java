package io.raftkv.callback;

import io.raftkv.callback.LeaderWork.Outcome;
import io.raftkv.callback.PeriodRequests.Period;
import io.raftkv.resp.RespClient;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work of {@link ServiceClient#every}: each run starts the job if a period begins, and otherwise waits for the next one. A run lasts until
 * its requests have their outcomes. So a leader that resigns has marked or given back its period before its successor asks.
 *
 * <p>Threads: one at a time.
 */
final class PeriodicJob implements LeaderWork.Runner {
    private static final Logger log = LoggerFactory.getLogger(PeriodicJob.class);

    /** The leader asks this often how long the period lasts, because clocks drift. */
    private static final int MAX_SLEEP_MS = 60_000;

    /** A leader that has lost its session may give back its period late. So its successor asks again, with pauses that double. */
    private static final int FIRST_POLL_MS = 100;

    /** A period that this client has begun, and whose job has not ended. */
    private record Owed(Period period, long endNanos) {}

    private final PeriodRequests periods;
    private final LongSupplier clock;
    private final String name;
    private final long lengthMs;
    private final Unfinished unfinished;
    private final LeaderWork.Runner job;

    /** Null unless the last run was interrupted. */
    private @Nullable Owed owed;

    private long polledBeginMs;
    private long pollMs = FIRST_POLL_MS;

    PeriodicJob(
            PeriodRequests periods,
            LongSupplier clock,
            String name,
            long lengthMs,
            Unfinished unfinished,
            LeaderWork.Runner job) {
        this.periods = periods;
        this.clock = clock;
        this.name = name;
        this.lengthMs = lengthMs;
        this.unfinished = unfinished;
        this.job = job;
    }

    @Override
    public void start(Run run, Consumer<Outcome> ended) {
        Owed last = owed;
        owed = null;
        // With the same token, no other client has led since.
        if (last != null && last.period.token() == run.token() && clock.getAsLong() - last.endNanos < 0) {
            job.start(run, outcome -> settle(run, last, outcome, ended));
            return;
        }
        periods.beginAligned(name, lengthMs, unfinished, run.token()).whenComplete((period, failure) -> {
            if (failure != null) {
                log.warn(
                        "cannot begin a period of the job {}; another instance gets its turn: {}",
                        name,
                        RespClient.causeOf(failure).getMessage());
                ended.accept(Outcome.FAILED);
            } else if (period.isNew()) {
                use(run, period, ended);
            } else {
                run.after(Math.min(period.restMs(), nextSleepMs(period)), () -> ended.accept(Outcome.RETURNED));
            }
        });
    }

    private long nextSleepMs(Period period) {
        if (!period.isOpen()) {
            return MAX_SLEEP_MS;
        } else if (period.beginMs() == polledBeginMs) {
            pollMs = Math.min(2 * pollMs, MAX_SLEEP_MS);
        } else {
            log.warn("the job {} has begun in this period, and is not marked as done; it is not repeated", name);
            polledBeginMs = period.beginMs();
            pollMs = FIRST_POLL_MS;
        }
        return pollMs;
    }

    private void use(Run run, Period period, Consumer<Outcome> ended) {
        Owed due = new Owed(period, clock.getAsLong() + TimeUnit.MILLISECONDS.toNanos(period.restMs()));
        job.start(run, outcome -> {
            if (outcome == Outcome.NOT_STARTED && period.isOpen()) {
                periods.giveBack(period).thenRun(() -> ended.accept(outcome));
            } else {
                settle(run, due, outcome, ended);
            }
        });
    }

    private void settle(Run run, Owed due, Outcome outcome, Consumer<Outcome> ended) {
        boolean repeats = unfinished == Unfinished.REPEAT;
        if (repeats && !run.isCurrent()) { // The job may have returned early, also before its interrupt.
            log.info("the job {} was interrupted; its next leader repeats it", name);
            ended.accept(outcome);
        } else if (outcome == Outcome.NOT_STARTED || outcome == Outcome.STOPPED) {
            log.warn("the job {} was interrupted; it starts again if this client keeps its role", name);
            owed = due;
            ended.accept(outcome);
        } else {
            // Without its mark, the job would be repeated without a pause.
            periods.finish(due.period)
                    .thenAccept(isMarked -> ended.accept(repeats && !isMarked ? Outcome.FAILED : outcome));
        }
    }
}
