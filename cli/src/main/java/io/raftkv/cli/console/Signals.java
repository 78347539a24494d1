package io.raftkv.cli.console;

import java.util.concurrent.CompletableFuture;

/**
 * Lets a command that waits clean up when the process gets SIGTERM or SIGINT.
 *
 * <p>Threads: any; no state.
 */
public final class Signals {
    private Signals() {}

    /** Work that ends when its thread is interrupted. */
    public interface Work {
        /** Returns the exit code. */
        int run() throws InterruptedException;
    }

    /** Runs work in the calling thread. A signal interrupts it, and the process ends only when it has returned. */
    public static int interrupting(Work work) {
        Thread worker = Thread.currentThread();
        CompletableFuture<Void> done = new CompletableFuture<>();
        Thread hook = new Thread(
                () -> {
                    if (!done.isDone()) {
                        worker.interrupt();
                    }
                    done.join();
                },
                "raftkv-signal");
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            return work.run();
        } catch (InterruptedException signal) {
            return ExitCode.FAILED; // After a signal, the process ends with the code for that.
        } finally {
            done.complete(null);
        }
    }
}
