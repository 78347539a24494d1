package io.raftkv.kvserver.apply;

import io.raftkv.access.MissingRight;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.ScriptCaller;
import io.raftkv.kvserver.command.hash.Hash;
import io.raftkv.kvserver.command.script.ScriptCommands;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.script.ScriptCompiler;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes the commands that were committed. {@link CommandEncoder} has written them.
 *
 * <p>Threads: the loop of the shard, except where said otherwise.
 */
public final class CommandLog {
    /** The most keys and fields that one entry removes because they have expired. */
    public static final int MAX_EXPIRED = 1_000;

    /** The short writes of one entry after which the shard leaves its event loop, in steps. */
    private static final long QUICK_ENTRY_STEPS = 5 * WriteAttempts.QUICK_STEPS;

    /** Users whose rights are kept, because the next script often has the same user. */
    private static final int MAX_USERS = 100;

    private static final byte[] NAME = {};

    /**
     * Receives what commands have changed, for clients that wait for changes. A command of a transaction or a script may be undone later. So
     * clients may learn of it only by {@link #whenKept}.
     */
    public interface Observer {
        /** Returns whether the changes of the next entry are needed. Otherwise commands do not collect them. */
        default boolean isNeeded() {
            return true;
        }

        /** A command that may change its keys is executed next, at this cluster time. */
        default void executing(int database, Command command, byte[][] args, long timeMs) {}

        /**
         * A command was executed, perhaps as a part of a transaction. Called for the database of the command, and for each other one in
         * which the command has changed keys.
         *
         * @param changed the keys that the command has changed, created or removed; reused after the call
         */
        void executed(int database, Command command, byte[][] args, Set<Key> changed);

        /** Keys were removed because they have expired. */
        void expired(int database, Set<Key> keys);

        /** Expired fields of these hashes were removed, perhaps the last ones. */
        default void fieldsExpired(int database, Set<Key> keys) {
            expired(database, keys);
        }

        /** Keys were removed to make room for others. */
        default void evicted(int database, Set<Key> keys) {
            expired(database, keys);
        }

        /** Keys of database 0 leave with their slots. They still exist, so there are no events. */
        default void departed(Set<Key> keys) {}

        /** All keys were removed, or exchanged with those of another database. */
        void replaced(int database);
    }

    /** Receives what scripts do besides changing keys. */
    public interface ScriptListener {
        /**
         * A script has published a message.
         *
         * @param database in which the script runs
         * @param isInShard whether the script has called SPUBLISH
         */
        void published(int database, boolean isInShard, byte[] channel, byte[] message);

        /** A script has called a command without the right to it. */
        void refused(String user, MissingRight missing);

        /** Returns whether {@link #called} is needed. */
        default boolean isMonitored() {
            return false;
        }

        /** A script has called a command. */
        default void called(int database, byte[][] args) {}

        /** A write has ended. The counts have the commands of its scripts, and the keys of its reads. They are reused after the call. */
        default void counted(CallCounts counts) {}

        /** Returns the receiver for scripts that belong to no entry, see {@link WriteTry}. */
        default ScriptListener forTries() {
            return this;
        }
    }

    private @Nullable ScriptListener scriptListener;
    private Evictions.Listener evictionListener = (timeMs, removedBytes, score) -> {};
    private final Map<Bytes, ScriptCaller> users = new LinkedHashMap<>();
    private final Observers observers = new Observers();
    private final LongWork longWork;

    private final Ownership first;
    private Runnable onOwnership = () -> {};
    private Runnable onUnlocked = () -> {};
    private Runnable onStops = () -> {};

    // The state outside the engine.
    private volatile Scripts scripts;
    private ReplicaChecksum checksum = new ReplicaChecksum();
    private final AtomicLong writeCount = new AtomicLong();
    private volatile Ownership ownership;
    private volatile Sharing sharing = Sharing.NONE;
    private volatile WriteStops stops = WriteStops.NONE;
    private volatile OpenTransactions transactions = new OpenTransactions();

