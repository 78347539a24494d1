package io.raftkv.transfer;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.EvictionSettings;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.transfer.KeyUploader.Outcome;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Copies a database without writes to the keys of cluster clients, and can remove the copies again. It replaces no key. Unlike a {@link
 * Transfer}, it also compares the keys that existed, because the database is deleted afterwards.
 *
 * <p>Threads: one calls; replies arrive on others.
 */
public final class DatabaseCopy implements AutoCloseable {
    private final TransferListener listener;
    private final PlainDatabase database;
    private final Capacity capacity;
    private final Comparison comparison = new Comparison();
    /** The keys whose values travel in parts. Each stands for some 100 KiB at least. */
    private final Set<Ledger.Name> large = new HashSet<>();

    /** Whether this object has received a reply for each copy that exists. Otherwise each equal key counts as a copy. */
    private boolean hasListOfCopies;

    private boolean hasReadAll;
    private volatile @Nullable IOException failure;

    /** @param continues whether an earlier run may have left copies */
    public DatabaseCopy(TransferListener listener, PlainDatabase database, boolean continues) throws IOException {
        this.listener = listener;
        this.database = database;
        this.capacity = Capacity.of(database.cluster());
        this.hasListOfCopies = !continues;
    }

    /** Creates the keys that the cluster lacks. Throws at the first key that it refuses. */
    public void write() throws IOException {
        try (Uploader uploader = database.target().uploader()) {
            uploader.setEndsAtOom(false);
            KeyUploader keys = new KeyUploader(uploader, capacity.maxValueBytes(), false, false, this::ended);
            boolean hadList = hasListOfCopies;
            hasListOfCopies = false;
            try {
                read(database, "copying ", new Visitor() {
                    @Override
                    public void value(int number, RdbRecord.Value value) throws IOException {
                        throwFailure();
                        keys.store(0, value);
                    }

                    @Override
                    public void withdraw() throws IOException {
                        uploader.finish(); // The parts of a value must not meet those of its repetition.
                    }
                });
            } finally {
                uploader.finish(); // No copy may arrive after the removal.
                hasListOfCopies = hadList;
            }
        }
        throwFailure();
    }

    private void read(PlainDatabase source, String verb, Visitor next) throws IOException {
        Visitor notes = comparison.source(source.target());
        Visitor both = new Visitor() {
            @Override
            public void value(int number, RdbRecord.Value value) throws IOException {
                if (!value.isWhole() || value.payload().length > capacity.maxValueBytes()) {
                    large.add(CopyRemoval.nameOf(value.key()));
                }
                notes.value(number, value);
                next.value(number, value);
            }

            @Override
            public void mark() throws IOException {
                notes.mark();
            }

            @Override
            public void withdraw() throws IOException {
                notes.withdraw();
                next.withdraw();
            }
        };
        try (TransferProgress progress = new TransferProgress(listener, verb + source.name())) {
            source.read(capacity.partBytes(), both, progress);
        }
        hasReadAll = true;
    }

    private void ended(int number, byte[] key, Outcome outcome, String error) {
        if (outcome == Outcome.FAILED) {
            failure = new IOException("the cluster has refused the key " + ServerLink.shown(key) + ": " + error);
        } else if (outcome == Outcome.STORED) {
            try {
                comparison.copied(0, key);
            } catch (IOException e) {
                failure = e;
            }
        }
    }

    private void throwFailure() throws IOException {
        IOException first = failure;
        if (first != null) {
            throw first;
        }
    }

    /** Compares the cluster with what {@link #write} has read. A key may be missing if it has expired, or if both sides may evict it. */
    public Comparison.Result compare() throws IOException {
        try (TransferProgress progress = new TransferProgress(listener, "comparing")) {
            database.readTarget(comparison.cluster(RealDeadlines.SAME), progress);
        }
        PlainDatabase.Policies policies = database.policies();
        WriteOrder order = new WriteOrder(
                EvictionSettings.NONE.withPolicy(policies.before()),
                EvictionSettings.NONE.withPolicy(policies.after()));
        return comparison.result(
                true, 0, kind -> order.stageOf(DatabasePolicies.CLUSTER, kind.hasDeadline()) == WriteOrder.Stage.CACHE);
    }

    /**
     * Removes the copies that no client has changed. Must be the last call.
     *
     * @param checkpoint in place of that of the database; also passed before each deletion
     * @return the number of removed keys
     */
    public long remove(Checkpoint checkpoint) throws IOException {
        if (!hasListOfCopies && !hasReadAll) {
            read(
                    new PlainDatabase(database.cluster(), database.number(), checkpoint),
                    "reading ",
                    (number, value) -> {});
        }
        try (CopyRemoval removal = new CopyRemoval(listener, database.target(), comparison, large, checkpoint)) {
            comparison.readSource((name, note, isCopied) -> {
                if (isCopied || !hasListOfCopies) {
                    removal.add(name, note);
                }
            });
            return removal.finish();
        }
    }

    @Override
    public void close() throws IOException {
        comparison.close();
    }
}
