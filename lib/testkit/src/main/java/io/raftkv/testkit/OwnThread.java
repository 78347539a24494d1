package io.raftkv.testkit;

/**
 * An executor for tasks that block: {@code runAsync(task, OwnThread::start)}. With Java 25 on two cores, the default executor of
 * {@code CompletableFuture} has one thread.
 *
 * <p>Threads: any; no state.
 */
public final class OwnThread {
    private OwnThread() {}

    /** Runs a task on a new thread. */
    public static void start(Runnable task) {
        Thread thread = new Thread(task, "test-task");
        thread.setDaemon(true);
        thread.start();
    }
}
