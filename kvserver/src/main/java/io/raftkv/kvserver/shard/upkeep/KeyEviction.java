package io.raftkv.kvserver.shard.upkeep;

import io.raftkv.kvserver.apply.Evictions;
import io.raftkv.kvserver.apply.Evictions.Scale;
import io.raftkv.kvserver.apply.Evictions.Score;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.KeyUsage;
import io.raftkv.kvserver.resources.CacheBudget;
import io.raftkv.kvserver.resources.CacheShare;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.resources.Shortage;
import io.raftkv.kvserver.shard.loop.Unobserved;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.pace.Rounds;
import io.raftkv.resp.RespValue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Evicts keys of one shard as far as the {@link CacheBudget} requires. Every server of the group has one instance. All note the uses of keys
 * that they see, and only the leader's proposes {@link Evictions}.
 *
 * <p>Threads: the loop of the shard; the methods of {@link CacheShare} any.
 */
public final class KeyEviction implements CacheShare, KeyUsage.Source {
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    /** Without a policy. A server may have thousands of idle shards. */
    private static final long IDLE_NANOS = 5 * CHECK_NANOS;
    /** Followers do not say how much memory they lack. Then each check removes this part of the candidates. */
    private static final int PART_FOR_FOLLOWERS = 100;
    /** The table of uses takes at most this part of the heap. */
    private static final int PART_FOR_USAGE = 32;
    /** An older entry is being replayed. What it asks for was needed at that time. */
    private static final long RECENT_MS = 2_000;

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final ServerMemory memory;
    private final CacheBudget budget;
    private final Victims victims;
    private final AtomicLong evicted = new AtomicLong();

    private EventLoop.@Nullable Scheduled next;
    /** Null until a policy or a client needs it. */
    private volatile @Nullable KeyUsage usage;
    /** As last measured; 0 before. */
    private volatile double heapPerByte;
    /** What is left to evict for followers. */
    private long forFollowers;

    /** See {@link #limitTo}. */
    private volatile long maxBytes = Long.MAX_VALUE;

    private volatile boolean isSpared;
    /** Whether other shards had worse keys at the last attempt. The next check tries again, or {@link #giveWay}. */
    private boolean isWaiting;

    /** Since when each attempt has found that keys must be evicted; null if the last one has not. */
    private @Nullable Long shortSinceNanos;
    /** Whether a write has waited for room since the last check. */
    private boolean holdsWrites;

    private boolean isUnderWay;
    private boolean isClosed;
    private Runnable onRoom = () -> {};

    public KeyEviction(RaftGroup group, ShardStateMachine state, ServerMemory memory) {
        this.group = group;
        this.state = state;
        this.memory = memory;
        this.budget = memory.cache();
        this.victims = new Victims(budget);
    }

    /** @param listener called after keys were evicted */
    public void start(Runnable listener) {
        onRoom = listener;
        budget.add(this);
        state.log().listenToEvictions(this::applied);
        if (budget.isOn()) {
            usage();
        }
        planCheck();
    }

    @Override
    public void policyBegins() {
        group.loop().execute(() -> {
            if (!isClosed) {
                check();
            }
        });
    }

    private void planCheck() {
        long pauseNanos = budget.isOn() ? CHECK_NANOS : Rounds.untilMultiple(group.loop(), IDLE_NANOS);
        next = group.loop().schedule(pauseNanos, () -> {
            if (!isClosed) {
                planCheck();
                check();
            }
        });
    }

    private void check() {
        if (budget.isOn() || usage != null) {
            usage();
        }
        measure();
        if (budget.isOn()) {
            victims.note(state.engine(), state.log().lastIndex(), group.clusterTimeMs());
            boolean followersLack = group.isLeader()
                    && (group.lacksMemory() && budget.hasCandidates()
                            || group.hasFullMember() && budget.canFreeMemory());
            forFollowers = followersLack ? evictableBytes() / PART_FOR_FOLLOWERS + 1 : 0;
            if (followersLack) {
                group.read(Unobserved.INSTANCE); // Makes them report again.
            }
            isWaiting = false;
            evict();
        }
        holdsWrites = false;
    }

    /** Returns the table, with room for the present keys. A snapshot may have replaced the engine. */
    @Override
    public KeyUsage usage() {
        KeyUsage table = usage == null
                ? new KeyUsage(
                        group.clusterTimeMs(), memory.heapBytes() / PART_FOR_USAGE, new SplittableRandom(0)::nextInt)
                : usage;
        usage = table;
        table.resizeFor(state.engine().size());
        state.engine().track(table);
        return table;
    }

    public void leaderChanged() {
        shortSinceNanos = null;
        KeyUsage table = usage;
        if (table != null) {
            table.missedReadsUntil(group.clusterTimeMs());
        }
    }

    private void measure() {
        Engine engine = state.engine();
        if (engine.hasOnlyLiveData() && engine.bytes() > 0) {
            heapPerByte = (double) engine.heapBytes() / engine.bytes();
        }
    }

    /** Keeps the shard at so many logical bytes, as far as the policies allow, so that it fits on another server. Threads: any. */
    public void limitTo(long bytes) {
        maxBytes = bytes;
    }

