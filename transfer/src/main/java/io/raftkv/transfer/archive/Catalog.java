package io.raftkv.transfer.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes from the names of an archive's objects which times it covers, and which objects a time needs.
 *
 * <p>Each round names the previous one. An upload that was given up may still arrive, and two archivers may share a folder. So a round can have
 * several successors, and each path is a true history.
 *
 * <p>Threads: immutable.
 */
public final class Catalog {
    private static final Pattern BASE = Pattern.compile("base-\\d{10}-\\d+-" + Envelope.ID);

    private final SortedMap<String, Long> objects;
    /** By id. */
    private final Map<String, Round> rounds = new LinkedHashMap<>();
    /** For the id of each round, the round with the latest time among itself and all that follow it. */
    private final Map<String, Round> reach = new HashMap<>();
    /** Those that have all rounds up to their anchors, the oldest first. */
    private final List<BaseSet> sets = new ArrayList<>();

    /** Cluster times in ms, both included. */
    public record Span(long fromMs, long toMs) {}

    /**
     * The objects that rebuild a time.
     *
     * @param before the rounds whose entries all take effect
     * @param window the rounds in which the replay of each shard ends, see {@link Cuts}
     */
    record Plan(BaseSet set, List<Round> before, List<Round> window) {
        /** Returns the names of the snapshots, then those of the rounds. */
        List<String> names(Bases bases) {
            return Stream.concat(
                            bases.names(),
                            Stream.concat(before.stream(), window.stream()).map(Round::name))
                    .toList();
        }
    }

    /**
     * The deletion of the objects before a round.
     *
     * @param oldest rebuilds the first time that must remain
     */
    record Expiry(long firstKept, Plan oldest) {
        boolean includes(String name) {
            return isObject(name) && numberOf(name) < firstKept;
        }

        void run(ArchiveStore store) throws IOException {
            // First the lists, so that no time looks covered without its bases.
            store.delete(name -> includes(name) && BaseSet.parse(name) != null);
            store.delete(this::includes);
        }
    }

    public Catalog(SortedMap<String, Long> objects) {
        this.objects = objects;
        List<Round> sorted = objects.keySet().stream()
                .flatMap(name -> Stream.ofNullable(Round.parse(name)))
                .toList();
        sorted.forEach(round -> rounds.put(round.id(), round));
        for (int i = sorted.size() - 1; i >= 0; i--) {
            Round round = sorted.get(i);
            reach.merge(round.previous(), reach.merge(round.id(), round, Catalog::later), Catalog::later);
        }
        objects.keySet().stream()
                .flatMap(name -> Stream.ofNullable(BaseSet.parse(name)))
                .filter(set ->
                        !pathTo(rounds.get(set.anchor()), set.firstRound()).isEmpty())
                .sorted(Comparator.comparingLong(BaseSet::fromMs))
                .forEach(sets::add);
    }

    Catalog without(Set<String> names) {
        SortedMap<String, Long> rest = new TreeMap<>(objects);
        rest.keySet().removeIf(names::contains);
        return new Catalog(rest);
    }

    private static Round later(Round one, Round other) {
        boolean isLater = other.earliestMs() == one.earliestMs()
                ? other.number() > one.number()
                : other.earliestMs() > one.earliestMs();
        return isLater ? other : one;
    }

    /** Returns the rounds from a number up to a round; none if one of them is missing. */
    private List<Round> pathTo(@Nullable Round last, long firstNumber) {
        Deque<Round> path = new ArrayDeque<>();
        for (Round round = last; round != null && round.number() >= firstNumber; round = previousOf(round)) {
            path.addFirst(round);
        }
        return !path.isEmpty() && path.getFirst().number() == firstNumber ? List.copyOf(path) : List.of();
    }

    private @Nullable Round previousOf(Round round) {
        Round previous = rounds.get(round.previous());
        return previous != null && previous.number() == round.number() - 1 ? previous : null;
    }

    private Round endOf(BaseSet set) {
        return Objects.requireNonNull(reach.get(set.anchor()));
    }

    /** A shard may have further entries with the time of its mark. */
    private Span spanOf(BaseSet set) {
        return new Span(set.fromMs(), endOf(set).earliestMs() - 1);
    }

    /** Returns the covered times, the oldest first. */
    public List<Span> spans() {
        Deque<Span> spans = new ArrayDeque<>();
        for (BaseSet set : sets) {
            Span next = spanOf(set);
            if (!spans.isEmpty() && next.fromMs <= spans.getLast().toMs + 1) {
                Span last = spans.removeLast();
                spans.add(new Span(last.fromMs, Math.max(last.toMs, next.toMs)));
            } else if (next.fromMs <= next.toMs) {
                spans.add(next);
            }
        }
        return List.copyOf(spans);
    }

    /** Returns 0 if no time is covered. */
    public long lastCoveredMs() {
        return spans().stream().mapToLong(Span::toMs).max().orElse(0);
    }

    /** Returns the last time that a restore rebuilds from each set of bases. The replays of these times apply all writes that the archive covers. */
    public List<Long> lastTimesOfBases() {
        List<Long> times = new ArrayList<>();
        for (int i = 0; i < sets.size(); i++) {
            Span span = spanOf(sets.get(i));
            long lastMs =
                    i + 1 < sets.size() ? Math.min(span.toMs, sets.get(i + 1).fromMs() - 1) : span.toMs;
            if (span.fromMs <= lastMs) {
                times.add(lastMs);
            }
        }
        return times;
    }

    public boolean covers(long timeMs) {
        return setFor(timeMs) != null;
    }

