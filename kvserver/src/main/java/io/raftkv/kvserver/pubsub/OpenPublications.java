package io.raftkv.kvserver.pubsub;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Lets a task wait for the publishers that have looked up their receivers, and have not yet passed the message to the loops. No thread
 * blocks, and a steady flow of later publishers does not delay the task.
 *
 * <p>Threads: any.
 */
final class OpenPublications {
    private final AtomicReference<Epoch> present = new AtomicReference<>(new Epoch(1));

    /** The publications that began between two tasks. */
    static final class Epoch implements AutoCloseable {
        /** Open publications, plus 1 while this is the present epoch, plus 1 until the epoch before it has ended. */
        private final AtomicInteger holders;

        /** Both are set before the count can reach 0. */
        private @Nullable Runnable task;

        private @Nullable Epoch next;

        private Epoch(int holders) {
            this.holders = new AtomicInteger(holders);
        }

        /** Ends one publication, and runs the tasks that have waited only for it. */
        @Override
        public void close() {
            for (Epoch epoch = this; epoch.holders.decrementAndGet() == 0; epoch = Objects.requireNonNull(epoch.next)) {
                Objects.requireNonNull(epoch.task).run();
            }
        }
    }

    /** Begins a publication. The caller must close the result once. */
    Epoch begin() {
        while (true) {
            Epoch epoch = Objects.requireNonNull(present.get());
            if (epoch.holders.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0) {
                return epoch;
            }
        }
    }

    /**
     * Runs a task after all publications that have begun, and after all earlier tasks.
     *
     * @param task runs on any thread, and must not throw
     */
    void afterAll(Runnable task) {
        Epoch next = new Epoch(2);
        Epoch last = present.getAndSet(next);
        last.task = task;
        last.next = next;
        last.close();
    }
}
