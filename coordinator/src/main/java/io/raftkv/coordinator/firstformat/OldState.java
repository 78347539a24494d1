package io.raftkv.coordinator.firstformat;

import io.raftkv.coordinator.state.Limits;
import io.raftkv.coordinator.state.Node;
import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Converts a snapshot to the state of feature level 1. The old state is:
 *
 * <pre>u32 "RKCS" | u8 version | i64 next session | sessions | services | shard registry | requests | coordinator members</pre>
 *
 * <p>The histories of events and of maps are shortened to the present limits, as on a replica that applies the old commands.
 *
 * <p>Threads: one at a time.
 */
final class OldState {
    static final int NO_LEASE = 0;

    private static final int MAGIC = 0x524b4353;

    /** What an event counts for the limit of its history, besides its arguments. */
    private static final int EVENT_BYTES = 64;

    private final WireReader in;
    private final WireWriter out = new WireWriter();

    /** An item of a history, and what it counts for the limit. */
    private record Item(Consumer<WireWriter> writer, long size) {}

    private OldState(WireReader in) {
        this.in = in;
    }

    /** Returns the converted state, without sessions. Adds the requests in the old state to {@code requests}. */
    static byte[] convert(byte[] old, OldRequests requests) {
        return new OldState(new WireReader(old)).convert(requests);
    }

    /** Reads a node. It has the first feature level until it reports another. */
    static Node node(WireReader in) {
        return new Node(in.i64(), in.text(), in.i32(), FeatureLevel.FIRST);
    }

    private byte[] convert(OldRequests requests) {
        if (in.i32() != MAGIC || in.u8() != 1) {
            throw new WireException("a snapshot does not contain the state of a coordinator");
        }
        out.i32(MAGIC).u8(1).u8(FeatureLevel.FIRST).i64(0).i64(in.i64());
        each(this::session);
        each(this::service);
        shardRegistry();
        requests.read(in);
        members();
        in.end();
        return out.toArray();
    }

    private void session() {
        out.i64(in.i64()).text(in.text()).i32(in.i32());
        optional(() -> out.i32(in.i32()).bytes(in.array()));
    }

    private void service() {
        out.text(in.text()).i32(in.i32()).i64(in.i64());
        each(() -> optional(this::slot));
        out.i64(in.i64());
        history(in.list(OldState::event), Limits.MAX_HISTORY_BYTES);
    }

    private void slot() {
        out.bytes(in.array());
        optional(() -> out.i64(in.i64()).i64(in.i64()));
    }

    private static Item event(WireReader in) {
        long number = in.i64();
        int kind = in.u8();
        List<Bytes> args = in.list(WireReader::bytes);
        long only = in.i64();
        long except = in.i64();
        return new Item(
                out -> out.i64(number)
                        .u8(kind)
                        .list(args, WireWriter::bytes)
                        .i64(only)
                        .i64(except),
                EVENT_BYTES + args.stream().mapToLong(Bytes::length).sum());
    }

    private void shardRegistry() {
        history(in.list(OldState::map), Limits.MAX_MAP_ITEMS);
        SortedSet<Long> servers = new TreeSet<>();
        each(() -> {
            out.text(in.text());
            long server = in.i64();
            servers.add(server);
            out.i64(server);
        });
        out.list(servers, (levels, server) -> levels.i64(server).u8(FeatureLevel.FIRST));
        each(this::genesis);
        each(this::placement);
        each(() -> out.text(in.text()).i32(in.i32())); // Addresses that are in no group, and still hold shards.
    }

    private static Item map(WireReader in) {
        long version = in.i64();
        List<Integer> gids = in.list(WireReader::i32);
        List<Map.Entry<Integer, List<String>>> groups =
                in.list(group -> Map.entry(group.i32(), group.list(WireReader::text)));
        return new Item(
                out -> out.i64(version).list(gids, WireWriter::i32).list(groups, (o, group) -> o.i32(group.getKey())
                        .list(group.getValue(), WireWriter::text)),
                gids.size()
                        + groups.stream()
                                .mapToLong(group -> group.getValue().size())
                                .sum());
    }

    private void genesis() {
        out.i32(in.i32()).i64(in.i64());
        each(() -> out.i64(in.i64()).i64(in.i64()).text(in.text()));
        out.i32(NO_LEASE);
    }

    private void placement() {
        out.i32(in.i32()).i64(in.i64()).i64(in.i64()).i64(in.i64());
        each(() -> out.i64(in.i64()).i64(in.i64())); // Voters.
        each(() -> out.i64(in.i64()).i64(in.i64())); // Retired replicas.
    }

    private void members() {
        out.i64(in.i64()).list(in.list(OldState::node), Node::write).list(in.list(OldState::node), Node::write);
        optional(() -> out.i64(in.i64())
                .optional(in.optional(OldState::node), Node::write)
                .i64(in.i64())
                .bool(in.bool()));
    }

    /** Writes the last items that fit the limit, and at least one. */
    private void history(List<Item> items, long limit) {
        long size = items.stream().mapToLong(Item::size).sum();
        int first = 0;
        while (size > limit && first < items.size() - 1) {
            size -= items.get(first++).size;
        }
        out.list(items.subList(first, items.size()), (o, item) -> item.writer.accept(o));
    }

    /** Copies the length of a list, and runs {@code item} for each of its items. */
    private void each(Runnable item) {
        int count = in.i32();
        out.i32(count);
        for (int i = 0; i < count; i++) {
            item.run();
        }
    }

    private void optional(Runnable value) {
        boolean isPresent = in.bool();
        out.bool(isPresent);
        if (isPresent) {
            value.run();
        }
    }
}
