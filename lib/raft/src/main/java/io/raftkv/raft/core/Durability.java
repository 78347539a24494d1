package io.raftkv.raft.core;

import io.raftkv.raft.core.GroupWrite.LogPosition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks which changes of a replica's state have to be written, which writes are in progress, and what is durable.
 *
 * <p>Threads: the group's loop.
 */
final class Durability {
    /** A write in progress. When it has finished, the log is durable up to {@code lastIndex}. */
    private static final class Mark {
        final long sequence;
        final long beganNanos;
        long lastIndex;

        Mark(long sequence, long beganNanos, long lastIndex) {
            this.sequence = sequence;
            this.beganNanos = beganNanos;
            this.lastIndex = lastIndex;
        }
    }

    private final ArrayDeque<Mark> marks = new ArrayDeque<>();
    private List<Entry> unsaved = new ArrayList<>();
    private boolean hardStateChanged;
    private boolean logStartChanged;
    private long sequence;
    private long persistedSequence;
    /** The write that contains the present term and vote. */
    private long hardStateSequence;

    private long persistedIndex;

    /** Starts with a log on disk that ends at {@code lastIndex}. */
    void begin(long lastIndex) {
        persistedIndex = lastIndex;
    }

    /** Returns the last index up to which the log is durable. */
    long persistedIndex() {
        return persistedIndex;
    }

    /** Returns the number of the newest write. */
    long sequence() {
        return sequence;
    }

    /** Returns the number up to which all writes are durable. */
    long persistedSequence() {
        return persistedSequence;
    }

    /** Returns whether the present term and vote are durable. */
    boolean isTermDurable() {
        return !hardStateChanged && hardStateSequence <= persistedSequence;
    }

    /** Returns the age of the oldest write in progress, 0 if there is none. */
    long writingNanos(long nowNanos) {
        return marks.isEmpty() ? 0 : nowNanos - marks.getFirst().beganNanos;
    }

    void hardStateChanged() {
        hardStateChanged = true;
    }

    void logStartChanged() {
        logStartChanged = true;
    }

    void appended(Entry entry) {
        unsaved.add(entry);
    }

    /** Notes that the log was truncated. Entries from {@code index} on do not become durable by writes in progress. */
    void truncatedFrom(long index) {
        unsaved.removeIf(entry -> entry.index() >= index);
        marks.forEach(mark -> mark.lastIndex = Math.min(mark.lastIndex, index - 1));
        persistedIndex = Math.min(persistedIndex, index - 1);
    }

    /** Notes that the log was replaced by an empty one, which follows the snapshot at {@code index}. */
    void logReplaced(long index) {
        marks.forEach(mark -> mark.lastIndex = index);
        unsaved.clear();
    }

    /** Notes that the snapshot at {@code index} is durable, even if the write that replaces the log does not finish. */
    void snapshotReceived(long index, long lastIndex) {
        persistedIndex = Math.min(Math.max(persistedIndex, index), lastIndex);
        logStartChanged = true;
    }

    boolean hasChanges() {
        return hardStateChanged || logStartChanged || !unsaved.isEmpty();
    }

    /** Creates the write of all changes since the last one. */
    Effect.Persist write(long groupId, HardState hardState, LogPosition logStart, long lastIndex, long nowNanos) {
        marks.add(new Mark(++sequence, nowNanos, lastIndex));
        GroupWrite write = new GroupWrite(
                groupId, hardStateChanged ? hardState : null, logStartChanged ? logStart : null, unsaved);
        if (hardStateChanged) {
            hardStateSequence = sequence;
        }
        unsaved = new ArrayList<>();
        hardStateChanged = false;
        logStartChanged = false;
        return new Effect.Persist(sequence, write);
    }

    /** Notes that the writes up to number {@code upTo} are durable. */
    void persisted(long upTo) {
        persistedSequence = Math.max(persistedSequence, upTo);
        while (!marks.isEmpty() && marks.getFirst().sequence <= upTo) {
            persistedIndex = Math.max(persistedIndex, marks.removeFirst().lastIndex);
        }
    }
}
