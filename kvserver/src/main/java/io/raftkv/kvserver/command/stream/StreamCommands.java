package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.KeyEvents;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.engine.WrongTypeException;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The commands on the entries of a stream. */
public final class StreamCommands {
    /** A reply of this size needs no exact limit. */
    static final int SMALL_BYTES = 64 * 1024;
    /** The rows of destroyed groups that XADD removes. */
    private static final int REMOVED_ROWS = 100;

    private StreamCommands() {}

    public static List<Command> rows() {
        List<Command> rows = new ArrayList<>(List.of(
                Command.write(210, "xadd", StreamCommands::xadd)
                        .events(new AddEvents())
                        .since(2),
                Command.write(211, "xtrim", StreamCommands::xtrim).since(2),
                Command.write(212, "xdel", StreamCommands::xdel).since(2),
                Command.write(213, "xsetid", StreamCommands::xsetid).since(2),
                Command.read(214, "xlen", StreamCommands::xlen).since(2),
                Command.read(215, "xrange", (view, args) -> xrange(view, args, false))
                        .replyBytes((view, args) -> rangeBytes(view, args, false))
                        .since(2),
                Command.read(216, "xrevrange", (view, args) -> xrange(view, args, true))
                        .replyBytes((view, args) -> rangeBytes(view, args, true))
                        .since(2)));
        rows.addAll(StreamReadCommands.rows()); // 217 and 218
        rows.addAll(StreamGroupCommands.rows()); // 219, 220 and 223
        rows.addAll(StreamClaimCommands.rows()); // 221 and 222
        rows.add(StreamInfoCommand.row()); // 224
        return rows;
    }

    private static RespValue xadd(Tx tx, Args args) throws CommandException {
        StreamTrim trim = new StreamTrim();
        boolean mayCreate = true;
        int at = 2;
        while (at < args.count() && !args.is(at, "*")) {
            int next = trim.read(args, at);
            if (next > at) {
                at = next;
            } else if (args.is(at, "NOMKSTREAM")) {
                mayCreate = false;
                at++;
            } else {
                break;
            }
        }
        NewId newId = at < args.count() ? NewId.of(args.get(at)) : NewId.GENERATED;
        trim.check(false);
        int fields = args.count() - at - 1;
        if (fields < 2 || fields % 2 != 0) {
            throw new CommandException(Errors.wrongArguments("xadd"));
        } else if (newId.hasSequence && newId.id.equals(StreamId.MIN)) {
            throw new CommandException("ERR The ID specified in XADD must be greater than 0-0");
        }
        Key key = args.key(1);
        StreamEntries stream = StreamEntries.edit(tx, key);
        if (stream == null && !mayCreate) {
            return RespValue.nil();
        }
        StreamId id = newId.after(stream == null ? StreamId.MIN : stream.lastId(), tx.timeMs());
        if (stream == null) {
            stream = StreamEntries.create(tx, key);
        }
        long removed = trim.count(stream, id);
        tx.step(removed);
        stream.add(id, Arrays.asList(args.all()).subList(at + 1, args.count()));
        stream.trim(removed);
        StreamGroup.removeDestroyed(stream, REMOVED_ROWS);
        stream.save();
        return RespValue.bulk(id.bytes());
    }

    /** The id that XADD asks for: {@code ms-sequence}, {@code ms-*} for the next sequence, or {@code *} for the present time. */
    private record NewId(StreamId id, boolean hasMs, boolean hasSequence) {
        static final NewId GENERATED = new NewId(StreamId.MIN, false, false);

        static NewId of(byte[] text) throws CommandException {
            if (Args.is(text, "*")) {
                return GENERATED;
            }
            int dash = StreamId.dash(text);
            boolean hasSequence = dash != text.length - 2 || text[dash + 1] != '*';
            return new NewId(StreamId.parse(hasSequence ? text : Arrays.copyOf(text, dash), 0), true, hasSequence);
        }

        /** Returns the id of an entry behind the last one of the stream. */
        StreamId after(StreamId last, long nowMs) throws CommandException {
            if (last.equals(StreamId.MAX)) {
                throw new CommandException(
                        "ERR The stream has exhausted the last possible ID, unable to add more items");
            } else if (!hasMs) {
                StreamId now = new StreamId(nowMs, 0);
                return now.isAfter(last) ? now : last.next();
            }
            StreamId wanted = !hasSequence && id.ms() == last.ms() ? new StreamId(id.ms(), last.sequence() + 1) : id;
            if (!wanted.isAfter(last)) {
                throw new CommandException(
                        "ERR The ID specified in XADD is equal or smaller than the target stream top item");
            }
            return wanted;
        }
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
        long removed = trim.count(stream, null);
        tx.step(removed);
        stream.trim(removed);
        return RespValue.integer(removed);
    }

    private static RespValue xdel(Tx tx, Args args) throws CommandException {
        StreamEntries stream = StreamEntries.edit(tx, args.key(1));
        if (stream == null) {
            return RespValue.integer(0);
        }
        int deleted = 0;
        for (StreamId id : ids(args, 2)) {
            deleted += stream.delete(id) ? 1 : 0;
        }
        if (deleted > 0) {
            stream.save();
        }
        return RespValue.integer(deleted);
    }

    /** Reads all arguments from an index on as ids. */
    static List<StreamId> ids(Args args, int from) throws CommandException {
        List<StreamId> ids = new ArrayList<>(args.count() - from);
        for (int i = from; i < args.count(); i++) {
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
        StreamEntries stream = all <= SMALL_BYTES ? null : StreamEntries.of(view, args.key(1));
        return stream == null
                ? all
                : RangeRequest.of(args, isReverse).in(stream).bytes();
    }

    /** XADD has also trimmed the stream if that has not grown. */
    private static final class AddEvents implements KeyEvents.Reporter {
        @Override
        public long before(View view, byte[][] args) {
            try {
                StreamEntries stream = StreamEntries.of(view, Key.of(args[1]));
                return stream == null ? 0 : stream.size();
            } catch (WrongTypeException e) {
                return 0;
            }
        }

        @Override
        public void report(KeyEvents events, byte[][] args) {
            events.as("xadd");
            if (before(events.after(), args) <= events.before()) {
                events.as("xtrim");
            }
        }
    }
}
