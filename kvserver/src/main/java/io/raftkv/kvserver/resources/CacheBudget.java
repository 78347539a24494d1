package io.raftkv.kvserver.resources;

import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * How much the shards of one server must evict. All servers of a group hold the same shards, so each one finds the same excess, and removes
 * the share of the shards that it leads (docs/adr/0028).
 *
 * <p>Threads: any.
 */
public final class CacheBudget {

    private final List<Share> shares = new CopyOnWriteArrayList<>();
    private volatile EvictionSettings settings = EvictionSettings.NONE;
    private volatile IntSupplier level = FeatureLevel::own;
    private volatile boolean isOnDisk;
    /** The policy of each database of the engine; empty while no key may be evicted. */
    private volatile List<EvictionPolicy> policies = List.of();

    /** What one shard holds. */
    public interface Share {
        /** Returns the logical bytes of all keys. */
        long storedBytes();

        /** Returns about as much of that as the policies allow to remove. */
        long evictableBytes();

        /** Returns the memory that will be free without eviction: deleted values, and old pages for snapshots. */
        long passingBytes();

        /** Returns the memory that a logical byte takes. */
        double heapPerByte();
    }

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
        settings = next;
        List<EvictionPolicy> all = IntStream.rangeClosed(0, PlainDatabases.COUNT)
                .mapToObj(database -> next.policyOf(PlainDatabases.forClients(database)))
                .toList();
        policies = all.stream().allMatch(EvictionPolicy.NOEVICTION::equals) ? List.of() : all;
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

    public void add(Share share) {
        shares.add(share);
    }

    public void remove(Share share) {
        shares.remove(share);
    }

    private long sum(ToLongFunction<Share> part) {
        long sum = 0;
        for (Share share : shares) {
            sum += part.applyAsLong(share);
        }
        return sum;
    }

    /** Returns whether there are keys that may be evicted. */
    public boolean hasCandidates() {
        return isOn() && Feature.EVICTION.isIn(level.getAsInt()) && sum(Share::evictableBytes) > 0;
    }

    /** Returns whether eviction can free memory of this server. */
    public boolean canFreeMemory() {
        return !isOnDisk && hasCandidates();
    }

    /** See {@link Share#passingBytes}. */
    long passingBytes() {
        return sum(Share::passingBytes);
    }

    /**
     * Returns the logical bytes that a shard should evict now.
     *
     * @param excessBytes see {@link ServerMemory#excessBytes}
     */
    public long quotaOf(Share share, long excessBytes) {
        if (!hasCandidates() || isOnDisk && settings.maxdiskMb() == 0) {
            return 0;
        }
        double excess = isOnDisk
                ? sum(Share::storedBytes) - ((long) settings.maxdiskMb() << 20)
                : (excessBytes - passingBytes()) / share.heapPerByte();
        return (long) Math.ceil(Math.max(0, excess) * share.evictableBytes() / Math.max(1, sum(Share::evictableBytes)));
    }
}
