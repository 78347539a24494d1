package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.hash.Hash;
import io.raftkv.kvserver.command.stream.StreamEntries;
import io.raftkv.kvserver.command.zset.SortedSet;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/**
 * {@code RKV.BIGKEYS [count [first last]]}: the keys of a range of hash slots that take the most bytes.
 *
 * <p>Threads: immutable.
 */
public record BigKeysRequest(int count, int first, int last) {
    private static final int USUAL_COUNT = 16;
    private static final int MAX_COUNT = 100;
    /** So many that more than 1,000 keys are looked at in the background. */
    private static final int STEPS_PER_KEY = 100;
    /** The place of the bytes in {@link #row}. */
    private static final int BYTES = 2;

    private record SizedKey(Key key, long bytes) {}

    /** Reads the arguments of the command. */
    public static BigKeysRequest parse(byte[][] args) throws CommandException {
        if (args.length == 3 || args.length > 4) {
            throw new CommandException(Errors.SYNTAX);
        }
        long count = args.length == 1 ? USUAL_COUNT : Decimal.parse(args[1]);
        if (count < 1 || count > MAX_COUNT) {
            throw new CommandException("ERR count must be 1 to " + MAX_COUNT);
        }
        long first = args.length == 4 ? Decimal.parse(args[2]) : 0;
        long last = args.length == 4 ? Decimal.parse(args[3]) : KeySlot.SLOTS - 1;
        if (first < 0 || last >= KeySlot.SLOTS || first > last) {
            throw new CommandException(
                    "ERR the hash slots must be 0 to " + (KeySlot.SLOTS - 1) + ", the lower one first");
        }
        return new BigKeysRequest((int) count, (int) first, (int) last);
    }

    /** Returns the arguments that mean this request. */
    public byte[][] args() {
        return Stream.of("RKV.BIGKEYS", count, first, last)
                .map(word -> word.toString().getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new);
    }

    /** Returns the reply: for each key the name, type, bytes and number of elements. The largest key is the first. */
    public RespValue read(View view) {
        long from = Position.firstOf(first);
        long to = Position.firstOf(last + 1);
        view.step(STEPS_PER_KEY * view.count(from, to));
        PriorityQueue<SizedKey> largest = new PriorityQueue<>(Comparator.comparingLong(SizedKey::bytes));
        view.scan(from, to, Integer.MAX_VALUE, key -> {
            long bytes = view.bytes(key);
            if (largest.size() < count) {
                largest.add(new SizedKey(key, bytes));
            } else if (bytes > largest.element().bytes) {
                largest.remove();
                largest.add(new SizedKey(key, bytes));
            }
        });
        return largest(largest.stream().map(found -> row(view, found)).toList());
    }

    private static RespValue row(View view, SizedKey found) {
        Type type = Objects.requireNonNull(view.type(found.key));
        return RespValue.array(
                RespValue.bulk(found.key.bytes()),
                RespValue.bulk(type.text()),
                RespValue.integer(found.bytes),
                RespValue.integer(elements(view, found.key, type)));
    }

    private static long elements(View view, Key key, Type type) {
        return switch (type) {
            case STRING -> 1;
            case HASH -> Hash.of(view, key).size();
            case SET -> Members.of(view, key, type).size();
            case ZSET -> SortedSet.of(view, key).size();
            case LIST -> Objects.requireNonNull(view.rows(key, type)).size();
            case STREAM -> StreamEntries.get(view, key).size();
        };
    }

    /** Returns the first {@code count} of these keys, by their bytes. */
    public RespValue largest(List<RespValue> rows) {
        List<RespValue> sorted = new ArrayList<>(rows);
        sorted.sort(Comparator.comparingLong(row -> -row.asList().get(BYTES).asLong()));
        return RespValue.array(List.copyOf(sorted.subList(0, Math.min(count, sorted.size()))));
    }
}
