package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.BalanceSettings;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.ShardMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of the replicated state for splits and moves by the planner. Times are cluster times, in ms since 1970.
 *
 * <p>Threads: immutable. Callers must not change the maps.
 *
 * @param pins by shard, the group to which an operator has moved it
 * @param departures by shard, the groups that the planner has lately moved it away from
 * @param stoppedMs by shard, when a split of it was cancelled, or has ended without moving a slot
 */
public record Balancing(
        BalanceSettings settings,
        SortedMap<Integer, Integer> pins,
        SortedMap<Integer, List<Departure>> departures,
        SortedMap<Integer, Long> stoppedMs) {
    /** A shard does not return to a group for so many rests. Space and CPU could otherwise pass it round. */
    private static final int RESTS_BEFORE_RETURN = 24;

    static final Balancing INITIAL =
            new Balancing(BalanceSettings.DEFAULT, new TreeMap<>(), new TreeMap<>(), new TreeMap<>());

    /** A move of a shard away from a group. */
    public record Departure(int gid, long timeMs) {}

    /** Returns whether a shard is neither pinned nor resting, and has not left that group lately. */
    public boolean mayMove(int shard, int gid, long timeMs) {
        return !pins.containsKey(shard)
                && lately(shard, timeMs).allMatch(left -> left.gid() != gid && hasRested(left.timeMs(), timeMs));
    }

    private Stream<Departure> lately(int shard, long timeMs) {
        return departures.getOrDefault(shard, List.of()).stream()
                .filter(left -> timeMs - left.timeMs() < RESTS_BEFORE_RETURN * settings.restMs());
    }

    /** Returns false for a while after a split that was in vain, or that an operator did not want. */
    public boolean maySplit(int shard, long timeMs) {
        return hasRested(stoppedMs.get(shard), timeMs);
    }

    private boolean hasRested(@Nullable Long sinceMs, long timeMs) {
        return sinceMs == null || timeMs - sinceMs >= settings.restMs();
    }

    Balancing with(BalanceSettings changed) {
        return new Balancing(changed, pins, departures, stoppedMs);
    }

    Balancing pinned(int shard, int gid) {
        return new Balancing(settings, with(pins, shard, gid), departures, stoppedMs);
    }

    Balancing unpinned(int shard) {
        SortedMap<Integer, Integer> others = new TreeMap<>(pins);
        if (others.remove(shard) == null) {
            throw Refusal.error("shard " + shard + " is not pinned");
        }
        return new Balancing(settings, others, departures, stoppedMs);
    }

    Balancing moved(int shard, int fromGid, long timeMs) {
        List<Departure> all = Stream.concat(lately(shard, timeMs), Stream.of(new Departure(fromGid, timeMs)))
                .toList();
        return new Balancing(settings, pins, with(departures, shard, all), stoppedMs);
    }

    Balancing stopped(int shard, long timeMs) {
        return new Balancing(settings, pins, departures, with(stoppedMs, shard, timeMs));
    }

    /** Follows a new map. A pin ends when its shard leaves the group or becomes unused. A split pins both halves. */
    Balancing following(ShardMap map) {
        TreeMap<Integer, Integer> kept = new TreeMap<>(pins);
        kept.entrySet().removeIf(pin -> !map.gids().get(pin.getKey()).equals(pin.getValue()));
        map.layout().unused().forEach(kept::remove);
        for (Migration begun : map.layout().migrations()) {
            if (begun.id() == map.version() && !begun.isMerge() && kept.containsKey(begun.source())) {
                kept.put(begun.target(), kept.get(begun.source()));
            }
        }
        return new Balancing(settings, kept, departures, stoppedMs);
    }

    private static <V> SortedMap<Integer, V> with(SortedMap<Integer, V> map, int shard, V value) {
        SortedMap<Integer, V> changed = new TreeMap<>(map);
        changed.put(shard, value);
        return changed;
    }

    void write(WireWriter out) {
        out.text(settings.mode().text()).i64(settings.shardBytes()).i64(settings.restMs());
        out.list(pins.entrySet(), (o, pin) -> o.i32(pin.getKey()).i32(pin.getValue()));
        out.list(departures.entrySet(), (o, shard) -> o.i32(shard.getKey())
                .list(shard.getValue(), (w, left) -> w.i32(left.gid()).i64(left.timeMs())));
        out.list(stoppedMs.entrySet(), (o, stop) -> o.i32(stop.getKey()).i64(stop.getValue()));
    }

    static Balancing read(WireReader in) {
        return new Balancing(
                new BalanceSettings(BalanceSettings.Mode.parse(in.text()), in.i64(), in.i64()),
                RecordCodec.map(in, WireReader::i32, WireReader::i32),
                RecordCodec.map(in, WireReader::i32, i -> i.list(r -> new Departure(r.i32(), r.i64()))),
                RecordCodec.map(in, WireReader::i32, WireReader::i64));
    }
}
