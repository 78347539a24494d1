package io.raftkv.kvserver.resources;

import io.raftkv.kvserver.apply.Evictions.Scale;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What the leaders of the shards on one server have last said about their worst keys. An old score still counts, because keys that are used
 * only gain worth. A shard without a score may have the worst keys of all.
 *
 * <p>A shard that says nothing during a shortage has no leader, or cannot evict. After {@link #PATIENCE_NANOS} the others do not wait for it,
 * until its next score.
 *
 * <p>Threads: any.
 */
final class ShardScores {
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Map<CacheShare, Map<Scale, Said>> scores = new HashMap<>();
    private boolean isShort;
    private long shortSinceNanos;
    private long lastLookNanos;

    private record Said(long worth, long nanos) {}

    /** The shard with the worst keys. */
    record Lowest(CacheShare share, long worth) {}

    synchronized void add(CacheShare share) {
        scores.put(share, new EnumMap<>(Scale.class));
    }

    synchronized void remove(CacheShare share) {
        scores.remove(share);
    }

    synchronized void put(CacheShare share, Scale scale, long worth, long nowNanos) {
        Map<Scale, Said> ofShare = scores.get(share);
        if (ofShare != null) {
            ofShare.put(scale, new Said(worth, nowNanos));
        }
    }

    /** Notes whether keys must be evicted now. */
    synchronized void look(boolean isShortNow, long nowNanos) {
        if (!isShort || nowNanos - lastLookNanos > PATIENCE_NANOS) {
            shortSinceNanos = nowNanos;
        }
        isShort = isShortNow;
        lastLookNanos = nowNanos;
        if (isShort && nowNanos - shortSinceNanos > PATIENCE_NANOS) {
            scores.values().forEach(ofShare -> giveUpIfSilent(ofShare, nowNanos));
        }
    }

    private static void giveUpIfSilent(Map<Scale, Said> ofShare, long nowNanos) {
        for (Scale scale : Scale.values()) {
            Said said = ofShare.get(scale);
            if (said == null || nowNanos - said.nanos > PATIENCE_NANOS) {
                ofShare.put(scale, new Said(Long.MAX_VALUE, nowNanos));
            }
        }
    }

    /** Returns null if no shard but {@code except} competes on this scale. */
    synchronized @Nullable Lowest lowest(Scale scale, CacheShare except) {
        Lowest lowest = null;
        for (Map.Entry<CacheShare, Map<Scale, Said>> entry : scores.entrySet()) {
            CacheShare share = entry.getKey();
            Said said = entry.getValue().get(scale);
            long worth = said == null ? Long.MIN_VALUE : said.worth;
            if (worth < (lowest == null ? Long.MAX_VALUE : lowest.worth)
                    && !share.equals(except)
                    && share.hasCandidates(scale)) {
                lowest = new Lowest(share, worth);
            }
        }
        return lowest;
    }
}
