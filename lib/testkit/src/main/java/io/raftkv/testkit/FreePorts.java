package io.raftkv.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Finds free ports for servers that must know their port before they listen. The ports are below those that the system assigns to
 * outgoing connections. The port 10,000 above each is free too: several servers use it as their second port. JGroups also listens at the
 * port 100 above its own, so no test gets that one.
 *
 * <p>No port is returned twice, also not to a test in another process: a guard, which is a further port, stays taken for each.
 *
 * <p>Threads: any.
 */
public final class FreePorts {
    private static final int FIRST = 11_000;
    private static final int COUNT = 5_000;
    private static final int TO_SECOND = 10_000;
    private static final int TO_DETECTOR = 100;
    private static final int TO_GUARD = 15_000;

    /** Open until the process ends. */
    private static final Queue<ServerSocket> GUARDS = new ConcurrentLinkedQueue<>();

    private FreePorts() {}

    /** Returns a free port. */
    public static int next() {
        return next(1);
    }

    /** Returns the first of {@code count} successive free ports. */
    public static int next(int count) {
        while (true) {
            int first = FIRST + ThreadLocalRandom.current().nextInt(COUNT - count);
            if (IntStream.range(first, first + count).allMatch(FreePorts::take)) {
                return first;
            }
        }
    }

    /** Returns the first port of a process of {@code raftkv node}. The ports 1,000 and 2,000 above it are free in the same way. */
    public static int nextNode() {
        while (true) {
            int first = FIRST + ThreadLocalRandom.current().nextInt(COUNT - 2_000);
            if (take(first) && take(first + 1_000) && take(first + 2_000)) {
                return first;
            }
        }
    }

    private static boolean take(int port) {
        try {
            GUARDS.add(listen(port + TO_GUARD));
            GUARDS.add(listen(port + TO_DETECTOR + TO_GUARD));
            listen(port).close();
            listen(port + TO_SECOND).close();
            return true;
        } catch (IOException taken) {
            return false;
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
