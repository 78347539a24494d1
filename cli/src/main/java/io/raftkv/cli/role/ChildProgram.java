package io.raftkv.cli.role;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A program of the user, with the processes that it has started. None of them outlives this object or this process. A process whose parent
 * has ended is out of reach.
 *
 * <p>Threads: one.
 */
final class ChildProgram implements AutoCloseable {
    /**
     * Kills the program and its descendants if this process dies, because its input then ends without a line. Each process is stopped first,
     * so that it starts no further one.
     */
    private static final String WATCHDOG = """
            trap '' HUP INT QUIT TERM
            end() {
                kill -STOP "$1"
                for child in $(cat /proc/"$1"/task/*/children || pgrep -P "$1"); do end "$child"; done
                kill -KILL "$1"
            }
            read -r program && { read -r _ || end "$program"; }
            """;

    private final Process watchdog;
    private final Process program;
    /** The processes that were asked to end. Their parents may have ended before them. */
    private final Set<ProcessHandle> ending = new LinkedHashSet<>();

    /** Starts the program, with the standard streams of this process. */
    ChildProgram(List<String> command, Map<String, String> environment) throws IOException {
        watchdog = new ProcessBuilder("sh", "-c", WATCHDOG, "raftkv-watchdog")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.environment().putAll(environment);
        try {
            program = builder.start();
        } catch (IOException e) {
            watchdog.destroyForcibly();
            throw e;
        }
        try {
            watchdog.outputWriter().append(program.pid() + "\n").flush();
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Waits until the program has ended, and all processes that {@link #terminate} has reached. Returns whether they have. */
    boolean awaitEnd(Duration timeout) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        if (!program.waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
            return false;
        }
        CountDownLatch running = new CountDownLatch(ending.size());
        ending.forEach(process -> process.onExit().thenRun(running::countDown));
        return running.await(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    /** Returns the exit code of the program that has ended; 128 + n after signal n. */
    int exitCode() {
        return program.exitValue();
    }

    /** Sends SIGTERM to the program and its descendants. */
    void terminate() {
        addDescendants();
        ending.forEach(ProcessHandle::destroy);
    }

    private void addDescendants() {
        ending.add(program.toHandle());
        List.copyOf(ending).stream()
                .filter(ProcessHandle::isAlive)
                .flatMap(ProcessHandle::descendants)
                .forEach(ending::add);
    }

    /** Sends SIGKILL to all that still run, and waits for the end of the program. */
    @Override
    public void close() {
        addDescendants();
        ending.forEach(ProcessHandle::destroyForcibly);
        program.onExit().join();
        watchdog.toHandle().destroyForcibly(); // Its input must not end before.
        watchdog.onExit().join();
    }
}
