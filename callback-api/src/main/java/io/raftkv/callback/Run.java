package io.raftkv.callback;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@link Work} within one tenure. The client keeps its session until {@link #end}.
 *
 * <p>Threads: any.
 */
final class Run {
    private final SessionKeeper keeper;
    private final Claim.Tenure tenure;
    private final Supplier<Claim.@Nullable Tenure> present;
    private final Interruption interruption = new Interruption();
    private final CompletableFuture<Void> revoked = new CompletableFuture<>();
    private final CompletableFuture<Void> ended;

    Run(SessionKeeper keeper, Claim.Tenure tenure, Supplier<Claim.@Nullable Tenure> present) {
        this.keeper = keeper;
        this.tenure = tenure;
        this.present = present;
        ended = keeper.workBegins();
    }

    long token() {
        return tenure.token();
    }

    /** Returns whether the role has been certain since this run began. */
    boolean isCurrent() {
        return tenure.equals(present.get());
    }

    boolean isInterrupted() {
        return interruption.isRequested();
    }

    /** Does the work on this thread. */
    <E extends Exception> void call(Work<E> work) throws E, InterruptedException {
        ListenerCalls.<E>asListener(() -> interruption.run(work, token()));
    }

    /** Runs a step after a while, or as soon as this run is interrupted. Does not block. */
    void after(long ms, Runnable step) {
        keeper.onLoop(() -> keeper.atMost(revoked, ms)).whenComplete((nothing, loopHasEnded) -> step.run());
    }

    /** Interrupts this run if its tenure is over. The future completes at {@link #end}. */
    CompletableFuture<Void> follow() {
        if (!isCurrent()) {
            interruption.request();
            revoked.complete(null);
        }
        return ended;
    }

    void end() {
        ended.complete(null);
    }
}