    /** The last result of TIME, or 0. */
    private long lastMicros;

    /** The bytes that writes with an {@link Allowance} have added until now, also by a {@link Recall}. Deletions and the gaps of strings do not count. */
    private long addedBytes;

    private volatile @Nullable String difference;
    private int highestLevel = FeatureLevel.FIRST;
    private long lastIndex;

    /** Whether the last call of {@link #apply} has thrown, so that the next one has the same command. */
    private boolean isUnfinished;

    /** {@link #steps} before the last write, and before its entry. */
    private long stepsBefore;

    private long stepsBeforeEntry;

    /** That of the last write. The next one of its entry can mostly use it too. */
    private @Nullable Execution lastExecution;

    private Allowance lastAllowance = Allowance.DEFAULT;

    // Each Execution continues with these fields.
    final ChangedKeys changes = new ChangedKeys();
    final EntryGrowth growth = new EntryGrowth();
    final CallCounts counts = new CallCounts();
    final KeyPreview preview = new KeyPreview();
    final WriteAttempts writes;
    final ArgumentRoom arguments;
    final ShardFeed feed = new ShardFeed(this::ownership);

    /** The steps of all commands until now. */
    long steps;

    /** The number of commands of the entry that were executed before. */
    int place;

    /** Creates a log that executes long writes on the thread of {@link #apply}. */
    public CommandLog() {
        this(LongWork.IN_PLACE);
    }

    public CommandLog(LongWork longWork) {
        this(longWork, Ownership.ALL);
    }

    /** @param first the slots of the shard before its first entry */
    public CommandLog(LongWork longWork, Ownership first) {
        this.first = first;
        this.ownership = first;
        this.longWork = longWork;
        this.writes = new WriteAttempts(longWork, this::save);
        this.arguments = new ArgumentRoom(longWork);
        this.scripts = new Scripts(newCompiler());
        observers.add(feed);
    }

    private ScriptCompiler newCompiler() {
        return new ScriptCompiler(longWork::countCompiler);
    }

    /** Saves what a transaction or a script may change outside the engine. */
    private WriteAttempts.Saved save() {
        int savedPlace = place;
        long savedMicros = lastMicros;
        Runnable restoreChecksum = checksum.save();
        Runnable restoreFeed = feed.save();
        scripts.save();
        return keepsScripts -> {
            counts.clear();
            restoreFeed.run();
            place = savedPlace;
            lastMicros = savedMicros;
            restoreChecksum.run();
            if (!keepsScripts) {
                scripts.undo();
            }
        };
    }

    /**
     * Runs an effect that clients can see, such as an event. Within a transaction or a script, it runs only when that was kept.
     *
     * @param bytes the memory that the effect refers to
     */
    public void whenKept(long bytes, Runnable effect) {
        writes.whenKept(bytes, effect);
    }

    /** Returns the receivers of the changes of later entries. */
    public Observers observers() {
        return observers;
    }

    /** Returns the change feed and the bookmarks. */
    public ShardFeed feed() {
        return feed;
    }

    /** Sets the receiver of messages and refusals of scripts. */
    public void listenToScripts(@Nullable ScriptListener listener) {
        scriptListener = listener;
    }

    public void listenToEvictions(Evictions.Listener listener) {
        evictionListener = listener;
    }

    /** Returns the hash slots of the shard. Threads: any. */
    public Ownership ownership() {
        return ownership;
    }

    /** Sets a task that runs after each change of {@link #ownership} or {@link #sharing}, before the next command. It must not use the engine. */
    public void onOwnership(Runnable task) {
        onOwnership = task;
    }

    /** Threads: any. */
    public Sharing sharing() {
        return sharing;
    }

    /** Threads: any. */
    public WriteStops stops() {
        return stops;
    }

