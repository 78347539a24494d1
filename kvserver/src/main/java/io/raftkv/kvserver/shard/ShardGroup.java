package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.apply.Footprint;
import io.raftkv.kvserver.apply.Observers;
import io.raftkv.kvserver.apply.OpenTransactions;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.Readers;
import io.raftkv.kvserver.apply.ShardFeed;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.apply.WriteStops;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.dump.ShardDump;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.kvserver.shard.loop.LongWriteThread;
import io.raftkv.kvserver.shard.loop.ShardLoop;
import io.raftkv.kvserver.shard.loop.ShardLoopGroup;
import io.raftkv.kvserver.shard.loop.Unobserved;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.kvserver.shard.upkeep.KeyEviction;
import io.raftkv.kvserver.shard.upkeep.KeyExpiry;
import io.raftkv.kvserver.shard.upkeep.ReplicaComparison;
import io.raftkv.kvserver.shard.upkeep.RestartPeak;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.ShardSize;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.resp.RespValue;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * This server's replica of one shard: its Raft group, its data, its sessions and the {@link ShardService} for clients.
 *
 * <p>Threads: the loop of the shard, except where said otherwise. See {@link ShardLoop}.
 */
public final class ShardGroup {
    private static final long DUMP_PATIENCE_MS = 10_000;
    private static final long DUMP_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final AbsentKeys absentKeys = new AbsentKeys();
    private final KeyStamps stamps;
    private final SessionMachine sessions;
    private final ShardService service;
    private final FeedWaits feedWaits;
    private final KeyExpiry keyExpiry;
    private final RestartPeak restartPeak;
    private final KeyEviction eviction;
    private final ReplicaComparison comparison;
    private final Listener listener;
    private final long sessionTtlMs;
    private @Nullable SessionExpiry sessionExpiry;

    private volatile LeaderView view = LeaderView.NONE;
    private volatile String migrationNote = "";
    private volatile String moveNote = "";
    private volatile int middle = -1;
    /** The cluster time until which no batch of a migration leaves. */
    private long slotsStayUntilMs = Long.MIN_VALUE;
    /** Null until the first leader is known. */
    private @Nullable ReplicaId lastLeader;
    /** Whether this replica has left the group. Then it receives no more messages from the leader. */
    private boolean left;

    /** Receives the changes of a replica. Threads: the loop of the shard. */
    @FunctionalInterface
    public interface Listener {
        /** {@link ShardGroup#view} has changed from {@code before}. */
        void leaderChanged(ShardGroup shard, LeaderView before);

        /** The replica has left its group for good, so that its data can be deleted. Called at least once. */
        default void removed(ShardGroup shard) {}

        /** The state of the replica may have changed. Called after each command, so it must be very cheap. */
        default void applied() {}

        /** {@link ShardGroup#ownership} has changed. Called before the next command is applied, so it must not use the data. */
        default void slotsChanged(ShardGroup shard) {}

        /** {@link ShardGroup#bookmarks} may have changed. Also called at the start. Must not use the data. */
        default void bookmarksChanged(ShardGroup shard) {}
    }

    /**
     * Creates a replica; {@link #start} must follow. Threads: any.
     *
     * @param raft runs {@code sessions}, which wraps {@code state}
     * @param sessionTtlMs how long a session may be idle, in log time, while this replica leads
     */
    public ShardGroup(
            RaftGroup raft,
            ShardStateMachine state,
            SessionMachine sessions,
            ShardDirectory directory,
            ServerMemory memory,
            Listener listener,
            long sessionTtlMs) {
        EventLoop dataLoop = state.executor();
        this.group = dataLoop == null ? raft : new ShardLoopGroup(raft, dataLoop);
        this.state = state;
        state.observers().add(absentKeys);
        this.stamps = new KeyStamps(state.log());
        state.observers().add(stamps);
        this.sessions = sessions;
        this.eviction = new KeyEviction(group, state, memory);
        this.service = new ShardService(group, state, sessions, directory, memory, eviction);
        state.countAlso(
                () -> sessions.heapBytes() + eviction.heapBytes() + absentKeys.heapBytes() + stamps.heapBytes(),
                sessions::frozenBytes);
        this.feedWaits = new FeedWaits(group.loop(), state.log().feed());
        this.restartPeak = new RestartPeak(memory, group::takeSnapshot);
        this.keyExpiry = new KeyExpiry(group, state, this::checkRestart);
        this.comparison = new ReplicaComparison(group, state);
        this.listener = listener;
        this.sessionTtlMs = sessionTtlMs;
    }

