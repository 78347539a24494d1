package io.raftkv.rdb;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.LongUnaryOperator;

/**
 * The encodings of hashes whose fields have deadlines:
 *
 * <pre>
 * Redis, large: i64 earliest deadline | count | (0, or deadline - earliest + 1 | name | value)*
 * Redis, small: i64 earliest deadline | listpack of (name, value, deadline or 0)*
 * Valkey:       count | (name | value | i64 deadline or -1)*
 * </pre>
 *
 * <p>Threads: any; no state.
 */
public final class FieldDeadlines {
    private FieldDeadlines() {}

    /** Returns whether a payload has one of these encodings. */
    public static boolean areIn(byte[] payload) {
        return payload.length > 0
                && (payload[0] == RdbCode.HASH_OF_VALKEY
                        || payload[0] == RdbCode.HASH_WITH_DEADLINES
                        || payload[0] == RdbCode.HASH_LISTPACK_WITH_DEADLINES);
    }

    /** Reads a hash behind its type. */
    static RdbValue.Fields read(DumpInput in, int code) throws BadDumpException {
        List<byte[]> texts = new ArrayList<>();
        List<Long> deadlines = new ArrayList<>();
        long earliest = code == RdbCode.HASH_OF_VALKEY ? 0 : in.time();
        if (code == RdbCode.HASH_LISTPACK_WITH_DEADLINES) {
            List<byte[]> items = in.listpack();
            check(items.size() % 3 == 0);
            for (int i = 0; i < items.size(); i += 3) {
                texts.addAll(items.subList(i, i + 2));
                deadlines.add(deadline(number(items.get(i + 2)), 0));
            }
        } else {
            for (long left = in.length(); left > 0; left--) {
                long distance = code == RdbCode.HASH_OF_VALKEY ? 0 : in.length();
                texts.addAll(in.strings(2));
                deadlines.add(
                        code == RdbCode.HASH_OF_VALKEY
                                ? deadline(in.time(), -1)
                                : deadline(distance == 0 ? -1 : earliest + distance - 1, -1));
            }
        }
        check(!texts.isEmpty());
        return new RdbValue.Fields(texts, deadlines);
    }

    private static long deadline(long stored, long none) throws BadDumpException {
        check(stored >= 0 || stored == none);
        return stored == none ? RdbRecord.NO_DEADLINE : stored;
    }

    private static long number(byte[] text) throws BadDumpException {
        try {
            return Long.parseLong(new String(text, StandardCharsets.ISO_8859_1));
        } catch (NumberFormatException e) {
            throw BadDumpException.format();
        }
    }

    private static void check(boolean isCorrect) throws BadDumpException {
        if (!isCorrect) {
            throw BadDumpException.format();
        }
    }

    /** Begins a value of the type {@link RdbCode#HASH_WITH_DEADLINES}. */
    public static void writeHead(DumpOutput out, long earliestMs, long fields) {
        out.time(earliestMs);
        out.length(fields);
    }

    /** Writes the deadline of a field. Its name and its value follow. */
    public static void write(DumpOutput out, long earliestMs, long deadlineMs) {
        out.length(deadlineMs == RdbRecord.NO_DEADLINE ? 0 : deadlineMs - earliestMs + 1);
    }

    /** Returns the payload of a hash with other deadlines. */
    public static byte[] change(RdbValue.Fields hash, LongUnaryOperator change) {
        List<Long> deadlines =
                hash.deadlinesMs().stream().map(change::applyAsLong).toList();
        long earliestMs = Collections.min(deadlines);
        DumpOutput out = new DumpOutput(RdbCode.HASH_WITH_DEADLINES);
        writeHead(out, earliestMs, hash.size());
        for (int i = 0; i < hash.size(); i++) {
            write(out, earliestMs, deadlines.get(i));
            out.string(hash.name(i));
            out.string(hash.value(i));
        }
        return out.finish();
    }
}
