package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * The state of one session: the results that its client has not acknowledged.
 *
 * <p>Threads: the loop of the group. After {@link SessionTable#freeze}, only the links of a record change.
 */
final class SessionRecord {
    /** Represents the result null. Compared by identity, so it must not be a shared constant. */
    static final Bytes NULL_RESULT = Bytes.wrap(new byte[1]);

    /** Represents a dropped result. Compared by identity, like {@link #NULL_RESULT}. */
    static final Bytes DROPPED_RESULT = Bytes.wrap(new byte[1]);

    /** Results up to this size are never dropped, because that would save little. */
    static final int SMALL_RESULT = 64;

    /** Approximate memory of a stored result in addition to its bytes. */
    static final int RESULT_OVERHEAD = 16;

    /** Approximate memory of a session without results, in bytes. */
    static final int HEAP_BYTES = 256;

    /** G1 gives whole regions to an array of more than half a region. This is their size in a small heap, where that matters most. */
    private static final int REGION_BYTES = 1 << 20;

    private static final int SMALLEST_RING = 4;
    private static final int LARGEST_IDLE_RING = 64;

    final long id;
    final Bytes label;
    long lastTimeMs;
    long ackedBelow = 1;
    /** Grows with each use of any session. */
    long order;
    /** Generation of the {@link SessionTable} in which this record was created. */
    final int generation;

    /**
     * The results of {@code [ackedBelow, ackedBelow + length)}. The result of a sequence number is at that number
     * modulo the length; null if there is none.
     */
    private @Nullable Bytes[] ring = new @Nullable Bytes[SMALLEST_RING];

    private int results;
    private long resultBytes;
    /** What large results take beyond their length. No limit counts it. */
    private long paddingBytes;

    SessionRecord previous = this;
    SessionRecord next = this;

    SessionRecord(long id, Bytes label, long lastTimeMs, int generation) {
        this.id = id;
        this.label = label;
        this.lastTimeMs = lastTimeMs;
        this.generation = generation;
    }

    /** Returns a copy that is not linked. */
    SessionRecord copy(int newGeneration) {
        SessionRecord copy = new SessionRecord(id, label, lastTimeMs, newGeneration);
        copy.ackedBelow = ackedBelow;
        copy.order = order;
        copy.ring = ring.clone();
        copy.results = results;
        copy.resultBytes = resultBytes;
        copy.paddingBytes = paddingBytes;
        return copy;
    }

    int results() {
        return results;
    }

    /** Returns the approximate memory of the unacknowledged results. */
    long resultBytes() {
        return resultBytes;
    }

    /** Returns the length of the first unacknowledged result, unless that is small or missing. Its client can acknowledge it at once. */
    long firstBytes() {
        Bytes first = ring[slot(ackedBelow)];
        return first == null || first.length() <= SMALL_RESULT ? 0 : first.length();
    }

    /** Returns the approximate memory of this session. */
    long heapBytes() {
        return HEAP_BYTES + resultBytes + paddingBytes;
    }

    /** @param sign 1 for a result that is added, -1 for one that is removed */
    private void count(Bytes result, int sign) {
        long bytes = (long) result.length() + RESULT_OVERHEAD;
        results += sign;
        resultBytes += sign * bytes;
        if (bytes > REGION_BYTES / 2) {
            paddingBytes += sign * Math.floorMod(-bytes, (long) REGION_BYTES);
        }
    }

    /** Returns the stored result of a command, or null if the command was not executed. */
    @Nullable
    Bytes result(long sequence) {
        return sequence >= ackedBelow && sequence - ackedBelow < ring.length ? ring[slot(sequence)] : null;
    }

    /**
     * Stores the result of a command.
     *
     * @throws IllegalStateException if the command was executed before
     */
    void store(long sequence, Bytes result) {
        if (sequence < ackedBelow || result(sequence) != null) {
            throw new IllegalStateException("command " + sequence + " of session " + id
                    + " was executed before; all below " + ackedBelow + " are acknowledged");
        }
        while (sequence - ackedBelow >= ring.length) {
            grow();
        }
        ring[slot(sequence)] = result;
        count(result, 1);
    }

    private void grow() {
        @Nullable Bytes[] small = ring;
        ring = new @Nullable Bytes[2 * small.length];
        for (long sequence = ackedBelow; sequence < ackedBelow + small.length; sequence++) {
            ring[slot(sequence)] = small[(int) (sequence & small.length - 1)];
        }
    }

    /** Removes the results below {@code sequence}. Has no effect if a higher number was acknowledged before. */
    void acknowledge(long sequence) {
        if (sequence <= ackedBelow) {
            return;
        }
        long end = Math.min(sequence, ackedBelow + ring.length);
        for (long acked = ackedBelow; acked < end; acked++) {
            Bytes result = ring[slot(acked)];
            if (result != null) {
                ring[slot(acked)] = null;
                count(result, -1);
            }
        }
        ackedBelow = sequence;
        if (results == 0 && ring.length > LARGEST_IDLE_RING) {
            ring = new @Nullable Bytes[SMALLEST_RING];
        }
    }

    /** Replaces large results by {@link #DROPPED_RESULT}. */
    void dropLargeResults() {
        for (int i = 0; i < ring.length; i++) {
            Bytes result = ring[i];
            if (result != null && result.length() > SMALL_RESULT) {
                ring[i] = DROPPED_RESULT;
                count(result, -1);
                count(DROPPED_RESULT, 1);
            }
        }
    }

    private int slot(long sequence) {
        return (int) (sequence & ring.length - 1);
    }

    void unlink() {
        previous.next = next;
        next.previous = previous;
        previous = this;
        next = this;
    }

    void linkBefore(SessionRecord other) {
        previous = other.previous;
        next = other;
        previous.next = this;
        other.previous = this;
    }
}
