package io.raftkv.testkit;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * How long tests wait for other threads and servers: as long as a slow machine may need. {@link PatientTests} sets the same limit for
 * conditions.
 *
 * <p>Threads: any.
 */
public final class Patience {
    public static final Duration LIMIT = Duration.ofSeconds(30);

    private Patience() {}

    /**
     * Waits for a result.
     *
     * @throws ExecutionException if there is a failure instead
     * @throws TimeoutException after {@link #LIMIT}
     */
    public static <T> T get(CompletionStage<T> result)
            throws InterruptedException, ExecutionException, TimeoutException {
        return result.toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
    }
}