    /** Starts to follow the leader of the group, and to expire idle sessions. Threads: any. */
    public void start() {
        execute(() -> {
            sessionExpiry = SessionExpiry.start(group, sessions, sessionTtlMs);
            keyExpiry.start();
            state.onChange(() -> {
                keyExpiry.wake();
                listener.applied();
            });
            eviction.start(service::retrySoon);
            comparison.start();
            LongWriteThread longWrites = state.longWrites();
            if (longWrites != null) {
                longWrites.onMuchWork(() -> group.takeSnapshot(Unobserved.INSTANCE));
            }
            state.log().onOwnership(this::slotsChanged);
            state.log().onUnlocked(service::unlocked);
            state.log().onStops(() -> group.loop().execute(service::stopsChanged));
            state.log().feed().onRecords(feedWaits::changed);
            state.log().feed().onReaders(() -> listener.bookmarksChanged(this));
            listener.bookmarksChanged(this);
            listener.slotsChanged(this);
            group.setListener(new Leadership());
        });
    }

    private void checkRestart() {
        LongWriteThread longWrites = state.longWrites();
        if (longWrites != null) {
            restartPeak.wrote(longWrites.takePeakBytes());
        }
        if (state.isLoading()) {
            restartPeak.clear();
        } else {
            long bytes = state.isOnDisk() ? 0 : engine().heapBytes() - engine().oldBytes();
            restartPeak.check(bytes, group.loop().nowNanos());
        }
    }

    private void slotsChanged() {
        stamps.clear();
        feedWaits.changed();
        listener.slotsChanged(this);
        group.loop().execute(service::slotsChanged);
    }

    private final class Leadership implements RaftGroup.GroupListener {
        @Override
        public void leaderChanged(@Nullable ReplicaId leader, long term, boolean ready) {
            LeaderView before = view;
            lastLeader = leader == null ? lastLeader : leader;
            become(new LeaderView(left ? lastLeader : leader, term, ready));
            listener.leaderChanged(ShardGroup.this, before);
        }

        @Override
        public void removed(long configurationIndex) {
            left = true;
            // Redirects clients to the last leader instead of letting them wait for an election.
            become(new LeaderView(lastLeader, view.term(), false));
            listener.removed(ShardGroup.this);
        }

        @Override
        public void failed(GroupFailure why) {
            endTimers();
            LeaderView before = view;
            service.fail();
            dropState();
            become(new LeaderView(null, view.term(), false));
            listener.leaderChanged(ShardGroup.this, before);
        }

        private void become(LeaderView next) {
            view = next;
            stamps.clear();
            keyExpiry.wake();
            eviction.leaderChanged();
            service.leaderChanged(next);
        }
    }

    /** Returns the number of the shard. Threads: any. */
    public int shard() {
        return ShardIds.shardOf(group.id());
    }

    /** Returns the generation of the shard. Threads: any. */
    public long generation() {
        return ShardIds.generationOf(group.id());
    }

    /** Returns the Raft group, as it appears on the loop of the shard. Threads: any. */
    public RaftGroup group() {
        return group;
    }

    /** Returns the hash slots of the shard, as far as this replica has applied the log. Threads: any. */
    public Ownership ownership() {
        return state.log().ownership();
    }

    /** Returns the database of the plain port that this shard has shared, or is sharing. Threads: any. */
    public Sharing sharing() {
        return state.log().sharing();
    }

    /** Returns the write stops, as far as this replica has applied the log. Threads: any. */
    public WriteStops stops() {
        return state.log().stops();
    }

    /** Returns the settings of the feed, and the bookmarks, as far as this replica has applied the log. Threads: any. */
    public Readers readers() {
        return feed().readers();
    }