    /** Sets a task that runs when {@link #stops} may have changed, before the next command. It must not use the engine. */
    public void onStops(Runnable task) {
        onStops = task;
    }

    void setStops(WriteStops next) {
        stops = next;
        onStops.run();
    }

    /** Returns the locks and commits of transactions across shards. A snapshot replaces the object. */
    public OpenTransactions transactions() {
        return transactions;
    }

    /** Sets a task that runs after the end of each lock, before the next command. It must not use the engine. */
    public void onUnlocked(Runnable task) {
        onUnlocked = task;
    }

    void unlocked() {
        onUnlocked.run();
    }

    private void own(Ownership next) {
        if (!next.equals(ownership)) {
            ownership = next;
            onOwnership.run();
        }
    }

    /** Returns the steps of the last write. */
    public long lastSteps() {
        return steps - stepsBefore;
    }

    /** Returns a sum of the bytes that writes have added. It never falls, and is equal on all replicas. */
    public long addedBytes() {
        return addedBytes;
    }

    /** Notes that a write has changed the size of the data. */
    void grew(long bytes) {
        growth.add(bytes);
        addedBytes += Math.max(0, bytes);
    }

    /** Returns the index of the last entry, also while it is executed. */
    public long lastIndex() {
        return lastIndex;
    }

    /** Lets the engine load the data of some commands that are executed next. */
    public void lookAhead(List<Bytes> commands, Engine engine) {
        preview.ofWrites(commands, engine);
    }

    /**
     * Executes a committed command.
     *
     * @throws IllegalStateException if a newer release has written the command, or if the log is damaged
     */
    public RespValue apply(EntryInfo entry, Bytes bytes, Engine engine) {
        return Objects.requireNonNull(applyWithin(entry, bytes, Long.MAX_VALUE, engine));
    }

    /** Like {@link #apply}. Returns null and changes nothing if the result is or may be too large, see docs/adr/0054. */
    public @Nullable RespValue applyWithin(EntryInfo entry, Bytes bytes, long maxResultBytes, Engine engine) {
        if (!isUnfinished) {
            place = entry.index() == lastIndex ? place + 1 : 0;
            lastIndex = entry.index();
            growth.begin(place == 0, bytes.length());
            stepsBefore = steps;
            stepsBeforeEntry = place == 0 ? steps : stepsBeforeEntry;
        }
        isUnfinished = true;
        if (steps - stepsBeforeEntry > QUICK_ENTRY_STEPS) {
            longWork.leaveHome();
        } else if (place == 0) {
            longWork.nextEntry();
        }
        writes.boundResults(maxResultBytes);
        RespValue reply = null;
        try {
            reply = apply(entry, bytes, Allowance.DEFAULT, engine);
        } catch (LimitException e) {
            if (e != LimitException.RESULT) {
                throw e;
            }
            steps += Math.min(writes.meter().steps(), WriteAttempts.QUICK_STEPS);
        } finally {
            arguments.release();
        }
        isUnfinished = false;
        feed.commandEnded();
        reportCounts();
        return reply;
    }

    private RespValue apply(EntryInfo entry, Bytes bytes, Allowance allowance, Engine engine) {
        return apply(entry, new LoggedCommand.Reader(bytes), allowance, engine);
    }

