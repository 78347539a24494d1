package io.raftkv.raft.log;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.StoredLog;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of one group in the log: its term and vote, and the location of its entries.
 *
 * <pre>The extents cover (start, lastIndex] in order, without gap or overlap.</pre>
 *
 * <p>Threads: changed by the log's thread; {@link #locate} by any. The monitor is held only for a few list operations
 * and never during I/O. If readers had to ask the log's thread instead, they would wait for its syncs.
 */
final class GroupIndex {
    /**
     * Size from which on a run of the replica's {@link StoredLog} is not extended. Smaller runs would be more precise
     * and need more memory.
     */
    private static final long RUN_BYTES = 256 << 10;

    private final long groupId;
    private long incarnation;
    private @Nullable Configuration genesis;
    private HardState hardState = HardState.INITIAL;
    private LogPosition start = new LogPosition(0, 0);
    private final List<Extent> extents = new ArrayList<>();

    GroupIndex(long groupId) {
        this.groupId = groupId;
    }

    long groupId() {
        return groupId;
    }

    /** Returns the incarnation of this server's replica, 0 if the log does not contain it. */
    long incarnation() {
        return incarnation;
    }

    void incarnation(long replica) {
        if (replica < 1 || (incarnation != 0 && incarnation != replica)) {
            throw new IllegalStateException(
                    "group " + groupId + " holds incarnation " + incarnation + ", and cannot become " + replica);
        }
        incarnation = replica;
    }

    /** Gives the replica a later incarnation. The present one is never used again. */
    void nextIncarnation(long replica) {
        if (incarnation == 0 || replica <= incarnation) {
            throw new IllegalStateException(
                    "group " + groupId + " holds incarnation " + incarnation + ", which cannot continue as " + replica);
        }
        incarnation = replica;
    }

    /**
     * Returns the initial configuration; null if the log does not contain it, or does not begin at index 0 any more.
     */
    @Nullable
    Configuration genesis() {
        return genesis;
    }

    void genesis(Configuration first) {
        if (start().index() > 0) {
            throw new IllegalStateException("group " + groupId
                    + " cannot store an initial configuration, because its log starts at " + start());
        }
        genesis = first;
    }

    HardState hardState() {
        return hardState;
    }

    void hardState(HardState state) {
        if (state.term() < hardState.term()) {
            throw new IllegalStateException("group " + groupId + " cannot go back from " + hardState + " to " + state);
        }
        hardState = state;
    }

    synchronized LogPosition start() {
        return start;
    }

    synchronized long lastIndex() {
        return extents.isEmpty()
                ? start.index()
                : extents.get(extents.size() - 1).lastIndex();
    }

    /** Returns whether the log contains the entry at {@code position}, or starts there. */
    synchronized boolean holds(LogPosition position) {
        if (position.index() == start.index()) {
            return position.term() == start.term();
        }
        int at = find(position.index());
        return at >= 0 && extents.get(at).term() == position.term();
    }

    /** Adds entries. Removes all existing entries from the first added index on. */
    synchronized void append(Extent added) {
        if (added.firstIndex() <= start.index() || added.firstIndex() > lastIndex() + 1) {
            throw new IllegalStateException("group " + groupId + " cannot append from " + added.firstIndex()
                    + ", its log is (" + start.index() + ", " + lastIndex() + "]");
        }
        truncateFrom(added.firstIndex());
        Extent last = extents.isEmpty() ? null : extents.get(extents.size() - 1);
        Extent merged = last == null ? null : last.mergedWith(added);
        if (last != null && merged != null) {
            account(last, -1);
            extents.set(extents.size() - 1, merged);
            account(merged, 1);
        } else {
            extents.add(added);
            account(added, 1);
        }
    }

    /** Changes the location of existing entries to {@code target}. */
    synchronized void move(Extent target) {
        if (target.firstIndex() <= start.index() || target.lastIndex() > lastIndex()) {
            throw new IllegalStateException("group " + groupId + " cannot move [" + target.firstIndex() + ", "
                    + target.lastIndex() + "] of (" + start.index() + ", " + lastIndex() + "]");
        }
        List<Extent> before = List.copyOf(extents);
        extents.clear();
        boolean placed = false;
        for (Extent extent : before) {
            if (extent.firstIndex() < target.firstIndex()) {
                extents.add(
                        extent.lastIndex() < target.firstIndex()
                                ? extent
                                : extent.clipped(extent.firstIndex(), target.firstIndex() - 1));
            }
            if (!placed && extent.lastIndex() >= target.firstIndex()) {
                extents.add(target);
                placed = true;
            }
            if (extent.lastIndex() > target.lastIndex()) {
                extents.add(
                        extent.firstIndex() > target.lastIndex()
                                ? extent
                                : extent.clipped(target.lastIndex() + 1, extent.lastIndex()));
            }
        }
        before.forEach(extent -> account(extent, -1));
        extents.forEach(extent -> account(extent, 1));
    }

