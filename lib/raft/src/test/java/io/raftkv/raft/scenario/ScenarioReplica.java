package io.raftkv.raft.scenario;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Effect;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.core.StoredLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;

/** A Raft core with a simulated disk. Its writes are durable only when the scenario says so. */
final class ScenarioReplica {
    /** Divisible by each number of members, so the first of several equal transfer targets is selected. */
    private static final long GROUP = 60;

    private final int id;
    private final RaftOptions options;
    private final ArrayDeque<Effect.Persist> writing = new ArrayDeque<>();
    private final TreeMap<Long, Entry> entries = new TreeMap<>();
    private HardState hardState = HardState.INITIAL;
    private LogPosition start = new LogPosition(0, 0);
    private SnapshotMeta snapshot;
    private RaftCore core;
    private int lives;
    private boolean isIncomplete;

    ScenarioReplica(int id, RaftOptions options, Configuration genesis, long nowNanos) {
        this.id = id;
        this.options = options;
        this.snapshot = SnapshotMeta.beginning(genesis);
        restart(nowNanos);
    }

    static ReplicaId id(int number) {
        return new ReplicaId(number, 1);
    }

    RaftCore core() {
        return core;
    }

    /** Restarts the replica with its durable data only. */
    void restart(long nowNanos) {
        writing.clear();
        RaftCore.Recovered recovered = new RaftCore.Recovered(hardState, stored(), snapshot, isIncomplete);
        // The first random number identifies the start. All time-outs are the shortest ones, so the scenario
        // decides which replica campaigns first.
        Iterator<Long> draws = List.of((long) ++lives).iterator();
        core = new RaftCore(GROUP, id(id), options, () -> draws.hasNext() ? draws.next() : 0L, recovered, nowNanos);
    }

    private StoredLog stored() {
        return new StoredLog(
                start,
                entries.values().stream()
                        .map(entry -> new StoredLog.Run(entry.term(), entry.index(), entry.index(), entry.bytes()))
                        .toList(),
                entries.values().stream()
                        .filter(entry -> entry.type() == Entry.Type.CONFIGURATION)
                        .toList(),
                entries.values().stream().mapToLong(Entry::timeMs).max().orElse(0),
                entries.values().stream().mapToLong(Entry::clusterTimeMs).max().orElse(0));
    }

    /** Stores a log with entries of these terms, and starts the replica. */
    void become(long term, ReplicaId vote, long[] terms, long nowNanos) {
        hardState = new HardState(term, vote);
        entries.clear();
        for (int i = 0; i < terms.length; i++) {
            Bytes body = Entry.encodeBody(Entry.Type.NO_OP, 0, 0, Bytes.EMPTY);
            entries.put(i + 1L, Entry.of(i + 1, terms[i], body));
        }
        restart(nowNanos);
    }

    /** Restarts the replica with a damaged disk, on which only {@code kept} entries of the log remain. */
    void lose(int kept, long nowNanos) {
        if (start.index() > 0) {
            throw new IllegalStateException("a scenario cannot damage a log that was compacted");
        }
        hardState = HardState.INITIAL;
        entries.tailMap((long) kept, false).clear();
        isIncomplete = true;
        restart(nowNanos);
    }

    /** Marks the data on the disk as complete again, for later restarts. */
    void recovered() {
        isIncomplete = false;
    }

    void persist(Effect.Persist write) {
        writing.add(write);
    }

    /** Makes the oldest write durable. Returns its sequence number, or -1 if there is none. */
    long finishWrite() {
        Effect.Persist write = writing.poll();
        if (write == null) {
            return -1;
        }
        store(write.write());
        return write.sequence();
    }

    private void store(GroupWrite write) {
        if (write.hardState() != null) {
            hardState = write.hardState();
        }
        if (write.logStart() != null) {
            LogPosition from = write.logStart();
            Entry held = entries.get(from.index());
            if (held == null || held.term() != from.term()) {
                entries.clear();
            }
            entries.headMap(from.index(), true).clear();
            start = from;
        }
        if (!write.entries().isEmpty()) {
            entries.tailMap(write.entries().get(0).index(), true).clear();
            write.entries().forEach(entry -> entries.put(entry.index(), entry));
        }
    }

    List<Entry> read(long from, long to) {
        return new ArrayList<>(entries.subMap(from, true, to, true).values());
    }

    void storeSnapshot(SnapshotMeta meta) {
        snapshot = meta;
    }

    SnapshotMeta snapshot() {
        return snapshot;
    }

    String describe() {
        StringBuilder log = new StringBuilder();
        for (long index = core.firstIndex(); index <= core.lastIndex(); index++) {
            log.append(' ').append(index).append('/').append(core.termAt(index));
        }
        String vote =
                core.votedFor() == null ? "none" : Long.toString(core.votedFor().server());
        String from = core.firstIndex() == 1 ? "" : " (after " + (core.firstIndex() - 1) + ")";
        return id + ": " + core.role() + (core.isRecovering() ? " recovering" : "") + " term " + core.term() + " vote "
                + vote + " commit " + core.commitIndex() + " durable " + core.persistedIndex() + " log" + from + log
                + (core.isHibernating() ? " asleep" : "");
    }
}
