package io.raftkv.kvclient;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;

/**
 * Keeps the order of the requests for a hash slot when it moves. A request takes the new route only after the earlier ones have ended on the
 * old route, or were refused there. A request across slots takes no route of a shard, so it passes each of its slots alone. All slots have
 * the same order of turns, so no two requests wait for each other.
 *
 * <p>A request on all keys enters only the slots in use, and keeps new requests from entering any. A place in each slot would take a megabyte.
 *
 * <p>Threads: the client's event loop.
 */
final class SlotOrder {
    private static final int NO_SHARD = -1;

    /** A request that takes its turn. */
    interface Entrant {
        boolean isEnded();

        /** Returns whether the request must not be on its way together with another one of the slot. */
        boolean needsSlotAlone();

        /** Lets the request pass a slot, whose shard is given. Then {@link SlotOrder#leave} has to follow. */
        void pass(int slot, int shard);
    }

    /** The open requests of one slot. */
    private static final class Line {
        /** The shard of those that are on their way; {@link #NO_SHARD} for one that needs the slot alone. */
        int shard;

        int running;
        NavigableMap<Long, Entrant> waiting = new TreeMap<>();
    }

    private final Routing routing;
    private final Map<Integer, Line> lines = new HashMap<>();
    private long lastTurn;

    private boolean isShut;
    /** The requests that have come while the entrance was shut. */
    private final Queue<Runnable> outside = new ArrayDeque<>();

    SlotOrder(Routing routing) {
        this.routing = routing;
    }

    /** Returns whether a new request may take a turn now. If not, it is run again after {@link #reopen}. */
    boolean admits(Runnable request) {
        if (isShut) {
            outside.add(request);
        }
        return !isShut;
    }

    /** Admits no new request until {@link #reopen}. */
    void shut() {
        isShut = true;
    }

    void reopen() {
        isShut = false;
        while (!isShut && !outside.isEmpty()) {
            outside.remove().run();
        }
    }

    /** Returns the place of a new request among the others. */
    long nextTurn() {
        return ++lastTurn;
    }

    /** Returns those of some slots that have open requests. */
    BitSet inUse(BitSet slots) {
        BitSet used = new BitSet();
        slots.stream().filter(lines::containsKey).forEach(used::set);
        return used;
    }

    /** Calls {@link Entrant#pass} now or later. */
    void enter(int slot, long turn, Entrant request) {
        Line line = lines.computeIfAbsent(slot, none -> new Line());
        int shard = routing.owners().shardOf(slot);
        boolean isAlone = request.needsSlotAlone();
        if (line.running == 0 || !isAlone && line.waiting.isEmpty() && line.shard == shard) {
            line.shard = isAlone ? NO_SHARD : shard;
            line.running++;
            request.pass(slot, shard);
        } else {
            line.waiting.put(turn, request);
        }
    }

    /** Returns whether an earlier request was refused, and has yet to take the new route. */
    boolean hasOvertaken(int slot, long turn) {
        NavigableMap<Long, Entrant> waiting = Objects.requireNonNull(lines.get(slot)).waiting;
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
        while (!line.waiting.isEmpty()) {
            Line next = lines.get(slot);
            if (next != null && !next.waiting.isEmpty()) {
                // All others must wait too. Entering them one by one would take quadratic time.
                line.waiting.putAll(next.waiting);
                next.waiting = line.waiting;
                return;
            }
            Map.Entry<Long, Entrant> first = line.waiting.pollFirstEntry();
            if (!first.getValue().isEnded()) {
                enter(slot, first.getKey(), first.getValue());
            }
        }
    }
}
