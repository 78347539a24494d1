package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of a group, ordered by their last use. Log time never goes back, so the session that has been idle
 * longest is always first.
 *
 * <p>While the table is frozen for a snapshot, commands continue: a frozen record is copied before its first change.
 * The map is only used for look-ups and never iterated, so its order has no effect on the state.
 *
 * <p>Threads: the loop of the group.
 */
final class SessionTable {
    private final Map<Long, SessionRecord> byId = new HashMap<>();
    /** Links the newest and the oldest session. */
    private final SessionRecord sentinel = new SessionRecord(0, Bytes.EMPTY, 0, 0);

    /** Neither this session nor any earlier one has a large result. */
    private SessionRecord lastDropped = sentinel;

    private SessionLimits limits;
    private long lastId;
    private long lastOrder;
    private long totalBytes;
    /** See {@link SessionRecord#firstBytes}. */
    private long firstBytes;

    private long heapBytes;
    private long frozenBytes;
    /** The sessions that have changed since the last {@link #takeChanges}; null if nobody asks. */
    private @Nullable SortedSet<Long> changes;

    /** The sessions that are stored in several pieces, with the number of these. */
    private final Map<Long, Integer> pieces = new HashMap<>();

    private int generation;
    private boolean isFrozen;

    SessionTable(SessionLimits limits, long lastId) {
        this.limits = limits;
        this.lastId = lastId;
    }

    int size() {
        return byId.size();
    }

    long lastId() {
        return lastId;
    }

    SessionLimits limits() {
        return limits;
    }

    /** Returns the approximate memory of all unacknowledged results. */
    long totalBytes() {
        return totalBytes;
    }

    long heapBytes() {
        return heapBytes;
    }

    /** Returns the memory of the records that only a snapshot keeps. */
    long frozenBytes() {
        return frozenBytes;
    }

    /** @param sign -1 before a change of the record, and 1 after it */
    private void count(SessionRecord record, int sign) {
        totalBytes += sign * record.resultBytes();
        firstBytes += sign * record.firstBytes();
        heapBytes += sign * record.heapBytes();
    }

    /** Returns the log time of the last use of the first session, or {@code Long.MAX_VALUE} if there is none. */
    long oldestTimeMs() {
        return sentinel.next.id == 0 ? Long.MAX_VALUE : sentinel.next.lastTimeMs;
    }

    /** Returns the log time of the last use of any session, 0 if there is none. */
    long newestTimeMs() {
        return sentinel.previous.lastTimeMs;
    }

    /**
     * Creates a session. Its id is the log index of the entry, or the next free number. Ids only grow, so a late copy
     * of a command can never reach the session of another client.
     *
     * @return the id, or 0 if there are too many sessions
     */
    long register(long index, long timeMs, Bytes label, SessionLimits newLimits) {
        limits = newLimits;
        if (byId.size() >= limits.maxSessions()) {
            return 0;
        }
        do {
            lastId = Math.max(lastId + 1, index);
        } while (byId.containsKey(lastId)); // Clients may have chosen this id.
        add(new SessionRecord(lastId, label, timeMs, generation));
        return lastId;
    }

    /** Creates a session with an id chosen by the client. Returns null if there are too many sessions. */
    @Nullable
    SessionRecord open(long id, long timeMs) {
        if (byId.size() >= limits.maxSessions()) {
            return null;
        }
        SessionRecord record = new SessionRecord(id, Bytes.EMPTY, timeMs, generation);
        add(record);
        return record;
    }

    /** Notes from now on which sessions change, beginning with all present ones. */
    void noteChanges() {
        changes = new TreeSet<>(byId.keySet());
    }

    /** Returns the ids of the sessions that have changed, also of removed ones. */
    SortedSet<Long> takeChanges() {
        SortedSet<Long> taken = changes == null ? new TreeSet<>() : changes;
        changes = new TreeSet<>();
        return taken;
    }

    /** Notes in how many pieces a session is stored from now on. Returns the number until now, at least 1. */
    int replacePieces(long id, int count) {
        Integer before = count > 1 ? pieces.put(id, count) : pieces.remove(id);
        return before == null ? 1 : before;
    }

    private void changed(long id) {
        if (changes != null) {
            changes.add(id);
        }
    }

    /** Returns the session for reading, or null if it does not exist. */
    @Nullable
    SessionRecord get(long id) {
        return byId.get(id);
    }

    /** Adds a session that was last used after all present ones. */
    void restore(long order, SessionRecord record) {
        lastOrder = order - 1;
        add(record);
    }

