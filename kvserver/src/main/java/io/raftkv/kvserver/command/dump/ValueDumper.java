package io.raftkv.kvserver.command.dump;

import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.stream.StreamDump;
import io.raftkv.kvserver.command.stream.StreamEntries;
import io.raftkv.kvserver.command.zset.SortedSet;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.RdbCode;
import org.jspecify.annotations.Nullable;

/** Encodes values as DUMP returns them. Each type has the simplest of the encodings that Redis reads. */
final class ValueDumper {
    private static final int MAX_INTEGER_CHARS = 11;

    private ValueDumper() {}

    /** Encodes the value of a key that exists. */
    static byte[] dump(View view, Key key, Type type) {
        DumpOutput out = new DumpOutput(codeOf(type));
        write(out, view, key, type);
        return out.finish();
    }

    /** Returns the number that stands before a value of this type. */
    static int codeOf(Type type) {
        return switch (type) {
            case STRING -> RdbCode.STRING;
            case LIST -> RdbCode.LIST;
            case SET -> RdbCode.SET;
            case HASH -> RdbCode.HASH;
            case ZSET -> RdbCode.ZSET;
            case STREAM -> RdbCode.STREAM;
        };
    }

    /** Writes the value of a key that exists, without the number of its type. */
    static void write(DumpOutput out, View view, Key key, Type type) {
        switch (type) {
            case STRING -> {
                byte[] value = view.get(key);
                write(out, value == null ? new byte[0] : value);
            }
            case HASH, SET -> members(out, Members.of(view, key, type), type == Type.HASH);
            case LIST -> list(out, view.rows(key, type));
            case ZSET -> sortedSet(out, SortedSet.of(view, key));
            case STREAM -> StreamDump.write(out, StreamEntries.get(view, key));
        }
    }

    private static void members(DumpOutput out, Members members, boolean withValues) {
        out.length(members.size());
        for (Members.Cursor at = members.at(0); at.next(); ) {
            write(out, at.member());
            if (withValues) {
                write(out, at.value());
            }
        }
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
