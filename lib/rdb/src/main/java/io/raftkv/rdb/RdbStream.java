package io.raftkv.rdb;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * A decoded stream. Its entries are in order, and each pending entry belongs to one consumer or is released.
 *
 * <p>A part of a stream has some entries, and some lists of some groups. Its consumers may name pending entries of earlier parts. Only the last
 * part is sure to have the numbers and the producers of the stream.
 *
 * <p>The encoding has nodes with some entries each, the head, and the groups. A node is a listpack:
 *
 * <pre>
 * node  = number of entries | of deleted entries | count of names | names | 0 | entries
 * entry = flags | ms | sequence | fields | number of items before       (the id minus that of the node)
 * fields = values, if the names are those of the node | else count, name, value, name, value …
 * </pre>
 *
 * <p>Threads: any; nobody changes the arrays.
 *
 * @param entries in the order of their ids
 * @param lastId at least that of the last entry
 * @param highestDeletedId 0-0 if unknown
 * @param added the number of entries that were ever added
 * @param isOld whether Redis before 7.0 has written the stream, which stored neither {@code highestDeletedId} nor {@code added}
 */
public record RdbStream(
        List<Entry> entries,
        Id lastId,
        Id highestDeletedId,
        long added,
        boolean isOld,
        List<Group> groups,
        Producers producers) {
    private static final int IS_DELETED = 1;
    private static final int HAS_SAME_NAMES = 2;
    private static final Id MIN = new Id(0, 0);

    /** The id of an entry. Both numbers have no sign. */
    public record Id(long ms, long sequence) implements Comparable<Id> {
        @Override
        public int compareTo(Id other) {
            int order = Long.compareUnsigned(ms, other.ms);
            return order != 0 ? order : Long.compareUnsigned(sequence, other.sequence);
        }

        @Override
        public String toString() {
            return Long.toUnsignedString(ms) + "-" + Long.toUnsignedString(sequence);
        }
    }

    /** An entry with the alternating names and values of its fields. */
    public record Entry(Id id, List<byte[]> fields) {}

    /**
     * A group of consumers.
     *
     * @param read the number of entries that the group has read, or -1 if unknown
     * @param released the pending entries that consumers have given back, in the order of their next delivery
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Group(
            byte[] name,
            Id lastId,
            long read,
            SortedMap<Id, Pending> pending,
            List<Consumer> consumers,
            List<Id> released) {}

    /**
     * A consumer with its pending entries.
     *
     * @param activeMs when it last got an entry, or -1
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Consumer(byte[] name, long usedMs, long activeMs, List<Id> pending) {}

    /** An entry that was delivered and not acknowledged. */
    public record Pending(Id id, long deliveredMs, long deliveries) {}

    /** The name that a producer has given to an entry, so that it can add the entry again without an effect. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Named(byte[] name, Id id) {}

    /** A producer with its last entries, the oldest first. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Producer(byte[] name, List<Named> entries) {}

    /**
     * What the stream remembers about its producers.
     *
     * @param seconds how long it remembers an entry
     * @param most how many entries it remembers for each producer
     * @param added the number of entries that ever had a name
     * @param repeated the number of entries that were recognized
     */
    public record Producers(long seconds, long most, List<Producer> all, long added, long repeated) {
        /** With the default settings of Redis. */
        public static final Producers NONE = new Producers(100, 100, List.of(), 0, 0);

        private static Producers read(DumpInput in) throws BadDumpException {
            long seconds = count(in);
            long most = count(in);
            List<Producer> all = new ArrayList<>();
            for (long producers = count(in); producers > 0; producers--) {
                Producer producer = new Producer(in.string(), new ArrayList<>());
                for (long left = count(in); left > 0; left--) {
                    producer.entries.add(new Named(in.string(), readId(in)));
                }
                all.add(producer);
            }
            return new Producers(seconds, most, all, count(in), count(in));
        }

        /** Writes the end of a stream of the type {@link RdbCode#STREAM_WITH_RELEASED}. */
        public void write(DumpOutput out) {
            out.length(seconds);
            out.length(most);
            out.length(all.size());
            for (Producer producer : all) {
                out.string(producer.name);
                out.length(producer.entries.size());
                for (Named entry : producer.entries) {
                    out.string(entry.name);
                    out.length(entry.id.ms);
                    out.length(entry.id.sequence);
                }
            }
            out.length(added);
            out.length(repeated);
        }
    }

    /** Reads a stream behind its type. */
    static RdbStream read(DumpInput in, int code, boolean isPart) throws BadDumpException {
        boolean isOld = code == RdbCode.STREAM_OLD;
        List<Entry> entries = new ArrayList<>();
        for (long nodes = count(in); nodes > 0; nodes--) {
            readNode(in, entries);
        }
        in.length(); // The number of entries.
        Id lastId = readId(in);
        Id highestDeletedId = MIN;
        long added = entries.size();
        if (!isOld) {
            readId(in); // The first entry.
            highestDeletedId = readId(in);
            added = in.length();
        }
        check(entries.isEmpty() || entries.get(entries.size() - 1).id.compareTo(lastId) <= 0);
        List<Group> groups = new ArrayList<>();
        Set<String> names = new TreeSet<>();
        for (long left = count(in); left > 0; left--) {
            Group group = readGroup(in, code);
            groups.add(group);
            check(isPart || isWhole(group));
            check(names.add(new String(group.name, StandardCharsets.ISO_8859_1)));
        }
        Producers producers = code >= RdbCode.STREAM_WITH_PRODUCERS ? Producers.read(in) : Producers.NONE;
        return new RdbStream(entries, lastId, highestDeletedId, added, isOld, groups, producers);
    }

    private static void check(boolean isCorrect) throws BadDumpException {
        if (!isCorrect) {
            throw BadDumpException.format();
        }
    }

    private static long count(DumpInput in) throws BadDumpException {
        long count = in.length();
        check(count >= 0);
        return count; // May be wrong. Then the input ends too early.
    }

    private static Id readId(DumpInput in) throws BadDumpException {
        long ms = in.length();
        return new Id(ms, in.length());
    }

    private static void readNode(DumpInput in, List<Entry> entries) throws BadDumpException {
        byte[] id = in.string();
        check(id.length == 2 * Long.BYTES);
        Id first = new Id(ByteBuffer.wrap(id).getLong(), ByteBuffer.wrap(id).getLong(Long.BYTES));
        Items items = new Items(in.listpack());
        long count = items.number() + items.number();
        List<byte[]> names = items.texts(items.number());
        items.number();
        for (; count > 0; count--) {
            long flags = items.number();
            long ms = first.ms + items.number();
            Id entryId = new Id(ms, first.sequence + items.number());
            List<byte[]> fields = new ArrayList<>();
            if ((flags & HAS_SAME_NAMES) == 0) {
                fields.addAll(items.texts(2 * items.number()));
            } else {
                for (byte[] name : names) {
                    fields.add(name);
                    fields.add(items.text());
                }
            }
            items.number();
            if ((flags & IS_DELETED) == 0) {
                check(entryId.compareTo(entries.isEmpty() ? MIN : entries.get(entries.size() - 1).id) > 0);
                entries.add(new Entry(entryId, fields));
            }
        }
    }

    private static Group readGroup(DumpInput in, int code) throws BadDumpException {
        boolean isOld = code == RdbCode.STREAM_OLD;
        byte[] name = in.string();
        Id lastId = readId(in);
        long read = isOld ? -1 : in.length();
        SortedMap<Id, Pending> all = new TreeMap<>();
        for (long left = count(in); left > 0; left--) {
            Id id = new Id(in.part(), in.part());
            all.put(id, new Pending(id, in.time(), in.length()));
        }
        List<Consumer> consumers = new ArrayList<>();
        for (long left = count(in); left > 0; left--) {
            byte[] consumer = in.string();
            long usedMs = in.time();
            long activeMs = code >= RdbCode.STREAM_NEW ? in.time() : usedMs;
            consumers.add(new Consumer(consumer, usedMs, activeMs, readIds(in)));
        }
        List<Id> released = code == RdbCode.STREAM_WITH_RELEASED ? readIds(in) : List.of();
        return new Group(name, lastId, read, all, consumers, released);
    }

    private static List<Id> readIds(DumpInput in) throws BadDumpException {
        List<Id> ids = new ArrayList<>();
        for (long left = count(in); left > 0; left--) {
            ids.add(new Id(in.part(), in.part()));
        }
        return ids;
    }

    /** Returns whether each pending entry is named once. */
    private static boolean isWhole(Group group) {
        Set<Id> left = new TreeSet<>(group.pending.keySet());
        Stream<Id> owned = group.consumers.stream().flatMap(consumer -> consumer.pending.stream());
        return Stream.concat(owned, group.released.stream()).allMatch(left::remove) && left.isEmpty();
    }

    /** The items of a listpack, which may be damaged. */
    private static final class Items {
        private final List<byte[]> items;
        private int next;

        Items(List<byte[]> items) {
            this.items = items;
        }

        byte[] text() throws BadDumpException {
            check(next < items.size());
            return items.get(next++);
        }

        List<byte[]> texts(long count) throws BadDumpException {
            check(count >= 0 && count <= items.size() - next);
            next += (int) count;
            return items.subList(next - (int) count, next);
        }

        long number() throws BadDumpException {
            try {
                return Long.parseLong(new String(text(), StandardCharsets.ISO_8859_1));
            } catch (NumberFormatException e) {
                throw BadDumpException.format();
            }
        }
    }
}
