package io.raftkv.kvserver.command.dump;

import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.hash.Hash;
import io.raftkv.kvserver.command.stream.StreamDump;
import io.raftkv.kvserver.command.zset.SortedSet;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.FieldDeadlines;
import io.raftkv.rdb.RdbCode;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Encodes values as DUMP returns them. Each type has the simplest of the encodings that Redis reads. */
public final class ValueDumper {
    private static final int MAX_INTEGER_CHARS = 11;
    private static final int DENSE_BYTES = 8_000;

    private static final int SAMPLES = 32;
    private static final int SAMPLE_BYTES = 64;

    private ValueDumper() {}

    /** Encodes the value of a key that exists. */
    public static byte[] dump(View view, Key key, Type type, boolean isRedis7) {
        // The search for another encoding takes steps, which would change the results of early entries.
        int code = isRedis7 && type == Type.STREAM ? RdbCode.STREAM : codeOf(view, key, type, false);
        DumpOutput out = new DumpOutput(code);
        write(out, view, key, type, code);
        return out.finish();
    }

    /** Returns the number of the encoding for a value, see {@link ShardDump.Content}. */
    static int codeOf(View view, Key key, Type type, boolean isExact) {
        return switch (type) {
            case STRING -> RdbCode.STRING;
            case LIST -> RdbCode.LIST;
            case SET -> RdbCode.SET;
            case HASH -> view.fieldTimes(key).isNone() ? RdbCode.HASH : RdbCode.HASH_WITH_DEADLINES;
            case ZSET -> RdbCode.ZSET;
            case STREAM -> StreamDump.codeOf(view, key, isExact);
        };
    }

    /** Writes the value of a key that exists, without the number of its type. */
    static void write(DumpOutput out, View view, Key key, Type type, int code) {
        switch (type) {
            case STRING -> {
                byte[] value = view.get(key);
                write(out, value == null ? new byte[0] : value);
            }
            case HASH -> hash(out, Hash.of(view, key));
            case SET -> set(out, Members.of(view, key, type));
            case LIST -> list(out, view.rows(key, type));
            case ZSET -> sortedSet(out, SortedSet.of(view, key));
            case STREAM -> StreamDump.write(out, view, key, code);
        }
    }

    /** Writes a value of a file: as {@link #write}, but without a copy of a long string, and without its gaps. */
    static void writeInPieces(DumpOutput out, View view, Key key, Type type, int code) {
        long length = type == Type.STRING ? view.length(key) : 0;
        if (length <= DENSE_BYTES) {
            write(out, view, key, type, code);
            return;
        }
        Iterable<byte[]> pieces = () -> LongStream.iterate(0, at -> at < length, at -> at + View.PIECE_BYTES)
                .mapToObj(at -> view.get(key, at, Math.min(length, at + View.PIECE_BYTES)))
                .iterator();
        if (isSparse(view, key, length)) {
            out.sparseString(length, pieces);
        } else {
            out.string(length, pieces);
        }
    }

    /** Returns whether most of some samples are zeros. */
    private static boolean isSparse(View view, Key key, long length) {
        byte[] zeros = new byte[SAMPLE_BYTES];
        return LongStream.range(0, SAMPLES)
                        .map(i -> i * (length - SAMPLE_BYTES) / SAMPLES)
                        .filter(at -> Arrays.equals(view.get(key, at, at + SAMPLE_BYTES), zeros))
                        .count()
                > SAMPLES / 2;
    }

    private static void set(DumpOutput out, Members members) {
        out.length(members.size());
        for (Members.Cursor at = members.at(0); at.next(); ) {
            write(out, at.member());
        }
    }

    private static void hash(DumpOutput out, Hash hash) {
        if (hash.hasDeadlines()) {
            FieldDeadlines.writeHead(out, hash.firstDeadlineMs(), hash.size());
        } else {
            out.length(hash.size());
        }
        hash.forEach(at -> {
            if (hash.hasDeadlines()) {
                FieldDeadlines.write(out, hash.firstDeadlineMs(), hash.deadlineMs(at.member()));
            }
            write(out, at.member());
            write(out, at.value());
        });
    }

    private static void sortedSet(DumpOutput out, SortedSet set) {
        out.length(set.size());
        for (SortedSet.Cursor at = set.members(); at.next(); ) {
            write(out, at.member());
            out.number(at.score());
        }
    }

    private static void list(DumpOutput out, @Nullable Rows rows) {
        if (rows != null) {
            out.length(rows.size());
            for (Rows.Cursor at = rows.at(0); at.next(); ) {
                write(out, at.value());
            }
        }
    }

    private static void write(DumpOutput out, byte[] string) {
        if (string.length <= MAX_INTEGER_CHARS && Decimal.isInteger(string)) {
            long value = Decimal.valueOf(string);
            if (value == (int) value) {
                out.integer((int) value);
                return;
            }
        }
        out.string(string);
    }
}
