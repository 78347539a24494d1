package io.raftkv.kvserver.command.dump;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Doubles;
import io.raftkv.kvserver.command.EarlyLimits;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.hash.Hash;
import io.raftkv.kvserver.command.stream.StreamRestore;
import io.raftkv.kvserver.command.zset.SortedSet;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.protocol.Feature;
import io.raftkv.rdb.BadDumpException;
import io.raftkv.rdb.RdbValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Stores the values that {@link RdbValue} has decoded. */
public final class ValueRestorer {
    private static final int MAX_STRING_BYTES = 512 << 20;
    /** Gaps in shorter strings save little. */
    private static final int DENSE_BYTES = 4_000;
    /** Shorter runs of zeros are stored. */
    private static final int GAP_BYTES = 256;

    private ValueRestorer() {}

    /** A value that was read completely, so that it can be stored without an error. */
    @FunctionalInterface
    public interface Value {
        void store(Tx tx, Key key);
    }

    /**
     * A part of a value, which is added to the earlier ones.
     *
     * @param fields null unless it is a hash
     */
    record Part(Type type, Value value, RdbValue.@Nullable Fields fields) {
        Part(Type type, Value value) {
            this(type, value, null);
        }
    }

    @FunctionalInterface
    private interface Decoder {
        RdbValue decode(byte[] payload, int maxHeapBytes) throws BadDumpException;
    }

    /** Decodes a value for a key that is absent. */
    static Value whole(byte[] payload, Args args) throws CommandException {
        boolean isRedis7 = !args.has(Feature.REDIS_8);
        RdbValue value = decode(isRedis7 ? RdbValue::readOfRedis7 : RdbValue::read, payload, args);
        if (value instanceof RdbValue.Text text && (isRedis7 || text.bytes().length <= DENSE_BYTES)) {
            return (tx, key) -> tx.set(key, text.bytes());
        }
        return prepare(value, false, 0, args).value;
    }

    /** @param position the length of the string that this part continues */
    static Part part(byte[] payload, long position, Args args) throws CommandException {
        return prepare(decode(RdbValue::readPart, payload, args), true, position, args);
    }

    private static RdbValue decode(Decoder decoder, byte[] payload, Args args) throws CommandException {
        try {
            long bytes = args.maxBytes(EarlyLimits.RESTORE_BYTES) / 2; // The stored value takes the other half.
            return decoder.decode(payload, (int) Math.min(Integer.MAX_VALUE, bytes));
        } catch (BadDumpException e) {
            String error = String.valueOf(e.getMessage());
            throw e.isTooLarge() ? CommandException.ofLimit(error) : new CommandException(error);
        }
    }

    private static Part prepare(RdbValue value, boolean isPart, long position, Args args) throws CommandException {
        if (value instanceof RdbValue.Text text) {
            if (position + text.bytes().length > MAX_STRING_BYTES) {
                throw new CommandException(Errors.TOO_LONG);
            }
            return new Part(Type.STRING, (tx, key) -> writeSparse(tx, key, position, text.bytes()));
        } else if (value instanceof RdbValue.Fields fields) {
            return new Part(Type.HASH, hash(fields, args.level()), fields);
        } else if (value instanceof RdbValue.Members members) {
            return new Part(Type.SET, (tx, key) -> {
                Members set = Members.change(tx, key, Type.SET);
                members.members().forEach(set::add);
            });
        } else if (value instanceof RdbValue.Scores scores) {
            return new Part(Type.ZSET, sortedSet(scores));
        } else if (value instanceof RdbValue.Elements elements) {
            return new Part(Type.LIST, (tx, key) -> tx.create(key, Type.LIST).appendAll(elements.elements()));
        }
        return new Part(
                Type.STREAM,
                new StreamRestore(((RdbValue.Stream) value).stream(), !args.has(Feature.REDIS_8), isPart)::store);
    }

    /** Leaves out the runs of zeros, so that a sparse bitmap takes no more memory than it had. */
    public static void writeSparse(Tx tx, Key key, long position, byte[] bytes) {
        int from = 0;
        int end = 0; // Behind the last byte that is not zero.
        for (int at = 0; at < bytes.length; at++) {
            if (bytes[at] != 0 || at == bytes.length - 1) { // The last byte sets the length.
                if (at - end >= GAP_BYTES) {
                    if (end > from) {
                        tx.write(key, position + from, Arrays.copyOfRange(bytes, from, end));
                    }
                    from = at;
                }
                end = at + 1;
            }
        }
        tx.write(key, position + from, from == 0 ? bytes : Arrays.copyOfRange(bytes, from, end));
    }

    private static Value hash(RdbValue.Fields fields, int level) throws CommandException {
        if (!fields.deadlinesMs().isEmpty()) {
            Hash.checkNames(fields.fieldsAndValues(), 2);
        }
        return (tx, key) -> {
            Hash hash = Hash.change(tx, key, level);
            for (int i = 0; i < fields.size(); i++) {
                if (fields.deadlineMs(i) > tx.timeMs()) {
                    hash.put(fields.name(i), fields.value(i), fields.deadlineMs(i));
                }
            }
            hash.save();
        };
    }

    private static Value sortedSet(RdbValue.Scores scores) throws CommandException {
        List<SortedSet.Item> items = new ArrayList<>();
        for (RdbValue.Scored member : scores.members()) {
            byte[] text = member.text();
            double score = text == null ? member.score() : Doubles.parse(text);
            if (Double.isNaN(score)) {
                throw new CommandException("ERR Bad data format");
            }
            items.add(new SortedSet.Item(member.member(), score));
        }
        return (tx, key) -> {
            SortedSet set = SortedSet.change(tx, key);
            items.forEach(item -> set.put(item.member(), item.score()));
        };
    }
}
