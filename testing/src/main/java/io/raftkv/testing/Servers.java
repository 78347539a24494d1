package io.raftkv.testing;

import io.raftkv.config.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Coordinator nodes or KV servers, which can be stopped and started again with their addresses and data.
 *
 * <p>Threads: one at a time.
 *
 * @param <S> a running server
 */
final class Servers<S> {
    /** Only a failure lasts so long, also on a loaded machine. */
    static final Duration PATIENCE = Duration.ofSeconds(60);

    private static final int POLL_MS = 5;
    /** The threads of a server are daemons if a daemon has started it. So a server that is never closed lets the JVM end. */
    private static final Executor DAEMONS = task -> {
        Thread thread = new Thread(task, "raftkv-testing-server");
        thread.setDaemon(true);
        thread.start();
    };

    interface Starter<S> {
        S start(HostPort address) throws IOException;
    }

    private final List<HostPort> addresses;
    private final Starter<S> starter;
    private final Consumer<S> stopper;
    private final Function<S, CompletableFuture<Throwable>> failure;
    private final Map<HostPort, S> running = new LinkedHashMap<>();

    /** Starts no server yet. The sandbox stops those that run at its end. */
    Servers(
            Sandbox sandbox,
            List<HostPort> addresses,
            Starter<S> starter,
            Consumer<S> stopper,
            Function<S, CompletableFuture<Throwable>> failure) {
        this.addresses = addresses;
        this.starter = starter;
        this.stopper = stopper;
        this.failure = failure;
        sandbox.own(this::stopAll);
    }

    /** Starts all servers that do not run. */
    void start() {
        for (HostPort address : addresses) {
            if (!running.containsKey(address)) {
                try {
                    running.put(
                            address,
                            CompletableFuture.supplyAsync(() -> start(address), DAEMONS)
                                    .join());
                } catch (CompletionException e) {
                    throw e.getCause() instanceof RuntimeException cause ? cause : e;
                }
            }
        }
    }

    private S start(HostPort address) {
        try {
            return starter.start(address);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start the server at " + address + ": " + e.getMessage(), e);
        }
    }

    void stop(HostPort address) {
        S server = running.remove(address);
        if (server != null) {
            stopper.accept(server);
        }
    }

    /** Stops the servers together. One after the other, each would wait for a successor as leader. */
    private void stopAll() {
        CompletableFuture<?>[] stopped = running.values().stream()
                .map(server -> CompletableFuture.runAsync(() -> stopper.accept(server), DAEMONS))
                .toArray(CompletableFuture<?>[]::new);
        running.clear();
        CompletableFuture.allOf(stopped).join();
    }

    /** Returns the running servers, the longest running one first. */
    Map<HostPort, S> running() {
        return running;
    }

    boolean hasMajority() {
        return running.size() > addresses.size() / 2;
    }

    /** Throws an exception unless the running servers can have a leader. */
    void checkMajority() {
        if (!hasMajority()) {
            throw new IllegalStateException("there is no leader, because only " + running.size() + " of "
                    + addresses.size() + " servers run; call startStopped() first");
        }
    }

    /** Blocks until a condition holds. Fails if a server has failed, or after {@link #PATIENCE}. */
    void await(String what, BooleanSupplier condition) {
        long startNanos = System.nanoTime();
        while (!condition.getAsBoolean()) {
            running.forEach(this::checkHealth);
            if (System.nanoTime() - startNanos > PATIENCE.toNanos()) {
                throw new IllegalStateException(
                        "waited " + PATIENCE.toSeconds() + " s for " + what + "; see the log of io.raftkv");
            }
            try {
                Thread.sleep(POLL_MS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while waiting for " + what, e);
            }
        }
    }

    private void checkHealth(HostPort address, S server) {
        CompletableFuture<Throwable> cause = failure.apply(server);
        if (cause.isDone()) {
            throw new IllegalStateException("the server at " + address + " has failed", cause.join());
        }
    }
}
