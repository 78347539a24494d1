package io.raftkv.kvserver.resources;

import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.kvserver.apply.Evictions.Scale;
import io.raftkv.kvserver.apply.Evictions.Score;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.SettingValues;
import io.raftkv.protocol.SharedPolicy;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How much the shards of one server must evict, and which of them go first. All servers of a group hold the same shards, so each one finds the
 * same excess. The leaders remove it from the shards with the worst keys (docs/adr/0028).
 *
 * <p>Threads: any.
 */
public final class CacheBudget {
    /** For so long the bytes that a leader has asked for are due. */
    private static final long ASKED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final List<CacheShare> shares = new CopyOnWriteArrayList<>();
    private final ShardScores scores = new ShardScores();
    /** The logical bytes that leaders have asked for, and that were not evicted since. */
    private final AtomicLong askedBytes = new AtomicLong();

    private volatile long askedNanos;
    private volatile EvictionSettings settings = EvictionSettings.NONE;
    private volatile IntSupplier level = FeatureLevel::own;
    private volatile boolean isOnDisk;
    private volatile boolean isUrgent;

    /** As clients number it; -1 for none. */
    private int sharedDatabase = -1;

    private SettingValues stored = SettingValues.NONE;
    /** The policy of each database of the engine; empty while no key may be evicted. */
    private volatile List<EvictionPolicy> policies = List.of();

    /**
     * @param clusterLevel returns the feature level of the cluster
     * @param onDisk whether the shards of this server are on disk, so that memory does not limit them
     */
    public void begin(EvictionSettings first, IntSupplier clusterLevel, boolean onDisk) {
        level = clusterLevel;
        isOnDisk = onDisk;
        change(first);
    }

    public synchronized void change(EvictionSettings next) {
        boolean wasOff = !isOn();
        settings = next;
        EvictionSettings inForce = sharedPolicy().inForce();
        List<EvictionPolicy> all = IntStream.rangeClosed(0, PlainDatabases.COUNT)
                .mapToObj(database -> inForce.policyOf(PlainDatabases.forClients(database)))
                .toList();
        policies = all.stream().allMatch(EvictionPolicy.NOEVICTION::equals) ? List.of() : all;
        if (wasOff && isOn()) {
            shares.forEach(CacheShare::policyBegins);
        }
    }

    /** Sets what decides the {@link #sharedPolicy} besides the settings of this server. */
    public synchronized void share(int database, SettingValues ofCluster) {
        sharedDatabase = database;
        stored = ofCluster;
        change(settings);
    }

    public synchronized SharedPolicy sharedPolicy() {
        return SharedPolicy.of(settings, sharedDatabase, stored);
    }

    /** Returns whether some database has a policy. */
    public boolean isOn() {
        return !policies.isEmpty();
    }

    /** Returns the policy of a database of the engine. */
    public EvictionPolicy policyOf(int database) {
        List<EvictionPolicy> all = policies;
        return database < all.size() ? all.get(database) : EvictionPolicy.NOEVICTION;
    }

    public void add(CacheShare share) {
        shares.add(share);
        scores.add(share);
    }

    public void remove(CacheShare share) {
        shares.remove(share);
        scores.remove(share);
    }

    private long sum(ToLongFunction<CacheShare> part) {
        long sum = 0;
        for (CacheShare share : shares) {
            sum += part.applyAsLong(share);
        }
        return sum;
    }

    /** Returns whether there are keys that may be evicted. */
    public boolean hasCandidates() {
        return isOn() && Feature.EVICTION.isIn(level.getAsInt()) && sum(CacheShare::evictableBytes) > 0;
    }

    /** Returns whether eviction can free memory of this server. */
    public boolean canFreeMemory() {
        return !isOnDisk && hasCandidates();
    }

    /** See {@link CacheShare#passingBytes}. */
    long passingBytes() {
        return sum(CacheShare::passingBytes);
    }

    /** See {@link CacheShare#deletedBytes}. */
    long deletedBytes() {
        return sum(CacheShare::deletedBytes);
    }

    /** Returns whether the leaders of the cluster exchange scores. */
    public boolean comparesShards() {
        return Feature.EVICTION_SCORES.isIn(level.getAsInt());
    }

    /**
     * Returns the logical bytes that this server needs to be evicted, from any shards.
     *
     * @param excessBytes see {@link ServerMemory#excessBytes}
     */
    public long neededBytes(CacheShare share, long excessBytes) {
        if (isOnDisk) {
            return settings.maxdiskMb() == 0
                    ? 0
                    : Math.max(0, sum(CacheShare::storedBytes) - ((long) settings.maxdiskMb() << 20));
        }
        return excessBytes <= 0 ? 0 : (long) Math.max(0, (excessBytes - passingBytes()) / share.heapPerByte());
    }

    /** Returns the part of the {@link #neededBytes}, or of those that another server has asked for, that a shard should evict now. */
    public long quotaOf(CacheShare share, long neededBytes, long nowNanos) {
        long bytes = Math.max(neededBytes, nowNanos - askedNanos < ASKED_NANOS ? askedBytes.get() : 0);
        if (bytes == 0 || !hasCandidates()) {
            return 0;
        }
        long giving = sum(other -> other.isSpared() && !other.equals(share) ? 0 : other.evictableBytes());
        return (long) Math.ceil((double) bytes * share.evictableBytes() / Math.max(1, giving));
    }

    /** Notes that a leader has evicted nothing, because its keys have this worth and other shards have worse ones. */
    public void await(Shortage shortage, Scale scale, long worth, long nowNanos) {
        scores.await(shortage, scale, worth, nowNanos);
    }

    /** States whether no shard may wait for one with worse keys. A replica that needs the room to catch up can evict none of its own. */
    public void setUrgent(boolean next) {
        isUrgent = next;
    }

    /** Returns the most that a key of a shard may be worth, to be evicted before those of the other shards. */
    public long barFor(Shortage shortage, Scale scale) {
        ShardScores.Lowest lowest =
                comparesShards() && scale != Scale.NONE && !isUrgent ? scores.lowest(shortage, scale) : null;
        return lowest == null ? Long.MAX_VALUE : lowest.worth();
    }

    /** Notes an entry of a shard that has evicted so many logical bytes, perhaps none. */
    public void evicted(CacheShare share, long bytes, @Nullable Score score, long nowNanos) {
        askedBytes.updateAndGet(asked -> Math.max(0, asked - bytes));
        if (score == null) {
            return;
        }
        if (score.neededBytes() > 0) {
            askedBytes.set(score.neededBytes());
            askedNanos = nowNanos;
        }
        scores.put(share, score.scale(), score.worth(), nowNanos);
        ShardScores.Lowest other = scores.lowest(new Shortage(share, nowNanos, false), score.scale());
        if (other != null && other.worth() <= score.worth()) {
            other.share().giveWay();
        } else if (score.worth() < Long.MAX_VALUE) {
            share.giveWay();
        }
    }
}
