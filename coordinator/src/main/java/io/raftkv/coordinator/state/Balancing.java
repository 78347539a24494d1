package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.BalanceSettings;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.ShardMap;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The part of the replicated state for splits and moves by the planner. Times are cluster times, in ms since 1970.
 *
 * <p>Threads: immutable; nobody changes the maps.
 *
 * @param pins by shard, the group to which an operator has moved it
 * @param movedMs by shard, when the planner has last moved it
 * @param stoppedMs by shard, when a split of it was cancelled, or has ended without moving a slot
 */
public record Balancing(
        BalanceSettings settings,
        SortedMap<Integer, Integer> pins,
        SortedMap<Integer, Long> movedMs,
        SortedMap<Integer, Long> stoppedMs) {
    static final Balancing INITIAL =
            new Balancing(BalanceSettings.DEFAULT, new TreeMap<>(), new TreeMap<>(), new TreeMap<>());

    /** Returns whether a shard is neither pinned nor resting. */
    public boolean mayMove(int shard, long timeMs) {
        return !pins.containsKey(shard) && hasRested(movedMs.get(shard), timeMs);
    }

    /** Returns false for a while after a split that was in vain, or that an operator did not want. */
    public boolean maySplit(int shard, long timeMs) {
        return hasRested(stoppedMs.get(shard), timeMs);
    }

    private boolean hasRested(@Nullable Long sinceMs, long timeMs) {
        return sinceMs == null || timeMs - sinceMs >= settings.restMs();
    }

    Balancing with(BalanceSettings changed) {
        return new Balancing(changed, pins, movedMs, stoppedMs);
    }

    Balancing pinned(int shard, int gid) {
        return new Balancing(settings, with(pins, shard, gid), movedMs, stoppedMs);
    }

    Balancing unpinned(int shard) {
        SortedMap<Integer, Integer> others = new TreeMap<>(pins);
        if (others.remove(shard) == null) {
            throw Refusal.error("shard " + shard + " is not pinned");
        }
        return new Balancing(settings, others, movedMs, stoppedMs);
    }

    Balancing moved(int shard, long timeMs) {
        return new Balancing(settings, pins, with(movedMs, shard, timeMs), stoppedMs);
    }

    Balancing stopped(int shard, long timeMs) {
        return new Balancing(settings, pins, movedMs, with(stoppedMs, shard, timeMs));
    }

    /** Follows a new map. A pin ends when its shard leaves the group or becomes unused. A split pins both halves. */
    Balancing following(ShardMap map) {
        SortedMap<Integer, Integer> kept = new TreeMap<>(pins);
        kept.entrySet().removeIf(pin -> !map.gids().get(pin.getKey()).equals(pin.getValue()));
        map.layout().unused().forEach(kept::remove);
        for (Migration begun : map.layout().migrations()) {
            if (begun.id() == map.version() && !begun.isMerge() && kept.containsKey(begun.source())) {
                kept.put(begun.target(), kept.get(begun.source()));
            }
        }
        return new Balancing(settings, kept, movedMs, stoppedMs);
    }

    private static <V> SortedMap<Integer, V> with(SortedMap<Integer, V> map, int shard, V value) {
        SortedMap<Integer, V> changed = new TreeMap<>(map);
        changed.put(shard, value);
        return changed;
    }

    void write(WireWriter out) {
        out.text(settings.mode().text()).i64(settings.shardBytes()).i64(settings.restMs());
        out.list(pins.entrySet(), (o, pin) -> o.i32(pin.getKey()).i32(pin.getValue()));
        out.list(movedMs.entrySet(), (o, move) -> o.i32(move.getKey()).i64(move.getValue()));
        out.list(stoppedMs.entrySet(), (o, stop) -> o.i32(stop.getKey()).i64(stop.getValue()));
    }

    static Balancing read(WireReader in) {
        return new Balancing(
                new BalanceSettings(BalanceSettings.Mode.parse(in.text()), in.i64(), in.i64()),
                RecordCodec.map(in, WireReader::i32, WireReader::i32),
                RecordCodec.map(in, WireReader::i32, WireReader::i64),
                RecordCodec.map(in, WireReader::i32, WireReader::i64));
    }
}