    private RespValue apply(EntryInfo entry, LoggedCommand.Reader in, Allowance allowance, Engine engine) {
        int length = in.left();
        int level = in.u8();
        highestLevel = Math.max(highestLevel, level);
        int number = in.varint();
        int database = in.varint();
        if (level > FeatureLevel.own()) {
            throw unknown(level, number);
        } else if (number == LoggedCommand.ALLOWANCE && Feature.WHOLE_WRITES.isIn(level)) {
            lastAllowance = lastAllowance.next(database, in);
            return Feature.KEPT_RESULTS.isIn(level)
                    ? applyUnlessRecalled(entry, in, lastAllowance, engine)
                    : apply(entry, in, lastAllowance, engine);
        } else if (!stops.isEmpty() && StoppedCommands.contain(number, database, new LoggedCommand.Reader(in.rest()))) {
            return WriteStops.PAUSED;
        }
        if (number != LoggedCommand.PIPELINE) { // It decodes one command at a time.
            arguments.take(in);
        }
        if (feed.isNeeded() || number == LoggedCommand.READERS || number == LoggedCommand.SLOTS) {
            feed.begin(entry, allowance, engine);
        }
        Observer active = observers.isNeeded() ? observers : null;
        engine.listen(active == null ? null : changes);
        Execution execution = executionFor(entry, level, allowance, engine, active);
        growth.allow(execution.maxGrowth());
        if (!LoggedCommand.isInternal(number)) {
            return execution.command(number, database, in.args(), length);
        }
        if (number == LoggedCommand.FLUSH || number == LoggedCommand.SCRIPTS || number == LoggedCommand.EVICT) {
            countWrite();
        }
        return switch (number) {
            case LoggedCommand.TIME -> {
                engine.begin(database, entry.index(), entry.clusterTimeMs());
                yield RespValue.ok();
            }
            case LoggedCommand.NO_MEMORY -> Errors.NO_MEMORY_REPLY;
            case LoggedCommand.EXPIRE -> expire(entry, engine, active);
            case LoggedCommand.EVICT -> {
                int removed = Evictions.apply(
                        engine.begin(database, entry.index(), entry.clusterTimeMs(), Long.MAX_VALUE),
                        in.args(),
                        transactions.locked(),
                        evictionListener);
                if (active != null) {
                    changes.reportEvicted(active);
                }
                yield RespValue.integer(removed);
            }
            case LoggedCommand.FLUSH ->
                transactions.locked().isEmpty() ? flush(entry, database, engine, active) : AcrossEntries.LOCKED;
            case LoggedCommand.MARK -> {
                byte[][] args = in.args();
                checksum.mark(entry.index(), Decimal.valueOf(args[1]), Decimal.valueOf(args[2]));
                difference = checksum.difference();
                yield RespValue.ok();
            }
            case LoggedCommand.SCRIPTS -> {
                byte[][] args = in.args();
                if (ScriptCommands.storesLong(args)) {
                    longWork.leaveHome();
                }
                yield ScriptCommands.store(scripts, args, level);
            }
            case LoggedCommand.TRANSACTION -> execution.transaction(database == 1, in.args(), length);
            case LoggedCommand.PIPELINE -> execution.pipeline(database == 1, in);
            case LoggedCommand.PARTS -> parts(entry, in.args(), allowance, engine);
            case LoggedCommand.SLOTS -> slots(entry, level, in.args(), engine, active);
            case LoggedCommand.ACROSS ->
                new AcrossSteps(this, entry, level, engine, active).apply(database, in.args(), allowance, length);
            case LoggedCommand.SHARING -> share(entry, database, in.args(), engine, active);
            case LoggedCommand.READERS -> ReaderEntries.apply(database, in.args(), entry, feed);
            case LoggedCommand.STOPS -> StopEntries.apply(database, in.args(), entry, this);
            default -> throw unknown(level, number);
        };
    }

    private RespValue applyUnlessRecalled(
            EntryInfo entry, LoggedCommand.Reader in, Allowance allowance, Engine engine) {
        if (Recall.covers(allowance.addedSince(addedBytes))) {
            return Recall.RESULT;
        }
        RespValue result = apply(entry, in, allowance, engine);
        addedBytes += Recall.bytesOf(result, allowance, addedBytes);
        return result;
    }

    private RespValue flush(EntryInfo entry, int database, Engine engine, @Nullable Observer active) {
        engine.begin(database, entry.index(), entry.clusterTimeMs()).clear();
        engine.end();
        if (active != null) {
            changes.reportReplaced(active);
        }
        return RespValue.ok();
    }

