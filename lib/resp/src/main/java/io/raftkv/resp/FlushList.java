package io.raftkv.resp;

import io.netty.channel.EventLoop;
import java.util.ArrayDeque;

/**
 * The connections of one event loop that have replies to send. One task per loop iteration flushes all of them.
 *
 * <p>Threads: the event loop.
 */
final class FlushList {
    /** See {@link #shareBytes}. */
    private static final int SHARED_BYTES = 2 << 20;

    private final EventLoop loop;
    private final Runnable task = this::flushAll;
    private final ArrayDeque<ServerConnection> waiting = new ArrayDeque<>();
    private final LoopTraffic traffic = new LoopTraffic();
    private boolean isPlanned;

    FlushList(EventLoop loop) {
        this.loop = loop;
    }

    LoopTraffic traffic() {
        return traffic;
    }

    void add(ServerConnection connection) {
        waiting.add(connection);
        plan();
    }

    /** Returns how much output a connection may keep until the flush. No budget counts it, and one task can write to thousands. */
    int shareBytes() {
        return SHARED_BYTES / (waiting.size() + 1);
    }

    private void plan() {
        if (!isPlanned) {
            isPlanned = true;
            loop.execute(task);
        }
    }

    /** A flush can execute further commands. Connections that are added meanwhile wait for the next task. */
    private void flushAll() {
        isPlanned = false;
        try {
            for (int rest = waiting.size(); rest > 0 && !waiting.isEmpty(); rest--) {
                waiting.remove().flush();
            }
        } finally {
            if (!waiting.isEmpty()) { // After an exception, too.
                plan();
            }
        }
    }
}
