package io.raftkv.raft.log;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Replays the records of the log, and collects the state of the groups and the location of their entries, but not the
 * entries.
 *
 * <p>The summary at the start of each later file must agree with the replayed state. A difference shows at once that
 * this release interprets the log in another way than the release that wrote it.
 *
 * <p>Threads: the one that opens the log.
 */
final class RecoveredState implements RecordView.Visitor {
    private final ConcurrentSkipListMap<Long, GroupIndex> groups = new ConcurrentSkipListMap<>();
    private final ConcurrentSkipListMap<Long, Long> tombstones = new ConcurrentSkipListMap<>();
    private final Map<Long, EntryNotes> notes = new HashMap<>();
    private @Nullable Segment segment;
    private @Nullable RecordView record;
    private boolean summaryIsAll;
    private boolean summaryWasRead;
    private final Set<Long> summarised = new HashSet<>();
    private final Set<Long> summarisedGenesis = new HashSet<>();
    private final Set<Long> summarisedTombstones = new HashSet<>();

    ConcurrentSkipListMap<Long, GroupIndex> groups() {
        return groups;
    }

    /** Returns the highest dropped incarnation, by group. */
    ConcurrentSkipListMap<Long, Long> tombstones() {
        return tombstones;
    }

    SortedMap<Long, RecoveredGroup> recovered() {
        TreeMap<Long, RecoveredGroup> recovered = new TreeMap<>();
        groups.forEach((id, group) -> recovered.put(id, notesOf(id).describe(group)));
        return recovered;
    }

    /** Earlier files were deleted: the next summary is the only source of their state. */
    void filesBeforeAreGone() {
        summaryIsAll = true;
    }

    void beginSegment(Segment next) {
        segment = next;
        summaryWasRead = false;
    }

    /**
     * Requires that a summary was found if earlier files were deleted. Files are deleted only after the summary of a
     * later file is durable.
     */
    void requireSummary() throws LogException {
        if (summaryIsAll) {
            throw LogException.damaged(segment().path(), SegmentHeader.BYTES, "the summary at its start is damaged");
        }
    }

    void replay(RecordView next) throws LogException {
        record = next;
        if ((next.type() == RecordFormat.SUMMARY) == summaryWasRead) {
            throw inconsistent(next, "a summary is missing or at a wrong place", null);
        }
        summarised.clear();
        summarisedGenesis.clear();
        summarisedTombstones.clear();
        try {
            next.visit(this);
        } catch (IllegalStateException e) {
            throw inconsistent(next, String.valueOf(e.getMessage()), e);
        }
        if (!summaryWasRead) {
            summaryWasRead = true;
            summaryIsAll = false;
            if (!summarised.equals(groups.keySet())) {
                throw inconsistent(
                        next, "the summary names groups " + summarised + " instead of " + groups.keySet(), null);
            }
            Set<Long> withGenesis = new HashSet<>();
            groups.forEach((id, group) -> {
                if (group.genesis() != null) {
                    withGenesis.add(id);
                }
            });
            if (!summarisedGenesis.equals(withGenesis)) {
                throw inconsistent(
                        next,
                        "the summary has initial configurations of groups " + summarisedGenesis + " instead of "
                                + withGenesis,
                        null);
            }
            if (!summarisedTombstones.equals(tombstones.keySet())) {
                throw inconsistent(
                        next,
                        "the summary names dropped groups " + summarisedTombstones + " instead of "
                                + tombstones.keySet(),
                        null);
            }
        }
    }

    /**
     * Requires that no entry is lost that was stored in a deleted file and has been neither replaced nor compacted
     * since.
     */
    void requireComplete(String firstFile) throws LogException {
        for (GroupIndex group : groups.values()) {
            Extent lost = group.anyIn(null);
            if (lost != null) {
                throw LogException.damaged(
                        firstFile,
                        -1,
                        "an earlier file is missing, with the entries from " + lost.firstIndex() + " to "
                                + lost.lastIndex() + " of group " + group.groupId());
            }
        }
    }

    @Override
    public void hardState(long groupId, HardState state) {
        group(groupId).hardState(state);
    }

