package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.feed.FeedArrivals;
import io.raftkv.kvserver.command.feed.FeedHistory;
import io.raftkv.kvserver.command.feed.FeedLog;
import io.raftkv.kvserver.command.feed.FeedRecord;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.protocol.SlotSets;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.MemoryState;
import java.util.BitSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records the changes of a shard in its {@link FeedLog}, in the same apply as the change (docs/adr/0039). So all replicas have the same
 * records, and a write that is undone leaves none. Records count against no limit of a write, and never make one fail.
 *
 * <p>Threads: the loop of the shard, except where said otherwise.
 */
public final class ShardFeed implements CommandLog.Observer {

    /** The most chunks that one entry removes because they are old, or because the feed was made smaller. */
    private static final int MAX_TRIMMED = 2_000;

    /** A collection is encoded element by element. */
    private static final int BYTES_PER_STEP = 32;

    /** The records of one entry may take this part of the memory that its writes may take. */
    private static final int SHARE_OF_ALLOWANCE = 4;

    /** Old records may stay longer by this part of their age, so that one chunk has several, and one entry removes many chunks. */
    private static final int AGE_SLACK = 16;

    /** The halves of commands between two shards have the names of the whole commands. */
    private static final Map<String, String> EVENTS =
            Map.of("rkv.renamed", "rename", "rkv.renameto", "rename", "rkv.copyto", "copy");

    private static final byte[] NO_RECORD = {};

    private final Supplier<Ownership> ownership;

    private volatile Readers readers = Readers.NONE;

    /** The settings in {@link #readers}, without a volatile read. */
    private @Nullable FeedSettings settings;

    /** The same for its limit. */
    private long maxBytes;

    /** Empty while the feed is off. */
    private FeedLog log = new FeedLog(0);

    private Runnable onReaders = () -> {};
    private Runnable onRecords = () -> {};

    /** The present command, while the feed is on or changes. */
    private @Nullable Applied applied;

    private record Applied(EntryInfo entry, Allowance allowance, Engine engine) {}

    /** The size of the records before the entry with this index. */
    private long bytesBefore;

    private long sizedIndex;

    private final Supplier<Tx> records = this::tx;

    private long steps;
    private boolean beginsWrite = true;
    private boolean hasChanged;

    /** The arguments of the last command if that was SWAPDB; otherwise null. */
    private byte @Nullable [][] swapped;

    ShardFeed(Supplier<Ownership> ownership) {
        this.ownership = ownership;
    }

    /** Threads: any. */
    public Readers readers() {
        return readers;
    }

    /** Sets a task that runs after each change of {@link #readers}, also by a snapshot. It must not use the engine. */
    public void onReaders(Runnable task) {
        onReaders = task;
    }

    /** Sets a task that runs after each command that may have added records, or has changed the settings. It must not use the engine. */
    public void onRecords(Runnable task) {
        onRecords = task;
    }

    void set(Readers next) {
        readers = next;
        settings = next.feed().settings();
        maxBytes = next.feedBytes();
        onReaders.run();
    }

    /** Continues with the state of a snapshot. */
    void load(Readers next, FeedLog records) {
        applied = null;
        sizedIndex = 0;
        log = records;
        set(next);
    }

    /** Returns the records as they are now. Reading them also needs a view of the engine from this moment. */
    public FeedLog freeze() {
        return log.copy();
    }

    /** Returns a task that takes back the records of later commands, beside a savepoint of the engine. */
    Runnable save() {
        if (settings == null) {
            return () -> {};
        }
        FeedLog saved = log.copy();
        return () -> {
            log = saved;
            beginsWrite = true;
        };
    }

    /** Threads: any, for an approximate number. */
    public long bytes() {
        return log.bytes();
    }

    /** Returns the heap of the {@link FeedHistory}, which {@link #bytes} leaves out. */
    public long historyBytes() {
        return log.history().heapBytes();
    }

    public FeedEnd end() {
        return FeedEnd.of(readers.feed(), ownership.get(), log);
    }

