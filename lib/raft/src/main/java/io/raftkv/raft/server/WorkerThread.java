package io.raftkv.raft.server;

import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * One daemon thread for tasks that block on the disk.
 *
 * <p>Threads: any.
 */
final class WorkerThread implements Executor, AutoCloseable {
    private static final long CLOSE_SECONDS = 10;

    private final ExecutorService executor;
    private final String name;

    WorkerThread(String name) {
        this.name = name;
        this.executor = Executors.newSingleThreadExecutor(task -> new Worker(task, name));
    }

    private static final class Worker extends Thread {
        Worker(Runnable task, String name) {
            super(task, name);
            setDaemon(true);
        }
    }

    /** Runs one task on a new worker. */
    static void runOnce(String name, Runnable task) {
        new Worker(task, name).start();
    }

    /** Returns whether the caller runs on a worker. */
    static boolean isCurrent() {
        return Thread.currentThread() instanceof Worker;
    }

    @Override
    public void execute(Runnable task) {
        executor.execute(task);
    }

    /** Ends the thread after its queued tasks. */
    @Override
    public void close() throws IOException {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("thread " + name + " did not end within " + CLOSE_SECONDS + " s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while thread " + name + " ended", e);
        }
    }
}
