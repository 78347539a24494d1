package io.raftkv.kvserver;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadFactory;

/** Runs tasks that wait for the disk and keep a core busy, such as the loading of shards, on several threads. */
final class SideBySide {
    private SideBySide() {}

    /** Work that may fail. */
    interface Task {
        void run() throws IOException;
    }

    /**
     * Runs the tasks on the calling thread and on further ones, and returns when all these have ended. After a failure, no further task begins,
     * and the first failure is thrown.
     *
     * @param threads how many tasks may run at a time
     */
    static void run(Collection<Task> tasks, int threads) throws IOException {
        Queue<Task> waiting = new ConcurrentLinkedQueue<>(tasks);
        Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
        Runnable worker = () -> {
            for (Task task = waiting.poll(); task != null; task = waiting.poll()) {
                try {
                    task.run();
                } catch (IOException | RuntimeException | Error e) {
                    waiting.clear();
                    failures.add(e);
                }
            }
        };
        ThreadFactory factory = new DefaultThreadFactory("raftkv-kvserver-open", true);
        List<CompletableFuture<?>> others = new ArrayList<>();
        for (int i = 1; i < Math.min(threads, tasks.size()); i++) {
            others.add(CompletableFuture.runAsync(
                    worker, task -> factory.newThread(task).start()));
        }
        worker.run();
        others.forEach(CompletableFuture::join);
        Throwable first = failures.peek();
        if (first instanceof IOException e) {
            throw e;
        } else if (first instanceof RuntimeException e) {
            throw e;
        } else if (first instanceof Error e) {
            throw e;
        }
    }
}
