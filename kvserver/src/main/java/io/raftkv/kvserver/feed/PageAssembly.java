package io.raftkv.kvserver.feed;

import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.command.feed.FeedFilter;
import io.raftkv.kvserver.command.feed.FeedPosition;
import io.raftkv.kvserver.command.feed.FeedQuery;
import io.raftkv.kvserver.command.feed.FeedRecord;
import io.raftkv.kvserver.command.feed.FeedSlice;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects one page of changes from all shards, in rounds. Each round divides the room of the page among the shards that may have more.
 *
 * <p>A shard stops at each arrival of slots. It continues when the reader has all earlier records of their source, so the changes of a key
 * keep their order. An arrival names only records that were committed before it, so no two shards wait for each other.
 *
 * <p>A shard that does not reply slows the reader down, but the changes of the others still arrive.
 *
 * <p>Threads: the loop of the connection.
 */
final class PageAssembly {

    /** How long a round waits for a shard. The time doubles while a shard is silent and the page is empty. */
    static final int FIRST_TIMEOUT_MS = 2_000;

    /** Each shard may return one change above its share of the bytes. */
    private static final int SHARDS_AT_ONCE = 32;

    private final Leaders leaders;
    private final long feed;
    private final int count;
    private final boolean asDump;
    private final Supplier<FeedFilter> filter;

    private final List<Shard> shards = new ArrayList<>();
    private final List<RespValue> changes = new ArrayList<>();
    private long bytes;

    private int timeoutMs = FIRST_TIMEOUT_MS;

    /** The place of the reader in one shard. */
    private static final class Shard {
        final int number;
        FeedPosition position;
        /** Null until the reader is at the end. */
        @Nullable
        FeedEnd end;
        /** The arrival behind the position, or null. */
        FeedRecord.@Nullable Source awaited;

        /** The record that an arrival had named before this shard was asked again; 0 for none. */
        long doubted;

        boolean isSilent;
        long untilMs;

        Shard(int number, FeedPosition position) {
            this.number = number;
            this.position = position;
        }
    }

    /** @param filter is asked in each round, because the rights of a user may change while the reader waits */
    PageAssembly(Leaders leaders, FeedCursor cursor, int count, boolean asDump, Supplier<FeedFilter> filter) {
        this.leaders = leaders;
        this.feed = cursor.feed();
        this.count = count;
        this.asDump = asDump;
        this.filter = filter;
        cursor.positions().forEach(position -> shards.add(new Shard(shards.size(), position)));
        addShards(leaders.shards());
    }

    private void addShards(int known) {
        while (shards.size() < known) {
            shards.add(new Shard(shards.size(), FeedPosition.START));
        }
    }

    boolean isEmpty() {
        return changes.isEmpty();
    }

    /** Returns whether the page has room, and a shard may have more. */
    boolean mayGrow() {
        return changes.size() < count && shards.stream().anyMatch(this::isReady);
    }

    /** Returns the end of each shard. The page must be empty. */
    Map<Integer, FeedEnd> ends() {
        Map<Integer, FeedEnd> ends = new TreeMap<>();
        for (Shard shard : shards) {
            if (shard.end != null) {
                ends.put(shard.number, shard.end);
            }
        }
        return ends;
    }

    /** Lets the next {@link #fill} ask these shards again. */
    void reopen(Collection<Integer> changed) {
        changed.forEach(number -> shards.get(number).end = null);
    }

    RespValue toReply() {
        List<FeedPosition> positions =
                shards.stream().map(shard -> shard.position).toList();
        long untilMs = shards.stream().mapToLong(shard -> shard.untilMs).min().orElse(0);
        return new FeedCursor(feed, positions).toPage(changes, untilMs);
    }

