package io.raftkv.kvclient;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Keeps the order of the requests for a hash slot when it moves. A request takes the new route only after the earlier ones have ended on the
 * old route, or were refused there.
 *
 * <p>Threads: the client's event loop.
 */
final class SlotOrder {
    /** The open requests of one slot. */
    private static final class Line {
        /** The shard of those that are on their way. */
        int shard;

        int running;
        final SortedMap<Long, KvRequest> waiting = new TreeMap<>();
    }

    private final Routing routing;
    private final Map<Integer, Line> lines = new HashMap<>();
    private long lastTurn;

    SlotOrder(Routing routing) {
        this.routing = routing;
    }

    /** Returns the place of a new request among the others. */
    long nextTurn() {
        return ++lastTurn;
    }

    /** Calls {@link KvRequest#route} now or later. Then {@link #leave} has to follow. */
    void enter(int slot, long turn, KvRequest request) {
        Line line = lines.computeIfAbsent(slot, none -> new Line());
        int shard = routing.owners().shardOf(slot);
        if (line.running == 0 || line.waiting.isEmpty() && line.shard == shard) {
            line.shard = shard;
            line.running++;
            request.route(shard);
        } else {
            line.waiting.put(turn, request);
        }
    }

    /** Returns whether an earlier request was refused, and has yet to take the new route. */
    boolean hasOvertaken(int slot, long turn) {
        SortedMap<Long, KvRequest> waiting = Objects.requireNonNull(lines.get(slot)).waiting;
        return !waiting.isEmpty() && waiting.firstKey() < turn;
    }

    /** Lets a request wait at its place for the new route. It must have had no effect. */
    void reenter(int slot, long turn, KvRequest request) {
        Objects.requireNonNull(lines.get(slot)).waiting.put(turn, request);
        leave(slot);
    }

    void leave(int slot) {
        Line line = Objects.requireNonNull(lines.get(slot));
        if (--line.running > 0) {
            return;
        }
        lines.remove(slot);
        line.waiting.forEach((turn, request) -> {
            if (!request.isEnded()) {
                enter(slot, turn, request);
            }
        });
    }
}
