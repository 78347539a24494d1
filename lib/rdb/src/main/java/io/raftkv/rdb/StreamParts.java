package io.raftkv.rdb;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Divides a stream into parts, see {@link RdbStream}. A group or consumer that does not fit into one part is repeated in the next.
 *
 * <p>Threads: one.
 */
final class StreamParts {
    private static final int ID_BYTES = 2 * Long.BYTES;

    private final ValueParts value;
    private final RdbInput in;
    private final ValueParts.Items nodes;
    private final List<Group> groups = new ArrayList<>();
    /** The numbers of the stream; null until they were read. */
    private byte @Nullable [] head;

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Group(byte[] head, ValueParts.Items pending, List<Consumer> consumers, ValueParts.Items released) {}

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Consumer(byte[] head, ValueParts.Items pending) {}

    StreamParts(ValueParts value) {
        this.value = value;
        this.in = value.in;
        this.nodes = value.new Items();
    }

    void read() throws IOException {
        items(nodes, value::skipPair);
        head = value.copy(() -> in.skipLengths(headNumbers()));
        for (long left = in.count(); left > 0; left--) {
            passIfFull();
            readGroup();
        }
        DumpOutput payload = part();
        if (value.code >= RdbCode.STREAM_WITH_PRODUCERS) {
            payload.bytes(value.copy(this::skipProducers));
        }
        value.pass(payload, true);
    }

    private int headNumbers() {
        return value.code == RdbCode.STREAM_OLD ? 3 : 8;
    }

    private void items(ValueParts.Items items, ValueParts.Skip item) throws IOException {
        for (long left = in.count(); left > 0; left--) {
            passIfFull();
            items.add(item, this::pass);
        }
    }

    private void readGroup() throws IOException {
        byte[] groupHead = value.copy(() -> {
            in.skipString();
            in.skipLengths(value.code == RdbCode.STREAM_OLD ? 2 : 3);
        });
        Group group = new Group(groupHead, value.new Items(), new ArrayList<>(), value.new Items());
        groups.add(group);
        items(group.pending, () -> {
            in.skip(ID_BYTES + Long.BYTES);
            in.length();
        });
        for (long left = in.count(); left > 0; left--) {
            passIfFull();
            byte[] consumerHead = value.copy(() -> {
                in.skipString();
                in.skip(value.code >= RdbCode.STREAM_NEW ? 2 * Long.BYTES : Long.BYTES);
            });
            Consumer consumer = new Consumer(consumerHead, value.new Items());
            group.consumers.add(consumer);
            items(consumer.pending, () -> in.skip(ID_BYTES));
        }
        if (value.code == RdbCode.STREAM_WITH_RELEASED) {
            items(group.released, () -> in.skip(ID_BYTES));
        }
    }

    private void skipProducers() throws IOException {
        in.skipLengths(2);
        for (long producers = in.count(); producers > 0; producers--) {
            in.skipString();
            for (long ids = in.count(); ids > 0; ids--) {
                in.skipString();
                in.skipLengths(2);
            }
        }
        in.skipLengths(2);
    }

    private void passIfFull() throws IOException {
        if (value.isFull()) {
            pass();
        }
    }

    private void pass() throws IOException {
        DumpOutput payload = part();
        if (value.code >= RdbCode.STREAM_WITH_PRODUCERS) {
            RdbStream.Producers.NONE.write(payload);
        }
        value.pass(payload, false);
    }

    /** Returns what was read since the last part. Keeps the group and the consumer that are being read. */
    private DumpOutput part() {
        DumpOutput out = new DumpOutput(value.code);
        nodes.moveTo(out);
        if (head != null) {
            out.bytes(head);
        } else {
            for (int i = 0; i < headNumbers(); i++) {
                out.length(i == 1 || i == 2 ? -1 : 0); // The highest last id.
            }
        }
        out.length(groups.size());
        for (Group group : groups) {
            out.bytes(group.head);
            group.pending.moveTo(out);
            out.length(group.consumers.size());
            for (Consumer consumer : group.consumers) {
                out.bytes(consumer.head);
                consumer.pending.moveTo(out);
            }
            if (value.code == RdbCode.STREAM_WITH_RELEASED) {
                group.released.moveTo(out);
            }
            keepLast(group.consumers);
        }
        keepLast(groups);
        return out;
    }

    private static void keepLast(List<?> list) {
        list.subList(0, Math.max(0, list.size() - 1)).clear();
    }
}
