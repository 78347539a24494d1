package io.raftkv.coordinator.state;

import io.raftkv.config.PlacementSettings;
import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Fence;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.SettingSource;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotLayout;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.UserLines;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Writes the records of the client protocol to the coordinator's log and snapshots. This form does not change when the client protocol
 * does.
 *
 * <p>Threads: any; no state.
 */
final class RecordCodec {
    private RecordCodec() {}

    static void write(WireWriter out, Fence fence) {
        out.i64(fence.generation()).i64(fence.term());
    }

    static Fence fence(WireReader in) {
        return new Fence(in.i64(), in.i64());
    }

    static void write(WireWriter out, ShardMap map) {
        out.i64(map.version()).list(map.gids(), WireWriter::i32);
        writeGroups(out, map.groups());
    }

    static ShardMap shardMap(WireReader in) {
        return new ShardMap(in.i64(), in.list(WireReader::i32), groups(in));
    }

    static void write(WireWriter out, SlotLayout layout) {
        out.i32(layout.owners().founders());
        out.list(layout.owners().moved(), (o, range) -> o.i32(range.first())
                .i32(range.last())
                .i32(range.shard())
                .i64(range.epoch()));
        out.list(layout.migrations(), (o, migration) -> o.i64(migration.id())
                .i32(migration.source())
                .i32(migration.target())
                .i32(migration.firstSlot())
                .bool(migration.isMerge())
                .bool(migration.isCancelled()));
        out.list(layout.unused(), WireWriter::i32);
    }

    static SlotLayout layout(WireReader in) {
        return new SlotLayout(
                new SlotOwners(in.i32(), in.list(i -> new SlotRange(i.i32(), i.i32(), i.i32(), i.i64()))),
                in.list(i -> new Migration(i.i64(), i.i32(), i.i32(), i.i32(), i.bool(), i.bool())),
                in.list(WireReader::i32));
    }

    static WireWriter writeGroups(WireWriter out, SortedMap<Integer, List<String>> groups) {
        return out.list(
                groups.entrySet(), (o, group) -> o.i32(group.getKey()).list(group.getValue(), WireWriter::text));
    }

    static SortedMap<Integer, List<String>> groups(WireReader in) {
        return map(in, WireReader::i32, i -> i.list(WireReader::text));
    }

    static void write(WireWriter out, Genesis genesis) {
        out.i32(genesis.shard()).i64(genesis.generation());
        out.list(
                genesis.voters(),
                (o, voter) -> o.i64(voter.server()).i64(voter.incarnation()).text(voter.address()));
        out.i32(genesis.leaseMs());
    }

    static Genesis genesis(WireReader in) {
        return new Genesis(in.i32(), in.i64(), in.list(i -> new Genesis.Voter(i.i64(), i.i64(), i.text())), in.i32());
    }

    static void write(WireWriter out, Placement placement) {
        out.i32(placement.shard()).i64(placement.generation()).i64(placement.index());
        out.i64(placement.mapVersion());
        writeReplicas(out, placement.voters());
        writeReplicas(out, placement.retired());
    }

    private static void writeReplicas(WireWriter out, SortedMap<Long, Long> replicas) {
        out.list(replicas.entrySet(), (o, replica) -> o.i64(replica.getKey()).i64(replica.getValue()));
    }

    static Placement placement(WireReader in) {
        return new Placement(in.i32(), in.i64(), in.i64(), in.i64(), replicas(in), replicas(in));
    }

    private static SortedMap<Long, Long> replicas(WireReader in) {
        return map(in, WireReader::i64, WireReader::i64);
    }

    static void write(WireWriter out, UserLines users) {
        out.i64(users.version());
        out.list(users.lines().entrySet(), (o, user) -> o.text(user.getKey()).text(user.getValue()));
        out.list(users.created().entrySet(), (o, user) -> o.text(user.getKey()).i64(user.getValue()));
    }

    static UserLines users(WireReader in) {
        return new UserLines(
                in.i64(), map(in, WireReader::text, WireReader::text), map(in, WireReader::text, WireReader::i64));
    }

    static <K extends Comparable<K>, V> SortedMap<K, V> map(
            WireReader in, Function<WireReader, K> key, Function<WireReader, V> value) {
        SortedMap<K, V> map = new TreeMap<>();
        in.list(i -> Map.entry(key.apply(i), value.apply(i)))
                .forEach(entry -> map.put(entry.getKey(), entry.getValue()));
        return map;
    }

    static WireWriter write(WireWriter out, Map<String, String> settings) {
        return out.list(
                settings.entrySet(), (o, setting) -> o.text(setting.getKey()).text(setting.getValue()));
    }

    static SortedMap<String, String> settings(WireReader in) {
        return map(in, WireReader::text, WireReader::text);
    }

    static SettingSource settingSource(WireReader in) {
        String text = in.text();
        try {
            return SettingSource.parse(text);
        } catch (IllegalArgumentException e) {
            throw new WireException("no source of a setting: " + e.getMessage());
        }
    }

    static WireWriter write(WireWriter out, PlacementSettings placement) {
        return out.text(placement.zone()).bool(placement.spare());
    }

    static PlacementSettings placementSettings(WireReader in) {
        return new PlacementSettings(in.text(), in.bool());
    }
}
