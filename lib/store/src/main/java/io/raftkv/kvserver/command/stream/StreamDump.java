package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.stream.PendingEntries.Pending;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.ListpackWriter;
import io.raftkv.rdb.RdbCode;
import io.raftkv.rdb.RdbStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/**
 * Encodes streams for DUMP and backups. {@link RdbStream} describes the encoding.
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

    /**
     * Returns the oldest encoding that holds a stream, so that most servers read it.
     *
     * @param isExact whether it must also hold when each consumer last got an entry
     */
    public static int codeOf(View view, Key key, boolean isExact) {
        StreamEntries stream = StreamEntries.get(view, key);
        List<StreamGroup> groups = StreamGroup.all(stream);
        if (stream.hasProducers()
                || groups.stream().anyMatch(group -> group.pending().released() > 0)) {
            return RdbCode.STREAM_WITH_RELEASED;
        }
        return isExact && !groups.isEmpty() ? RdbCode.STREAM_NEW : RdbCode.STREAM;
    }

    /** Writes a stream behind its type. */
    public static void write(DumpOutput out, View view, Key key, int code) {
        StreamEntries stream = StreamEntries.get(view, key);
        writeNodes(out, stream, out.hasReceiver());
        out.length(stream.size());
        write(out, stream.lastId());
        write(out, stream.firstId());
        write(out, stream.highestDeletedId());
        out.length(stream.added());
        List<StreamGroup> groups = StreamGroup.all(stream);
        out.length(groups.size());
        groups.forEach(group -> write(out, group, code));
        if (code == RdbCode.STREAM_WITH_RELEASED) {
            producers(new Producers(stream, view.timeMs())).write(out);
        }
    }

    private static RdbStream.Producers producers(Producers producers) {
        List<RdbStream.Producer> all = new ArrayList<>();
        for (Producers.Message message : producers.messages()) {
            if (all.isEmpty() || !Arrays.equals(all.get(all.size() - 1).name(), message.producer())) {
                all.add(new RdbStream.Producer(message.producer(), new ArrayList<>()));
            }
            all.get(all.size() - 1)
                    .entries()
                    .add(new RdbStream.Named(
                            message.name(),
                            new RdbStream.Id(message.id().ms(), message.id().sequence())));
        }
        Producers.State state = producers.state();
        return new RdbStream.Producers(state.seconds(), state.most(), all, state.added(), state.repeated());
    }

    private static void write(DumpOutput out, StreamId id) {
        out.length(id.ms());
        out.length(id.sequence());
    }

    /** @param readsTwice whether the nodes are counted first, so that they need not fit into the memory */
    private static void writeNodes(DumpOutput out, StreamEntries stream, boolean readsTwice) {
        if (readsTwice) {
            out.length(forEachNode(stream, false, entries -> {}));
            forEachNode(stream, true, entries -> nodeOf(entries).forEach(out::string));
        } else {
            List<byte[]> nodes = new ArrayList<>();
            out.length(forEachNode(stream, true, entries -> nodes.addAll(nodeOf(entries))));
            nodes.forEach(out::string);
        }
    }

    /** Returns the number of nodes. */
    private static long forEachNode(StreamEntries stream, boolean withFields, Consumer<List<Entry>> visitor) {
        List<Entry> entries = new ArrayList<>();
        long nodes = 0;
        int bytes = 0;
        StreamEntries.Range at = stream.range(StreamId.MIN, StreamId.MAX, Long.MAX_VALUE, false);
        while (at.next()) {
            if (entries.size() == MAX_ENTRIES || bytes + at.length() > MAX_BYTES && !entries.isEmpty()) {
                visitor.accept(entries);
                entries.clear();
                bytes = 0;
            }
            nodes += entries.isEmpty() ? 1 : 0;
            entries.add(new Entry(at.id(), withFields ? at.fields() : List.of()));
            bytes += at.length();
        }
        if (!entries.isEmpty()) {
            visitor.accept(entries);
        }
        return nodes;
    }

    /** Returns the id of a node, and its listpack. */
    private static List<byte[]> nodeOf(List<Entry> entries) {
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
        return List.of(
                ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(first.id.ms())
                        .putLong(first.id.sequence())
                        .array(),
                node.toBytes());
    }

    private static void write(DumpOutput out, StreamGroup group, int code) {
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
        List<StreamGroup.Consumer> consumers = group.consumers();
        out.length(consumers.size());
        for (StreamGroup.Consumer consumer : consumers) {
            out.string(consumer.name());
            out.time(consumer.usedMs());
            if (code >= RdbCode.STREAM_NEW) {
                out.time(consumer.activeMs());
            }
            out.length(group.pending().count(consumer));
            for (PendingEntries.Range at = group.pending().range(consumer, StreamId.MIN, StreamId.MAX); at.next(); ) {
                out.pair(at.id().ms(), at.id().sequence());
            }
        }
        if (code == RdbCode.STREAM_WITH_RELEASED) {
            long released = group.pending().released();
            out.length(released);
            Iterator<Pending> queue = released == 0
                    ? Collections.emptyIterator()
                    : group.pending().queue().iterator();
            for (; released > 0; released--) {
                StreamId id = queue.next().id();
                out.pair(id.ms(), id.sequence());
            }
        }
    }
}