    private RespValue share(EntryInfo entry, int database, byte[][] args, Engine engine, @Nullable Observer active) {
        boolean wasShared = sharing.isShared(database);
        boolean isEmpty = engine.size(database) == 0;
        sharing = sharing.after(database, args, isEmpty);
        if (sharing.isShared(database) && !wasShared) {
            if (!isEmpty) {
                feed.breakOff(database); // Its readers may have passed the copies in the other shards.
            }
            flush(entry, database, engine, active);
            onOwnership.run();
        }
        return sharing.toReply();
    }

    private Execution executionFor(
            EntryInfo entry, int level, Allowance allowance, Engine engine, @Nullable Observer active) {
        Execution next = lastExecution;
        if (next == null || !next.isFor(entry, level, allowance, engine, active)) {
            next = Feature.WHOLE_WRITES.isIn(level)
                    ? new Execution(this, entry, level, allowance, engine, active)
                    : new EarlyExecution(this, entry, level, engine, active);
            lastExecution = next;
        }
        return next;
    }

    /** Returns the number of removed keys. If there were fields too, it returns both numbers. */
    private RespValue expire(EntryInfo entry, Engine engine, @Nullable Observer active) {
        int[] fields = {0};
        // The commit of a lock needs the keys that its trial has seen.
        long timeMs = Math.min(entry.clusterTimeMs(), transactions.counts().oldestMs());
        int removed = engine.removeExpired(entry.index(), timeMs, MAX_EXPIRED, (tx, key, most) -> {
            if (active != null) {
                changes.losesFields(tx.database(), key);
            }
            int count = Hash.removeExpired(tx, key, most);
            fields[0] += count;
            return count;
        });
        if (active != null) {
            changes.reportExpired(active);
        }
        feed.trim();
        return fields[0] == 0
                ? RespValue.integer(removed)
                : RespValue.array(RespValue.integer(removed - fields[0]), RespValue.integer(fields[0]));
    }

    private void takeScripts(DataInputStream texts, int level) throws IOException {
        Scripts ofSource = Scripts.read(texts.readInt(), texts, scripts.compiler());
        if (ownership.served().isEmpty()) {
            scripts = ofSource;
        } else if (Feature.SCRIPT_SEARCH.isIn(level)) {
            scripts.adopt(ofSource);
        }
    }

    private RespValue slots(EntryInfo entry, int level, byte[][] args, Engine engine, @Nullable Observer active) {
        if (args[1][0] == SlotEntries.REPORT) {
            BitSet wanted = BitSet.valueOf(args[3]);
            BitSet served = ownership.served();
            RespValue result = wanted.isEmpty() || wanted.intersects(served)
                    ? apply(entry, Bytes.wrap(args[2]), Allowance.DEFAULT, engine)
                    : RespValue.nil();
            return result == AcrossEntries.LOCKED
                    ? result
                    : new SlotEntries.Report(result, ownership.owners(), served).toReply();
        }
        Consumer<Set<Key>> departed = active == null ? keys -> {} : active::departed;
        Ownership next = new SlotChanges(
                        entry,
                        engine,
                        longWork,
                        ownership,
                        transactions.locked(),
                        departed,
                        feed,
                        received -> takeScripts(received, level),
                        ofSource -> setStops(stops.withAll(ofSource, entry)))
                .apply(args, level);
        checksum.add(RespValue.ok(), engine.size(), engine.bytes());
        own(next);
        return RespValue.ok();
    }

    private RespValue parts(EntryInfo entry, byte[][] args, Allowance allowance, Engine engine) {
        if (!WriteParts.isLast(args)) {
            return WriteParts.apply(entry, args, engine);
        }
        longWork.begin(
                "a large write"); // Before the first change, because this method may be repeated on another thread.
        try {
            longWork.reserveMemory(WriteParts.length(args));
            Bytes whole = WriteParts.assemble(entry, args, engine);
            WriteParts.drop(entry, engine);
            return whole == null ? WriteParts.INCOMPLETE : apply(entry, whole, allowance, engine);
        } finally {
            longWork.end(0, 0);
        }
    }