    public ShardFeed feed() {
        return state.log().feed();
    }

    /** Threads: any. */
    public List<Bookmark> bookmarks() {
        return readers().bookmarks();
    }

    /** Passes the end of the feed on as soon as it differs from a known one, or after a second. Threads: any; the result arrives on the loop. */
    public void awaitFeed(FeedEnd known, Consumer<FeedEnd> receiver) {
        execute(() -> feedWaits.add(known, receiver));
    }

    /** Returns the transactions across shards that have not ended here. Threads: the loop; any for their counts. */
    public OpenTransactions transactions() {
        return state.log().transactions();
    }

    /** Returns the number of requests that wait for their locks. Threads: any. */
    public int lockedRequests() {
        return service.lockedRequests();
    }

    /** See {@link KeyStamps#of}. */
    public KeyStamps.Stamp stampOf(Footprint footprint, View keys) {
        return stamps.of(footprint, keys, view.term());
    }

    /** Lets no batch of a migration begin for some time, so that a transaction of many slots finds them all. Threads: any. */
    public void keepSlotsFor(int ms) {
        execute(() -> slotsStayUntilMs = Math.max(slotsStayUntilMs, group.clusterTimeMs() + ms));
    }

    /** See {@link #keepSlotsFor}. */
    public boolean keepsSlots() {
        return group.clusterTimeMs() < slotsStayUntilMs || service.writeHold().isOn();
    }

    /** Returns why the next slot of a migration cannot leave; or an empty text. Threads: any. */
    public String migrationNote() {
        return migrationNote;
    }

    public void setMigrationNote(String note) {
        migrationNote = note;
    }

    /** Returns why the targets of a move are not ready for the shard; or an empty text. Threads: any. */
    public String moveNote() {
        return moveNote;
    }

    public void setMoveNote(String note) {
        moveNote = note;
    }

    /** Returns the approximate size of the shard. Threads: any. */
    public ShardSize size() {
        long bytes = Math.max(0, engine().bytes());
        long heap = state.isOnDisk() ? 0 : Math.max(0, heapBytes() - engine().oldBytes());
        return new ShardSize(bytes, heap, Math.max(0, Math.min(bytes, eviction.evictableBytes())));
    }

    /** See {@link KeyEviction#limitTo}. Threads: any. */
    public void evictDownTo(long bytes) {
        eviction.limitTo(bytes);
    }

    /** Returns the first slot of the upper half of the data, as this replica has last estimated it as the leader; or -1. Threads: any. */
    public int middle() {
        BitSet slots = ownership().served();
        int slot = middle;
        return slot > slots.nextSetBit(0) && slots.get(slot) ? slot : -1;
    }

    public void setMiddle(int slot) {
        middle = slot;
    }

    /** Returns the leader as this replica sees it. Threads: any. */
    public LeaderView view() {
        return view;
    }

    /** Returns whether this replica is the leader, ready or not. Threads: any. */
    public boolean leads() {
        return group.self().equals(view.leader());
    }

    /** Returns the receivers of the changes of later entries. */
    public Observers observers() {
        return state.observers();
    }

    /** Threads: any. */
    public AbsentKeys absentKeys() {
        return absentKeys;
    }

    /** Sets the receiver of messages and refusals of scripts. */
    public void listenToScripts(CommandLog.@Nullable ScriptListener listener) {
        state.log().listenToScripts(listener);
    }

    /** See {@link CommandLog#whenKept}. */
    public void whenKept(long bytes, Runnable effect) {
        state.log().whenKept(bytes, effect);
    }

    /** Returns the long write for which the shard waits, such as "EVAL for 12 s"; or an empty text. Threads: any. */
    public String longWrite() {
        LongWriteThread longWrites = state.longWrites();
        return longWrites == null ? "" : longWrites.describe();
    }

    /** See {@link LongWriteThread#holdsUpShard}. Threads: any. */
    public boolean isHeldUp() {
        LongWriteThread longWrites = state.longWrites();
        return longWrites != null && longWrites.holdsUpShard();
    }

