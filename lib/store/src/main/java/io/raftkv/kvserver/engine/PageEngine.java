package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores all databases in trees of {@link Page pages}: one tree with the keys of each database, one with their deadlines, and one for each
 * value that is too long for the row of its key.
 *
 * <p>{@link #begin} and {@link #read} always return the same two objects. So a transaction ends when the next one begins, and a view ends
 * with the next read.
 */
public final class PageEngine implements Engine {
    /** A compaction needs as long for a leaf as it takes to free so many pages. Only a shortage of memory lets it hurry. */
    private static final int STEPS_PER_LEAF = 12;

    /** The steps in which each command frees memory of earlier ones. */
    private static final int TIDY_STEPS_PER_COMMAND = 16;

    private final Pages pages;
    private final DeletedValues deleted;
    private final Compaction compaction;
    private final Deadlines deadlines;
    private final Totals totals = new Totals();
    private final KeyspaceTx tx;
    private final TryingView view;

    private final SortedMap<Integer, Database> databases = new TreeMap<>();
    /** The database of the last command. */
    private Database current = new Database(0);
    /** The highest time of an entry. */
    private long logTimeMs = Long.MIN_VALUE;

    private int featureLevel;
    /** The steps of all commands until now, and their number. */
    private long work;
    /** {@link #work} at the last call of {@link #tidy}. */
    private long workAtTidy;

    /** Creates an engine in the heap. */
    public PageEngine() {
        this(HeapRoom.UNLIMITED);
    }

    /** Creates an engine in the heap that counts its memory. Its commands and {@link #load} may throw {@link NoRoomException}. */
    public PageEngine(HeapRoom room) {
        this(new HeapPages(room));
    }

    PageEngine(Pages pages) {
        this.pages = pages;
        deleted = new DeletedValues(pages);
        compaction = new Compaction(pages);
        deadlines = new Deadlines(pages);
        KeyPaths paths = new KeyPaths(pages);
        tx = new KeyspaceTx(pages, paths, deadlines, deleted, totals, this::database);
        view = new TryingView(pages, paths);
        databases.put(0, current);
    }

    /**
     * Reads the state that {@link Engine.Frozen#writeTo} has written. May read more from the stream than the state. Threads: any one; the
     * engine is handed over as a whole.
     *
     * @throws IOException if the state is damaged, incomplete, or needs a higher feature level than {@code maxLevel}
     */
    public static PageEngine read(InputStream in, int maxLevel) throws IOException {
        PageEngine engine = new PageEngine();
        engine.load(in, maxLevel);
        return engine;
    }

    /** Like {@link #read}, into this engine, which must be empty. */
    public void load(InputStream in, int maxLevel) throws IOException {
        new SnapshotLoader(in, pages).load(this, maxLevel);
        pages.relieve();
    }

    /** Returns the databases with at least one key. Their trees must not change before the pages are held. */
    List<Database> copyDatabases() {
        return databases.values().stream()
                .filter(database -> database.size > 0)
                .map(Database::copy)
                .toList();
    }

    /** Continues with a state whose trees are in the pages. */
    void restore(StateRoot root) {
        featureLevel = root.featureLevel();
        logTimeMs = root.timeMs();
        deleted.restore(root.deleted());
        root.databases().forEach(this::restore);
    }

    /** Adds a database whose trees are in the pages. The engine must have no keys in that database. */
    void restore(Database database) {
        databases.put(database.number, database);
        totals.add(database.size, database.expiring, database.bytes);
        totals.set(database);
        current = database;
    }

    /** Returns a measure of the work of all commands until now. */
    long work() {
        return work;
    }

    /** Returns the trees whose pages are still to be freed. */
    long[] deletedTrees() {
        return deleted.toArray();
    }

    /** Returns the feature level that snapshots require from their readers. */
    public int featureLevel() {
        return featureLevel;
    }

    /** Sets the feature level of later snapshots, from 0 to 65,535. */
    public void setFeatureLevel(int level) {
        featureLevel = level;
    }

    /** Returns the steps of the last command, for tests. */
    long steps() {
        return tx.steps.taken();
    }

    /** Returns the number of pages that were reserved or released until now, for tests. */
    long pageChanges() {
        return pages.changes();
    }

    /** Takes the time of the last entry from a snapshot. */
    void setLogTimeMs(long timeMs) {
        logTimeMs = timeMs;
    }

    @Override
    public Tx begin(int database, long index, long timeMs, long maxSteps) {
        end();
        pages.relieve();
        work += 1 + tx.steps.taken();
        logTimeMs = Math.max(logTimeMs, timeMs);
        if (!deleted.isEmpty() || !pages.isTidy()) {
            // A script that writes and deletes large values must not be quicker than this.
            free((int) Math.min(Engine.MAX_STEPS, TIDY_STEPS_PER_COMMAND + tx.steps.taken()));
        }
        tx.beginCommand(database(database), index, timeMs, maxSteps);
        return tx;
    }

    @Override
    public Tx beginTimeless(int database, long index, long timeMs) {
        begin(database, index, timeMs);
        tx.beginTimeless(database(database), index);
        return tx;
    }

    @Override
    public void measure(@Nullable Meter meter) {
        tx.steps.meter = meter;
    }

    @Override
    public Savepoint save() {
        end();
        return new SavedState(pages, deleted, tx, totals, databases.values());
    }

    @Override
    public void listen(@Nullable Listener changed) {
        tx.listen(changed);
    }

    @Override
    public void unobserved(Runnable work) {
        KeyUsage usage = view.usage;
        end();
        view.usage = null;
        try {
            tx.unobserved(work);
        } finally {
            view.usage = usage;
        }
    }

    @Override
    public View readWritten(int database) {
        if (tx.database() != database) {
            return readAll(database, Long.MIN_VALUE);
        }
        tx.begin(tx.database, Long.MIN_VALUE, Long.MIN_VALUE, KeyspaceView.NO_LIMIT);
        return tx;
    }

    @Override
    public void track(@Nullable KeyUsage usage) {
        tx.usage = usage;
        view.usage = usage;
    }

    @Override
    public void offer(KeyUsage.Source source) {
        view.usageSource = source;
    }

    @Override
    public boolean hasDeletedValues() {
        return !deleted.isEmpty();
    }

    @Override
    public long deletedValues() {
        return deleted.size();
    }

    @Override
    public boolean hasOnlyLiveData() {
        return deleted.isEmpty() && pages.isTidy() && !pages.holdsAny();
    }

    @Override
    public boolean isFrozen() {
        return pages.holdsAny();
    }

    @Override
    public long lastSteps() {
        return tx.steps.taken();
    }

    @Override
    public long searches() {
        return view.paths.searches();
    }

    private Database database(int number) {
        if (current.number != number) {
            current = databases.computeIfAbsent(number, Database::new);
        }
        return current;
    }

    @Override
    public void end() {
        tx.end();
    }

    @Override
    public View read(int database, long timeMs) {
        return read(database, timeMs, MAX_STEPS);
    }

    @Override
    public View readAll(int database, long timeMs) {
        return read(database, timeMs, KeyspaceView.NO_LIMIT);
    }

    /** Like {@link #read}, as a transaction within the limits of a meter. It throws {@link LimitException#CHANGE} in place of any change. */
    public Tx forTry(int database, long timeMs, Meter meter) {
        read(database, timeMs);
        view.steps.meter = meter;
        return view;
    }

    private View read(int database, long timeMs, long maxSteps) {
        end();
        view.steps.meter = null;
        view.begin(database(database), timeMs, logTimeMs, maxSteps);
        return view;
    }

    @Override
    public void limitDiskReads(boolean isLimited) {
        pages.limitDiskReads(isLimited);
    }

    @Override
    public boolean readAheadOfLog() {
        return view.isAheadOfLog();
    }

    @Override
    public long lastTimeMs() {
        return logTimeMs;
    }

    @Override
    public long nextDeadlineMs() {
        long next = View.NO_DEADLINE;
        for (Database database : databases.headMap(FIRST_SYSTEM_DATABASE).values()) {
            next = Math.min(next, deadlines.nextMs(database));
        }
        return next;
    }

    @Override
    public int removeExpired(long index, long timeMs, int most, FieldRemover fields) {
        end();
        pages.relieve();
        logTimeMs = Math.max(logTimeMs, timeMs);
        int removed = 0;
        for (Database database : databases.headMap(FIRST_SYSTEM_DATABASE).values()) {
            tx.beginCommand(database, index, timeMs, KeyspaceView.NO_LIMIT);
            for (Key key = nextExpired(database, timeMs, removed < most);
                    key != null;
                    key = nextExpired(database, timeMs, removed < most)) {
                removed += tx.removeExpired(key, fields, most - removed);
            }
        }
        return removed;
    }

    private @Nullable Key nextExpired(Database database, long timeMs, boolean more) {
        return more ? deadlines.nextExpired(database, timeMs) : null;
    }

    @Override
    public boolean tidy(int maxSteps) {
        end();
        pages.settle();
        boolean isResting = work == workAtTidy;
        workAtTidy = work;
        int steps = free(maxSteps);
        pages.dropSpares();
        if (steps > 0 && compaction.isUseful(isResting)) {
            compaction.run(databases, pages.room().isShort() ? steps : Math.max(1, steps / STEPS_PER_LEAF));
            pages.dropSpares();
        }
        pages.settle();
        return !deleted.isEmpty() || !pages.isTidy() || compaction.isUseful(isResting);
    }

    /** Frees pages that are no longer in use. Returns the steps that are left. */
    private int free(int maxSteps) {
        return pages.tidy(deleted.tidy(maxSteps));
    }

    @Override
    public Engine.Frozen freeze() {
        end();
        return new FrozenDatabases(pages, copyDatabases(), featureLevel, logTimeMs);
    }

    @Override
    public long size() {
        return totals.keys();
    }

    @Override
    public long size(int database) {
        return totals.keys(database);
    }

    @Override
    public long expiringKeys(int database) {
        return totals.expiring(database);
    }

    @Override
    public long expiringKeys() {
        return totals.expiring();
    }

    @Override
    public long bytes() {
        return totals.bytes();
    }

    @Override
    public long bytes(int database) {
        return totals.bytes(database);
    }

    @Override
    public long heapBytes() {
        return pages.usedBytes();
    }

    @Override
    public long oldBytes() {
        return pages.oldBytes();
    }

    @Override
    public long freeBytes() {
        return pages.freeBytes();
    }

    @Override
    public boolean waitsForDisk() {
        return pages.waitsForDisk();
    }
}