    /** Names the command that is applied next. */
    void begin(EntryInfo entry, Allowance allowance, Engine engine) {
        applied = new Applied(entry, allowance, engine);
        beginsWrite = true;
        swapped = null;
        steps = 0;
    }

    /** The next record is the first one of a command, transaction or script. */
    void beginWrite() {
        beginsWrite = true;
    }

    /** The command has ended. */
    void commandEnded() {
        applied = null;
        if (hasChanged) {
            hasChanged = false;
            onRecords.run();
        }
    }

    private Applied applied() {
        return Objects.requireNonNull(applied);
    }

    private Tx tx() {
        EntryInfo entry = applied().entry;
        return applied().engine.beginTimeless(FeedLog.DATABASE, entry.index(), entry.clusterTimeMs());
    }

    private void unobserved(Runnable work) {
        applied().engine.unobserved(work);
    }

    /** Takes the settings if they are newer. Another feed begins without records. */
    void configure(Readers.Feed next) {
        if (next.version() <= readers.feed().version()) {
            return;
        } else if (next.id() != readers.feed().id()) {
            boolean hasServed = end().feed() != FeedEnd.UNUSED;
            long timeMs = applied().entry.clusterTimeMs();
            unobserved(() -> tx().clear());
            FeedHistory history = log.history().endFeed(log.last());
            log = new FeedLog(next.settings() == null ? 0 : timeMs);
            log.setHistory(history);
            if (hasServed && next.settings() != null) {
                // A cursor from the time when this shard was unused stands at 0, and lacks the writes since then.
                breakOff();
            }
            hasChanged = true;
        }
        set(readers.with(next));
    }

    /** Slots have arrived from a shard with these settings. A new shard gets its first settings this way, before its first write. */
    void attached(Readers.Feed ofSource, FeedRecord.Source source) {
        configure(ofSource);
        log.setHistory(log.history().withSource(source.shard()));
        if (settings != null && settings.id() == ofSource.id()) {
            beginsWrite = true;
            unobserved(() -> {
                append(FeedRecord.ofArrival(head(0), source));
                FeedArrivals.add(tx(), log, source);
            });
        }
    }

    /** Keys of a database have left or returned without a record. So all readers must begin again. */
    void breakOff(int database) {
        if (selects(database)) {
            breakOff();
        }
    }

    private void breakOff() {
        continueEra(NO_RECORD);
        unobserved(() -> log.breakOff(tx(), applied().entry.clusterTimeMs()));
        hasChanged = true;
    }

    /** The log has lost a move of slots. So keys may be gone whose records another shard still has, and no cursor may count as contained. */
    void lostMove(int level) {
        breakOff(0);
        // Also without a history until now: the log may have lost that too, or no reader has reached this shard yet.
        if (log.history().isKept() || Feature.FEED_HISTORY.isIn(level)) {
            log.setHistory(log.history().forget(applied().entry, log.last()));
        }
    }

    /** Keeps eras from now on. The first one has all records until now. */
    void keepHistory() {
        if (!log.history().isKept()) {
            log.setHistory(log.history().begin(applied().entry, 0, NO_RECORD));
        }
    }

    /** Lets the next record begin an era. Must be called between the entries of two terms. */
    public void endEra() {
        log.setHistory(log.history().end(log.last()));
    }

    private void continueEra(byte[] record) {
        if (log.history().needsEra(applied().entry)) {
            log.setHistory(log.history().begin(applied().entry, log.last(), record));
        }
    }

    /** Returns whether {@link #trim} should run. */
    public boolean needsTrim(Engine engine, long nowMs) {
        if (settings == null) {
            return false;
        }
        long dueMs = nowMs - settings.maxAgeMs() - settings.maxAgeMs() / AGE_SLACK;
        return log.bytes() > maxBytes || log.oldestMs(engine.readAll(FeedLog.DATABASE, nowMs)) < dueMs;
    }

