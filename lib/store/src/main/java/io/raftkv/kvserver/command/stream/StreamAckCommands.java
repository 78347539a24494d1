package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.stream.PendingEntries.Pending;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.LongUnaryOperator;

/** The commands with which a consumer ends its work on entries: XACK, XNACK and XACKDEL. XDELEX deletes by the same rules. */
final class StreamAckCommands {

    private static final RespValue ABSENT = RespValue.integer(-1);
    private static final RespValue DELETED = RespValue.integer(1);
    private static final RespValue KEPT = RespValue.integer(2);

    private StreamAckCommands() {}

    static List<Command> rows() {
        return List.of(
                Command.write(220, "xack", StreamAckCommands::xack).since(Feature.REDIS_7),
                Command.write(288, "xackdel", (tx, args) -> delete(tx, args, true))
                        .events(StreamEvents.OF_DELETE)
                        .since(Feature.REDIS_8),
                Command.write(289, "xdelex", (tx, args) -> delete(tx, args, false))
                        .events(StreamEvents.OF_DELETE)
                        .since(Feature.REDIS_8),
                Command.write(290, "xnack", StreamAckCommands::xnack).since(Feature.REDIS_8));
    }

    private static RespValue xack(Tx tx, Args args) throws CommandException {
        StreamEntries stream = StreamEntries.edit(tx, args.key(1));
        StreamGroup group = stream == null ? null : StreamGroup.of(stream, args.get(2));
        if (group == null) {
            return RespValue.integer(0);
        }
        int acknowledged = 0;
        for (StreamId id : StreamCommands.ids(args, 3, args.count())) {
            acknowledged += group.pending().acknowledge(id) ? 1 : 0;
        }
        return RespValue.integer(acknowledged);
    }

    /** The arguments {@code [from, to)}, which are ids. */
    private record Ids(int from, int to) {
        /** Reads {@code IDS count id…}. */
        static Ids at(Args args, int index, long most, String noCount, String tooFew) throws CommandException {
            long count = Decimal.parse(args.get(index + 1), noCount);
            if (count < 1 || count > most) {
                throw new CommandException(noCount);
            } else if (count > args.count() - index - 2) {
                throw new CommandException(tooFew);
            }
            return new Ids(index + 2, index + 2 + (int) count);
        }

        int count() {
            return to - from;
        }
    }

    /** The options of XACKDEL and XDELEX. */
    private record Deletion(References.Policy policy, Ids ids) {
        static Deletion of(Args args, int first) throws CommandException {
            References.Policy policy = null;
            Ids ids = null;
            for (int at = first; at < args.count(); ) {
                if (policy == null && References.Policy.of(args, at) != null) {
                    policy = References.Policy.of(args, at++);
                } else if (args.is(at, "IDS") && at + 1 < args.count()) {
                    ids = Ids.at(
                            args,
                            at,
                            Long.MAX_VALUE,
                            "ERR Number of IDs must be a positive integer",
                            "ERR The `numids` parameter must match the number of arguments");
                    at = ids.to;
                } else {
                    throw new CommandException(Errors.SYNTAX);
                }
            }
            if (ids == null) {
                throw new CommandException("ERR IDS option is required");
            }
            return new Deletion(policy == null ? References.Policy.KEEPREF : policy, ids);
        }
    }

    /** @param hasGroup whether a group follows the key. Then only its pending entries are deleted, after they were acknowledged */
    private static RespValue delete(Tx tx, Args args, boolean hasGroup) throws CommandException {
        StreamEntries stream = StreamEntries.edit(tx, args.key(1));
        Deletion deletion = Deletion.of(args, hasGroup ? 3 : 2);
        StreamGroup group = stream != null && hasGroup ? StreamGroup.of(stream, args.get(2)) : null;
        if (stream == null || hasGroup && group == null) {
            return RespValue.array(Collections.nCopies(deletion.ids.count(), ABSENT));
        }
        List<StreamId> ids = StreamCommands.ids(args, deletion.ids.from, deletion.ids.to);
        References references = new References(stream, deletion.policy);
        tx.step(references.steps(ids.size()));
        List<RespValue> results = new ArrayList<>(ids.size());
        boolean hasDeleted = false;
        for (StreamId id : ids) {
            if (group != null && !group.pending().acknowledge(id)) {
                results.add(ABSENT);
            } else if (references.keep(id)) {
                results.add(KEPT);
            } else {
                references.drop(id);
                boolean existed = stream.delete(id);
                hasDeleted |= existed;
                results.add(existed || hasGroup ? DELETED : ABSENT);
            }
        }
        if (hasDeleted) {
            stream.save();
        }
        return RespValue.array(results);
    }

    /**
     * The options of XNACK.
     *
     * @param deliveries returns the new number of deliveries for the old one
     * @param isForced whether entries that are not pending become so
     */
    private record Release(Ids ids, LongUnaryOperator deliveries, boolean isForced) {
        static Release of(Args args) throws CommandException {
            LongUnaryOperator deliveries =
                    switch (args.option(3)) {
                        case "SILENT" -> old -> Math.max(0, old - 1);
                        case "FAIL" -> old -> old;
                        case "FATAL" -> old -> Long.MAX_VALUE;
                        default -> throw new CommandException("ERR mode must be SILENT, FAIL, or FATAL");
                    };
            Ids ids = null;
            boolean isForced = false;
            for (int at = 4; at < args.count(); at++) {
                boolean hasValue = at + 1 < args.count();
                if (args.is(at, "IDS") && hasValue) {
                    ids = Ids.at(
                            args,
                            at,
                            Integer.MAX_VALUE,
                            "ERR numids must be a positive integer",
                            "ERR number of IDs doesn't match numids");
                    at = ids.to - 1;
                } else if (args.is(at, "FORCE")) {
                    isForced = true;
                } else if (args.is(at, "RETRYCOUNT") && hasValue) {
                    long count = args.integer(++at);
                    if (count < 0) {
                        throw new CommandException("ERR Invalid RETRYCOUNT value, must be >= 0");
                    }
                    deliveries = old -> count;
                } else {
                    throw new CommandException("ERR Unrecognized XNACK option '" + args.quote(args.get(at)) + "'");
                }
            }
            if (ids == null) {
                throw new CommandException("ERR syntax error, expected IDS keyword");
            }
            return new Release(ids, deliveries, isForced);
        }
    }

    private static RespValue xnack(Tx tx, Args args) throws CommandException {
        StreamEntries stream = StreamEntries.edit(tx, args.key(1));
        StreamGroup group = StreamGroup.named(stream, args);
        Release release = Release.of(args);
        List<StreamId> ids = StreamCommands.ids(args, release.ids.from, release.ids.to);
        tx.step(group.pending().queueSteps() + (long) ids.size() * PendingEntries.STEPS_PER_CHANGE);
        int released = 0;
        for (StreamId id : ids) {
            Pending pending = group.pending().get(id);
            if (pending != null
                    || release.isForced && Objects.requireNonNull(stream).contains(id)) {
                long deliveries = release.deliveries.applyAsLong(pending == null ? 0 : pending.deliveries());
                group.addQueue();
                group.pending().put(new Pending(id, PendingEntries.NO_OWNER, 0, deliveries));
                released++;
            }
        }
        return RespValue.integer(released);
    }
}
