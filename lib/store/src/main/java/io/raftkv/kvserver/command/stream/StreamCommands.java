package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;

/** The commands on the entries of a stream. */
public final class StreamCommands {
    private StreamCommands() {}

    public static List<Command> rows() {
        List<Command> rows = new ArrayList<>(List.of(
                Command.write(210, "xadd", (tx, args) -> new StreamAddition(args).run(tx))
                        .events(StreamEvents.OF_ADD)
                        .since(Feature.REDIS_7),
                Command.write(211, "xtrim", StreamCommands::xtrim).since(Feature.REDIS_7),
                Command.write(212, "xdel", StreamCommands::xdel).since(Feature.REDIS_7),
                Command.write(213, "xsetid", StreamCommands::xsetid).since(Feature.REDIS_7),
                Command.read(214, "xlen", StreamCommands::xlen).since(Feature.REDIS_7),
                Command.read(215, "xrange", (view, args) -> xrange(view, args, false))
                        .replyBytes((view, args) -> rangeBytes(view, args, false))
                        .since(Feature.REDIS_7),
                Command.read(216, "xrevrange", (view, args) -> xrange(view, args, true))
                        .replyBytes((view, args) -> rangeBytes(view, args, true))
                        .since(Feature.REDIS_7)));
        rows.add(StreamReadCommand.row()); // 217
        rows.add(GroupRead.row()); // 218
        rows.addAll(StreamGroupCommands.rows()); // 219 and 223
        rows.addAll(StreamClaimCommands.rows()); // 221 and 222
        rows.add(StreamInfoCommand.row()); // 224
        rows.addAll(StreamAckCommands.rows()); // 220, and 288 to 290
        rows.addAll(ProducerCommands.rows()); // 291 and 292
        return rows;
    }

    private static RespValue xtrim(Tx tx, Args args) throws CommandException {
        StreamTrim trim = new StreamTrim();
        for (int at = 2; at < args.count(); ) {
            int next = trim.read(args, at);
            if (next == at) {
                throw new CommandException(Errors.SYNTAX);
            }
            at = next;
        }
        trim.check(true);
        StreamEntries stream = StreamEntries.edit(tx, args.key(1));
        if (stream == null) {
            return RespValue.integer(0);
        }
        StreamTrim.Removal removal = trim.prepare(tx, stream, null);
        removal.task().run();
        return RespValue.integer(removal.count());
    }

    private static RespValue xdel(Tx tx, Args args) throws CommandException {
        StreamEntries stream = StreamEntries.edit(tx, args.key(1));
        if (stream == null) {
            return RespValue.integer(0);
        }
        int deleted = 0;
        for (StreamId id : ids(args, 2, args.count())) {
            deleted += stream.delete(id) ? 1 : 0;
        }
        if (deleted > 0) {
            stream.save();
        }
        return RespValue.integer(deleted);
    }

    /** Reads the arguments {@code [from, to)} as ids. */
    static List<StreamId> ids(Args args, int from, int to) throws CommandException {
        List<StreamId> ids = new ArrayList<>(to - from);
        for (int i = from; i < to; i++) {
            ids.add(StreamId.parse(args.get(i), 0));
        }
        return ids;
    }

    private static RespValue xsetid(Tx tx, Args args) throws CommandException {
        StreamId id = StreamId.parse(args.get(2), 0);
        long added = -1;
        StreamId deleted = StreamId.MIN;
        for (int i = 3; i < args.count(); i += 2) {
            if (args.is(i, "ENTRIESADDED") && i + 1 < args.count()) {
                added = args.integer(i + 1);
                if (added < 0) {
                    throw new CommandException("ERR entries_added must be positive");
                }
            } else if (args.is(i, "MAXDELETEDID") && i + 1 < args.count()) {
                deleted = StreamId.parse(args.get(i + 1), 0);
                if (deleted.isAfter(id)) {
                    throw new CommandException(
                            "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
                }
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        StreamEntries stream = StreamEntries.edit(tx, args.key(1));
        if (stream == null) {
            throw new CommandException(Errors.NO_KEY);
        } else if (args.has(Feature.REDIS_8) && stream.highestDeletedId().isAfter(id)) {
            throw new CommandException("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
        } else if (stream.hasAfter(id)) {
            throw new CommandException("ERR The ID specified in XSETID is smaller than the target stream top item");
        } else if (added != -1 && stream.size() > added) {
            throw new CommandException(
                    "ERR The entries_added specified in XSETID is smaller than the target stream length");
        }
        stream.remember(
                id,
                deleted.equals(StreamId.MIN) ? stream.highestDeletedId() : deleted,
                added == -1 ? stream.added() : added);
        stream.save();
        return RespValue.ok();
    }

    private static RespValue xlen(View view, Args args) {
        StreamEntries stream = StreamEntries.of(view, args.key(1));
        return RespValue.integer(stream == null ? 0 : stream.size());
    }

    /** The arguments of XRANGE and XREVRANGE. */
    private record RangeRequest(StreamId first, StreamId last, long most, boolean isReverse) {
        static RangeRequest of(Args args, boolean isReverse) throws CommandException {
            StreamId first = StreamId.parseFirst(args.get(isReverse ? 3 : 2));
            StreamId last = StreamId.parseLast(args.get(isReverse ? 2 : 3));
            long most = Long.MAX_VALUE;
            for (int i = 4; i < args.count(); i += 2) {
                if (!args.is(i, "COUNT") || i + 1 == args.count()) {
                    throw new CommandException(Errors.SYNTAX);
                }
                most = Math.max(0, args.integer(i + 1));
            }
            return new RangeRequest(first, last, most, isReverse);
        }

        StreamEntries.Range in(StreamEntries stream) {
            return stream.range(first, last, most, isReverse);
        }
    }

    private static RespValue xrange(View view, Args args, boolean isReverse) throws CommandException {
        RangeRequest request = RangeRequest.of(args, isReverse);
        StreamEntries stream = StreamEntries.of(view, args.key(1));
        if (stream == null) {
            return RespValue.array();
        }
        return request.most == 0
                ? RespValue.nullArray() // As Redis.
                : RespValue.array(request.in(stream).replies());
    }

    private static long rangeBytes(View view, Args args, boolean isReverse) throws CommandException {
        long all = view.bytes(args.key(1));
        StreamEntries stream =
                !args.isOutsideLog() && args.isSmallReply(all) ? null : StreamEntries.of(view, args.key(1));
        return stream == null
                ? all
                : RangeRequest.of(args, isReverse).in(stream).replyBytes(args);
    }
}
