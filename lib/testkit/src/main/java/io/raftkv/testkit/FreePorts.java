package io.raftkv.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Finds free ports for servers that must know their port before they listen. The ports are below those that the system assigns to
 * outgoing connections. The port 10,000 above each is free too: several servers use it as their second port. JGroups also listens at the
 * port 100 above its own, so no test gets that one.
 *
 * <p>A guard, which is a further port, keeps each port from other tests, also in other processes. A process guards only its newest ports,
 * because a test with many seeds would take all.
 *
 * <p>Threads: any.
 */
public final class FreePorts {
    private static final int FIRST = 11_000;
    private static final int COUNT = 5_000;
    private static final int TO_SECOND = 10_000;
    private static final int TO_DETECTOR = 100;
    private static final int TO_GUARD = 15_000;

    /** Rows of ports have the end of the range to themselves. Scattered single ports would leave no room for them. */
    private static final int FOR_ROWS = 500;

    private static final int MAX_GUARDS = 800;
    private static final int ATTEMPTS = 100_000;

    /** The oldest first. */
    private static final Queue<ServerSocket> GUARDS = new ArrayDeque<>();

    private FreePorts() {}

    /** Returns a free port. */
    public static int next() {
        return next(1);
    }

    /** Returns the first of {@code count} successive free ports. */
    public static int next(int count) {
        int rows = FIRST + COUNT - FOR_ROWS;
        return count == 1 ? find(FIRST, rows - TO_DETECTOR, 1, 1) : find(rows, FIRST + COUNT, count, 1);
    }

    /** Returns the first port of a process of {@code raftkv node}. The ports 1,000 and 2,000 above it are free in the same way. */
    public static int nextNode() {
        return find(FIRST, FIRST + COUNT - FOR_ROWS - TO_DETECTOR, 3, 1_000);
    }

    private static synchronized int find(int from, int to, int count, int distance) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            int first = ThreadLocalRandom.current().nextInt(from, to - (count - 1) * distance);
            Queue<ServerSocket> guards = new ArrayDeque<>();
            if (IntStream.range(0, count).allMatch(i -> take(first + i * distance, guards))) {
                GUARDS.addAll(guards);
                closeOldest(GUARDS, MAX_GUARDS);
                return first;
            }
            closeOldest(guards, 0);
        }
        throw new IllegalStateException("found no " + count + " free port(s) from " + from + " to " + to);
    }

    private static boolean take(int port, Queue<ServerSocket> guards) {
        try {
            guards.add(listen(port + TO_GUARD));
            guards.add(listen(port + TO_DETECTOR + TO_GUARD));
            listen(port).close();
            listen(port + TO_SECOND).close();
            return true;
        } catch (IOException taken) {
            return false;
        }
    }

    private static void closeOldest(Queue<ServerSocket> guards, int kept) {
        while (guards.size() > kept) {
            try {
                guards.remove().close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
