package io.raftkv.testing;

import io.raftkv.config.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * What some servers take from the machine: a temporary folder, ports, and all that must be closed with them.
 *
 * <p>Threads: one at a time.
 */
final class Sandbox implements AutoCloseable {
    static final String HOST = "127.0.0.1";

    // Below the ports that systems give to outgoing connections, so a stopped server finds its port free again.
    private static final int FIRST_PORT = 9_300;
    private static final int PORTS = 500;
    /** A coordinator node also listens 10,000 and 10,100 above its port. With this step, no two nodes meet there. */
    private static final int PORT_STEP = 3;

    private static final int TO_PEER_PORT = 10_000;

    private final Path folder;
    private final Deque<AutoCloseable> owned = new ArrayDeque<>();

    private Sandbox() {
        try {
            folder = Files.createTempDirectory("raftkv-testing-");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create a temporary folder; check the property java.io.tmpdir", e);
        }
        own(this::deleteFolder);
    }

    /** Gives a new sandbox to its owner. Closes the sandbox if the owner cannot start. */
    static <T> T open(Function<Sandbox, T> owner) {
        Sandbox sandbox = new Sandbox();
        try {
            return owner.apply(sandbox);
        } catch (RuntimeException | Error e) {
            try (sandbox) {
                throw e;
            }
        }
    }

    /** Like {@link #open}. Also closes the owner at the end of the JVM, unless it was closed before. */
    static <T> T openUntilExit(Function<Sandbox, T> owner, Consumer<T> closer) {
        return open(sandbox -> {
            T started = owner.apply(sandbox);
            Thread hook = new Thread(() -> closer.accept(started), "raftkv-testing-exit");
            sandbox.owned.addLast(() -> remove(hook));
            Runtime.getRuntime().addShutdownHook(hook);
            return started;
        });
    }

    private static void remove(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException exiting) {
            // The hook runs already, and a second close has no effect.
        }
    }

    Path file(String name) {
        return folder.resolve(name);
    }

    /** Closes a resource with this sandbox, before all that was added earlier. */
    <T extends AutoCloseable> T own(T resource) {
        owned.push(resource);
        return resource;
    }

    /** Reserves a port. The port above it stays taken as a guard, so that no sandbox of any process reserves the same one. */
    HostPort freeAddress() {
        int first = ThreadLocalRandom.current().nextInt(PORTS);
        for (int i = 0; i < PORTS; i++) {
            int port = FIRST_PORT + (first + i) % PORTS * PORT_STEP;
            if (reserve(port)) {
                return new HostPort(HOST, port);
            }
        }
        throw new IllegalStateException("no port is free from " + FIRST_PORT + " to " + (FIRST_PORT + PORTS * PORT_STEP)
                + "; close the coordinators and clusters of earlier tests");
    }

    private boolean reserve(int port) {
        try {
            own(listen(port + 1));
            listen(port).close();
            listen(port + TO_PEER_PORT).close();
            return true;
        } catch (IOException taken) {
            return false;
        }
    }

    static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1_024, InetAddress.getByName(HOST));
    }

    private void deleteFolder() throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** Throws an exception if this sandbox is closed. */
    void checkOpen() {
        if (owned.isEmpty()) {
            throw new IllegalStateException("the servers of this test are closed; start new ones");
        }
    }

    /** Closes everything, also after a failure, and also in a test that was interrupted at its time-out. */
    @Override
    public void close() {
        boolean wasInterrupted = Thread.interrupted();
        IllegalStateException failed = new IllegalStateException("cannot close all servers of a test in " + folder);
        while (!owned.isEmpty()) {
            try {
                owned.pop().close();
            } catch (Exception e) {
                failed.addSuppressed(e);
            }
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
        if (failed.getSuppressed().length > 0) {
            throw failed;
        }
    }
}
