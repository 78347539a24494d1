package io.raftkv.callback;

import org.jspecify.annotations.Nullable;

/**
 * Interrupts one call of the program, once, and nothing that its thread does afterwards.
 *
 * <p>Threads: any.
 */
final class Interruption {
    private @Nullable Thread thread;
    private boolean isRequested;

    /** Makes the call on this thread. */
    <E extends Exception> void run(Work<E> work, long token) throws E, InterruptedException {
        begin();
        try {
            work.run(token);
        } finally {
            end();
        }
    }

    void run(Runnable call) {
        begin();
        try {
            call.run();
        } finally {
            end();
        }
    }

    private synchronized void begin() {
        thread = Thread.currentThread();
        if (isRequested) {
            thread.interrupt();
        }
    }

    private synchronized void end() {
        thread = null;
        if (isRequested) {
            Thread.interrupted();
        }
    }

    /** A call that gives up its role itself is not interrupted. */
    synchronized void request() {
        if (!isRequested && thread != null && thread != Thread.currentThread()) {
            thread.interrupt();
        }
        isRequested = true;
    }

    synchronized boolean isRequested() {
        return isRequested;
    }
}
