package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.dump.ValueRestorer;
import io.raftkv.kvserver.command.stream.PendingEntries.Pending;
import io.raftkv.kvserver.command.stream.StreamGroup.Consumer;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.ListpackWriter;
import io.raftkv.rdb.RdbStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Encodes streams for {@link ValueDumper}, and stores decoded ones. {@link RdbStream} describes the encoding.
 *
 * <p>Threads: any; this class has no state.
 */
public final class StreamDump {
    private static final int MAX_ENTRIES = 100;
    private static final int MAX_BYTES = 4096;

    private static final int HAS_SAME_NAMES = 2;

    private StreamDump() {}

    /** An entry with the alternating names and values of its fields. */
    private record Entry(StreamId id, List<byte[]> fields) {
        boolean hasNames(List<byte[]> names) {
            if (fields.size() != 2 * names.size()) {
                return false;
            }
            for (int i = 0; i < names.size(); i++) {
                if (!Arrays.equals(names.get(i), fields.get(2 * i))) {
                    return false;
                }
            }
            return true;
        }
    }

    /** Writes a stream behind its type. */
    public static void write(DumpOutput out, StreamEntries stream) {
        writeNodes(out, stream);
        out.length(stream.size());
        write(out, stream.lastId());
        write(out, stream.firstId());
        write(out, stream.highestDeletedId());
        out.length(stream.added());
        List<StreamGroup> groups = StreamGroup.all(stream);
        out.length(groups.size());
        groups.forEach(group -> write(out, group));
    }

    private static void write(DumpOutput out, StreamId id) {
        out.length(id.ms());
        out.length(id.sequence());
    }

    private static void writeNodes(DumpOutput out, StreamEntries stream) {
        List<Entry> entries = new ArrayList<>();
        List<byte[]> nodes = new ArrayList<>();
        int bytes = 0;
        StreamEntries.Range at = stream.range(StreamId.MIN, StreamId.MAX, Long.MAX_VALUE, false);
        while (at.next()) {
            if (entries.size() == MAX_ENTRIES || bytes + at.length() > MAX_BYTES && !entries.isEmpty()) {
                addNode(nodes, entries);
                entries.clear();
                bytes = 0;
            }
            entries.add(new Entry(at.id(), at.fields()));
            bytes += at.length();
        }
        if (!entries.isEmpty()) {
            addNode(nodes, entries);
        }
        out.length(nodes.size() / 2);
        nodes.forEach(out::string);
    }

    /** Adds the id of a node, and its listpack. */
    private static void addNode(List<byte[]> nodes, List<Entry> entries) {
        Entry first = entries.get(0);
        List<byte[]> names = new ArrayList<>();
        for (int i = 0; i < first.fields.size(); i += 2) {
            names.add(first.fields.get(i));
        }
        ListpackWriter node = new ListpackWriter();
        node.number(entries.size());
        node.number(0);
        node.number(names.size());
        names.forEach(node::string);
        node.number(0);
        for (Entry entry : entries) {
            boolean hasSameNames = entry.hasNames(names);
            node.number(hasSameNames ? HAS_SAME_NAMES : 0);
            node.number(entry.id.ms() - first.id.ms());
            node.number(entry.id.sequence() - first.id.sequence());
            int items = hasSameNames ? names.size() : entry.fields.size() + 1;
            if (!hasSameNames) {
                node.number(entry.fields.size() / 2);
            }
            for (int i = hasSameNames ? 1 : 0; i < entry.fields.size(); i += hasSameNames ? 2 : 1) {
                node.string(entry.fields.get(i));
            }
            node.number(items + 3);
        }
        nodes.add(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(first.id.ms())
                .putLong(first.id.sequence())
                .array());
        nodes.add(node.toBytes());
    }

    private static void write(DumpOutput out, StreamGroup group) {
        out.string(group.name());
        write(out, group.lastId());
        out.length(group.read());
        out.length(group.pending().count());
        for (PendingEntries.Range at = group.pending().range(StreamId.MIN, StreamId.MAX); at.next(); ) {
            Pending pending = at.pending();
            out.pair(pending.id().ms(), pending.id().sequence());
            out.time(pending.deliveredMs());
            out.length(pending.deliveries());
        }
        List<Consumer> consumers = group.consumers();
        out.length(consumers.size());
        for (Consumer consumer : consumers) {
            out.string(consumer.name());
            out.time(consumer.usedMs());
            out.length(group.pending().count(consumer));
            for (PendingEntries.Range at = group.pending().range(consumer, StreamId.MIN, StreamId.MAX); at.next(); ) {
                out.pair(at.id().ms(), at.id().sequence());
            }
        }
    }

    /** Prepares a decoded stream for its key. */
    public static ValueRestorer.Value read(RdbStream source) throws CommandException {
        for (RdbStream.Group group : source.groups()) {
            StreamGroup.checkName(group.name());
            for (RdbStream.Consumer consumer : group.consumers()) {
                StreamGroup.checkName(consumer.name());
            }
        }
        return (tx, key) -> {
            StreamEntries stream = StreamEntries.create(tx, key);
            source.entries().forEach(entry -> stream.add(id(entry.id()), entry.fields()));
            stream.remember(id(source.lastId()), id(source.highestDeletedId()), source.added());
            stream.save();
            source.groups().forEach(group -> store(group, source.isOld(), stream));
        };
    }

    private static StreamId id(RdbStream.Id id) {
        return new StreamId(id.ms(), id.sequence());
    }

    private static void store(RdbStream.Group source, boolean isOld, StreamEntries stream) {
        StreamId lastId = id(source.lastId());
        StreamGroup group = StreamGroup.create(
                stream, source.name(), lastId, isOld ? EarlyStreams.addedUpTo(stream, lastId) : source.read());
        for (RdbStream.Consumer owner : source.consumers()) {
            Consumer consumer = group.put(owner.name(), owner.usedMs(), owner.usedMs());
            for (RdbStream.Pending pending : owner.pending()) {
                group.pending()
                        .put(new Pending(
                                id(pending.id()), consumer.number(), pending.deliveredMs(), pending.deliveries()));
            }
        }
        group.save();
    }
}
