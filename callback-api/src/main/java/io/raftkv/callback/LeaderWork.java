package io.raftkv.callback;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the work of an election again and again while this client leads, one run at a time.
 *
 * <p>Threads: any.
 */
final class LeaderWork {
    private static final Logger log = LoggerFactory.getLogger(LeaderWork.class);

    /** Work that always fails must not keep the coordinator and the log busy. */
    private static final int PAUSE_AFTER_FAILURE_MS = 1_000;

    enum Outcome {
        /** The leadership was over before the work was called. */
        NOT_STARTED,
        RETURNED,
        /** The work threw an exception after the end of the leadership. */
        STOPPED,
        FAILED
    }

    /** Starts one run without blocking. */
    interface Runner {
        /** @param ended is called later */
        void start(Run run, Consumer<Outcome> ended);
    }

    private final Supplier<Claim.@Nullable Tenure> tenure;
    private final Runnable resign;
    private final SessionKeeper keeper;
    private final Runner runner;
    private @Nullable Run running;

    LeaderWork(Supplier<Claim.@Nullable Tenure> tenure, Runnable resign, SessionKeeper keeper, Runner runner) {
        this.tenure = tenure;
        this.resign = resign;
        this.keeper = keeper;
        this.runner = runner;
    }

    /** Returns a runner that gives each run a thread of its own, so that it delays no listener. */
    static Runner onThreads(String name, Work<?> work) {
        return (run, ended) -> ListenerCalls.THREADS.execute(() -> ended.accept(attempt(name, work, run)));
    }

    private static Outcome attempt(String name, Work<?> work, Run run) {
        if (!run.isCurrent()) {
            return Outcome.NOT_STARTED;
        }
        try {
            run.call(work);
            return Outcome.RETURNED;
        } catch (Throwable e) { // Also failed assertions.
            if (run.isInterrupted()) {
                log.debug("the work of {} has stopped", name, e);
                return Outcome.STOPPED;
            }
            log.error("the work of {} threw an exception; another instance gets its turn", name, e);
            return Outcome.FAILED;
        }
    }

    /** Starts or interrupts the work, as the leadership requires now. The future completes when the present run has ended. */
    CompletableFuture<Void> follow() {
        Run run;
        boolean isNew;
        synchronized (this) {
            isNew = running == null;
            if (running == null) {
                Claim.Tenure now = tenure.get();
                if (now == null) {
                    return CompletableFuture.completedFuture(null);
                }
                running = new Run(keeper, now, tenure);
            }
            run = running;
        }
        if (isNew) {
            runner.start(run, outcome -> ended(run, outcome));
        }
        return run.follow();
    }

    private void ended(Run run, Outcome outcome) {
        if (outcome != Outcome.FAILED) {
            next(run);
            return;
        }
        run.after(PAUSE_AFTER_FAILURE_MS, () -> {
            if (run.isCurrent()) {
                resign.run();
            }
            next(run);
        });
    }

    private void next(Run last) {
        synchronized (this) {
            running = null;
        }
        last.end();
        follow();
    }
}
