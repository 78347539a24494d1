package io.raftkv.transfer.mirror;

import io.raftkv.protocol.Change;
import io.raftkv.protocol.KeySlot;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.NamedKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Applies pages of the change feed. Of each key, only the last record of a page is written. If that record lacks the value, the present value is
 * fetched. It may be newer than the next records of its key, which are then skipped.
 *
 * <p>Threads: one.
 */
final class ChangeApplier {
    /** A version may be dropped at any time. Its key then takes its older values again, and is fetched once more. */
    private static final int MAX_VERSIONS = 10_000;

    private final Selection selection;
    private final Keys target;
    private final Fetcher source;
    /** For keys whose value at the target is a fetched one. The oldest comes first. */
    private final Map<Name, Version> versions = new LinkedHashMap<>();

    /** The keys of the target. */
    interface Keys {
        /** Replaces a key. The parts of a value follow one another. */
        void put(int database, RdbRecord.Value value) throws IOException;

        /** Drops the parts of a value whose last part will not come. */
        void abandon() throws IOException;

        void delete(int database, byte[] key) throws IOException;

        /** Deletes the keys of some hash slots. */
        void flush(int database, BitSet slots) throws IOException;
    }

    /** Reads the present values of keys. */
    @FunctionalInterface
    interface Fetcher {
        /**
         * @param database as the feed names it
         * @param shard that of a record of this database
         */
        void fetch(int database, int shard, List<byte[]> keys, NamedKeys.Receiver receiver) throws IOException;
    }

    /** @param database as the feed names it */
    private record Name(int database, RespValue.Bulk key) {
        Name(int database, byte[] key) {
            this(database, new RespValue.Bulk(key));
        }
    }

    /** The state after an entry of the log of a shard. Indexes of different shards have no order. */
    private record Version(int shard, long index) {
        boolean contains(Change change) {
            return change.shard() == shard && change.index() <= index;
        }
    }

    ChangeApplier(Selection selection, Keys target, Fetcher source) {
        this.selection = selection;
        this.target = target;
        this.source = source;
    }

    /**
     * Applies changes of keys, and flushes.
     *
     * @param fetchesAll whether to ignore the values in the records
     * @return whether a key was fetched that had been fetched before
     */
    boolean apply(List<Change> changes, boolean fetchesAll) throws IOException {
        Map<Name, Change> last = new LinkedHashMap<>();
        Map<Integer, BitSet> flushed = new TreeMap<>();
        Set<Name> outdated = new HashSet<>();
        for (Change change : changes) {
            byte[] key = change.key();
            if (key == null) {
                Predicate<Name> isGone = name ->
                        name.database == change.database() && change.slots().get(KeySlot.of(name.key.bytes()));
                last.keySet().removeIf(isGone);
                versions.keySet().removeIf(isGone);
                flushed.computeIfAbsent(change.database(), database -> new BitSet())
                        .or(change.slots());
                continue;
            }
            Name name = new Name(change.database(), key);
            Version version = versions.get(name);
            if (version == null || !version.contains(change)) {
                last.put(name, change);
                if (versions.remove(name) != null) {
                    outdated.add(name);
                }
            }
        }
        for (Map.Entry<Integer, BitSet> flush : flushed.entrySet()) {
            target.flush(selection.databaseFor(flush.getKey()), flush.getValue());
        }
        write(last, fetchesAll);
        return outdated.stream().anyMatch(versions::containsKey);
    }

    private void write(Map<Name, Change> last, boolean fetchesAll) throws IOException {
        Map<Integer, Fetch> fetches = new TreeMap<>();
        for (Map.Entry<Name, Change> entry : last.entrySet()) {
            byte[] key = entry.getKey().key.bytes();
            Change change = entry.getValue();
            int database = selection.databaseFor(change.database());
            if (change.isDeletion()) {
                target.delete(database, key);
            } else if (!fetchesAll && change.value() instanceof RespValue.Bulk payload) {
                long deadlineMs = change.deadlineMs() < 0 ? RdbRecord.NO_DEADLINE : change.deadlineMs();
                target.put(database, new RdbRecord.Value(key, deadlineMs, payload.bytes(), true, true));
            } else {
                fetches.computeIfAbsent(change.database(), number -> new Fetch(number, change.shard()))
                        .wanted
                        .add(key);
            }
        }
        for (Fetch fetch : fetches.values()) {
            source.fetch(fetch.database, fetch.recordShard, fetch.wanted, fetch);
        }
    }

    /** Writes the present state of some keys of one database. */
    private final class Fetch implements NamedKeys.Receiver {
        final int database;
        final int recordShard;
        final List<byte[]> wanted = new ArrayList<>();
        private final Set<Name> found = new HashSet<>();

        Fetch(int database, int recordShard) {
            this.database = database;
            this.recordShard = recordShard;
        }

        @Override
        public void mark() {
            found.clear();
        }

        @Override
        public void value(int inFile, RdbRecord.Value value) throws IOException {
            found.add(new Name(database, value.key()));
            target.put(selection.databaseFor(database), value);
        }

        @Override
        public void withdraw() throws IOException {
            target.abandon();
        }

        @Override
        public void ended(List<byte[]> keys, int shard, long index) throws IOException {
            for (byte[] key : keys) {
                Name name = new Name(database, key);
                if (!found.contains(name)) {
                    target.delete(selection.databaseFor(database), key);
                }
                versions.put(name, new Version(shard, index));
                if (versions.size() > MAX_VERSIONS) {
                    versions.remove(versions.keySet().iterator().next());
                }
            }
        }
    }
}