    /** Removes records that are too old, or above the size. */
    void trim() {
        FeedSettings limits = settings;
        if (limits != null) {
            long beforeMs = applied().entry.clusterTimeMs() - limits.maxAgeMs();
            unobserved(() -> log.trim(tx(), log.bytes() - maxBytes, beforeMs, MAX_TRIMMED));
        }
    }

    @Override
    public boolean isNeeded() {
        return settings != null;
    }

    @Override
    public void executed(int database, Command command, byte[][] args, Set<Key> changed) {
        if (settings != null) {
            String name = command.spec().name();
            swapped = name.equals("swapdb") ? args : null;
            record(database, EVENTS.getOrDefault(name, name), changed, false);
        }
    }

    @Override
    public void expired(int database, Set<Key> keys) {
        record(database, "expired", keys, true);
    }

    @Override
    public void fieldsExpired(int database, Set<Key> keys) {
        record(database, "hexpired", keys, true);
    }

    @Override
    public void evicted(int database, Set<Key> keys) {
        record(database, "evicted", keys, true);
    }

    private boolean selects(int database) {
        return settings != null
                && database <= PlainDatabases.COUNT
                && settings.databases().contains(PlainDatabases.forClients(database));
    }

    /** @param areApart whether each key counts as a write of its own */
    private void record(int database, String event, Set<Key> keys, boolean areApart) {
        FeedSettings selection = settings;
        if (selection == null || keys.isEmpty() || !selects(database)) {
            return;
        }
        unobserved(() -> {
            for (Key key : keys) {
                if (selection.selects(PlainDatabases.forClients(database), key.bytes())) {
                    beginsWrite |= areApart;
                    // The view shows expired keys and fields too. Their removal gets a record later.
                    View data = applied().engine.readWritten(database);
                    append(FeedRecord.ofKey(head(database), event, key, data));
                }
            }
        });
    }

    @Override
    public void replaced(int database) {
        if (swapped != null) {
            int first = PlainDatabases.inEngine((int) Decimal.valueOf(swapped[1]));
            int second = PlainDatabases.inEngine((int) Decimal.valueOf(swapped[2]));
            if (database == first && first != second && (selects(first) || selects(second))) {
                unobserved(() -> append(FeedRecord.ofSwap(head(first), second)));
            }
        } else if (selects(database)) {
            BitSet slots = database == 0 ? ownership.get().served() : SlotSets.all();
            if (!slots.isEmpty()) {
                unobserved(() -> append(FeedRecord.ofFlush(head(database), slots)));
            }
        }
    }

    private FeedRecord.Head head(int database) {
        EntryInfo entry = applied().entry;
        FeedRecord.Head head = new FeedRecord.Head(beginsWrite, entry.clusterTimeMs(), entry.index(), database);
        beginsWrite = false;
        return head;
    }

    private void append(byte[] record) {
        FeedSettings limits = Objects.requireNonNull(settings);
        continueEra(record);
        log.append(records, record, Math.min(maxBytes, affordableBytes()), limits.maxAgeMs() / AGE_SLACK);
        steps += record.length / BYTES_PER_STEP;
        hasChanged = true;
    }

    /** Returns the work for the records since the last call, in the steps of commands. */
    long takeSteps() {
        long taken = steps;
        steps = 0;
        return taken;
    }

    /** Returns the size that the feed may reach in this entry. Without free memory, new records replace old ones. */
    private long affordableBytes() {
        Applied now = applied();
        if (sizedIndex != now.entry.index()) {
            sizedIndex = now.entry.index();
            bytesBefore = log.bytes();
        }
        // Rounded, because each removal frees a little more than necessary.
        long present = (Math.max(0, bytesBefore - 1) / FeedSettings.MIN_BYTES + 1) * FeedSettings.MIN_BYTES;
        long growth = now.allowance.memory() == MemoryState.FREE ? now.allowance.bytes() / SHARE_OF_ALLOWANCE : 0;
        return present + growth;
    }
}
