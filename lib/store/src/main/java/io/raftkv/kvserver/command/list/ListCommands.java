package io.raftkv.kvserver.command.list;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.command.PopRequest;
import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.command.WaitingTime;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands on lists. The rows of a list are its elements, in their order. */
public final class ListCommands {
    private static final RespValue EMPTY_ARRAY = RespValue.array();

    private ListCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.readValues(135, "lindex", ListCommands::lindex)
                        .replyBytes(ListCommands::elementBytes)
                        .since(Feature.REDIS_7),
                Command.read(136, "llen", ListCommands::llen).since(Feature.REDIS_7),
                Command.read(137, "lrange", ListCommands::lrange)
                        .replyBytes(ListCommands::rangeBytes)
                        .since(Feature.REDIS_7),
                PositionSearch.row(),
                Command.write(139, "lpush", (tx, args) -> push(tx, args, true)).since(Feature.REDIS_7),
                Command.write(140, "lpushx", (tx, args) -> pushIfPresent(tx, args, true))
                        .since(Feature.REDIS_7),
                Command.write(141, "rpush", (tx, args) -> push(tx, args, false)).since(Feature.REDIS_7),
                Command.write(142, "rpushx", (tx, args) -> pushIfPresent(tx, args, false))
                        .since(Feature.REDIS_7),
                Command.write(143, "lpop", (tx, args) -> pop(tx, args, true))
                        .returnsValue(args -> true)
                        .since(Feature.REDIS_7),
                Command.write(144, "rpop", (tx, args) -> pop(tx, args, false))
                        .returnsValue(args -> true)
                        .since(Feature.REDIS_7),
                Command.write(145, "linsert", ListCommands::linsert).since(Feature.REDIS_7),
                Command.write(146, "lset", ListCommands::lset).since(Feature.REDIS_7),
                Command.write(147, "lrem", ListCommands::lrem).since(Feature.REDIS_7),
                Command.write(148, "ltrim", ListCommands::ltrim).since(Feature.REDIS_7),
                Command.write(149, "rpoplpush", (tx, args) -> move(tx, args, false, true))
                        .events((events, args) -> moved(events, args, "rpop", "lpush"))
                        .returnsValue(args -> true)
                        .since(Feature.REDIS_7),
                Command.write(150, "lmove", (tx, args) -> move(tx, args, isLeft(args, 3), isLeft(args, 4)))
                        .events(ListCommands::lmoveEvents)
                        .returnsValue(args -> true)
                        .since(Feature.REDIS_7),
                Command.write(151, "lmpop", (tx, args) -> popFirst(tx, args, 1))
                        .events(popped(1))
                        .returnsValue(args -> true)
                        .since(Feature.REDIS_7),
                Command.write(152, "blpop", (tx, args) -> blockingPop(tx, args, true))
                        .returnsValue(args -> true)
                        .waits(ListCommands::hasElement, ListCommands::lastArgument)
                        .since(Feature.REDIS_7),
                Command.write(153, "brpop", (tx, args) -> blockingPop(tx, args, false))
                        .returnsValue(args -> true)
                        .waits(ListCommands::hasElement, ListCommands::lastArgument)
                        .since(Feature.REDIS_7),
                Command.write(154, "brpoplpush", ListCommands::brpoplpush)
                        .events((events, args) -> moved(events, args, "rpop", "lpush"))
                        .returnsValue(args -> true)
                        .waits(new Command.Blocking(ListCommands::hasSource, ListCommands::lastArgument, true))
                        .since(Feature.REDIS_7),
                Command.write(155, "blmove", ListCommands::blmove)
                        .events(ListCommands::lmoveEvents)
                        .returnsValue(args -> true)
                        .waits(new Command.Blocking(ListCommands::hasSource, ListCommands::timeOfMove, true))
                        .since(Feature.REDIS_7),
                Command.write(156, "blmpop", ListCommands::blmpop)
                        .events(popped(2))
                        .returnsValue(args -> true)
                        .waits(
                                (view, args) -> findList(view, args, popRequest(args, 2)) != null,
                                ListCommands::timeOfPop)
                        .since(Feature.REDIS_7));
    }

    private static @Nullable Rows list(View view, Args args) {
        return view.rows(args.key(1), Type.LIST);
    }

    private static byte[] elementAt(Rows list, long index) {
        Rows.Cursor at = list.at(index);
        at.next();
        return at.value();
    }

    private static RespValue llen(View view, Args args) {
        Rows list = list(view, args);
        return RespValue.integer(list == null ? 0 : list.size());
    }

    /** Returns the rank for an index that may count from the end, or -1 if the list has no such element. */
    private static long rankOf(Rows list, long index) {
        long rank = index < 0 ? list.size() + index : index;
        return rank >= list.size() ? -1 : Math.max(rank, -1);
    }

    private static RespValue lindex(View view, Args args) throws CommandException {
        Rows list = list(view, args);
        if (list == null) {
            return RespValue.nil();
        }
        long rank = rankOf(list, args.integer(2));
        return rank < 0 ? RespValue.nil() : RespValue.bulk(elementAt(list, rank));
    }

    private static long elementBytes(View view, Args args) throws CommandException {
        long bytes = view.bytes(args.key(1));
        Rows list = args.isSmallReply(bytes) ? null : list(view, args);
        long rank = list == null ? -1 : rankOf(list, args.integer(2));
        return list == null || rank < 0 ? bytes : list.bytes(rank, rank + 1);
    }

    /** Unlike a range of bytes, a range that ends before the first element is empty. */
    private static Range range(Rows list, long first, long last) {
        return last < -list.size() ? Range.EMPTY : Range.of(list.size(), first, last);
    }

    private static RespValue lrange(View view, Args args) throws CommandException {
        long first = args.integer(2);
        long last = args.integer(3);
        Rows list = list(view, args);
        return list == null
                ? EMPTY_ARRAY
                : RespValue.array(elements(list, range(list, first, last), false, args.newItems(view)));
    }

    private static long rangeBytes(View view, Args args) throws CommandException {
        long bytes = view.bytes(args.key(1));
        Rows list = args.isSmallReply(bytes) ? null : list(view, args);
        if (list == null) {
            return bytes;
        }
        Range range = range(list, args.integer(2), args.integer(3));
        return list.bytes(range.from(), range.to());
    }

    /** Adds the elements of a range to {@code elements}, in their order or in the reverse one. Returns that list. */
    private static List<RespValue> elements(Rows list, Range range, boolean fromEnd, List<RespValue> elements) {
        Rows.Cursor at = list.at(fromEnd ? range.to() : range.from());
        for (long i = range.length(); i > 0; i--) {
            if (fromEnd) {
                at.previous();
            } else {
                at.next();
            }
            elements.add(RespValue.bulk(at.value()));
        }
        return elements;
    }

    private static RespValue push(Tx tx, Args args, boolean left) {
        Rows list = tx.create(args.key(1), Type.LIST);
        if (!left && args.count() > 3) {
            list.appendAll(Arrays.asList(args.all()).subList(2, args.count()));
        } else {
            for (int i = 2; i < args.count(); i++) {
                list.insert(left ? 0 : list.size(), args.get(i));
            }
        }
        return RespValue.integer(list.size());
    }

    private static RespValue pushIfPresent(Tx tx, Args args, boolean left) {
        return list(tx, args) == null ? RespValue.integer(0) : push(tx, args, left);
    }

    private static RespValue pop(Tx tx, Args args, boolean left) throws CommandException {
        boolean hasCount = args.count() == 3;
        if (args.count() > 3) {
            throw new CommandException(Errors.wrongArguments(left ? "lpop" : "rpop"));
        }
        long count = 1;
        if (hasCount) {
            count = Decimal.atLeast(0, args.get(2), "ERR value is out of range, must be positive");
        }
        Rows list = list(tx, args);
        if (list == null) {
            return hasCount ? RespValue.nullArray() : RespValue.nil();
        }
        List<RespValue> popped = pop(tx, args.key(1), list, left, count);
        return hasCount ? RespValue.array(popped) : popped.get(0);
    }

    /** Removes and returns up to {@code count} elements from one end of a list. */
    private static List<RespValue> pop(Tx tx, Key key, Rows list, boolean left, long count) {
        long size = list.size();
        long most = Math.min(count, size);
        List<RespValue> popped =
                elements(list, left ? new Range(0, most) : new Range(size - most, size), !left, new ArrayList<>());
        if (most == size) {
            tx.remove(key);
        } else if (most > 0) {
            tx.step(most);
            removeRange(tx.create(key, Type.LIST), left ? 0 : size - most, most);
        }
        return popped;
    }

    private static void removeRange(Rows list, long from, long count) {
        for (long rank = from + count - 1; rank >= from; rank--) {
            list.removeAt(rank);
        }
    }

    private static RespValue linsert(Tx tx, Args args) throws CommandException {
        boolean after = args.is(2, "AFTER");
        if (!after && !args.is(2, "BEFORE")) {
            throw new CommandException(Errors.SYNTAX);
        }
        Rows list = list(tx, args);
        if (list == null) {
            return RespValue.integer(0);
        }
        Matches matches = new Matches(list, args.get(3), false);
        while (matches.next()) {
            if (matches.isEqual()) {
                Rows changed = tx.create(args.key(1), Type.LIST);
                changed.insert(matches.rank + (after ? 1 : 0), args.get(4));
                return RespValue.integer(changed.size());
            }
        }
        return RespValue.integer(-1);
    }

    private static RespValue lset(Tx tx, Args args) throws CommandException {
        Rows list = list(tx, args);
        if (list == null) {
            throw new CommandException("ERR no such key");
        }
        long rank = rankOf(list, args.integer(2));
        if (rank < 0) {
            throw new CommandException("ERR index out of range");
        }
        tx.create(args.key(1), Type.LIST).replaceAt(rank, args.get(3));
        return RespValue.ok();
    }

    private static RespValue lrem(Tx tx, Args args) throws CommandException {
        long count = args.integer(2, args.has(Feature.REDIS_8) ? -Long.MAX_VALUE : Long.MIN_VALUE, Long.MAX_VALUE);
        Rows list = list(tx, args);
        if (list == null) {
            return RespValue.integer(0);
        }
        List<Long> ranks = new ArrayList<>();
        Matches matches = new Matches(list, args.get(3), count < 0);
        while ((count == 0 || ranks.size() != Math.abs(count)) && matches.next()) {
            if (matches.isEqual()) {
                tx.allocate(0);
                ranks.add(matches.rank);
            }
        }
        if (!ranks.isEmpty()) {
            tx.step(ranks.size());
            Rows changed = tx.create(args.key(1), Type.LIST);
            for (int i = 0; i < ranks.size(); i++) {
                // The last one first, because a removal changes the ranks behind it.
                changed.removeAt(ranks.get(count < 0 ? i : ranks.size() - 1 - i));
            }
        }
        return RespValue.integer(ranks.size());
    }

    private static RespValue ltrim(Tx tx, Args args) throws CommandException {
        long first = args.integer(2);
        long last = args.integer(3);
        Key key = args.key(1);
        Rows list = list(tx, args);
        if (list == null) {
            return RespValue.ok();
        }
        long size = list.size();
        Range kept = range(list, first, last);
        long removed = size - kept.length();
        if (kept.isEmpty()) {
            tx.remove(key);
        } else if (kept.length() < removed) {
            keepOnly(tx, key, list, kept);
        } else if (removed > 0) {
            tx.step(removed);
            Rows changed = tx.create(key, Type.LIST);
            removeRange(changed, kept.to(), size - kept.to());
            removeRange(changed, 0, kept.from());
        }
        return RespValue.ok();
    }

    /** Replaces a list by a part of it. The number of steps does not depend on the number of elements that go. */
    private static void keepOnly(Tx tx, Key key, Rows list, Range kept) {
        List<byte[]> elements = new ArrayList<>();
        Rows.Cursor at = list.at(kept.from());
        for (long i = kept.length(); i > 0; i--) {
            at.next();
            elements.add(at.value());
        }
        tx.step(elements.size());
        long deadlineMs = tx.deadlineMs(key);
        tx.remove(key);
        tx.create(key, Type.LIST).appendAll(elements);
        tx.expireAt(key, deadlineMs);
    }

    private static boolean isLeft(Args args, int index) throws CommandException {
        boolean left = args.is(index, "LEFT");
        if (!left && !args.is(index, "RIGHT")) {
            throw new CommandException(Errors.SYNTAX);
        }
        return left;
    }

    private static RespValue move(Tx tx, Args args, boolean fromLeft, boolean toLeft) {
        Rows source = list(tx, args);
        if (source == null) {
            return RespValue.nil();
        }
        tx.rows(args.key(2), Type.LIST); // Checks the type before the first change.
        byte[] element = elementAt(source, fromLeft ? 0 : source.size() - 1);
        // The order of the changes matters if both keys are equal.
        Rows from = tx.create(args.key(1), Type.LIST);
        from.removeAt(fromLeft ? 0 : from.size() - 1);
        Rows to = tx.create(args.key(2), Type.LIST);
        to.insert(toLeft ? 0 : to.size(), element);
        return RespValue.bulk(element);
    }

    // ---- Blocking commands. These functions are executed when there is something to return, or when the command must
    // not wait.

    private static boolean hasElement(View view, Args args) {
        for (int i = 1; i < args.count() - 1; i++) {
            if (view.rows(args.key(i), Type.LIST) != null) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasSource(View view, Args args) {
        return list(view, args) != null;
    }

    private static long lastArgument(Args args) throws CommandException {
        return WaitingTime.ofSeconds(args.get(args.count() - 1));
    }

    private static RespValue blockingPop(Tx tx, Args args, boolean left) throws CommandException {
        lastArgument(args);
        for (int i = 1; i < args.count() - 1; i++) {
            Key key = args.key(i);
            Rows list = tx.rows(key, Type.LIST);
            if (list != null) {
                RespValue element = pop(tx, key, list, left, 1).get(0);
                return RespValue.array(RespValue.bulk(args.get(i)), element);
            }
        }
        return RespValue.nullArray();
    }

    private static RespValue brpoplpush(Tx tx, Args args) throws CommandException {
        lastArgument(args);
        return move(tx, args, false, true);
    }

    private static long timeOfMove(Args args) throws CommandException {
        isLeft(args, 3);
        isLeft(args, 4);
        return lastArgument(args);
    }

    private static RespValue blmove(Tx tx, Args args) throws CommandException {
        timeOfMove(args);
        return move(tx, args, isLeft(args, 3), isLeft(args, 4));
    }

    private static long timeOfPop(Args args) throws CommandException {
        popRequest(args, 2);
        return WaitingTime.ofSeconds(args.get(1));
    }

    private static RespValue blmpop(Tx tx, Args args) throws CommandException {
        timeOfPop(args);
        return popFirst(tx, args, 2);
    }

    private static PopRequest popRequest(Args args, int numberAt) throws CommandException {
        return PopRequest.parse(args, numberAt, "LEFT", "RIGHT");
    }

    /** Returns the first list that exists, or null. */
    private static @Nullable Key findList(View view, Args args, PopRequest request) {
        for (int i = request.firstKey(); i < request.endOfKeys(); i++) {
            if (view.rows(args.key(i), Type.LIST) != null) {
                return args.key(i);
            }
        }
        return null;
    }

    private static RespValue popFirst(Tx tx, Args args, int numberAt) throws CommandException {
        PopRequest request = popRequest(args, numberAt);
        Key key = findList(tx, args, request);
        Rows list = key == null ? null : tx.rows(key, Type.LIST);
        if (key == null || list == null) {
            return RespValue.nullArray();
        }
        return RespValue.array(
                RespValue.bulk(key.bytes()), RespValue.array(pop(tx, key, list, request.fromStart(), request.count())));
    }

    private static void lmoveEvents(KeyEvents events, byte[][] args) {
        moved(
                events,
                args,
                CommandSpec.lowerCase(args[3]).charAt(0) + "pop",
                CommandSpec.lowerCase(args[4]).charAt(0) + "push");
    }

    private static void moved(KeyEvents events, byte[][] args, String pop, String push) {
        events.as(push, args[2]);
        events.as(pop, args[1]);
    }

    /** @param count the place of the number of keys */
    private static KeyEvents.Reporter popped(int count) {
        return (events, args) -> events.as(KeyEvents.behindKeys(args, count).equals("left") ? "lpop" : "rpop");
    }
}
