package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.raft.Bytes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/**
 * The last events of a service, limited by number and by size. A session that moves to another node receives from here the events that it
 * has missed.
 *
 * <p>Threads: the group's event loop.
 */
final class EventHistory {
    private final Deque<Event> events = new ArrayDeque<>();
    private long lastSeq;
    private long bytes;

    /** @param lastSeq the events get larger numbers */
    EventHistory(long lastSeq) {
        this.lastSeq = lastSeq;
    }

    long lastSeq() {
        return lastSeq;
    }

    /** Returns the number of the new event. */
    long add(Event.Kind kind, List<Bytes> args, long only, long except) {
        Event event = new Event(++lastSeq, kind, args, only, except);
        events.addLast(event);
        bytes += event.bytes();
        return lastSeq;
    }

    /** Drops all events, and skips numbers, because lost nodes may have issued them. */
    void skip() {
        events.clear();
        bytes = 0;
        lastSeq += Limits.RECOVERY_GAP;
    }

    /** Drops the oldest events beyond the limits. */
    void trim() {
        while (events.size() > Limits.MAX_HISTORY_EVENTS || (bytes > Limits.MAX_HISTORY_BYTES && events.size() > 1)) {
            bytes -= events.removeFirst().bytes();
        }
    }

    boolean endsWith(Event.Kind kind) {
        return !events.isEmpty() && events.getLast().kind() == kind;
    }

    /** Returns whether no event after {@code seq} has been dropped. */
    boolean reachesBackTo(long seq) {
        return seq >= lastSeq - events.size();
    }

    /** Returns the events after {@code seq}, oldest first. */
    List<Event> after(long seq) {
        List<Event> missed = new ArrayList<>();
        Iterator<Event> newestFirst = events.descendingIterator();
        while (newestFirst.hasNext()) {
            Event event = newestFirst.next();
            if (event.seq() <= seq) {
                break;
            }
            missed.add(event);
        }
        Collections.reverse(missed);
        return missed;
    }

    void copyFrom(EventHistory other) {
        events.addAll(other.events);
        lastSeq = other.lastSeq;
        bytes = other.bytes;
    }

    void write(WireWriter out) {
        out.i64(lastSeq).list(events, Event::write);
    }

    void read(WireReader in) {
        lastSeq = in.i64();
        events.addAll(in.list(Event::read));
        events.forEach(event -> bytes += event.bytes());
    }

    int count() {
        return events.size();
    }

    /** Returns the sum of {@link Event#bytes}. */
    long bytes() {
        return bytes;
    }
}
