package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.shard.request.Request;
import java.util.Arrays;

/**
 * Limits the work that a shard has in its log. All writes that arrive together become one entry, which every replica applies at once. If
 * this took seconds, the replicas would elect another leader, and the clients would not know the outcome of their writes. So a few slow
 * writes are proposed at a time, and the others wait.
 *
 * <p>The steps of a write are known when it was applied. The next one of the same command or script is expected to take as many.
 *
 * <p>Threads: the loop of the shard.
 */
final class StepThrottle {
    /** Some 50 ms, if the code is warm. */
    static final long MAX_STEPS = 250_000;

    /** For a command that was not applied yet. */
    private static final int FIRST_STEPS = 1_000;

    private static final int FIRST_STEPS_OF_SCRIPT = 250_000;

    /** By {@link CommandEncoder#kindOf}. */
    private final long[] expected = new long[CommandEncoder.KINDS];

    /** The expected steps of the proposed writes that were not applied yet. */
    private long proposed;

    StepThrottle() {
        Arrays.fill(expected, 0, CommandEncoder.FIRST_SCRIPT, FIRST_STEPS);
        Arrays.fill(expected, CommandEncoder.FIRST_SCRIPT, CommandEncoder.KINDS, FIRST_STEPS_OF_SCRIPT);
    }

    /** Returns whether a write can be proposed now. If so, {@link #ended} must follow. */
    boolean begin(Request request) {
        long steps = expected[request.kind()];
        if (proposed > 0 && proposed + steps > MAX_STEPS) {
            return false;
        }
        proposed += steps;
        request.expectSteps(steps);
        return true;
    }

    /** Notes that a write was applied, and learns from the steps that it has taken. */
    void applied(Request request, long taken) {
        int kind = request.kind();
        // A slow write counts at once, and is forgotten slowly.
        expected[kind] = Math.max(taken, expected[kind] - (expected[kind] - taken + 3) / 4);
        ended(request);
    }

    /** Notes that a write was applied or refused. */
    void ended(Request request) {
        proposed -= request.expectedSteps();
        request.expectSteps(0);
    }

    /** Returns whether further writes should be proposed. */
    boolean isLow() {
        return proposed < MAX_STEPS / 2;
    }
}