    /** Called before each write. Cheap unless there is something to do. */
    public void beforeWrite() {
        if (budget.isOn() && !isUnderWay && !isWaiting && memory.excessBytes() > 0) {
            evict();
        }
    }

    /** Called each time that a write must wait for room. */
    public void writeWaits() {
        if (!holdsWrites) {
            holdsWrites = true;
            isWaiting = false;
            evict();
        }
    }

    @Override
    public void giveWay() {
        if (group.isLeader()) {
            group.loop().execute(() -> {
                isWaiting = false;
                evict();
            });
        }
    }

    private void evict() {
        if (isUnderWay
                || isWaiting
                || isClosed
                || !group.isLeader()
                || state.hasFailed()
                || !state.log().stops().isEmpty()) {
            return;
        }
        measure();
        long needed = budget.neededBytes(this, memory.excessBytes());
        long now = group.loop().nowNanos();
        long shared = Math.max(forFollowers, budget.quotaOf(this, needed, now));
        long since = shortSinceNanos == null ? now : shortSinceNanos;
        shortSinceNanos = shared > 0 ? since : null;
        long own = state.engine().bytes() - maxBytes;
        if (own > 0) {
            // Only this shard can shrink to its own limit.
            evict(own, scale -> Long.MAX_VALUE, 0);
        } else if (shared > 0) {
            Shortage shortage = new Shortage(this, since, holdsWrites);
            Victims.Choice choice =
                    evict(shared, scale -> budget.barFor(shortage, scale), Math.max(needed, forFollowers));
            if (choice != null && choice.victims().isEmpty()) {
                budget.await(shortage, choice.scale(), choice.worth(), now);
            }
        }
    }

    /**
     * @param bar returns the most that a victim may be worth
     * @param askedBytes what the other shards should evict, if this one has no such keys
     * @return null if no key may be evicted
     */
    private Victims.@Nullable Choice evict(long bytes, ToLongFunction<Scale> bar, long askedBytes) {
        victims.note(state.engine(), state.log().lastIndex(), group.clusterTimeMs());
        Victims.Choice choice = victims.choose(state.engine(), usage(), group.clusterTimeMs(), bytes, bar);
        if (choice == null) {
            return null;
        }
        isWaiting = choice.victims().isEmpty();
        if (budget.comparesShards() && choice.scale() != Scale.NONE) {
            Score score = new Score(choice.scale(), choice.worth(), isWaiting ? askedBytes : 0);
            propose(Evictions.encode(choice.database(), choice.victims(), score));
        } else if (!isWaiting) {
            propose(Evictions.encode(choice.database(), choice.victims()));
        }
        return choice;
    }

    private void applied(long timeMs, long removedBytes, @Nullable Score score) {
        isSpared = removedBytes == 0;
        forFollowers = Math.max(0, forFollowers - removedBytes);
        boolean isStale = Math.abs(group.loop().wallClockMs() - timeMs) > RECENT_MS;
        Score counted = score != null && isStale ? new Score(score.scale(), score.worth(), 0) : score;
        budget.evicted(this, removedBytes, counted, group.loop().nowNanos());
    }

    private void propose(Bytes entry) {
        isUnderWay = true;
        group.proposeUsingReserve(entry, new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                isUnderWay = false;
                evicted.addAndGet(result instanceof RespValue.Int removed ? removed.value() : 0);
                group.loop()
                        .execute(
                                () -> { // Behind the rest of the entry.
                                    evict();
                                    onRoom.run();
                                });
            }

            /** The leader repeats the attempt at its next check. */
            @Override
            public void failed(RaftException failure) {
                isUnderWay = false;
            }
        });
    }

    @Override
    public boolean isByFrequency(int database) {
        return budget.policyOf(database).isByFrequency();
    }

    @Override
    public long storedBytes() {
        return state.engine().bytes();
    }

    @Override
    public long evictableBytes() {
        return state.log().stops().isEmpty() ? victims.bytes(state.engine()) : 0;
    }

    @Override
    public boolean hasCandidates(Scale scale) {
        return victims.databases(state.engine(), scale).findAny().isPresent();
    }

    @Override
    public boolean isSpared() {
        return isSpared;
    }

    @Override
    public long passingBytes() {
        Engine engine = state.engine();
        long spareUsage = Math.max(0, heapBytes() - KeyUsage.maxBytesFor(engine.size()));
        return spareUsage + surplusBytes(engine);
    }

    @Override
    public long deletedBytes() {
        Engine engine = state.engine();
        return engine.hasDeletedValues() ? surplusBytes(engine) : 0;
    }

    /** Returns the heap that the present keys do not explain. */
    private long surplusBytes(Engine engine) {
        return Math.max(0, engine.heapBytes() - engine.oldBytes() - (long) (heapPerByte() * engine.bytes()));
    }

    @Override
    public double heapPerByte() {
        return heapPerByte == 0 ? 1 : heapPerByte;
    }

    /** Returns the memory of the table of uses. Threads: any. */
    public long heapBytes() {
        KeyUsage table = usage;
        return table == null ? 0 : table.heapBytes();
    }

    /** Returns the number of keys that this server has evicted as a leader. Threads: any. */
    public long evictedKeys() {
        return evicted.get();
    }

    public void close() {
        isClosed = true;
        budget.remove(this);
        if (next != null) {
            next.cancel();
        }
    }
}