    private @Nullable BaseSet setFor(long timeMs) {
        return sets.stream()
                .filter(set -> set.fromMs() <= timeMs && timeMs <= spanOf(set).toMs)
                .reduce((older, newer) -> newer)
                .orElse(null);
    }

    /** @throws IllegalArgumentException if the time is not covered */
    Plan plan(long timeMs) {
        BaseSet set = setFor(timeMs);
        if (set == null) {
            throw new IllegalArgumentException("the archive does not cover " + Instant.ofEpochMilli(timeMs));
        }
        List<Round> path = pathTo(endOf(set), set.firstRound());
        int first = path.indexOf(rounds.get(set.anchor()));
        int last = first;
        for (; path.get(last).earliestMs() <= timeMs; last++) {
            first = path.get(last).latestMs() <= timeMs ? last : first;
        }
        return new Plan(set, path.subList(0, first), path.subList(first, last + 1));
    }

    boolean has(String name) {
        return objects.containsKey(name);
    }

    boolean hasRound(String id) {
        return rounds.containsKey(id);
    }

    /** Returns the number of the first round that a list of snapshots needs. */
    OptionalLong firstRound() {
        return objects.keySet().stream()
                .flatMap(name -> Stream.ofNullable(BaseSet.parse(name)))
                .mapToLong(BaseSet::firstRound)
                .min();
    }

    long bytesOf(String name) {
        return objects.getOrDefault(name, 0L);
    }

    /**
     * Returns the beginnings of the names of rounds that are missing before a later object. Of several in a row, it returns the last. Nothing
     * shows the loss of the rounds that follow the last remaining object.
     */
    public List<String> missing() {
        long first = firstRound().orElse(Long.MAX_VALUE);
        LongStream beforeRounds = rounds.values().stream()
                .filter(round ->
                        round.number() > first && !round.previous().equals(Round.NONE) && previousOf(round) == null)
                .mapToLong(round -> round.number() - 1);
        long last = rounds.values().stream().mapToLong(Round::number).max().orElse(0);
        // A snapshot has the number of the round that follows its beginning.
        LongStream beforeSnapshots = LongStream.of(nextNumber() - 2).filter(number -> number > last);
        return LongStream.concat(beforeRounds, beforeSnapshots)
                .mapToObj(number -> String.format(Locale.ROOT, "log-%010d", number))
                .distinct()
                .toList();
    }

    /** Reads the lists of snapshots. Returns a sentence for each damaged list, and for each missing snapshot. */
    public List<String> faultsOfBases(ArchiveStore store) throws IOException {
        List<String> faults = new ArrayList<>();
        for (BaseSet set : sets) {
            faults.addAll(faultsOf(set, store));
        }
        return faults;
    }

    private List<String> faultsOf(BaseSet set, ArchiveStore store) throws IOException {
        try {
            return set.read(store).shards().stream()
                    .filter(base -> !has(base.name()))
                    .map(base -> store.location(base.name()) + " is missing")
                    .toList();
        } catch (Envelope.Damaged e) {
            return List.of(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the newest bases for a time that have all their snapshots, or null. Does not read the snapshots and the rounds. */
    @Nullable
    BaseSet wholeSetFor(long timeMs, ArchiveStore store) throws IOException {
        BaseSet set = setFor(timeMs);
        return set == null || faultsOf(set, store).isEmpty()
                ? set
                : without(Set.of(set.name())).wholeSetFor(timeMs, store);
    }

    public long bytes() {
        return objects.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the round after which an archiver continues, or null. */
    @Nullable
    Round newest() {
        return rounds.values().stream().reduce(Catalog::later).orElse(null);
    }

    /** Returns the cluster time of the newest round, or 0. It shows whether an archiver runs. */
    public long newestMs() {
        Round newest = newest();
        return newest == null ? 0 : newest.earliestMs();
    }

    /** Returns the newest bases that the {@link #newest} round continues, or null. */
    @Nullable
    BaseSet newestSet() {
        Round newest = newest();
        return sets.stream()
                .filter(set -> endOf(set).equals(newest))
                .reduce((older, newer) -> newer)
                .orElse(null);
    }

    /** Returns a number above that of each object. */
    long nextNumber() {
        return objects.keySet().stream().mapToLong(Catalog::numberOf).max().orElse(0) + 1;
    }

    /** Returns -1 for a file that is no object of an archive. */
    static long numberOf(String name) {
        return isObject(name) ? Long.parseLong(name.split("-", 3)[1]) : -1;
    }

    /** Returns false for a file that no archiver has named. */
    public static boolean isObject(String name) {
        return Round.parse(name) != null
                || BaseSet.parse(name) != null
                || BASE.matcher(name).matches();
    }

    /**
     * Returns the deletion of the objects that only times more than {@code retainedMs} before the newest covered one need; null if there are none.
     * It counts from that time, not from the present, so the archive of a lost cluster never expires.
     */
    @Nullable
    Expiry expiry(long retainedMs) {
        long oldestMs = lastCoveredMs() - retainedMs;
        long keptFromMs = sets.stream()
                .filter(set -> set.fromMs() <= Math.min(oldestMs, spanOf(set).toMs))
                .mapToLong(BaseSet::fromMs)
                .max()
                .orElse(0);
        if (keptFromMs == 0) {
            return null;
        }
        long firstKept = sets.stream()
                .filter(set -> set.fromMs() >= keptFromMs)
                .mapToLong(BaseSet::firstRound)
                .min()
                .orElseThrow();
        Expiry expiry = new Expiry(firstKept, plan(keptFromMs));
        return objects.keySet().stream().anyMatch(expiry::includes) ? expiry : null;
    }
}
