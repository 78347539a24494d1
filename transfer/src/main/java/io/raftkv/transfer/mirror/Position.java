package io.raftkv.transfer.mirror;

import io.raftkv.protocol.ChangePage;
import io.raftkv.transfer.TransferListener;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * How far the target has come. {@link #save} stores that in the marker. A full target refuses the marker, so the position then advances only here,
 * and deletions continue.
 *
 * <p>Threads: one.
 */
final class Position {
    private final TransferListener listener;
    private final Pairing pairing;
    private final Marker marker;
    private final Lane lane;
    private final long owner;

    /** The marker after the last change by this mirror. */
    private Marker.State saved;

    private Copy copy;
    private String basis;
    /** Before the next page, apart from the keys of the lane. During a copy: that of the old data. */
    private Lane.Origin next;
    /** See {@link Marker#AHEAD}. */
    private String ahead;

    /** Covers the values that were fetched or copied, until the feed has passed {@link #horizonMs}; otherwise empty. */
    private String horizon;

    private long horizonMs = Long.MAX_VALUE;
    private boolean isFull;

    /** The state of the copy of all keys. */
    enum Copy {
        /** The target may lack any key. */
        FIRST,
        /** A new copy replaces an earlier one. Keys are of different ages. */
        AGAIN,
        /** The target has refused more keys than the lane holds. A new copy follows when it takes those. */
        DUE,
        DONE;

        static Copy of(String text) {
            return Stream.of(values())
                    .filter(copy -> copy.toString().equals(text))
                    .findFirst()
                    .orElse(AGAIN);
        }

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Reads the marker, and fills the lane. */
    Position(TransferListener listener, Pairing pairing, Marker marker, Lane lane, long owner) throws IOException {
        this.listener = listener;
        this.pairing = pairing;
        this.marker = marker;
        this.lane = lane;
        this.owner = owner;
        saved = marker.read();
        Marker.State own = saved.get(Marker.KEYS).equals(pairing.source().name()) ? saved : Marker.State.NONE;
        copy = own.copy();
        basis = own.get(Marker.BASIS);
        ahead = own.ahead();
        horizon = own.extension(Marker.SEEN);
        String cursor = own.get(Marker.CURSOR).isEmpty() ? Marker.COPYING + owner : own.get(Marker.CURSOR);
        next = new Lane.Origin(0, cursor, own.number(Marker.UNTIL));
        lane.load(own.extension(Marker.WAITING), next);
        if (copy == Copy.DUE) {
            lane.overflow(next);
            copy = Copy.DONE;
        }
        if (copy == Copy.DONE) {
            next = new Lane.Origin(1, ahead, next.untilMs());
        }
    }

    Marker.State saved() {
        return saved;
    }

    /** Returns whether the feed can continue from {@link #ahead}. */
    boolean hasCopy(String wantedBasis) {
        return copy == Copy.DONE && basis.equals(wantedBasis);
    }

    String ahead() {
        return ahead;
    }

    /** Returns cursors that together cover all changes at the target; none if the target has nothing to protect. */
    List<String> history() {
        return Stream.of((ahead + " " + horizon).split(" "))
                .filter(cursor -> !cursor.isEmpty())
                .toList();
    }

    /** Returns the place before the next page. */
    Lane.Origin next() {
        return next;
    }

    /** Returns the place before which the target has all changes. */
    Lane.Origin complete() {
        return lane.oldest().orElse(next);
    }

    /** Returns whether the last {@link #save} has failed for lack of memory. */
    boolean isFull() {
        return isFull;
    }

    /** Keeps the old cursor until {@link #endCopy}. The lag of a first copy counts from its beginning. */
    void beginCopy(long nowMs) {
        Lane.Origin old = complete();
        next = new Lane.Origin(next.page(), old.cursor(), old.untilMs() == 0 ? nowMs : old.untilMs());
        copy = copy == Copy.FIRST ? copy : Copy.AGAIN;
        lane.clear();
    }

    /** Precedes values that are not newer than the end of this empty page. The source must have proved the earlier {@link #history}. */
    void announceValues(ChangePage present) throws IOException {
        horizon = present.cursor();
        horizonMs = present.untilMs();
        ahead = copy == Copy.DONE ? ahead : "";
        announce(horizon);
    }

    /** Precedes the changes of a page. */
    void announceChanges(ChangePage page) throws IOException {
        announce((horizon + " " + page.cursor()).strip());
    }

    private void announce(String cursors) throws IOException {
        try {
            marker.set(Marker.SEEN, cursors);
        } catch (Target.Full e) {
            // It refuses the values too.
        }
    }

    void endCopy(String newBasis, String cursor, long untilMs) {
        copy = Copy.DONE;
        basis = newBasis;
        advance(cursor, untilMs);
    }

    /** Passes a page. */
    void advance(String cursor, long untilMs) {
        next = new Lane.Origin(next.page() + 1, cursor, Math.max(next.untilMs(), untilMs));
        ahead = cursor;
        horizon = untilMs > horizonMs ? "" : horizon;
    }

    /** Changes the marker after the replies to all earlier writes, unless another program has changed it. */
    void save(List<String> stuck) throws IOException {
        Map<String, Object> fields = fields(stuck);
        try {
            requireCurrent(marker.change(state -> {
                if (state.number(Marker.OWNER) > owner
                        && state.get(Marker.PHASE).equals(Marker.FOLLOWING)) {
                    // The fence has failed, so the last writes may have replaced newer ones. The other mirror repeats
                    // those.
                    return Map.of(Marker.CURSOR, saved.get(Marker.CURSOR), Marker.EXTENDS, "");
                }
                requireCurrent(state);
                return state.differences(fields);
            }));
            saved = saved.with(fields);
            isFull = false;
        } catch (Target.Full e) {
            if (!isFull) {
                listener.message(pairing.name() + " is full, so only deletions arrive; raise its maxmemory");
            }
            isFull = true;
        }
    }

    private Map<String, Object> fields(List<String> stuck) {
        Lane.Origin complete = complete();
        Map<String, Object> fields = new HashMap<>(Map.of(
                Marker.KEYS, pairing.source().name(),
                Marker.OWNER, owner,
                Marker.BASIS, basis,
                Marker.CURSOR, complete.cursor(),
                Marker.UNTIL, complete.untilMs(),
                Marker.EXTENDS, complete.cursor(),
                Marker.AHEAD, ahead,
                Marker.WAITING, lane.encoded(),
                Marker.COPY, copy == Copy.DONE && lane.hasOverflowed() ? Copy.DUE : copy,
                Marker.STUCK, String.join("\n", stuck)));
        fields.put(Marker.SEEN, horizon);
        if (saved.get(Marker.PHASE).isEmpty()) {
            fields.put(Marker.PHASE, Marker.FOLLOWING); // The target was full when this mirror claimed the marker.
        }
        return fields;
    }

    /** Throws if the target has lost writes, or belongs to another program now. */
    void requireCurrent(Marker.State state) throws IOException {
        state.requireOwner(owner, pairing.name());
        if (state.is(Marker.SWITCHED)
                || !Stream.of(Marker.KEYS, Marker.CURSOR, Marker.AHEAD, Marker.WAITING, Marker.COPY)
                        .allMatch(field -> state.get(field).equals(saved.get(field)))) {
            throw new IOException("the key " + marker.name() + " at " + pairing.name() + " has changed");
        }
    }
}
