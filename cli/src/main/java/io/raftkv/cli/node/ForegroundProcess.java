package io.raftkv.cli.node;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Failures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * Keeps the process running until a signal or a failure of the node ends it.
 *
 * <p>Threads: after a signal the node is closed on the JVM's shutdown thread, while the main thread waits.
 */
public final class ForegroundProcess {
    private ForegroundProcess() {}

    /**
     * Blocks until the process ends or the node fails. SIGTERM and SIGINT close the node and end the process. After a failure
     * this method prints the reason, closes the node and returns the exit code.
     *
     * @param failure completes with the reason if the node cannot continue
     */
    public static int run(
            Console console, String name, AutoCloseable node, CompletableFuture<? extends Throwable> failure)
            throws InterruptedException, ExecutionException {
        Thread closer = new Thread(() -> close(console, name, node), "raftkv-cli-close-0");
        Runtime.getRuntime().addShutdownHook(closer);
        Throwable reason = failure.get();
        Runtime.getRuntime().removeShutdownHook(closer);
        int code = Failures.report(reason, console.err());
        close(console, name, node);
        return code == ExitCode.OK ? ExitCode.FAILED : code;
    }

    /** Closes a node, and says so. Returns whether it has closed cleanly. */
    public static boolean close(Console console, String name, AutoCloseable node) {
        try {
            node.close();
            console.err().println(name + " closed");
            return true;
        } catch (Exception e) {
            // The process ends anyway, and all acknowledged writes are on disk.
            console.err().println(name + " did not close cleanly: " + e);
            return false;
        } finally {
            console.err().flush();
        }
    }
}
