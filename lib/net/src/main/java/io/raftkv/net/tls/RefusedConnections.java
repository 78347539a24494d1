package io.raftkv.net.tls;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why connections were refused: once an hour for each host and reason, and at most {@value #MAX_LINES} lines an hour.
 *
 * <p>Threads: any.
 */
public final class RefusedConnections {
    private static final Logger LOG = LoggerFactory.getLogger(RefusedConnections.class);
    private static final int MAX_LINES = 200;
    private static final long PERIOD_NANOS = TimeUnit.HOURS.toNanos(1);

    // Guarded by the class.
    private static final Set<String> logged = new HashSet<>();
    private static long sinceNanos = System.nanoTime();

    private RefusedConnections() {}

    /** Logs a refused connection, unless the same was logged before. */
    public static void log(@Nullable SocketAddress from, String reason) {
        String host = from instanceof InetSocketAddress internet
                ? internet.getAddress().getHostAddress()
                : String.valueOf(from);
        if (isNew(host + ' ' + reason)) {
            LOG.warn("refused a connection from {}: {}. Repetitions are not logged for an hour", host, reason);
        }
    }

    private static synchronized boolean isNew(String line) {
        if (System.nanoTime() - sinceNanos > PERIOD_NANOS) {
            logged.clear();
            sinceNanos = System.nanoTime();
        }
        return logged.size() < MAX_LINES && logged.add(line);
    }
}
