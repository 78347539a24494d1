package io.raftkv.resp;

import io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The connections of a server that have unread output. Small replies, messages and the results of writes reserve nothing in the
 * {@link OutputBudget}, and could fill the direct memory. So above a limit, the clients that have not read for the longest time are disconnected.
 *
 * <p>A loop disconnects its clients when it next counts output. A task alone could wait behind thousands that add further output.
 *
 * <p>Threads: the loops of the connections.
 */
final class SlowReaders {
    private final long leastBytes;
    private final long maxBytes;
    private final LongSupplier room;
    /** In the order of the last progress. */
    private final Map<ServerConnection, Long> unread = new LinkedHashMap<>();
    /** The connections that no longer count, until their loop has closed them. */
    private final Map<EventLoop, Set<ServerConnection>> leaving = new HashMap<>();

    private volatile long totalBytes;

    /**
     * @param leastBytes allowed also without room
     * @param room see {@link DirectMemory#roomBytes}
     */
    SlowReaders(long leastBytes, long maxBytes, LongSupplier room) {
        this.leastBytes = leastBytes;
        this.maxBytes = maxBytes;
        this.room = room;
    }

    /** Threads: any. */
    long bytes() {
        return totalBytes;
    }

    /** Sets the unread output of a connection, and may close it or others of its loop. Must be called with 0 at its end. */
    void count(ServerConnection connection, long bytes) {
        update(connection, bytes).forEach(ServerConnection::closeAsSlowest);
    }

    /** Returns the connections that the calling loop must close. */
    private synchronized Set<ServerConnection> update(ServerConnection connection, long bytes) {
        EventLoop loop = connection.eventLoop();
        if (!leaving.getOrDefault(loop, Set.of()).contains(connection)) {
            set(connection, bytes);
        }
        while (totalBytes > maxBytes || totalBytes > leastBytes && room.getAsLong() < 0) {
            ServerConnection slowest = unread.keySet().iterator().next();
            set(slowest, 0);
            EventLoop its = slowest.eventLoop();
            if (!its.equals(loop) && !leaving.containsKey(its)) {
                slowest.runOnLoop(() -> takeLeaving(its).forEach(ServerConnection::closeAsSlowest));
            }
            leaving.computeIfAbsent(its, first -> new HashSet<>()).add(slowest);
        }
        return takeLeaving(loop);
    }

    private synchronized void set(ServerConnection connection, long bytes) {
        long before = unread.getOrDefault(connection, 0L);
        if (bytes < before) {
            unread.remove(connection);
        }
        if (bytes > 0) {
            unread.put(connection, bytes);
        }
        totalBytes += bytes - before;
    }

    private synchronized Set<ServerConnection> takeLeaving(EventLoop loop) {
        return Objects.requireNonNullElse(leaving.remove(loop), Set.of());
    }
}