    /**
     * Adds changes until the page is full, or until the shards have no more.
     *
     * @param failure receives an error, after which the page is worthless
     */
    void fill(long maxBytes, Runnable done, Consumer<RespValue> failure) {
        List<Shard> ready =
                new ArrayList<>(shards.stream().filter(this::isReady).toList());
        if (ready.isEmpty() || changes.size() >= count || bytes >= maxBytes) {
            done.run();
            return;
        }
        // Depends on the cursor, so that small pages take turns among the shards.
        long turn = shards.stream().mapToLong(shard -> shard.position.number()).sum();
        Collections.rotate(ready, Math.floorMod(Long.hashCode(turn * 0x9E3779B97F4A7C15L) >>> 8, ready.size()));
        int asked = Math.min(Math.min(ready.size(), SHARDS_AT_ONCE), count - changes.size());
        int countOfEach = (count - changes.size()) / asked;
        long bytesOfEach = Math.max(1, (maxBytes - bytes) / asked);
        FeedFilter wanted = filter.get();
        leaders.sendToAll(
                ready.subList(0, asked).stream().map(shard -> shard.number).toList(),
                number -> {
                    Shard shard = shards.get(number);
                    return new FeedWork.Changes(
                            feed,
                            new FeedQuery(
                                    shard.position, shard.awaited != null, countOfEach, bytesOfEach, wanted, asDump));
                },
                timeoutMs,
                results -> {
                    if (take(results, failure)) {
                        fill(maxBytes, done, failure);
                    }
                });
    }

    private boolean isReady(Shard shard) {
        FeedRecord.Source source = shard.awaited;
        return shard.end == null
                && !(shard.isSilent && !isEmpty())
                && (source == null || shards.get(source.shard()).position.number() >= source.number());
    }

    /** Returns false after a failure. */
    private boolean take(SortedMap<Integer, RespValue> results, Consumer<RespValue> failure) {
        Map<Integer, RespValue> silent = new TreeMap<>();
        for (Map.Entry<Integer, RespValue> result : results.entrySet()) {
            Shard shard = shards.get(result.getKey());
            RespValue value = result.getValue();
            shard.isSilent = Leaders.isSilence(value);
            RespValue error = shard.isSilent ? null : value.isError() ? value : take(shard, FeedWork.Found.of(value));
            if (error != null) {
                failure.accept(error);
                return false;
            } else if (shard.isSilent) {
                silent.put(shard.number, value);
            }
        }
        if (isEmpty() && !silent.isEmpty()) {
            timeoutMs *= 2;
            shards.forEach(shard -> shard.end = null);
            if (timeoutMs > ShardClient.TIMEOUT_MS / 2) {
                return !Leaders.fails(silent, failure);
            }
        } else if (shards.stream().noneMatch(shard -> shard.isSilent)) {
            timeoutMs = FIRST_TIMEOUT_MS;
        }
        return checkSources(failure);
    }

    /** Returns an error, or null. */
    private @Nullable RespValue take(Shard shard, FeedWork.Found found) {
        FeedSlice slice = found.slice();
        if (slice == null) {
            return found.end().feed() == 0 ? FeedErrors.OFF : FeedErrors.OTHER_FEED;
        } else if (slice.next().number() < shard.position.number()) {
            return FeedQuery.lost(shard.number).reply();
        }
        changes.addAll(slice.changes());
        bytes += slice.bytes();
        shard.position = slice.next();
        shard.untilMs = slice.untilMs();
        shard.end = slice.next().number() == found.end().last() ? found.end() : null;
        shard.awaited = slice.sources().isEmpty() ? null : slice.sources().get(0);
        addShards(Math.max(found.end().shards(), shard.awaited == null ? 0 : shard.awaited.shard() + 1));
        return null;
    }

    /** A source may have replied before it wrote the awaited record. If it still lacks the record when asked again, it has lost it. */
    private boolean checkSources(Consumer<RespValue> failure) {
        Map<Shard, Long> lacking = new LinkedHashMap<>();
        for (Shard shard : shards) {
            FeedRecord.Source awaited = shard.awaited;
            Shard source = awaited == null ? null : shards.get(awaited.shard());
            if (awaited != null
                    && source != null
                    && source.end != null
                    && source.position.number() < awaited.number()) {
                lacking.merge(source, awaited.number(), Math::max);
            }
        }
        for (Map.Entry<Shard, Long> lack : lacking.entrySet()) {
            Shard source = lack.getKey();
            if (source.position.number() < source.doubted) {
                failure.accept(FeedQuery.lost(source.number).reply());
                return false;
            }
            source.doubted = lack.getValue();
            source.end = null;
        }
        return true;
    }
}
