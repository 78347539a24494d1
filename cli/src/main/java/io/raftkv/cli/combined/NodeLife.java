package io.raftkv.cli.combined;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Failures;
import io.raftkv.cli.node.ForegroundProcess;
import io.raftkv.cli.node.Logging;
import io.raftkv.net.UnixDatagram;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The process of a node, as a service manager sees it: its pid file, its log, the moment at which it has started, and its end.
 *
 * <p>Threads: the main thread runs and closes the node. After a signal, the JVM's shutdown thread waits for that.
 */
final class NodeLife {
    private static final Logger LOG = LoggerFactory.getLogger(NodeLife.class);

    /** Prepares a locked folder, and starts the node in it. */
    interface Starter {
        RunningNode start(NodeFolder folder) throws Exception;
    }

    private final ProcessSettings settings;
    private final Console caller;
    private final Console log;
    private final CompletableFuture<@Nullable Void> signal = new CompletableFuture<>();
    private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

    private final Thread hook = new Thread(this::onSignal, "raftkv-signal");

    NodeLife(ProcessSettings settings, Console caller) throws IOException {
        this.settings = settings;
        this.caller = caller;
        Path file = settings.logFile();
        try {
            this.log = file == null ? caller : Logging.toFile(file, caller);
        } catch (IOException e) {
            throw new IOException(
                    "cannot write the logfile " + e.getMessage() + "; check its folder and its permissions", e);
        }
    }

    /** Returns the console for the messages of the node. */
    Console log() {
        return log;
    }

    /** Runs a node until a signal, an interrupt, SHUTDOWN or a failure. Returns the exit code. */
    int run(Path data, Starter starter) {
        int code = ExitCode.FAILED;
        try (NodeFolder folder = NodeFolder.open(data)) {
            settings.notices().forEach(log::message);
            Path pidFile = writePid(); // Only with the lock, so a second start leaves the file of the first.
            try {
                code = serve(starter.start(folder), folder);
            } finally {
                deletePid(pidFile);
            }
        } catch (Exception e) {
            code = report(e, data);
        } finally {
            exitCode.complete(code);
            removeHook();
        }
        return code;
    }

    private void removeHook() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException afterSignal) {
            // The hook runs already, and ends the process.
        }
    }

    private int serve(RunningNode node, NodeFolder folder) throws ExecutionException {
        Runtime.getRuntime().addShutdownHook(hook);
        awaitEnd(node);
        notifySystemd("STOPPING=1\n");
        folder.markClosing();
        int code = ExitCode.OK;
        if (node.failure().isDone()) {
            code = report(node.failure().join(), folder.path());
        } else if (!node.shutdownRequest().isDone() && !node.prepareShutdown()) {
            code = ExitCode.FAILED;
        }
        boolean isClosed = ForegroundProcess.close(log, node.toString(), node);
        return code == ExitCode.OK && !isClosed ? ExitCode.FAILED : code;
    }

    private void awaitEnd(RunningNode node) throws ExecutionException {
        CompletableFuture<?> end = CompletableFuture.anyOf(signal, node.shutdownRequest(), node.failure());
        try {
            CompletableFuture.anyOf(end, node.listening(), node.waitsForOthers())
                    .get();
            if (settings.isDaemon() && !end.isDone()) {
                detach(node);
            }
            CompletableFuture.anyOf(end, node.listening()).get();
            if (!end.isDone()) {
                notifySystemd("STATUS=Ready to accept connections\nREADY=1\n");
            }
            end.get();
        } catch (InterruptedException asSignal) {
            // The thread must not stay interrupted, because it closes the files of the node.
        }
    }

    private void onSignal() {
        signal.complete(null);
        int code = exitCode.join();
        if (new Launch(caller).isRedisServer()) {
            Runtime.getRuntime().halt(code); // The units for Redis would take the 143 of Java for a failure.
        }
    }

    private int report(Throwable thrown, Path data) {
        Throwable failure = NodeFolder.explained(thrown, data);
        if (settings.logFile() != null) {
            Failures.report(failure, log.err());
        }
        return Failures.report(failure, caller.err());
    }

    /** A daemon that waits for other nodes detaches too, because its caller may start those next. */
    private void detach(RunningNode node) {
        if (!node.listening().isDone() && settings.logFile() != null) {
            caller.message(node.waitsForOthers().join());
        }
        try {
            Launch.detach();
        } catch (IOException e) {
            LOG.info("the start script has ended before the node has started: {}", e.getMessage());
        }
    }

    private void notifySystemd(String message) {
        String socket = settings.notifySocket();
        try {
            if (socket != null) {
                UnixDatagram.send(socket, message);
            }
        } catch (IOException e) {
            LOG.warn("could not notify systemd at {}: {}", socket, e.getMessage());
        }
    }

    /** Returns the file, or null if none was written. As Redis, a node starts without it. */
    private @Nullable Path writePid() {
        Path file = settings.pidFile();
        try {
            return file == null
                    ? null
                    : Files.writeString(file, ProcessHandle.current().pid() + "\n");
        } catch (IOException e) {
            LOG.warn("could not write the pidfile: {}", FailureText.of(e));
            return null;
        }
    }

    private static void deletePid(@Nullable Path file) {
        try {
            if (file != null && Files.isRegularFile(file)) { // Some configurations name /dev/null.
                Files.delete(file);
            }
        } catch (IOException e) {
            LOG.warn("could not delete the pidfile: {}", FailureText.of(e));
        }
    }
}
