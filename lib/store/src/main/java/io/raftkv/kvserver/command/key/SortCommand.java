package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Doubles;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.string.StringCommands;
import io.raftkv.kvserver.command.zset.SortedSet;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.engine.WrongTypeException;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * SORT and SORT_RO. As Redis in cluster mode, they refuse the patterns of cluster clients, which could name keys of other shards.
 *
 * <p>Threads: one.
 */
public final class SortCommand {
    private static final Comparator<byte[]> BY_BYTES = Arrays::compareUnsigned;
    private static final byte[] NOTHING = {};

    private boolean descends;
    private boolean byText;
    /** False if {@code BY} names a constant. Then the elements keep their order. */
    private boolean sorts = true;

    /** Names what is compared in place of the elements, or null. */
    private @Nullable SortPattern by;
    /** Name what is returned in place of the elements. */
    private final List<SortPattern> gets = new ArrayList<>();

    private boolean ordersSets;
    private boolean countsEachItem;
    private long start;
    /** Negative for all elements. */
    private long count = -1;

    private @Nullable Key destination;

    private SortCommand() {}

    @SuppressWarnings("ArrayRecordComponent") // Never compared by equals.
    private record Scored(double score, byte[] element) implements Comparable<Scored> {
        @Override
        public int compareTo(Scored other) {
            return score == other.score
                    ? Arrays.compareUnsigned(element, other.element)
                    : Double.compare(score, other.score);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // Never compared by equals.
    private record Named(byte @Nullable [] by, byte[] element) {}

    public static List<Command> rows() {
        return List.of(
                Command.write(52, "sort", SortCommand::sort).since(Feature.REDIS_7),
                Command.read(53, "sort_ro", SortCommand::sortReadOnly)
                        .replyBytes(SortCommand::replyBytes)
                        .since(Feature.REDIS_7));
    }

    private static RespValue sortReadOnly(View view, Args args) throws CommandException {
        return parse(view, args, false).reply(view, args);
    }

    /** Counts all elements, and what the patterns return for those in the reply. */
    private static long replyBytes(View view, Args args) throws CommandException {
        Key key = args.key(1);
        long bytes = view.bytes(key);
        Type type = args.isOutsideLog() && bytes <= args.maxReplyBytes() ? view.type(key) : null;
        if (type == null) {
            return bytes;
        }
        SortCommand command = parse(view, args, false);
        if (command.gets.isEmpty()) {
            return bytes;
        }
        boolean isWhole = command.start <= 0 && command.count < 0;
        return bytes + command.namedBytes(view, args, isWhole ? elements(view, key, type) : command.run(view, key));
    }

    /** Above the limit of the read, the remaining elements count like those before. */
    private long namedBytes(View view, Args args, List<byte[]> elements) {
        long bytes = 0;
        for (int i = 0; i < elements.size(); i++) {
            if (bytes > args.maxReplyBytes()) {
                return bytes + bytes / i * (elements.size() - i);
            }
            view.step(gets.size());
            bytes += args.itemBytes(gets.size());
            for (SortPattern get : gets) {
                bytes += get.lengthOf(view, elements.get(i));
            }
        }
        return bytes;
    }

    /** The engine counts what it copies. The element itself, or a missing value, takes as much in a reply or a list. */
    private byte @Nullable [] valueOf(View view, SortPattern get, byte[] element) {
        byte[] value = get.valueOf(view, element);
        if (countsEachItem && (value == null || get.isElement())) {
            long length = value == null ? 0 : value.length;
            view.step(1 + length / 1024);
            view.allocate(length, length);
        }
        return value;
    }

    private RespValue reply(View view, Args args) throws CommandException {
        List<RespValue> reply = new ArrayList<>();
        for (byte[] element : run(view, args.key(1))) {
            view.allocate((long) gets.size() * Long.BYTES);
            if (gets.isEmpty()) {
                reply.add(RespValue.bulk(element));
            }
            for (SortPattern get : gets) {
                reply.add(StringCommands.bulkOrNil(valueOf(view, get, element)));
            }
        }
        return RespValue.array(reply);
    }

    private static RespValue sort(Tx tx, Args args) throws CommandException {
        SortCommand command = parse(tx, args, true);
        Key destination = command.destination;
        if (destination == null) {
            return command.reply(tx, args);
        }
        List<byte[]> sorted = command.named(tx, command.run(tx, args.key(1)));
        tx.step(sorted.size());
        tx.remove(destination);
        if (!sorted.isEmpty()) {
            tx.create(destination, Type.LIST).appendAll(sorted);
        }
        return RespValue.integer(sorted.size());
    }

    /** Returns what is stored for the elements. */
    private List<byte[]> named(View view, List<byte[]> elements) {
        if (gets.isEmpty()) {
            return elements;
        }
        List<byte[]> named = new ArrayList<>();
        for (byte[] element : elements) {
            view.allocate((long) gets.size() * Long.BYTES);
            for (SortPattern get : gets) {
                byte[] value = valueOf(view, get, element);
                named.add(value == null ? NOTHING : value);
            }
        }
        return named;
    }

    private static SortCommand parse(View view, Args args, boolean canStore) throws CommandException {
        boolean isInCluster = view.database() == 0;
        SortCommand command = new SortCommand();
        command.ordersSets = args.isInScript() && args.has(Feature.RESULTS_OF_REDIS_8_8);
        command.countsEachItem = args.has(Feature.KEPT_RESULTS);
        for (int i = 2; i < args.count(); i++) {
            int left = args.count() - i - 1;
            String option = args.option(i);
            if (option.equals("ASC") || option.equals("DESC")) {
                command.descends = option.equals("DESC");
            } else if (option.equals("ALPHA")) {
                command.byText = true;
            } else if (option.equals("LIMIT") && left >= 2) {
                command.start = args.integer(++i);
                command.count = args.integer(++i);
            } else if (option.equals("STORE") && left >= 1 && canStore) {
                command.destination = args.key(++i);
            } else if (option.equals("BY") && left >= 1) {
                command.by = new SortPattern(args.get(++i));
                if (SortPattern.isConstant(args.get(i))) {
                    command.sorts = false;
                } else if (isInCluster) {
                    checkSlot(args, i, option);
                }
            } else if (option.equals("GET") && left >= 1) {
                if (isInCluster) {
                    checkSlot(args, i + 1, option);
                }
                command.gets.add(new SortPattern(args.get(++i)));
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        return command;
    }

    private List<byte[]> run(View view, Key key) throws CommandException {
        Type type = view.type(key);
        if (type == null) {
            return List.of();
        }
        List<byte[]> elements = elements(view, key, type);
        if (sorts && !byText) {
            elements = byScore(view, elements);
        } else if (sorts && by != null) {
            elements = byText(view, by, elements);
        } else if (sorts || type == Type.SET && (destination != null || ordersSets)) {
            // A set has no order that a list or a script could keep.
            elements.sort(descends ? BY_BYTES.reversed() : BY_BYTES);
        } else if (descends && type != Type.SET) {
            Collections.reverse(elements);
        }
        int size = elements.size();
        int from = (int) Math.min(Math.max(start, 0), size);
        int most = count < 0 ? size : (int) Math.min(count, size);
        return elements.subList(from, Math.min(from + most, size));
    }

    /** Elements without a text come first. */
    private List<byte[]> byText(View view, SortPattern pattern, List<byte[]> elements) {
        List<Named> named = new ArrayList<>(elements.size());
        for (byte[] element : elements) {
            named.add(new Named(pattern.valueOf(view, element), element));
        }
        Comparator<Named> order = Comparator.comparing(Named::by, Comparator.nullsFirst(BY_BYTES));
        named.sort(descends ? order.reversed() : order);
        return named.stream().map(Named::element).toList();
    }

    private List<byte[]> byScore(View view, List<byte[]> elements) throws CommandException {
        List<Scored> scored = new ArrayList<>(elements.size());
        for (byte[] element : elements) {
            byte[] text = by == null ? element : by.valueOf(view, element);
            double score = text == null || text.length == 0 ? 0 : Doubles.parse(text);
            if (Double.isNaN(score)) {
                throw new CommandException("ERR One or more scores can't be converted into double");
            }
            scored.add(new Scored(score, element));
        }
        scored.sort(descends ? Comparator.reverseOrder() : null);
        return scored.stream().map(Scored::element).toList();
    }

    private static List<byte[]> elements(View view, Key key, Type type) {
        List<byte[]> elements = new ArrayList<>();
        Rows rows = type == Type.LIST ? view.rows(key, type) : null;
        if (rows != null) {
            for (Rows.Cursor at = rows.at(0); at.next(); ) {
                elements.add(at.value());
            }
        } else if (type == Type.SET) {
            for (Members.Cursor at = Members.of(view, key, type).at(0); at.next(); ) {
                elements.add(at.member());
            }
        } else if (type == Type.ZSET) {
            for (SortedSet.Cursor at = SortedSet.of(view, key).members(); at.next(); ) {
                elements.add(at.member());
            }
        } else {
            throw WrongTypeException.INSTANCE;
        }
        return elements;
    }

    /** Refuses a pattern that may name keys of another hash slot than the sorted one. */
    private static void checkSlot(Args args, int pattern, String option) throws CommandException {
        String denied = "ERR " + option + " option of SORT denied in Cluster mode";
        if (!args.has(Feature.REDIS_8)) {
            throw new CommandException(denied + ".");
        } else if (!args.is(pattern, "#")
                && AcrossSlots.slotOfPattern(args.get(pattern)) != args.key(1).hashSlot()) {
            throw new CommandException(denied + " when keys formed by the pattern may be in different slots.");
        }
    }
}
