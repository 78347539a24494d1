package io.raftkv.lua;

import java.util.function.LongConsumer;

/**
 * Tells the host how many bytes a run holds. The next count is due when the run has allocated half as much again. So the
 * work of all counts is proportional to the allocations, and a run holds little more than 1.5 times the last number.
 *
 * <p>Threads: one at a time.
 */
final class LiveBytes {
    /** The least that a run allocates before a count. */
    static final long MIN_INTERVAL = 1 << 20;

    private static final int BYTES_PER_STEP = 64;

    private final LuaRun run;
    private final LongConsumer host;
    private byte mark;

    LiveBytes(LuaRun run, LongConsumer host) {
        this.run = run;
        this.host = host;
    }

    /**
     * Counts and reports the reachable bytes and those that the run is about to allocate.
     *
     * @param allocated the bytes since the last count, whose steps are due now
     */
    void count(long pending, long allocated) {
        mark = (byte) (mark % Byte.MAX_VALUE + 1);
        Census census = new Census(run.budget, mark, run.padding);
        run.addTo(census);
        long held = census.bytes() + pending;
        run.budget.restart(held, Math.max(MIN_INTERVAL, held / 2));
        host.accept(held);
        run.budget.step(census.steps() + allocated / BYTES_PER_STEP);
    }

    /** Returns the call that is being executed. */
    LuaCall call() {
        return run.top;
    }
}
