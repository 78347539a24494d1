package io.raftkv.kvserver.shard.state;

import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.apply.LongWork;
import io.raftkv.kvserver.apply.Observers;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.WriteTry;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.NoRoomException;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.firstformat.OldWrite;
import io.raftkv.kvserver.resources.ReplicaRoom;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.kvserver.shard.loop.LongWriteThread;
import io.raftkv.kvserver.shard.loop.ShardLoop;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.StateDoesNotFit;
import io.raftkv.raft.session.BoundedResults;
import io.raftkv.resp.RequestHeap;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the writes of a shard to its engine. {@link io.raftkv.raft.session.SessionMachine} wraps this machine, so that the
 * writes of a session are executed once.
 *
 * <p>Threads: the loop of the shard, except {@link #load} and the writing of a frozen state. Any thread may read {@link
 * #engine} for approximate numbers.
 */
public final class ShardStateMachine implements BoundedResults {
    /** Its entry, and its own bytes. */
    private static final int COPIES_OF_COMMAND = 2;

    private final CommandLog log;

    /** Null if all writes run on the event loop. */
    private final @Nullable LongWriteThread longWrites;

    private volatile PageEngine engine;
    private volatile boolean isLoading;
    private final StateMemory memory;
    private volatile long neededBytes;
    private boolean isDropped;
    private volatile Runnable onChange = () -> {};
    private final @Nullable ShardLoop loop;
    /** Null if the data is in memory. */
    private final @Nullable StoredState stored;

    /** @param loop null if the shard never leaves the event loop of its Raft group */
    public ShardStateMachine(@Nullable ShardLoop loop) {
        this(loop, Ownership.ALL);
    }

    /** Creates a state machine whose memory no server counts. */
    public ShardStateMachine(@Nullable ShardLoop loop, Ownership first) {
        this(loop, first, uncounted());
    }

    /** @param first the hash slots of the shard before its first entry */
    public ShardStateMachine(@Nullable ShardLoop loop, Ownership first, ServerMemory memory) {
        this.loop = loop;
        this.memory = new StateMemory(memory, loop, false);
        this.longWrites =
                loop == null ? null : new LongWriteThread(loop, this::engine, this.memory::room, this::countRest);
        this.log = new CommandLog(longWrites == null ? LongWork.IN_PLACE : longWrites, first);
        this.stored = null;
        this.engine = new PageEngine(this.memory.room());
    }

    /** Creates a state machine with its state on disk, whose memory no server counts. */
    public ShardStateMachine(@Nullable ShardLoop loop, Ownership first, StoredState.Opener opener) throws IOException {
        this(loop, first, uncounted(), opener);
    }

    /**
     * Creates a state machine with its state on disk.
     *
     * @param loop null if one thread makes all calls, without a Raft group
     * @throws IOException if the disk has failed
     */
    public ShardStateMachine(@Nullable ShardLoop loop, Ownership first, ServerMemory memory, StoredState.Opener opener)
            throws IOException {
        this.loop = loop;
        this.memory = new StateMemory(memory, loop, true);
        this.longWrites =
                loop == null ? null : new LongWriteThread(loop, () -> null, this.memory::room, this::countRest);
        this.log = new CommandLog(longWrites == null ? LongWork.IN_PLACE : longWrites, first);
        try {
            this.stored = loop == null
                    ? new StoredState(Runnable::run, System::nanoTime, log, opener)
                    : new StoredState(loop, loop::nowNanos, log, opener);
        } catch (IOException | RuntimeException e) {
            this.memory.leave();
            throw e;
        }
        this.engine = stored.engine();
    }

    private static ServerMemory uncounted() {
        return new ServerMemory(Long.MAX_VALUE / 4, Long.MAX_VALUE / 2);
    }

    /**
     * Sets the sources of the memory that belongs to this state, and that others keep: the sessions, and the table of uses.
     *
     * @param frozenBytes what only a frozen state keeps of it
     */
    public void countAlso(LongSupplier bytes, LongSupplier frozenBytes) {
        memory.countAlso(bytes, frozenBytes);
    }

    /** Sets what runs after each command and each loaded snapshot, also on the thread of a long write. It must be very cheap. */
    public void onChange(Runnable listener) {
        onChange = listener;
    }

    private long countRest() {
        return memory.countRest(log);
    }

    /** Lets the data count until {@link #dropData}, which must follow. Others would fill a room that is not free yet. Threads: any. */
    public void willDropData() {
        memory.room().setReferenced(true);
    }

    /**
     * Drops the data in the heap, because the replica has stopped. No command follows.
     *
     * @return false if a last checkpoint may still need the scripts and sessions
     */
    public boolean dropData() {
        boolean dropsAll = stored == null || !isDropped && neededBytes > 0 && stored.hasUncommitted();
        memory.lacks(Math.max(neededBytes, engine.heapBytes()));
        if (neededBytes == 0) { // Raft also closes a replica whose next entry does not fit.
            neededBytes = engine.heapBytes() + Limits.ENTRY_BYTES;
        }
        memory.release();
        if (stored == null) {
            engine = new PageEngine();
        }
        if (dropsAll) {
            log.clear();
        }
        isDropped = true;
        memory.room().setReferenced(false);
        return dropsAll;
    }

    @Override
    public @Nullable DurableState durableState() {
        return stored;
    }

    /** Frees memory of deleted values, and space on the disk. Returns whether some is left. Must not be called while a command is applied. */
    public boolean tidy(int maxSteps) {
        countRest();
        memory.countFeed(log);
        return stored == null || isLoading ? engine.tidy(maxSteps) : stored.tidy(maxSteps);
    }

    /** Returns whether the data on disk could not be read or written. Then this replica stops at its next command. */
    public boolean hasFailed() {
        return stored != null && stored.hasFailed();
    }

    /** The replica will be closed. Then it does not wait for a full or slow disk any more. Threads: any. */
    public void willClose() {
        memory.leave();
        if (stored != null) {
            stored.willClose();
        }
    }

    /** Releases the files of a state machine whose Raft group could not be opened. */
    public void abandon() {
        memory.leave();
        if (stored != null) {
            stored.abandon();
        }
    }

    /** Returns the loop of the shard, or null for the event loop of its Raft group. */
    @Override
    public @Nullable ShardLoop executor() {
        return loop;
    }

    /** Returns null if all writes run on the event loop. Threads: any. */
    @Nullable
    public LongWriteThread longWrites() {
        return longWrites;
    }

    /** Returns the current engine. A received snapshot replaces it. */
    public Engine engine() {
        return engine;
    }

    /** Begins a try in the database and at the time of a view of the present state. */
    public WriteTry newTry(View present, int level, int sharedDatabase) {
        return new WriteTry(log(), engine, present, level, sharedDatabase);
    }

    /** Returns the receivers of the changes of later entries. */
    public Observers observers() {
        return log.observers();
    }

    /** Returns the execution of the log. */
    public CommandLog log() {
        return log;
    }

    /** Returns the highest feature level in the log until now. All servers of the cluster have it. */
    public int featureLevel() {
        return Math.max(engine.featureLevel(), log.highestLevel());
    }

    /** Returns a command by which the other replicas compare their data with that of this one, the leader. */
    public Bytes mark() {
        return log.mark();
    }

    /** Returns how the data differs from that of the leader, or null. Threads: any. */
    @Nullable
    public String difference() {
        return log.difference();
    }

    public Scripts scripts() {
        return log.scripts();
    }

    /** Returns whether the data are on disk. Threads: any. */
    public boolean isOnDisk() {
        return stored != null;
    }

    /** Returns whether a received snapshot is being loaded. The old state was dropped before. Threads: any. */
    public boolean isLoading() {
        return isLoading;
    }

    @Override
    public Object apply(EntryInfo entry, Bytes command) {
        return applyWithin(entry, command, Long.MAX_VALUE);
    }

    /** The level of a command alone does not decide: a refusal, for example, always has the first level. */
    @Override
    public boolean boundsResultOf(Bytes command) {
        return !OldWrite.isOne(command) && Feature.KEPT_RESULTS.isIn(Math.max(featureLevel(), command.byteAt(0)));
    }

    @Override
    public boolean boundsResults() {
        return Feature.KEPT_RESULTS.isIn(featureLevel());
    }

    @Override
    public Object applyWithin(EntryInfo entry, Bytes command, long maxBytes) {
        if (stored != null) {
            stored.beginCommand();
        }
        if (entry.index() != log.lastIndex()) {
            memory.countFeed(log);
        }
        boolean isLarge = command.length() > RequestHeap.LARGE_BYTES;
        try {
            memory.checkRest(log);
            if (isLarge) {
                memory.room().countCommand((long) COPIES_OF_COMMAND * command.length());
            }
            if (OldWrite.isOne(command)) {
                return OldWrite.apply(command, engine);
            }
            RespValue result = log.applyWithin(entry, command, maxBytes, engine);
            memory.countCommits(log);
            RespValue kept = longWrites == null ? result : longWrites.keep(result, isOnDisk() && !boundsResults());
            return kept == null ? DECLINED : kept;
        } catch (NoRoomException e) {
            willDropData();
            throw doesNotFit(e);
        } finally {
            if (isLarge) {
                memory.room().countCommand(0);
            }
            onChange.run();
        }
    }

    @Override
    public void termBegins() {
        log.feed().endEra();
    }

    @Override
    public void lookAhead(List<Bytes> commands) {
        if (stored == null) {
            log.lookAhead(commands, engine);
        }
    }

    /** Returns the memory as soon as possible, so that no other replica is closed for it. */
    private StateDoesNotFit doesNotFit(NoRoomException cause) {
        neededBytes = cause.neededBytes();
        memory.release();
        return new StateDoesNotFit(String.valueOf(cause.getMessage()));
    }

    /** See {@link ReplicaRoom#dataBytes}. Threads: any. */
    public long dataBytes() {
        return memory.room().dataBytes();
    }

    /** Returns the heap that this state had when it did not fit any more; 0 while it is open. Threads: any. */
    public long neededBytes() {
        return neededBytes;
    }

    @Override
    public FrozenState freeze() {
        engine.setFeatureLevel(featureLevel());
        Engine.Frozen frozen = engine.freeze();
        CommandLog.State commands = log.freeze();
        return new FrozenState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                try {
                    commands.writeTo(out);
                    frozen.writeTo(out);
                } finally {
                    frozen.endReading();
                }
            }

            @Override
            public void close() {
                frozen.close();
                countRest();
            }
        };
    }

    @Override
    public void clear() {
        if (isDropped) { // Only the sessions are cleared. The data on disk must stay.
            return;
        }
        log.clear();
        if (stored != null) {
            try {
                stored.clear();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        if (stored != null && loop != null && !loop.inLoop()) {
            engine = stored.engine(); // The replica is being opened, and may begin without a snapshot.
        } else {
            memory.lacks(memory.room().engineBytes());
            memory.room().dropEngine();
            engine = new PageEngine();
            isLoading = true;
        }
    }

    @Override
    public Runnable load(InputStream in) throws IOException {
        ReplicaRoom next = memory.beginLoad();
        try {
            Runnable commands = log.read(in);
            PageEngine loaded = stored == null ? load(in, next) : stored.load(in);
            return () -> {
                commands.run();
                memory.endLoad(next);
                engine = loaded;
                isLoading = false;
                countRest();
                onChange.run();
            };
        } catch (NoRoomException e) {
            throw doesNotFit(e);
        } catch (IOException | RuntimeException e) {
            next.close();
            throw e;
        }
    }

    private static PageEngine load(InputStream in, ReplicaRoom room) throws IOException {
        PageEngine loaded = new PageEngine(room);
        loaded.load(in, FeatureLevel.own());
        return loaded;
    }
}
