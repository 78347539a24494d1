package io.raftkv.callback;

import org.jspecify.annotations.Nullable;

/**
 * Interrupts one call of the program, once, and nothing that its thread does afterwards. Calls can be nested, as a lock within the work of a
 * leader. The interrupt of the outer one then outlasts the inner one.
 *
 * <p>Threads: any.
 */
final class Interruption {
    private static final ThreadLocal<@Nullable Interruption> INNERMOST = new ThreadLocal<>();

    private @Nullable Interruption outer;
    private @Nullable Thread thread;
    private boolean isRequested;
    private boolean isSpared;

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

    /** Returns whether a call that runs on this thread was told to end. */
    private static boolean isRequestedHere() {
        for (Interruption call = INNERMOST.get(); call != null; call = call.outer) {
            if (call.isRequested()) {
                return true;
            }
        }
        return false;
    }

    private synchronized void begin() {
        outer = INNERMOST.get();
        INNERMOST.set(this);
        thread = Thread.currentThread();
        if (isRequested) {
            thread.interrupt();
        }
    }

    private void end() {
        synchronized (this) {
            thread = null;
            if (isRequested) {
                Thread.interrupted();
            }
        }
        INNERMOST.set(outer);
        if (isRequestedHere()) {
            Thread.currentThread().interrupt();
        }
    }

    synchronized void request() {
        if (!isRequested && thread != null) {
            thread.interrupt();
        }
        isRequested = true;
    }

    /** Like {@link #request}, but spares a listener that gives up its role itself. Programs for release 0.3 go on after that. */
    synchronized void requestOfListener() {
        isSpared |= thread == Thread.currentThread();
        if (!isSpared) {
            request();
        }
    }

    synchronized boolean isRequested() {
        return isRequested;
    }
}
