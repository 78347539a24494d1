package io.raftkv.cli.role;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * One run of the user's program. No process of it outlives this object.
 *
 * <p>The waiting methods ask for their time again and again: a lease grows with each heartbeat, and falls to zero if the session is lost.
 *
 * <p>Threads: one.
 */
final class ChildProgram implements AutoCloseable {
    private static final Duration STEP = Duration.ofMillis(50);

    private final ProcessFamily family = new ProcessFamily();
    private final CountDownLatch exited = new CountDownLatch(1);
    private final Launcher.Run run;
    private boolean isInFamily;

    /** Starts the program, with these further entries NAME=VALUE in its environment. */
    ChildProgram(Launcher launcher, List<String> variables) throws IOException, InterruptedException {
        try {
            run = launcher.start(family.mark(), variables);
        } catch (IOException | InterruptedException e) {
            family.close();
            throw e;
        }
        run.exitCode().thenRun(exited::countDown);
    }

    /** Waits for the end of the program itself. Returns false if the time is over before. */
    boolean exitsWithin(Supplier<Duration> time) throws InterruptedException {
        for (Duration rest = time.get(); isLeft(rest); rest = time.get()) {
            if (run.pid().isDone()) {
                joinFamily();
            }
            family.follow();
            if (exited.await(step(rest).toNanos(), TimeUnit.NANOSECONDS)) {
                return true;
            }
        }
        return false;
    }

    /** Waits for the end of all its processes. Returns false if the time is over before. */
    boolean allEndWithin(Supplier<Duration> time) throws InterruptedException {
        for (Duration rest = time.get(); isLeft(rest); rest = time.get()) {
            if (family.hasEnded(step(rest))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isLeft(Duration rest) {
        return rest.compareTo(Duration.ZERO) > 0;
    }

    private static Duration step(Duration rest) {
        return Collections.min(List.of(rest, STEP));
    }

    private void joinFamily() {
        if (!isInFamily) {
            isInFamily = true;
            // After the end of the program, its number can belong to another process.
            run.pid().join().filter(pid -> !run.exitCode().isDone()).ifPresent(family::add);
        }
    }

    /** Returns the exit code of the program that has ended; 128 + n after signal n. */
    int exitCode() {
        return run.exitCode().join();
    }

    /** Sends SIGTERM to all its processes. */
    void terminateAll() {
        family.terminate();
    }

    /** Sends SIGKILL to all its processes. If the program is still about to start, this method waits for that. */
    @Override
    public void close() {
        joinFamily();
        family.close();
    }
}
