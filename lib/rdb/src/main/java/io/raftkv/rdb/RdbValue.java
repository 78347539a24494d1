package io.raftkv.rdb;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A value that DUMP has encoded, in any of the encodings that Redis 2.2 to 7.2 write.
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

    /** A hash: at least one field, each followed by its value. */
    record Fields(List<byte[]> fieldsAndValues) implements RdbValue {}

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
        DumpInput in = new DumpInput(payload, maxHeapBytes);
        int code = in.type();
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
            case RdbCode.STREAM_OLD, RdbCode.STREAM, RdbCode.STREAM_NEW -> new Stream(RdbStream.read(in, code));
            default -> throw BadDumpException.format();
        };
    }

    private static <T> List<T> notEmpty(List<T> parts) throws BadDumpException {
        if (parts.isEmpty()) {
            throw BadDumpException.format();
        }
        return parts;
    }

    private static RdbValue fields(List<byte[]> fieldsAndValues) throws BadDumpException {
        return new Fields(notEmpty(pairs(fieldsAndValues)));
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
