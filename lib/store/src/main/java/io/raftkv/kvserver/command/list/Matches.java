package io.raftkv.kvserver.command.list;

import io.raftkv.kvserver.engine.Rows;

/** Moves over a list from one of its ends, and compares the elements. Threads: as {@link Rows}. */
final class Matches {
    private final Rows.Cursor at;
    private final byte[] wanted;
    private final boolean fromEnd;
    long rank;

    Matches(Rows list, byte[] wanted, boolean fromEnd) {
        this.at = list.at(fromEnd ? list.size() : 0);
        this.wanted = wanted;
        this.fromEnd = fromEnd;
        this.rank = fromEnd ? list.size() : -1;
    }

    boolean next() {
        rank += fromEnd ? -1 : 1;
        return fromEnd ? at.previous() : at.next();
    }

    boolean isEqual() {
        return at.hasValue(wanted);
    }
}
