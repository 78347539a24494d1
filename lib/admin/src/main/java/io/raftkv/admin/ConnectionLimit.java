package io.raftkv.admin;

import io.netty.channel.Channel;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Limits the number of connections and their idle time. A connection is idle until it has received a complete reply or event. If there
 * are too many connections, a new one replaces the one that was idle longest. So clients that send slowly, or nothing, cannot keep
 * others away.
 *
 * <p>Threads: the event loop of all connections.
 */
final class ConnectionLimit {
    private final int max;
    private final long maxIdleNanos;
    /** The times in nanoseconds since when each connection is idle, the longest first. */
    private final Map<Channel, Long> idleSince = new LinkedHashMap<>();

    ConnectionLimit(int max, int maxIdleSeconds) {
        this.max = max;
        this.maxIdleNanos = TimeUnit.SECONDS.toNanos(maxIdleSeconds);
    }

    void opened(Channel channel) {
        if (idleSince.size() >= max) {
            close(idleSince.keySet().iterator());
        }
        used(channel);
        channel.closeFuture().addListener(closed -> idleSince.remove(channel));
    }

    /** The connection has received a reply or event. */
    void used(Channel channel) {
        idleSince.remove(channel); // Moves the connection to the end.
        if (channel.isActive()) {
            idleSince.put(channel, System.nanoTime());
        }
    }

    void closeIdle() {
        long now = System.nanoTime();
        while (!idleSince.isEmpty() && now - idleSince.values().iterator().next() > maxIdleNanos) {
            close(idleSince.keySet().iterator());
        }
    }

    private static void close(Iterator<Channel> connections) {
        Channel oldest = connections.next();
        connections.remove();
        oldest.close();
    }
}