    /** See {@link CommandLog#writeCount}. Threads: any. */
    public long writeCount() {
        return state.log().writeCount();
    }

    /** Returns the index of the last applied entry, also while it is applied. */
    public long appliedIndex() {
        return state.log().lastIndex();
    }

    public void onWritten(@Nullable WriteListener listener) {
        service.onWritten(listener);
    }

    /** Returns the keys and values. Threads: the loop; any for approximate numbers. */
    public Engine engine() {
        return state.engine();
    }

    /** Returns the approximate number of keys that clients have stored. Threads: any. */
    public long keyCount() {
        Engine engine = engine();
        long keys = 0;
        for (int database = 0; database <= PlainDatabases.COUNT; database++) {
            keys += engine.size(database);
        }
        return keys;
    }

    /** Returns whether this replica has stopped because its data do not fit the heap. Threads: any. */
    public boolean isClosedForMemory() {
        GroupFailure failure = group.status().failure();
        return failure != null && failure.lacksMemory();
    }

    /** See {@link ShardStateMachine#dataBytes}. Threads: any. */
    public long dataBytes() {
        return state.dataBytes();
    }

    /** See {@link ShardStateMachine#neededBytes}. Threads: any. */
    public long neededBytes() {
        return state.neededBytes();
    }

    /** Returns whether a received snapshot is still being loaded. Threads: any. */
    public boolean isLoading() {
        return state.isLoading();
    }

    /** Returns the sessions of the shard. Threads: as {@link #engine}. */
    public SessionMachine sessions() {
        return sessions;
    }

    /** Returns the number of expired keys that this server has removed while it led the shard. Threads: any. */
    public long expiredKeys() {
        return keyExpiry.expiredKeys();
    }

    /** See {@link KeyExpiry#meanTtlMs}. Threads: any. */
    public long meanTtlMs(int database) {
        return keyExpiry.meanTtlMs(database);
    }

    /** Like {@link #expiredKeys}, for the fields of hashes. */
    public long expiredFields() {
        return keyExpiry.expiredFields();
    }

    /** See {@link KeyExpiry#clockLeadMs}. */
    public long clockLeadMs() {
        return keyExpiry.clockLeadMs();
    }

    /** Like {@link #expiredKeys}, for keys that were evicted. */
    public long evictedKeys() {
        return eviction.evictedKeys();
    }

    /** Returns the memory of this replica. Threads: any. */
    public long heapBytes() {
        return engine().heapBytes() + sessions.heapBytes() + eviction.heapBytes();
    }

    /** Returns whether the engine of this replica keeps all data in the heap. Threads: any. */
    public boolean isInHeap() {
        return state.durableState() == null;
    }

    /** Returns the present keys of cluster clients. */
    private View keys() {
        assert group.loop().inLoop();
        return state.engine().read(0, group.clusterTimeMs());
    }

    /** Reads this replica, whose state may be behind that of the leader. Threads: any; the result arrives on the loop of the shard. */
    public void readLocally(Function<View, RespValue> read, Consumer<RespValue> result) {
        execute(() -> {
            RespValue reply;
            try {
                reply = read.apply(keys());
            } catch (RuntimeException e) {
                reply = RespValue.error("ERR the read failed: " + e.getMessage());
            }
            result.accept(reply);
        });
    }

    /** Returns how the data of this replica differs from that of the leader, or null. Threads: any. */
    public @Nullable String difference() {
        return state.difference();
    }

    /** Reads the scripts and functions of this replica. Threads: any; the result arrives on the loop of the shard. */
    public void readScripts(Consumer<Scripts> reader) {
        execute(() -> reader.accept(state.scripts()));
    }

    /**
     * Freezes the data of this replica, which need not be the leader. They contain all writes that were acknowledged before the call. The
     * receiver must close them. Threads: any; the result arrives on the loop of the shard.
     */
    public void dump(Consumer<ShardDump> receiver, Consumer<RaftException> failure) {
        execute(() -> dump(receiver, failure, group.clusterTimeMs()));
    }

