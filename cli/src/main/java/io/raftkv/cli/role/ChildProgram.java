package io.raftkv.cli.role;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A program of the user, with the processes that it has started. None of them outlives this object or this process. A process that loses its
 * parent within its first second can be missed.
 *
 * <p>Threads: one.
 */
final class ChildProgram implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ChildProgram.class);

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

    private static final int MAX_ROUNDS = 5;
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Process watchdog;
    private final Process program;
    /** The program and its descendants, as far as they are known. Their parents may have ended. */
    private final Set<ProcessHandle> known = new LinkedHashSet<>();

    private long searchedNanos = System.nanoTime();
    private boolean isTerminated;

    /** Starts the program, with the standard streams of this process. */
    ChildProgram(List<String> command, Map<String, String> environment) throws IOException {
        watchdog = quiet(List.of("sh", "-c", WATCHDOG, "raftkv-watchdog"));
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
        if (System.nanoTime() - searchedNanos > SEARCH_NANOS) {
            search();
        }
        if (!program.waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
            return false;
        }
        Set<ProcessHandle> ending = isTerminated ? known : Set.of();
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
        isTerminated = true;
        freeze();
        known.forEach(ProcessHandle::destroy);
        signal("CONT");
    }

    /** Returns whether it has found a further process. */
    private boolean search() {
        searchedNanos = System.nanoTime();
        Set<ProcessHandle> found = new LinkedHashSet<>();
        for (ProcessHandle root :
                Stream.concat(Stream.of(program.toHandle()), known.stream()).toList()) {
            if (!found.contains(root) && root.isAlive()) {
                found.add(root);
                root.descendants().forEach(found::add);
            }
        }
        known.retainAll(found);
        return known.addAll(found);
    }

    /** Stops all processes, so that none starts another one between the search and the signal. */
    private void freeze() {
        search();
        // A process of another user ignores the signal, and could start further ones for ever.
        for (int round = 0; round < MAX_ROUNDS && !known.isEmpty(); round++) {
            signal("STOP");
            if (!search()) {
                return;
            }
        }
    }

    /** Sends a signal that Java does not know. Some of the processes may have ended, so the exit code says nothing. */
    private void signal(String name) {
        List<String> kill = new ArrayList<>(List.of("sh", "-c", "kill -" + name + " \"$@\"", "sh"));
        known.forEach(process -> kill.add(Long.toString(process.pid())));
        try {
            quiet(kill).onExit().join();
        } catch (IOException e) {
            LOG.warn("cannot send SIG{}: {}", name, e.getMessage());
        }
    }

    private static Process quiet(List<String> command) throws IOException {
        return new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    /** Sends SIGKILL to all that still run, and waits for the end of the program. */
    @Override
    public void close() {
        freeze();
        known.forEach(ProcessHandle::destroyForcibly);
        program.onExit().join();
        watchdog.toHandle().destroyForcibly(); // Its input must not end before.
        watchdog.onExit().join();
    }
}
