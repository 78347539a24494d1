package io.raftkv.rdb;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A value that DUMP has encoded, in any of the encodings that Redis 2.2 to 8.8 and Valkey 7 to 9.1 write.
 *
 * <p>Threads: any; nobody changes the arrays.
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public sealed interface RdbValue {
    /** A string. */
    record Text(byte[] bytes) implements RdbValue {}

    /** A list with at least one element. */
    record Elements(List<byte[]> elements) implements RdbValue {}

    /** A set with at least one member. */
    record Members(List<byte[]> members) implements RdbValue {}

    /**
     * A hash: at least one field, each followed by its value.
     *
     * @param deadlinesMs that of each field, or {@link RdbRecord#NO_DEADLINE}; empty if the encoding has none
     */
    record Fields(List<byte[]> fieldsAndValues, List<Long> deadlinesMs) implements RdbValue {
        public int size() {
            return fieldsAndValues.size() / 2;
        }

        public byte[] name(int field) {
            return fieldsAndValues.get(2 * field);
        }

        public byte[] value(int field) {
            return fieldsAndValues.get(2 * field + 1);
        }

        public long deadlineMs(int field) {
            return deadlinesMs.isEmpty() ? RdbRecord.NO_DEADLINE : deadlinesMs.get(field);
        }
    }

    /** A sorted set with at least one member. */
    record Scores(List<Scored> members) implements RdbValue {}

    /**
     * A member of a sorted set.
     *
     * @param text the score, unless it is null; any bytes
     * @param score the score if {@code text} is null; may be NaN
     */
    record Scored(byte[] member, byte @Nullable [] text, double score) {}

    /** A stream. */
    record Stream(RdbStream stream) implements RdbValue {}

    /**
     * Decodes a payload.
     *
     * @throws BadDumpException if the payload is damaged, too new or too large
     */
    static RdbValue read(byte[] payload) throws BadDumpException {
        return read(payload, DumpInput.MAX_HEAP_BYTES);
    }

    /** Like {@link #read(byte[])}, with another limit for the memory of the value. */
    static RdbValue read(byte[] payload, int maxHeapBytes) throws BadDumpException {
        return read(new DumpInput(payload, maxHeapBytes), RdbCode.ARRAY, false);
    }

    /** Decodes a part of a value, see {@link RdbRecord.Value}. A whole value is such a part too. */
    static RdbValue readPart(byte[] payload, int maxHeapBytes) throws BadDumpException {
        return read(new DumpInput(payload, maxHeapBytes), RdbCode.ARRAY, true);
    }

    /** Decodes a payload with a version of Redis 7.0, and a type of Redis 7.2. */
    static RdbValue readOfRedis7(byte[] payload, int maxHeapBytes) throws BadDumpException {
        return read(new DumpInput(payload, maxHeapBytes).ofRedis7(), RdbCode.STREAM_NEW, false);
    }

    private static RdbValue read(DumpInput in, int highestCode, boolean isPart) throws BadDumpException {
        int code = in.type();
        if (code > highestCode || !RdbVersion.hasType(in.version(), code)) {
            throw BadDumpException.format();
        }
        return switch (code) {
            case RdbCode.STRING -> new Text(in.string());
            case RdbCode.HASH -> fields(in.strings(2 * in.length()));
            case RdbCode.HASH_ZIPMAP -> fields(in.zipmap());
            case RdbCode.HASH_ZIPLIST -> fields(in.ziplist());
            case RdbCode.HASH_LISTPACK -> fields(in.listpack());
            case RdbCode.SET -> new Members(notEmpty(in.strings(in.length())));
            case RdbCode.SET_INTSET -> new Members(notEmpty(in.intset()));
            case RdbCode.SET_LISTPACK -> new Members(notEmpty(in.listpack()));
            case RdbCode.ZSET, RdbCode.ZSET_WITH_TEXTS -> new Scores(notEmpty(scores(in, code == RdbCode.ZSET)));
            case RdbCode.ZSET_ZIPLIST -> scores(in.ziplist());
            case RdbCode.ZSET_LISTPACK -> scores(in.listpack());
            case RdbCode.LIST -> new Elements(notEmpty(in.strings(in.length())));
            case RdbCode.LIST_ZIPLIST -> new Elements(notEmpty(in.ziplist()));
            case RdbCode.LIST_QUICKLIST, RdbCode.LIST_QUICKLIST_2 ->
                new Elements(notEmpty(nodes(in, code == RdbCode.LIST_QUICKLIST_2)));
            case RdbCode.HASH_OF_VALKEY, RdbCode.HASH_WITH_DEADLINES, RdbCode.HASH_LISTPACK_WITH_DEADLINES ->
                FieldDeadlines.read(in, code);
            default -> new Stream(RdbStream.read(in, code, isPart));
        };
    }

    private static <T> List<T> notEmpty(List<T> parts) throws BadDumpException {
        if (parts.isEmpty()) {
            throw BadDumpException.format();
        }
        return parts;
    }

    private static RdbValue fields(List<byte[]> fieldsAndValues) throws BadDumpException {
        return new Fields(notEmpty(pairs(fieldsAndValues)), List.of());
    }

    private static List<byte[]> pairs(List<byte[]> strings) throws BadDumpException {
        if (strings.size() % 2 != 0) {
            throw BadDumpException.format();
        }
        return strings;
    }

    private static List<Scored> scores(DumpInput in, boolean isBinary) throws BadDumpException {
        List<Scored> members = new ArrayList<>();
        for (long left = in.length(); left > 0; left--) {
            byte[] member = in.string();
            members.add(isBinary ? new Scored(member, null, in.number()) : new Scored(member, in.numberText(), 0));
        }
        return members;
    }

    private static RdbValue scores(List<byte[]> membersAndScores) throws BadDumpException {
        List<Scored> members = new ArrayList<>();
        for (int i = 0; i < pairs(membersAndScores).size(); i += 2) {
            members.add(new Scored(membersAndScores.get(i), membersAndScores.get(i + 1), 0));
        }
        return new Scores(notEmpty(members));
    }

    /** Reads a list that consists of several ziplists, or of listpacks and single elements. */
    private static List<byte[]> nodes(DumpInput in, boolean hasKinds) throws BadDumpException {
        List<byte[]> elements = new ArrayList<>();
        for (long left = in.length(); left > 0; left--) {
            if (!hasKinds) {
                elements.addAll(in.ziplist());
            } else if (in.length() == 1) {
                elements.add(in.string());
            } else {
                elements.addAll(in.listpack());
            }
        }
        return elements;
    }
}