    /**
     * Removes all entries up to {@code position}, or all entries if {@code replacesLog}. Without {@code replacesLog}, a
     * position before the present start is ignored.
     */
    synchronized void start(LogPosition position, boolean replacesLog) {
        if (position.index() < start.index() && !replacesLog) {
            return;
        }
        long keptFrom = replacesLog ? Long.MAX_VALUE : position.index() + 1;
        int gone = 0;
        while (gone < extents.size() && extents.get(gone).lastIndex() < keptFrom) {
            account(extents.get(gone++), -1);
        }
        extents.subList(0, gone).clear();
        if (!extents.isEmpty() && extents.get(0).firstIndex() < keptFrom) {
            Extent first = extents.get(0);
            Extent rest = first.clipped(keptFrom, first.lastIndex());
            account(first, -1);
            account(rest, 1);
            extents.set(0, rest);
        }
        start = position;
        if (start.index() > 0 || replacesLog) {
            // A snapshot covers this index and contains a configuration, or the group begins again.
            genesis = null;
        }
    }

    /** Removes all entries. */
    synchronized void drop() {
        truncateFrom(start.index() + 1);
    }

    private void truncateFrom(long index) {
        while (lastIndex() >= index && !extents.isEmpty()) {
            Extent last = extents.remove(extents.size() - 1);
            account(last, -1);
            if (last.firstIndex() < index) {
                Extent rest = last.clipped(last.firstIndex(), index - 1);
                extents.add(rest);
                account(rest, 1);
            }
        }
    }

    /**
     * Returns the extents with the entries {@code [from, to]}, in order, but no more than are needed for
     * {@code maxBytes}. Without that limit, the list could be very long for a follower that is far behind.
     */
    synchronized List<Extent> locate(long from, long to, long maxBytes) throws CompactedException {
        if (from <= start.index()) {
            throw new CompactedException(groupId, from, start.index());
        }
        int first = from > lastIndex() ? extents.size() : find(from);
        int end = first;
        long bytes = 0;
        while (end < extents.size() && extents.get(end).firstIndex() <= to && bytes < maxBytes) {
            // The first extent does not count, because the requested entry may be its last one.
            bytes += end == first ? 0 : extents.get(end).bytes();
            end++;
        }
        return List.copyOf(extents.subList(first, end));
    }

    /**
     * Returns the log in the form that a starting replica needs.
     *
     * @param configurations the entries that contain a configuration
     */
    synchronized StoredLog stored(Collection<Entry> configurations, long lastTimeMs, long lastClusterTimeMs) {
        List<StoredLog.Run> runs = new ArrayList<>();
        for (Extent extent : extents) {
            StoredLog.Run last = runs.isEmpty() ? null : runs.get(runs.size() - 1);
            if (last != null && last.term() == extent.term() && last.bytes() < RUN_BYTES) {
                runs.set(
                        runs.size() - 1,
                        new StoredLog.Run(
                                last.term(), last.firstIndex(), extent.lastIndex(), last.bytes() + extent.bytes()));
            } else {
                runs.add(new StoredLog.Run(extent.term(), extent.firstIndex(), extent.lastIndex(), extent.bytes()));
            }
        }
        return new StoredLog(start, runs, List.copyOf(configurations), lastTimeMs, lastClusterTimeMs);
    }

    synchronized List<Extent> extents() {
        return List.copyOf(extents);
    }

    /**
     * Returns any extent in {@code segment}, or in a missing file if {@code segment} is null. Returns null if there is
     * none.
     */
    synchronized @Nullable Extent anyIn(@Nullable Segment segment) {
        for (Extent extent : extents) {
            if (extent.segment() == segment) {
                return extent;
            }
        }
        return null;
    }

    /** Returns all extents in {@code segment}. */
    synchronized List<Extent> allIn(Segment segment) {
        return extents.stream().filter(extent -> extent.segment() == segment).toList();
    }

    /** Returns the approximate size of the group's entries. */
    synchronized long bytes() {
        long bytes = 0;
        for (Extent extent : extents) {
            bytes += extent.bytes();
        }
        return bytes;
    }

    /** Returns the approximate size of the group's entries in {@code segment}. */
    synchronized long bytesIn(Segment segment) {
        long bytes = 0;
        for (Extent extent : extents) {
            bytes += extent.segment() == segment ? extent.bytes() : 0;
        }
        return bytes;
    }

    /** Returns the position of the extent that contains {@code index}, or -1. */
    private int find(long index) {
        int low = 0;
        int high = extents.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            Extent extent = extents.get(middle);
            if (extent.lastIndex() < index) {
                low = middle + 1;
            } else if (extent.firstIndex() > index) {
                high = middle - 1;
            } else {
                return middle;
            }
        }
        return -1;
    }

    private static void account(Extent extent, int sign) {
        if (extent.segment() != null) {
            extent.segment().addLive(sign, sign * extent.bytes());
        }
    }
}