    /** Adds a session at the end, as the most recently used one. */
    void add(SessionRecord record) {
        byId.put(record.id, record);
        linkLast(record);
        count(record, 1);
    }

    /** Returns the session for changes and marks it as used now. Returns null if it does not exist. */
    @Nullable
    SessionRecord use(long id, long timeMs) {
        SessionRecord record = byId.get(id);
        if (record == null) {
            return null;
        }
        unlink(record);
        record = changeable(record);
        linkLast(record);
        record.lastTimeMs = timeMs;
        return record;
    }

    private void linkLast(SessionRecord record) {
        record.linkBefore(sentinel);
        record.order = ++lastOrder;
        changed(record.id);
    }

    /** Returns the record, or a copy of it if a snapshot needs the original. */
    private SessionRecord changeable(SessionRecord record) {
        if (isFrozen && record.generation != generation) {
            SessionRecord copy = record.copy(generation);
            byId.put(copy.id, copy);
            frozenBytes += record.heapBytes();
            return copy;
        }
        return record;
    }

    private void unlink(SessionRecord record) {
        if (record == lastDropped) {
            lastDropped = record.previous;
        }
        record.unlink();
    }

    void acknowledge(SessionRecord record, long below) {
        count(record, -1);
        record.acknowledge(below);
        count(record, 1);
    }

    void store(SessionRecord record, long sequence, Bytes result) {
        count(record, -1);
        record.store(sequence, result);
        count(record, 1);
    }

    /**
     * Returns how large the result of a command may be, see {@link BoundedResults}; {@code Long.MAX_VALUE} for any size, and 0 if the command
     * must wait. Drops old results for that. The session must be the one that was used last.
     */
    long makeRoom(SessionRecord record, long sequence) {
        long half = limits.maxTotalBytes() / 2;
        dropResults(half, record.lastTimeMs - BoundedResults.KEPT_MS);
        // Later results cannot be acknowledged before the first command has one, so they must not hold it up.
        boolean isFirst = sequence == record.ackedBelow;
        if ((isFirst ? firstBytes : totalBytes) <= half) {
            return Long.MAX_VALUE;
        }
        long share = Math.min(limits.maxResultBytes(), half / 2 / size());
        if (isFirst) {
            return Math.max(SessionRecord.SMALL_RESULT, share);
        }
        boolean overtakes = record.result(sequence - 1) == null;
        return overtakes ? 0 : Math.max(0, share - record.resultBytes());
    }

    /**
     * Drops large results until all results are within the limit, beginning with the session that has been idle
     * longest. A client that has lost a reply repeats its command soon, so its session is among the last ones.
     */
    void dropResults() {
        dropResults(limits.maxTotalBytes(), Long.MAX_VALUE);
    }

    private void dropResults(long keptBytes, long usedBeforeMs) {
        while (totalBytes > keptBytes && lastDropped.next != sentinel && lastDropped.next.lastTimeMs < usedBeforeMs) {
            SessionRecord oldest = lastDropped.next;
            SessionRecord next = oldest.next;
            oldest.unlink();
            SessionRecord record = changeable(oldest);
            record.linkBefore(next);
            count(record, -1);
            record.dropLargeResults();
            count(record, 1);
            lastDropped = record;
            changed(record.id);
        }
    }

    void remove(long id) {
        SessionRecord record = byId.remove(id);
        if (record != null) {
            changed(id);
            unlink(record);
            count(record, -1);
            frozenBytes += isFrozen && record.generation != generation ? record.heapBytes() : 0;
        }
    }

    /** Removes up to {@code most} sessions that have been idle for longer than {@code ttlMs}. Returns their number. */
    int expire(long ttlMs, long timeMs, int most) {
        int expired = 0;
        while (expired < most && sentinel.next.id != 0 && timeMs - sentinel.next.lastTimeMs > ttlMs) {
            remove(sentinel.next.id);
            expired++;
        }
        return expired;
    }

    /** Returns the present sessions, the one idle longest first. Their state does not change until {@link #thaw}. */
    SessionRecord[] freeze() {
        generation++;
        isFrozen = true;
        SessionRecord[] all = new SessionRecord[byId.size()];
        SessionRecord record = sentinel.next;
        for (int i = 0; i < all.length; i++) {
            all[i] = record;
            record = record.next;
        }
        return all;
    }

    void thaw() {
        isFrozen = false;
        frozenBytes = 0;
    }
}
