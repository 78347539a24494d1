package io.raftkv.kvserver.command.zset;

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
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands that remove and return the members with the lowest or highest scores. */
public final class SortedSetPops {
    private SortedSetPops() {}

    public static List<Command> rows() {
        return List.of(
                pop(182, "zpopmin", false),
                pop(183, "zpopmax", true),
                Command.write(184, "zmpop", (tx, args) -> popFirst(tx, args, 1))
                        .events(popped(1))
                        .returnsValue(args -> true)
                        .since(Feature.REDIS_7),
                blockingPop(185, "bzpopmin", false),
                blockingPop(186, "bzpopmax", true),
                Command.write(187, "bzmpop", SortedSetPops::bzmpop)
                        .events(popped(2))
                        .returnsValue(args -> true)
                        .waits(
                                (view, args) -> findSet(view, args, popRequest(args, 2)) != null,
                                SortedSetPops::timeoutOfBzmpop)
                        .since(Feature.REDIS_7));
    }

    private static Command pop(int number, String name, boolean highest) {
        return Command.write(number, name, (tx, args) -> zpop(tx, args, highest))
                .returnsValue(args -> true)
                .since(Feature.REDIS_7);
    }

    private static Command blockingPop(int number, String name, boolean highest) {
        return Command.write(number, name, (tx, args) -> bzpop(tx, args, highest))
                .returnsValue(args -> true)
                .waits((view, args) -> findSet(view, args, 1, args.count() - 1) != null, SortedSetPops::timeoutOfBzpop)
                .since(Feature.REDIS_7);
    }

    /** Returns the first of some keys that has members, or null. */
    private static @Nullable Key findSet(View view, Args args, int from, int to) {
        for (int i = from; i < to; i++) {
            Key key = args.key(i);
            if (view.rows(key, Type.ZSET) != null) {
                return key;
            }
        }
        return null;
    }

    /** Removes up to {@code count} members. Returns them, beginning with the lowest or highest one. */
    private static List<SortedSet.Item> pop(Tx tx, Key key, boolean highest, long count) {
        long size = SortedSet.of(tx, key).size();
        long popped = Math.min(count, size);
        List<SortedSet.Item> items =
                SortedSet.pop(tx, key, highest ? new Range(size - popped, size) : new Range(0, popped));
        if (highest) {
            Collections.reverse(items);
        }
        return items;
    }

    private static RespValue zpop(Tx tx, Args args, boolean highest) throws CommandException {
        if (args.count() > 3) {
            throw new CommandException(Errors.SYNTAX);
        }
        boolean hasCount = args.count() == 3;
        long count = hasCount ? Decimal.atLeast(0, args.get(2), "ERR value is out of range, must be positive") : 1;
        List<RespValue> flat = SortedSetCommands.flat(pop(tx, args.key(1), highest, count));
        return hasCount ? new RespValue.Pairs(flat) : RespValue.array(flat);
    }

    private static long timeoutOfBzpop(Args args) throws CommandException {
        return WaitingTime.ofSeconds(args.get(args.count() - 1));
    }

    private static RespValue bzpop(Tx tx, Args args, boolean highest) throws CommandException {
        timeoutOfBzpop(args);
        Key key = findSet(tx, args, 1, args.count() - 1);
        if (key == null) {
            return RespValue.nullArray();
        }
        List<RespValue> reply = SortedSetCommands.flat(pop(tx, key, highest, 1));
        reply.add(0, RespValue.bulk(key.bytes()));
        return RespValue.array(reply);
    }

    private static long timeoutOfBzmpop(Args args) throws CommandException {
        popRequest(args, 2);
        return WaitingTime.ofSeconds(args.get(1));
    }

    private static RespValue bzmpop(Tx tx, Args args) throws CommandException {
        timeoutOfBzmpop(args);
        return popFirst(tx, args, 2);
    }

    private static PopRequest popRequest(Args args, int numberAt) throws CommandException {
        return PopRequest.parse(args, numberAt, "MIN", "MAX");
    }

    private static @Nullable Key findSet(View view, Args args, PopRequest request) {
        return findSet(view, args, request.firstKey(), request.endOfKeys());
    }

    private static RespValue popFirst(Tx tx, Args args, int numberAt) throws CommandException {
        PopRequest request = popRequest(args, numberAt);
        Key key = findSet(tx, args, request);
        if (key == null) {
            return RespValue.nullArray();
        }
        List<RespValue> popped = pop(tx, key, !request.fromStart(), request.count()).stream()
                .map(item -> RespValue.array(SortedSetCommands.flat(List.of(item))))
                .toList();
        return RespValue.array(RespValue.bulk(key.bytes()), RespValue.array(popped));
    }

    /** @param count the place of the number of keys */
    private static KeyEvents.Reporter popped(int count) {
        return (events, args) -> events.as("zpop" + KeyEvents.behindKeys(args, count));
    }
}
