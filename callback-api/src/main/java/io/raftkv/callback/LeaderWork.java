package io.raftkv.callback;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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

    /** Starts one run without blocking. The simulation replaces it. */
    interface Runner {
        /** @param ended is called later, with false if the work has failed */
        void start(long token, Interruption interruption, Consumer<Boolean> ended);
    }

    private record Run(Claim.Tenure tenure, Interruption interruption, CompletableFuture<Void> ended) {}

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
        return (token, interruption, ended) ->
                ListenerCalls.THREADS.execute(() -> ended.accept(attempt(name, work, token, interruption)));
    }

    private static boolean attempt(String name, Work<?> work, long token, Interruption interruption) {
        try {
            ListenerCalls.<Exception>asListener(() -> interruption.run(work, token));
            return true;
        } catch (Throwable e) { // Also failed assertions.
            if (interruption.isRequested()) {
                log.debug("the work of {} has stopped", name, e);
                return true;
            }
            log.error("the work of {} threw an exception; another instance gets its turn", name, e);
        }
        try {
            interruption.run(unused -> TimeUnit.MILLISECONDS.sleep(PAUSE_AFTER_FAILURE_MS), token);
        } catch (InterruptedException e) {
            log.debug("the leadership of {} has ended during the pause", name);
        }
        return interruption.isRequested();
    }

    /** Starts or interrupts the work, as the leadership requires now. The future completes when the present run has ended. */
    CompletableFuture<Void> follow() {
        Run started;
        synchronized (this) {
            Claim.Tenure now = tenure.get();
            if (running != null) {
                if (!running.tenure.equals(now)) {
                    running.interruption.request();
                }
                return running.ended;
            } else if (now == null) {
                return CompletableFuture.completedFuture(null);
            }
            started = new Run(now, new Interruption(), keeper.workBegins());
            running = started;
        }
        runner.start(started.tenure.token(), started.interruption, isGood -> ended(started, isGood));
        return started.ended;
    }

    private void ended(Run run, boolean isGood) {
        synchronized (this) {
            running = null;
        }
        run.ended.complete(null);
        if (isGood) {
            follow();
        } else {
            resign.run();
        }
    }
}
