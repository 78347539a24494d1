package io.raftkv.transfer.archive;

import io.raftkv.kvserver.tools.ArchiveStreams;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.transfer.archive.ArchiveSource.Mark;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Adds rounds and bases to an archive. Each call may be repeated after a failure, and a new archiver continues after a killed one. The caller
 * decides when to make the calls.
 *
 * <p>Threads: one. A {@link BaseRun} may run on another one meanwhile.
 */
public final class Archiver {
    /** Ten minutes with the default interval. A check lists the whole folder. */
    private static final int ROUNDS_PER_CHECK = 60;

    private final ArchiveSource cluster;
    private final ArchiveStore store;
    private final Consumer<String> gaps;

    /** Null before the first round, and after a gap. */
    private @Nullable Round last;
    /** Where {@link #last} ends, by shard. */
    private List<Position> ends = List.of();

    private long nextNumber;
    private int uncheckedRounds;
    /** The names of objects that count as missing. */
    private Set<String> damaged = Set.of();
    /** The number of the last round that this archiver has written without a previous one. */
    private long chainStart;
    /** The newest bases that {@link #last} continues, or null. */
    private @Nullable BaseSet set;
    /** Bases that wait for their anchor. */
    private @Nullable Bases taken;

    private Bytes coordinator = Bytes.EMPTY;
    /** The lag of the archive counts from this time. */
    private long coveredMs;

    /**
     * Continues the archive in a store.
     *
     * @param nowMs the present time, from which the lag of a new archive counts
     * @param gaps receives the reason for each gap
     */
    public Archiver(ArchiveSource cluster, ArchiveStore store, long nowMs, Consumer<String> gaps) throws IOException {
        this.cluster = cluster;
        this.store = store;
        this.gaps = gaps;
        Catalog catalog = new Catalog(store.objects());
        coveredMs = catalog.spans().isEmpty() ? nowMs : catalog.lastCoveredMs();
        nextNumber = catalog.nextNumber();
        Round newest = catalog.newest();
        try {
            if (newest != null) {
                ends = newest.read(store, (shard, entry) -> {}).ends();
                last = newest;
                set = catalog.newestSet();
            }
        } catch (Envelope.Damaged e) {
            gaps.accept(String.valueOf(e.getMessage()));
        }
    }

    /** Returns whether the last round has made its time restorable. Otherwise bases are missing. */
    public boolean covers() {
        return set != null && coveredMs >= set.fromMs();
    }

    /** Returns the time from the beginning of the last round to the next one. It is shorter while new bases cover no time yet. */
    public long pauseMs(long intervalMs) {
        if (taken != null) {
            return 0;
        }
        // The slowest clock must reach the time of the fastest one.
        return set == null || covers() ? intervalMs : Math.min(intervalMs, set.fromMs() - coveredMs);
    }

    /** Returns the last time that the archive covers. */
    public long coveredMs() {
        return coveredMs;
    }

    /** Stores the entries that all shards have committed until now. */
    public void round() throws IOException {
        Round previous = last;
        try {
            if (previous == null) {
                beginChain();
            } else {
                checkObjects(previous);
                continueAfter(previous);
            }
        } catch (NewEntries.Gap e) {
            gaps.accept(String.valueOf(e.getMessage()));
            last = null;
            ends = List.of();
            set = null;
            taken = null;
            beginChain();
        }
    }

    /** Takes the names of all damaged objects. After a change, the next round checks whether the present needs one of them. */
    public void distrust(Set<String> names) {
        if (!damaged.equals(names)) {
            damaged = Set.copyOf(names);
            uncheckedRounds = ROUNDS_PER_CHECK;
        }
    }

    /** Notices lost objects. Further rounds would be useless without them, unless older bases replace them. The age of these then counts. */
    private void checkObjects(Round previous) throws IOException {
        long timeMs = previous.earliestMs() - 1;
        if (++uncheckedRounds >= ROUNDS_PER_CHECK && set != null && set.fromMs() <= timeMs) {
            Catalog sound = new Catalog(store.objects()).without(damaged);
            BaseSet whole = sound.wholeSetFor(timeMs, store);
            uncheckedRounds = 0;
            if (whole == null) {
                throw new NewEntries.Gap("objects in " + store.location("") + " are missing or damaged");
            }
            set = whole.fromMs() < set.fromMs() ? whole : set;
        }
    }

    /** Stores a round without entries. From its marks on, the servers keep their logs. */
    private void beginChain() throws IOException {
        List<Mark> marks = markAll();
        List<Position> begin = marks.stream()
                .map(mark -> new Position(mark.index(), 0, mark.timeMs()))
                .toList();
        chainStart = nextNumber;
        stored(Round.add(store, nextNumber, Round.NONE, marks, Bytes.EMPTY, (shard, out) -> begin.get(shard)), begin);
    }

    private void continueAfter(Round previous) throws IOException {
        List<Mark> first = markAll();
        List<Mark> second = markAll();
        while (second.size() > first.size()) { // The new shard may have caused entries of others.
            first = second;
            second = markAll();
        }
        List<Mark> limits = second;
        // After the marks, so that its counters are at least those that the keys contain.
        Bytes read = Bytes.wrap(cluster.coordinator());
        Bytes present = read.isEmpty() ? coordinator : read;
        boolean isNeeded = taken != null || !present.equals(coordinator);
        List<Position> next = new ArrayList<>();
        Round round = Round.add(
                store, previous.number() + 1, previous.id(), first, isNeeded ? present : Bytes.EMPTY, (shard, out) -> {
                    next.add(copy(shard, limits.get(shard).index(), out));
                    return next.get(shard);
                });
        coordinator = present;
        stored(round, next);
        if (taken != null) {
            set = BaseSet.add(store, taken, round);
            taken = null;
        }
        coveredMs = set == null ? coveredMs : Math.max(coveredMs, round.earliestMs() - 1);
        markAll(); // Releases the entries, and publishes the lag.
    }

    private void stored(Round round, List<Position> newEnds) {
        last = round;
        ends = newEnds;
        nextNumber = Math.max(nextNumber, round.number() + 1);
    }

    private Position endOf(int shard) {
        return shard < ends.size() ? ends.get(shard) : Position.BEGINNING;
    }

    /** A shard that is not in the result was created after all these marks. */
    private List<Mark> markAll() throws IOException {
        List<Mark> marks = new ArrayList<>();
        for (int shards; marks.size() < (shards = Math.max(ends.size(), cluster.shards())); ) {
            while (marks.size() < shards) {
                marks.add(cluster.mark(marks.size(), endOf(marks.size()).index(), coveredMs));
            }
        }
        return marks;
    }

    private Position copy(int shard, long to, DataOutputStream out) throws IOException {
        try (NewEntries entries = new NewEntries(cluster, shard, endOf(shard), to)) {
            for (CommittedEntry entry; (entry = entries.next()) != null; ) {
                ArchiveStreams.writeEntry(out, entry);
            }
            return entries.position();
        }
    }

    /** Returns the work for new bases if there are none, or if they have reached an age. Otherwise returns null. */
    public @Nullable BaseRun dueBases(long ageMs) {
        boolean isDue = taken == null && (set == null || coveredMs - set.fromMs() >= ageMs);
        return isDue && last != null ? new BaseRun(last.number() + 1, ends) : null;
    }

    /** Returns false if a gap has followed the beginning of a run. */
    public boolean canUse(BaseRun run) {
        return last != null && run.firstRound() > chainStart;
    }

    /** Takes the result of a run that has ended. The next round adds it to the archive. */
    public void finish(BaseRun run) {
        taken = canUse(run) ? run.result() : taken;
    }
}