    /** Returns the highest feature level of the executed commands. A snapshot of their effects needs a reader with this level. */
    public int highestLevel() {
        return highestLevel;
    }

    static IllegalStateException unknown(int level, int number) {
        return new IllegalStateException("a newer release has written command " + number + " of feature level " + level
                + "; this server supports level " + FeatureLevel.own() + ", upgrade it");
    }

    @Nullable
    ScriptListener scriptListener() {
        return scriptListener;
    }

    /** Reports the counts of a unit that can no longer be undone. */
    void reportCounts() {
        if (scriptListener != null && !counts.isEmpty()) {
            scriptListener.counted(counts);
        }
        counts.clear();
    }

    /** Returns how many writes this replica has executed since it was opened. A loaded snapshot counts as one. Threads: any. */
    public long writeCount() {
        return writeCount.get();
    }

    void countWrite() {
        writeCount.lazySet(writeCount.getPlain() + 1);
    }

    ReplicaChecksum checksum() {
        return checksum;
    }

    /** Returns a time in µs that is later than all earlier results, and at least {@code timeMs}. */
    long nextMicros(long timeMs) {
        lastMicros = Math.max(lastMicros + 1, TimeUnit.MILLISECONDS.toMicros(timeMs));
        return lastMicros;
    }

    /** Returns the caller with the rights that {@link ScriptRights} has written to the log. */
    ScriptCaller caller(byte[] rights) {
        if (users.size() > MAX_USERS) {
            users.clear();
        }
        return users.computeIfAbsent(
                Bytes.wrap(rights), key -> ScriptCaller.parse(new String(rights, StandardCharsets.UTF_8)));
    }

    /** Returns the scripts and functions of the shard. */
    public Scripts scripts() {
        return scripts;
    }

    /** Returns a command that lets all replicas compare their data with that of the leader, which creates it. */
    public Bytes mark() {
        byte[][] args = {NAME, Decimal.bytesOf(checksum.markIndex()), Decimal.bytesOf(checksum.markSum())};
        return SessionCommand.plainAround(LoggedCommand.encode(
                Feature.REPLICA_COMPARISON.level(), LoggedCommand.MARK, 0, args, SessionCommand.ROOM_BYTES));
    }

    /** Returns how the data of this replica differs from that of the leader, or null. Threads: any. */
    public @Nullable String difference() {
        return difference;
    }

    /** Writes a state. Threads: any. */
    @FunctionalInterface
    public interface State {
        void writeTo(OutputStream out) throws IOException;
    }

    /** Returns the part of the state that is not in the engine. */
    public State freeze() {
        return new LogState(
                        checksum,
                        stops,
                        feed.readers(),
                        feed.freeze(),
                        sharing,
                        transactions,
                        ownership,
                        lastMicros,
                        addedBytes,
                        scripts)
                .freeze();
    }

    /** Begins with an empty state. */
    public void clear() {
        load(LogState.empty(first, newCompiler()));
        ownership = first;
    }

    /**
     * Reads the state of {@link #freeze}. Threads: any.
     *
     * @return a task that replaces the present state
     */
    public Runnable read(InputStream source) throws IOException {
        LogState state = LogState.read(source, first, newCompiler());
        return () -> {
            load(state);
            own(state.ownership());
            onStops.run();
        };
    }

    private void load(LogState state) {
        countWrite();
        lastExecution = null; // It refers to the engine.
        checksum = state.checksum();
        scripts.compiler().handOver();
        scripts = state.scripts();
        lastMicros = state.lastMicros();
        addedBytes = state.addedBytes();
        sharing = state.sharing();
        stops = state.stops();
        transactions = state.transactions();
        difference = null;
        feed.load(state.readers(), state.records());
    }
}
