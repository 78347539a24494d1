package io.raftkv.cli.bench;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.transfer.Poll;
import java.time.Duration;

/**
 * A change of the cluster during which the load is measured again.
 *
 * <p>Threads: any; {@link #run} blocks.
 */
interface ShardChange {
    Duration PAUSE = Duration.ofMillis(20);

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
                Poll.pause(PAUSE);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted during the " + name() + " of shard " + shard(), e);
        } finally {
            window.end();
        }
    }
}
