package io.raftkv.transfer.mirror;

import io.raftkv.protocol.Change;
import io.raftkv.protocol.KeySlot;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.Checkpoint;
import io.raftkv.transfer.NamedKeys;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Applies pages of the change feed. Of each key, only the last record of a page is written. If that record lacks the value, the present value is
 * fetched. It may be newer than the next records of its key, which are then skipped.
 *
 * <p>A key that would delay the others waits in the {@link Lane}. While {@link #workOnLane} fetches it, further pages are applied between its parts.
 *
 * <p>Threads: one.
 */
final class ChangeApplier {
    /** In place of the shard of a database. */
    static final int UNKNOWN_SHARD = -1;
    /** A version may be dropped at any time. Its key then takes its older values again, and is fetched once more. */
    private static final int MAX_VERSIONS = 10_000;
    /** The next change of a longer value goes to the lane. */
    private static final int LARGE_BYTES = 256 << 10;

    private static final long LEAST_REST_MS = 100;
    private static final long SMALL = Lane.AT_ONCE;

    private final Selection selection;
    private final Keys target;
    private final Fetcher source;
    private final Lane lane;
    private final LongSupplier clockMs;
    /** For keys whose value at the target is a fetched one. The oldest comes first. */
    private final Map<KeyName, Version> versions = new LinkedHashMap<>();
    /** The errors for the keys that the lane fetches. */
    private final Map<KeyName, String> refusedInLane = new HashMap<>();
    /** The shard of each whole database of the feed, as far as records have named it. */
    private final Map<Integer, Integer> shards = new HashMap<>();

    /** The keys of the target. */
    interface Keys {
        /** Returns whether a value needs no parts. Only such a value may be put between the parts of another one. */
        boolean isQuick(RdbRecord.Value value);

        /** Says that values follow which are newer than the page. */
        void expectValues();

        /** Replaces a key. The parts of a value follow one another. */
        void put(int database, RdbRecord.Value value) throws IOException;

        /** Drops the parts of a value whose last part will not come. */
        void abandon() throws IOException;

        void delete(KeyName name) throws IOException;

        /** Deletes the keys of some hash slots. */
        void flush(int database, BitSet slots) throws IOException;

        /** Waits for all writes. Returns the keys that were refused since the last call, each with its error. */
        Map<KeyName, String> takeRefusals() throws IOException;
    }

    /** Reads the present values of keys. */
    @FunctionalInterface
    interface Fetcher {
        /**
         * @param database as the feed names it
         * @param shard that of a record of this database, or {@link #UNKNOWN_SHARD}
         * @param between passed between the pieces of the reply
         */
        void fetch(int database, int shard, List<byte[]> keys, NamedKeys.Receiver receiver, Checkpoint between)
                throws IOException;
    }

    /**
     * The state after an entry of the log of a shard. Indexes of different shards have no order.
     *
     * @param restUntilMs when a large key may be fetched again; {@link #SMALL} for other keys
     */
    private record Version(int shard, long index, long restUntilMs) {
        boolean contains(Change change) {
            return change.shard() == shard && change.index() <= index;
        }
    }

    ChangeApplier(Selection selection, Keys target, Fetcher source, Lane lane, LongSupplier clockMs) {
        this.selection = selection;
        this.target = target;
        this.source = source;
        this.lane = lane;
        this.clockMs = clockMs;
    }

    /**
     * Applies changes of keys, and flushes. Afterwards the target or the lane has each of them.
     *
     * @param origin the place before these changes
     * @param between passed during fetches
     * @return whether a key was fetched that had been fetched before
     */
    boolean apply(List<Change> changes, Lane.Origin origin, Checkpoint between) throws IOException {
        return !changes.isEmpty() && new Page(changes, origin).apply(between);
    }

    private KeyName nameOf(Change change) {
        return new KeyName(selection.databaseFor(change.database()), Objects.requireNonNull(change.key()));
    }

    private final class Page {
        private final List<Change> changes;
        private final Lane.Origin origin;
        /** The index of the last record of each key. */
        private final Map<KeyName, Integer> last = new LinkedHashMap<>();
        /** The versions that this page has outdated. */
        private final Map<KeyName, Version> outdated = new HashMap<>();
        /** The keys whose state as of this page is at the target, or is on its way. */
        private final Set<KeyName> written = new HashSet<>();

        Page(List<Change> changes, Lane.Origin origin) {
            this.changes = changes;
            this.origin = origin;
        }

        boolean apply(Checkpoint between) throws IOException {
            for (Map.Entry<Integer, BitSet> flush : select().entrySet()) {
                target.flush(flush.getKey(), flush.getValue());
            }
            Map<Integer, Set<KeyName>> fetches = new TreeMap<>();
            TreeMap<Integer, KeyName> departures = new TreeMap<>();
            for (Map.Entry<KeyName, Integer> key : last.entrySet()) {
                KeyName name = key.getKey();
                Change change = changes.get(key.getValue());
                Version version = outdated.get(name);
                long restUntilMs = version == null ? SMALL : version.restUntilMs;
                if (Moves.isDeparture(change)) {
                    departures.put(key.getValue(), name);
                } else if (lane.isTaken(name) || change.lacksValue() && (lane.has(name) || restUntilMs != SMALL)) {
                    lane.add(name, origin, restUntilMs);
                } else if (change.lacksValue()) {
                    fetches.computeIfAbsent(name.database(), number -> new LinkedHashSet<>())
                            .add(name);
                } else {
                    write(name, change);
                }
            }
            for (Set<KeyName> names : fetches.values()) {
                fetch(names, between);
            }
            settle();
            if (!departures.isEmpty()) {
                depart(departures);
                settle();
            }
            return outdated.keySet().stream().anyMatch(versions::containsKey);
        }

        /** Finds the records that matter. Returns the flushed hash slots by database. */
        private Map<Integer, BitSet> select() {
            Map<Integer, BitSet> flushed = new TreeMap<>();
            for (int i = 0; i < changes.size(); i++) {
                Change change = changes.get(i);
                shards.put(change.database(), change.shard());
                if (change.key() == null) {
                    int database = selection.databaseFor(change.database());
                    Predicate<KeyName> isGone = name ->
                            name.database() == database && change.slots().get(KeySlot.of(name.bytes()));
                    last.keySet().removeIf(isGone);
                    versions.keySet().removeIf(isGone);
                    lane.flush(isGone, origin);
                    flushed.computeIfAbsent(database, number -> new BitSet()).or(change.slots());
                    continue;
                }
                KeyName name = nameOf(change);
                Version version = versions.get(name);
                if (version == null || !version.contains(change)) {
                    last.put(name, i);
                    if (versions.remove(name) != null) {
                        outdated.put(name, version);
                    }
                }
                if (Moves.isArrival(change)) {
                    lane.release(name); // So no two keys wait for each other.
                }
            }
            return flushed;
        }

        private void write(KeyName name, Change change) throws IOException {
            if (change.value() instanceof RespValue.Bulk payload && !change.isDeletion()) {
                long deadlineMs = change.deadlineMs() < 0 ? RdbRecord.NO_DEADLINE : change.deadlineMs();
                RdbRecord.Value value = new RdbRecord.Value(name.bytes(), deadlineMs, payload.bytes(), true, true);
                if (!target.isQuick(value)) {
                    lane.add(name, origin, Lane.AT_ONCE);
                    return;
                }
                target.put(name.database(), value);
            } else {
                target.delete(name);
            }
            written.add(name);
        }

        /** Fetches keys of one database. Those that are not quick go to the lane. The first of several parts ends the request. */
        private void fetch(Set<KeyName> names, Checkpoint between) throws IOException {
            while (!names.isEmpty()) {
                Fetch fetch = new Fetch(names, false, between);
                Set<KeyName> passed = new HashSet<>(names);
                try {
                    fetch.run();
                } catch (TooLarge e) {
                    passed.retainAll(fetch.found);
                }
                fetch.skipped.forEach(name -> lane.add(name, origin, Lane.AT_ONCE));
                passed.removeAll(fetch.skipped);
                written.addAll(passed);
                names.removeAll(passed);
                names.removeAll(fetch.skipped);
            }
        }

        /** Waits for the writes, and brings the lane up to date. */
        private void settle() throws IOException {
            for (Map.Entry<KeyName, String> refusal : target.takeRefusals().entrySet()) {
                KeyName name = refusal.getKey();
                versions.remove(name);
                written.remove(name);
                if (lane.isTaken(name)) {
                    refusedInLane.put(name, refusal.getValue());
                } else {
                    lane.refuse(name, origin, refusal.getValue());
                }
            }
            written.forEach(lane::remove);
        }

        /** Deletes old names, unless their values have not arrived under the new ones. The last comes first, for chains of renames. */
        private void depart(NavigableMap<Integer, KeyName> departures) throws IOException {
            Set<KeyName> undecided = new HashSet<>(departures.values());
            for (Map.Entry<Integer, KeyName> departure :
                    departures.descendingMap().entrySet()) {
                KeyName name = departure.getValue();
                Set<KeyName> lacking = new HashSet<>();
                for (Change arrival : Moves.arrivalsOf(changes, departure.getKey())) {
                    KeyName other = nameOf(arrival);
                    if (last.containsKey(other) && !written.contains(other) && !undecided.contains(other)) {
                        lacking.add(other);
                    }
                }
                undecided.remove(name);
                if (lacking.isEmpty() && !lane.isTaken(name)) {
                    target.delete(name);
                    written.add(name);
                } else if (lacking.stream().allMatch(lane::has)) {
                    lane.addAfter(name, origin, lacking);
                } else {
                    lane.overflow(origin);
                }
            }
        }
    }

    /**
     * Fetches the next keys of the lane. Each then rests as long as its fetch has taken, so one that changes all the time gets half of the time.
     *
     * @param isUrgent whether keys need no rest
     * @param between passed between the pieces of the values. It may call {@link #apply}
     * @return whether a key was due
     */
    boolean workOnLane(boolean isUrgent, Checkpoint between) throws IOException {
        List<KeyName> names = lane.take(isUrgent);
        if (names.isEmpty()) {
            return false;
        }
        long beginMs = clockMs.getAsLong();
        new Fetch(new LinkedHashSet<>(names), true, between).run();
        refusedInLane.putAll(target.takeRefusals());
        long restMs = Math.max(LEAST_REST_MS, clockMs.getAsLong() - beginMs);
        for (KeyName name : names) {
            String refusal = refusedInLane.remove(name);
            if (!lane.isTaken(name)) {
                continue;
            }
            Version version = versions.remove(name);
            lane.end(name, refusal, restMs);
            if (refusal == null && version != null) {
                long restUntilMs = version.restUntilMs == SMALL ? SMALL : clockMs.getAsLong() + restMs;
                versions.put(name, new Version(version.shard, version.index, restUntilMs));
            }
        }
        return true;
    }

    /** Ends a fetch outside of the lane. */
    private static final class TooLarge extends IOException {
        private static final long serialVersionUID = 1L;
    }

    /** Writes the present state of some keys of one database. */
    private final class Fetch implements NamedKeys.Receiver {
        private final Set<KeyName> wanted;
        private final int database;
        private final boolean isInLane;
        private final Set<KeyName> found = new HashSet<>();
        /** Those of {@link #found} that may be withdrawn. */
        private final Set<KeyName> sinceMark = new HashSet<>();

        private final Set<KeyName> large = new HashSet<>();
        /** The keys that are left to the lane. */
        private final Set<KeyName> skipped = new LinkedHashSet<>();

        private final Checkpoint between;

        Fetch(Set<KeyName> wanted, boolean isInLane, Checkpoint between) {
            this.between = between;
            this.wanted = wanted;
            this.database = wanted.iterator().next().database();
            this.isInLane = isInLane;
        }

        void run() throws IOException {
            int inFeed = selection.inFeed(database);
            List<byte[]> keys = wanted.stream().map(KeyName::bytes).toList();
            source.fetch(inFeed, shards.getOrDefault(inFeed, UNKNOWN_SHARD), keys, this, between);
            for (KeyName name : wanted) {
                // A key that has changed meanwhile may have been renamed. Its next turn decides.
                if (!found.contains(name) && !skipped.contains(name) && !(isInLane && lane.putBackIfChanged(name))) {
                    target.delete(name);
                }
            }
        }

        @Override
        public void mark() {
            sinceMark.clear();
            target.expectValues();
        }

        @Override
        public void value(int inFile, RdbRecord.Value value) throws IOException {
            KeyName name = new KeyName(database, value.key());
            if (!isInLane && !target.isQuick(value)) {
                skipped.add(name);
                if (value.isWhole()) {
                    return;
                }
                throw new TooLarge();
            } else if (!target.isQuick(value) || value.payload().length > LARGE_BYTES) {
                large.add(name);
            }
            if (found.add(name)) {
                sinceMark.add(name);
            }
            target.put(database, value);
            if (!value.isLast()) {
                between.pass(); // One piece of a reply may have many parts.
            }
        }

        @Override
        public void withdraw() throws IOException {
            sinceMark.forEach(found::remove);
            if (isInLane) {
                target.abandon();
            }
        }

        @Override
        public void ended(List<byte[]> keys, int shard, long index) {
            for (byte[] key : keys) {
                KeyName name = new KeyName(database, key);
                if (sinceMark.contains(name)) {
                    versions.put(name, new Version(shard, index, large.contains(name) ? clockMs.getAsLong() : SMALL));
                }
                if (versions.size() > MAX_VERSIONS) {
                    versions.remove(versions.keySet().iterator().next());
                }
            }
        }
    }
}