    /** Like {@link #dump}, and waits for no transaction across shards. */
    public void dumpBesideLocks(Consumer<ShardDump> receiver, Consumer<RaftException> failure) {
        execute(() -> dump(receiver, failure, Long.MIN_VALUE));
    }

    /** The commit of an acknowledged transaction may not have arrived yet. So this waits for the locks from before the call. */
    private void dump(Consumer<ShardDump> receiver, Consumer<RaftException> failure, long calledMs) {
        group.read(ReadMode.ANY, () -> null, new Completion() {
            @Override
            public void succeeded(@Nullable Object nothing) {
                if (transactions().counts().oldestMs() > calledMs) {
                    receiver.accept(new ShardDump(state.engine(), state.scripts(), appliedIndex()));
                } else if (group.clusterTimeMs() - calledMs < DUMP_PATIENCE_MS) {
                    group.loop().schedule(DUMP_PAUSE_NANOS, () -> dump(receiver, failure, calledMs));
                } else {
                    failure.accept(new RaftException.Busy("a transaction across shards has locked keys", 0));
                }
            }

            @Override
            public void failed(RaftException why) {
                failure.accept(why);
            }
        });
    }

    public ShardService service() {
        return service;
    }

    /** Runs {@code task} on the loop of the shard, at once if the caller runs there and no task waits for a long write. Threads: any. */
    public void execute(Runnable task) {
        ShardLoop loop = state.executor();
        if (loop == null) {
            group.loop().runInLoop(task);
        } else {
            loop.runInOrder(task);
        }
    }

    /** See {@link ShardLoop#wakeAfterTask}. A task of a shard on disk may block, so no loop waits for its end. Threads: any. */
    public boolean wakeAfterTask(Executor other) {
        ShardLoop loop = state.executor();
        return loop != null && !state.isOnDisk() && loop.wakeAfterTask(other);
    }

    /** Proposes a command of the server itself. Threads: any; completes on the loop. */
    public void propose(Bytes command, Completion completion) {
        execute(() -> service.proposeOwn(command, completion));
    }

    /** Like {@link #propose}, as soon as no transaction has a lock in some slots. */
    public void proposeWhenFree(SlotRange slots, Bytes command, Completion completion) {
        execute(() -> service.proposeWhenFree(Footprint.ofSlots(slots.first(), slots.last()), command, completion));
    }

    /**
     * Reads the keys of cluster clients, linearizably. If {@code query} throws an exception, the read fails with it. Threads: any; completes on the
     * loop.
     *
     * @param mayFollow whether this replica need not be the leader
     */
    public void read(boolean mayFollow, Function<View, ? extends @Nullable Object> query, Completion completion) {
        execute(() ->
                group.read(mayFollow ? ReadMode.ANY : ShardService.READ_MODE, () -> query.apply(keys()), completion));
    }

    /** Returns the number of requests that this replica has received. Threads: any. */
    public long requests() {
        return service.arrivals();
    }

    /** Returns the number of commands that wait for their keys, such as BLPOP on an empty list. Threads: any. */
    public int blockedRequests() {
        return service.blockedRequests();
    }

    /** Returns the number of keys for which those requests wait. Threads: any. */
    public int awaitedKeys() {
        return service.awaitedKeys();
    }

    /** Threads: any. */
    public Scripts.Counts scriptCounts() {
        return state.scripts().counts();
    }

    /** Replies to all waiting requests. The Raft group must be closed next. Threads: any. */
    public void close() {
        state.willClose(); // At once, because the loop itself may wait for the disk.
        execute(() -> {
            endTimers();
            service.close();
        });
    }

    /** Like {@link #close}, if {@link #dropData} follows. */
    public void closeToDrop() {
        state.willDropData();
        close();
    }

    /** Frees the heap of a replica whose Raft group was closed, although requests and timers may still refer to it. Threads: any. */
    public void dropData() {
        execute(this::dropState);
    }

    private void dropState() {
        if (state.dropData()) {
            sessions.clear();
        }
    }

    private void endTimers() {
        if (sessionExpiry != null) {
            sessionExpiry.close();
        }
        keyExpiry.close();
        restartPeak.clear();
        eviction.close();
        comparison.close();
    }
}
