package io.raftkv.admin;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.EventExecutorGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Detects event loops that are stuck, so that only a restart helps. Each check gives an empty task to each loop, and the next check
 * looks whether the loop has executed it.
 *
 * <p>Threads: one at a time.
 */
public final class LoopCheck {
    /** Longer than a loop waits for a slow disk, and than any command takes. */
    static final long MAX_SECONDS = 60;

    private final List<Loop> loops = new ArrayList<>();

    private static final class Loop {
        final EventExecutor executor;
        volatile boolean hasRun = true;
        long askedNanos;

        Loop(EventExecutor executor) {
            this.executor = executor;
        }
    }

    public LoopCheck(EventExecutorGroup group) {
        group.forEach(executor -> loops.add(new Loop(executor)));
    }

    /** Adds the results to the health of the process. */
    public void check(Health health) {
        check(health, System.nanoTime());
    }

    void check(Health health, long now) {
        int stuck = 0;
        for (Loop loop : loops) {
            if (loop.hasRun) {
                loop.hasRun = false;
                loop.askedNanos = now;
                loop.executor.execute(() -> loop.hasRun = true);
            } else if (now - loop.askedNanos > TimeUnit.SECONDS.toNanos(MAX_SECONDS)) {
                stuck++;
            }
        }
        health.check(
                "event loops",
                stuck == 0,
                stuck + " of " + loops.size() + " have not run for " + MAX_SECONDS + " s; restart this process");
    }
}
