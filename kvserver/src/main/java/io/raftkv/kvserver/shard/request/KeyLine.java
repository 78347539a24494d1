package io.raftkv.kvserver.shard.request;

import java.util.Comparator;
import java.util.Set;
import java.util.TreeSet;

/**
 * The blocked requests of one key. The client that has waited longest is first.
 *
 * <p>Threads: the loop of the shard.
 */
final class KeyLine {
    /** The most requests that take something from a key at the same time. */
    private static final int MAX_TAKING = 1024;

    static final Comparator<Request> ORDER = Comparator.comparingLong(
                    (Request request) -> request.call().sinceNanos())
            .thenComparingLong(Request::arrival);

    final DatabaseKey key;
    /** Requests that take something. The first one is served first. */
    final TreeSet<Request> takers = new TreeSet<>(ORDER);
    /** Requests that only read. All of them can be served at once. */
    final TreeSet<Request> readers = new TreeSet<>(ORDER);

    boolean isChanged;
    /**
     * Requests that were proposed and would wait for this key again. Meanwhile the line must exist, so that no change of the key is missed.
     */
    int proposed;
    /** Requests that were proposed because of this key; {@code taking <= proposed}. */
    private int taking;
    /** {@code taking <= mostTaking}. */
    private int mostTaking = 1;

    KeyLine(DatabaseKey key) {
        this.key = key;
    }

    Set<Request> of(Request request) {
        return request.isWrite() ? takers : readers;
    }

    boolean isEmpty() {
        return proposed == 0 && takers.isEmpty() && readers.isEmpty();
    }

    boolean mayTake() {
        return taking < mostTaking;
    }

    /** Notes that a request is proposed. {@link #ended} has to follow. */
    void begins(BlockingCall call) {
        call.takesFrom = key;
        taking++;
    }

    /**
     * Notes the result of a request. While requests succeed, the number of simultaneous ones doubles with each round, so that a long list
     * serves many clients at once. After one request in vain, requests are proposed one by one.
     */
    void ended(BlockingCall call, boolean hasTaken) {
        call.takesFrom = null;
        taking--;
        mostTaking = hasTaken ? Math.min(mostTaking + 1, MAX_TAKING) : 1;
    }

    /** Notes that the key has nothing left. So the next single element costs one log entry only. */
    void isUsedUp() {
        mostTaking = 1;
    }
}
