package io.raftkv.transfer;

import io.raftkv.rdb.RdbRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Compares a source with a cluster: keys, values, deadlines and functions. The two are not read at one moment, so what expires meanwhile
 * is no difference.
 *
 * <p>Threads: one; {@link #excuse} any. Two sides may be read on two threads, if only one of them gets marks.
 */
public final class Comparison implements AutoCloseable {
    /** In place of a database, for libraries of functions. */
    public static final int FUNCTIONS = -1;
    /** By so much the clocks of both sides and of this machine may differ. */
    private static final long CLOCK_ERROR_MS = 2_000;

    private static final int MAX_KEPT = 100_000;
    private static final int SHOWN = 10;
    private static final int EXCUSED = 0;
    private static final int COPIED = -1;

    private final Ledger ledger = new Ledger();
    private final long begunMs = System.currentTimeMillis();
    /** The batches of notes that describe the cluster. */
    private final BitSet ofCluster = new BitSet();

    private final BitSet withdrawn = new BitSet();
    private int lastBatch = EXCUSED;
    private final String clusterName;

    public Comparison() {
        this("the cluster");
    }

    /** @param clusterName names the second side in the differences */
    public Comparison(String clusterName) {
        this.clusterName = clusterName;
    }

    /** A key that differs. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Difference(int database, byte[] key, String what) {
        @Override
        public String toString() {
            return (database == FUNCTIONS
                            ? "library " + ServerLink.shown(key)
                            : "key " + ServerLink.shown(key) + " of database " + database)
                    + " " + what;
        }
    }

    /**
     * The result.
     *
     * @param equal the number of keys that are equal
     * @param excused the number of keys that were not compared
     * @param evicted the number of keys of caches that are missing in the cluster
     * @param first the first differences, or all of them
     */
    public record Result(long equal, long excused, long evicted, long different, List<Difference> first) {
        /** Returns one line about a comparison of two whole sides. */
        public String summary() {
            return String.format(
                    Locale.ROOT,
                    "%,d keys are equal, %s",
                    equal,
                    different == 0 ? "no difference" : String.format(Locale.ROOT, "%,d DIFFER", different));
        }

        /** Prints some differences. */
        public void print(Consumer<String> lines) {
            first.stream().limit(SHOWN).map(Object::toString).forEach(lines);
            if (different > SHOWN) {
                lines.accept(String.format(Locale.ROOT, "and %,d more", different - SHOWN));
            }
        }
    }

    /** Notes the content of one side. */
    public final class Side implements Visitor {
        private final boolean isCluster;
        private final IntUnaryOperator databases;
        private final RealDeadlines deadlines;
        private int batch;
        private @Nullable ValueDigest digest;
        private final Set<Integer> used = new TreeSet<>();

        private Side(boolean isCluster, IntUnaryOperator databases, RealDeadlines deadlines) {
            this.isCluster = isCluster;
            this.databases = databases;
            this.deadlines = deadlines;
            mark();
        }

        @Override
        public void value(int database, RdbRecord.Value value) throws IOException {
            if (digest == null || value.isFirst()) {
                digest = new ValueDigest(deadlines.ofField(), begunMs);
                used.add(database);
            }
            Inspection.add(value, digest);
            if (value.isLast()) {
                ledger.add(
                        databases.applyAsInt(database),
                        value.key(),
                        new Ledger.Note(batch, deadlines.ofKey().applyAsLong(value.deadlineMs()), digest.result()));
            }
        }

        @Override
        public void other(int database, RdbRecord next) throws IOException {
            if (next instanceof RdbRecord.Library library) {
                byte[] head = ServerLink.word(new String(library.text(), StandardCharsets.UTF_8)
                        .lines()
                        .findFirst()
                        .orElse(""));
                ledger.add(
                        FUNCTIONS,
                        head,
                        new Ledger.Note(batch, RdbRecord.NO_DEADLINE, ValueDigest.ofText(library.text())));
            } else if (next instanceof RdbRecord.ModuleData data && data.key() != null) {
                ledger.add(
                        databases.applyAsInt(database),
                        data.key(),
                        new Ledger.Note(batch, RdbRecord.NO_DEADLINE, new ValueDigest.Result('m', 1)));
            }
        }

        /** Returns the databases in which this side has keys. */
        public Set<Integer> databases() {
            return used;
        }

        @Override
        public void mark() {
            batch = ++lastBatch;
            ofCluster.set(batch, isCluster);
        }

        @Override
        public void withdraw() {
            withdrawn.set(batch);
        }
    }

    /** Returns the visitor for a source, whose keys should be in this keyspace. */
    public Side source(Keyspace target) {
        return new Side(false, target::databaseFor, RealDeadlines.SAME);
    }

    /** Returns the visitor for the cluster. */
    public Side cluster(RealDeadlines deadlines) {
        return new Side(true, IntUnaryOperator.identity(), deadlines);
    }

    /** Returns the visitor for a second side whose keys stand for those of this keyspace. */
    public Side cluster(Keyspace keys) {
        return new Side(true, keys::databaseFor, RealDeadlines.SAME);
    }

    /** Returns the differences among the keys that both a database of one source and another source have. */
    public static Result ofCommonKeys(Source one, int database, Source other, TransferProgress progress)
            throws IOException {
        try (Comparison comparison = new Comparison()) {
            Side first = comparison.new Side(false, IntUnaryOperator.identity(), RealDeadlines.SAME);
            Side second = comparison.cluster(RealDeadlines.SAME);
            one.read(
                    Source.PART_BYTES,
                    (number, value) -> {
                        if (number == database) {
                            first.value(database, value);
                        }
                    },
                    progress);
            other.read(Source.PART_BYTES, (number, value) -> second.value(database, value), progress);
            return comparison.result(true, 0, kind -> true);
        }
    }

    /** Says that a key of the cluster may differ. */
    public void excuse(int database, byte[] key) throws IOException {
        ledger.add(database, key, new Ledger.Note(EXCUSED, 0, new ValueDigest.Result(' ', 0)));
    }

    /**
     * Compares both sides, once.
     *
     * @param allowsMore whether the cluster may have further keys. It may always have further functions
     * @param deadlineErrorMs see {@link Source#deadlineErrorMs}
     */
    public Result result(boolean allowsMore, long deadlineErrorMs) throws IOException {
        return result(allowsMore, deadlineErrorMs, kind -> false);
    }

    /** @param isCache returns whether such keys may be missing in the cluster */
    Result result(boolean allowsMore, long deadlineErrorMs, Predicate<Inspection.Kind> isCache) throws IOException {
        long expiredMs = System.currentTimeMillis() + CLOCK_ERROR_MS;
        long[] counts = new long[4];
        List<Difference> first = new ArrayList<>();
        ledger.read((name, notes) -> {
            Ledger.Note source = last(notes, false);
            Ledger.Note cluster = last(notes, true);
            if (notes.stream().anyMatch(note -> note.batch() == EXCUSED)) {
                counts[1]++;
            } else if (OwnKeys.isOfMirror(name.key().array()) && (source == null || cluster == null)) {
                counts[1]++;
            } else if (source != null
                    || !allowsMore
                            && name.database() != FUNCTIONS
                            && !OwnKeys.contain(name.key().array())) {
                String what = difference(source, cluster, expiredMs, deadlineErrorMs);
                if (what == null) {
                    counts[0] += source != null && cluster != null && name.database() != FUNCTIONS ? 1 : 0;
                } else if (source != null
                        && cluster == null
                        && name.database() != FUNCTIONS
                        && isCache.test(
                                new Inspection.Kind(name.database(), source.deadlineMs() != RdbRecord.NO_DEADLINE))) {
                    counts[3]++;
                } else if (++counts[2] <= MAX_KEPT) {
                    first.add(new Difference(name.database(), name.key().array(), what));
                }
            }
        });
        return new Result(counts[0], counts[1], counts[3], counts[2], first);
    }

    /** Notes that the caller has created a key in the cluster. */
    void copied(int database, byte[] key) throws IOException {
        ledger.add(database, key, new Ledger.Note(COPIED, 0, new ValueDigest.Result(' ', 0)));
    }

    /** Receives a key of the source. */
    @FunctionalInterface
    interface SourceReader {
        /** @param isCopied see {@link #copied} */
        void accept(Ledger.Name name, Ledger.Note note, boolean isCopied) throws IOException;
    }

    /** Passes all keys that the source has shown to the reader, also withdrawn ones. */
    void readSource(SourceReader reader) throws IOException {
        ledger.read((name, notes) -> {
            for (Ledger.Note note : notes) {
                if (note.batch() > EXCUSED && !ofCluster.get(note.batch())) {
                    reader.accept(name, note, notes.stream().anyMatch(other -> other.batch() == COPIED));
                    return;
                }
            }
        });
    }

    /** Returns an empty sum for {@link #matches}. */
    ValueDigest newDigest() {
        return new ValueDigest(RealDeadlines.SAME.ofField(), begunMs);
    }

    /** Returns whether a key of the cluster has the value and the deadline of a key of the source. */
    boolean matches(Ledger.Note source, long deadlineMs, ValueDigest value) {
        Ledger.Note found = new Ledger.Note(EXCUSED, deadlineMs, value.result());
        return difference(source, found, System.currentTimeMillis() + CLOCK_ERROR_MS, 0) == null;
    }

    private Ledger.@Nullable Note last(List<Ledger.Note> notes, boolean isCluster) {
        Ledger.Note last = null;
        for (Ledger.Note note : notes) {
            if (note.batch() > EXCUSED && !withdrawn.get(note.batch()) && ofCluster.get(note.batch()) == isCluster) {
                last = note;
            }
        }
        return last;
    }

    private @Nullable String difference(
            Ledger.@Nullable Note source, Ledger.@Nullable Note cluster, long expiredMs, long deadlineErrorMs) {
        if (source == null || cluster == null) {
            Ledger.Note only = source == null ? cluster : source;
            boolean mayHaveExpired = only == null
                    || only.deadlineMs() <= expiredMs
                    || only.value().sum() == 0
                            && only.value().firstDeadlineMs() <= expiredMs
                            && only.value().sumAfter(expiredMs - begunMs) == 0;
            return mayHaveExpired
                    ? null
                    : source == null ? "is only in " + clusterName : "is missing in " + clusterName;
        }
        ValueDigest.Result expected = source.value();
        ValueDigest.Result found = cluster.value();
        boolean fieldsHaveExpired = Math.min(expected.firstDeadlineMs(), found.firstDeadlineMs()) <= expiredMs;
        if (expected.type() != found.type()) {
            return "has another type in " + clusterName;
        } else if (expected.sum() != found.sum()
                || (fieldsHaveExpired
                        ? expected.sumAfter(expiredMs - begunMs) != found.sumAfter(expiredMs - begunMs)
                        : expected.expiringSum() != found.expiringSum())) {
            return "has another value in " + clusterName;
        }
        return Math.abs(source.deadlineMs() - cluster.deadlineMs()) <= deadlineErrorMs
                ? null
                : "expires " + when(cluster.deadlineMs()) + " in " + clusterName + ", and " + when(source.deadlineMs())
                        + " in the source";
    }

    private static String when(long deadlineMs) {
        return deadlineMs == RdbRecord.NO_DEADLINE ? "never" : "at " + Instant.ofEpochMilli(deadlineMs);
    }

    @Override
    public void close() throws IOException {
        ledger.close();
    }
}
