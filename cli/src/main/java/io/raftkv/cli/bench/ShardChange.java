package io.raftkv.cli.bench;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A change of the cluster during which the load is measured again.
 *
 * <p>Threads: any; {@link #run} blocks.
 */
interface ShardChange {
    int PAUSE_MS = 20;

    int shard();

    /** Returns "move" or "split". */
    String name();

    /** Begins the change. Returns the version of the shard map. */
    long begin(CoordinatorClient coordinator);

    boolean isComplete(CoordinatorClient coordinator, long version);

    /** Makes the change. The window ends when it is complete or has failed. */
    default void run(ClientConfig config, Window window) {
        try (CoordinatorClient coordinator = CoordinatorClient.open(config)) {
            long version = begin(coordinator);
            while (!isComplete(coordinator, version)) {
                if (window.over(System.nanoTime())) {
                    throw new IllegalStateException(
                            "the " + name() + " has not ended; see: raftkv ctl explain " + shard());
                }
                new CountDownLatch(1).await(PAUSE_MS, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted during the " + name() + " of shard " + shard(), e);
        } finally {
            window.end();
        }
    }
}
