package io.raftkv.client;

import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/**
 * The pauses between the attempts of a request: each is twice as long as the previous one, up to a limit. Jitter keeps clients
 * from retrying at the same moment.
 *
 * <p>Threads: immutable.
 *
 * @param firstMs the longest first pause
 * @param longestMs the longest pause
 */
public record Backoff(int firstMs, int longestMs) {
    /**
     * Returns a random pause between half and all of the present step.
     *
     * @param failures the number of attempts that failed before the last one
     */
    public int delayMs(int failures) {
        return delayMs(failures, ThreadLocalRandom.current());
    }

    int delayMs(int failures, RandomGenerator random) {
        int step = Math.min(longestMs, firstMs << Math.min(failures, 10));
        return random.nextInt(step / 2, step + 1);
    }
}