    @Override
    public void entries(EntryRun run) throws LogException {
        RecordView in = record();
        Extent extent = new Extent(
                segment(), in.offset(), in.end(), run.term(), run.firstIndex(), run.lastIndex(), run.bytes(), true);
        EntryNotes of = notesOf(run.groupId());
        if (run.moved()) {
            group(run.groupId()).move(extent);
        } else {
            group(run.groupId()).append(extent);
            of.configurations.tailMap(run.firstIndex()).clear();
        }
        run.forEach(run.firstIndex(), run.lastIndex(), in.path(), in.offset(), entry -> {
            if (!entry.isReadable()) {
                throw new IllegalArgumentException("entry of unknown type: " + entry);
            }
            of.add(entry);
        });
    }

    @Override
    public void start(long groupId, LogPosition start, boolean replacesLog) {
        GroupIndex group = group(groupId);
        if (start.index() < group.start().index() && !replacesLog) {
            return;
        }
        group.start(start, replacesLog);
        if (replacesLog) {
            notes.remove(groupId);
        } else {
            notesOf(groupId).configurations.headMap(start.index(), true).clear();
        }
    }

    @Override
    public void replica(long groupId, long incarnation) {
        GroupIndex group = group(groupId);
        if (group.incarnation() == 0 || group.incarnation() == incarnation) {
            group.incarnation(incarnation);
        } else {
            addTombstone(group, tombstones);
            group.nextIncarnation(incarnation);
        }
    }

    @Override
    public void genesis(long groupId, Configuration genesis) {
        GroupIndex group = group(groupId);
        if (record().type() == RecordFormat.SUMMARY) {
            summarisedGenesis.add(groupId);
        }
        if (record().type() != RecordFormat.SUMMARY || summaryIsAll) {
            group.genesis(genesis);
        }
        if (!genesis.equals(group.genesis())) {
            throw new IllegalStateException("the summary contains the initial configuration " + genesis + " of group "
                    + groupId + ", the earlier files contain " + group.genesis());
        }
    }

    @Override
    public void drop(long groupId) {
        GroupIndex group = group(groupId);
        group.drop();
        addTombstone(group, tombstones);
        groups.remove(groupId);
        notes.remove(groupId);
    }

    /** Remembers the incarnation of a removed replica, which must never be used again. */
    static void addTombstone(GroupIndex group, Map<Long, Long> tombstones) {
        if (group.incarnation() > 0) {
            tombstones.merge(group.groupId(), group.incarnation(), Math::max);
        }
    }

    @Override
    public void tombstone(long groupId, long incarnation) {
        summarisedTombstones.add(groupId);
        if (summaryIsAll) {
            tombstones.put(groupId, incarnation);
        }
        if (tombstones.getOrDefault(groupId, 0L) != incarnation) {
            throw new IllegalStateException("the summary contains the dropped incarnation " + incarnation + " of group "
                    + groupId + ", the earlier files contain " + tombstones.get(groupId));
        }
    }

    @Override
    public void group(long groupId, HardState state, LogPosition start, long lastIndex, long incarnation) {
        summarised.add(groupId);
        GroupIndex group = group(groupId);
        if (summaryIsAll) {
            if (incarnation != 0) {
                group.incarnation(incarnation);
            }
            group.hardState(state);
            group.start(start, true);
            if (lastIndex > start.index()) {
                group.append(new Extent(null, 0, 0, 0, start.index() + 1, lastIndex, 0, false));
            }
        }
        boolean same = group.hardState().equals(state)
                && group.start().equals(start)
                && group.lastIndex() == lastIndex
                && group.incarnation() == incarnation;
        if (!same) {
            throw new IllegalStateException(
                    "the summary contains for group " + groupId + ": " + state + ", start " + start
                            + ", last " + lastIndex + ", incarnation " + incarnation + ", the earlier files contain: "
                            + group.hardState() + ", start " + group.start() + ", last " + group.lastIndex()
                            + ", incarnation " + group.incarnation());
        }
    }

    private static LogException inconsistent(RecordView at, String problem, @Nullable Throwable cause) {
        return new LogException(
                at.path(),
                at.offset(),
                "the log is inconsistent: " + problem,
                "this is a defect of the program and not of the disk. Keep a copy of the folder and report it",
                cause);
    }

    private GroupIndex group(long groupId) {
        return groups.computeIfAbsent(groupId, GroupIndex::new);
    }

    private EntryNotes notesOf(long groupId) {
        return notes.computeIfAbsent(groupId, id -> new EntryNotes());
    }

    private Segment segment() {
        if (segment == null) {
            throw new IllegalStateException("no file is being replayed");
        }
        return segment;
    }

    private RecordView record() {
        if (record == null) {
            throw new IllegalStateException("no record is being replayed");
        }
        return record;
    }
}
