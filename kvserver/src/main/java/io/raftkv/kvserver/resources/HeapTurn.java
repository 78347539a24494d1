package io.raftkv.kvserver.resources;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * A long write or a long read may take all free memory of the process. So only the one that has the turn may take much.
 *
 * <p>Threads: any that may wait.
 */
public final class HeapTurn {
    private static final Semaphore PERMIT = new Semaphore(1, true);

    private HeapTurn() {}

    public static void take() {
        PERMIT.acquireUninterruptibly();
    }

    /** Returns whether the caller has the turn. */
    public static boolean tryTake(Duration patience) {
        try {
            return PERMIT.tryAcquire(patience.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    public static void release() {
        PERMIT.release();
    }
}
