package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.WaitingTime;
import io.raftkv.kvserver.command.stream.PendingEntries.Pending;
import io.raftkv.kvserver.command.stream.StreamGroup.Consumer;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** XREAD and XREADGROUP, which may wait for entries. */
final class StreamReadCommands {
    /** Stands for the id {@code >}: entries that were not delivered to the group. */
    private static final StreamId NEW = StreamId.MAX;

    private StreamReadCommands() {}

    static List<Command> rows() {
        return List.of(
                Command.read(217, "xread", StreamReadCommands::xread)
                        .replyBytes(StreamReadCommands::readBytes)
                        .waits(new Command.Blocking(
                                StreamReadCommands::canRead,
                                args -> ReadRequest.of(args, false).timeoutMs,
                                new LastIds(),
                                false))
                        .since(2),
                Command.write(218, "xreadgroup", StreamReadCommands::xreadgroup)
                        .returnsValue(args -> true)
                        .waits(StreamReadCommands::canDeliver, args -> ReadRequest.of(args, true).timeoutMs)
                        .since(2));
    }

    /**
     * The arguments of both commands.
     *
     * @param most the highest number of entries from each stream
     * @param group the index of the group, which the consumer follows; 0 for XREAD
     * @param isAcknowledged whether delivered entries do not become pending
     * @param firstKey the index of the first key; the ids follow the keys
     */
    private record ReadRequest(
            Args args, long timeoutMs, long most, int group, boolean isAcknowledged, int firstKey, int streams) {
        static ReadRequest of(Args args, boolean needsGroup) throws CommandException {
            long timeoutMs = Command.Timeout.NO_WAIT;
            long most = Long.MAX_VALUE;
            int group = 0;
            boolean isAcknowledged = false;
            for (int i = 1; i < args.count(); i++) {
                int behind = args.count() - i - 1;
                if (args.is(i, "BLOCK") && behind >= 1) {
                    timeoutMs = WaitingTime.ofMs(args.get(++i));
                } else if (args.is(i, "COUNT") && behind >= 1) {
                    long count = args.integer(++i);
                    most = count <= 0 ? Long.MAX_VALUE : count;
                } else if (args.is(i, "GROUP") && behind >= 2) {
                    checkIsGroupOption(needsGroup, "GROUP");
                    group = i + 1;
                    i += 2;
                } else if (args.is(i, "NOACK")) {
                    checkIsGroupOption(needsGroup, "NOACK");
                    isAcknowledged = true;
                } else if (!args.is(i, "STREAMS") || behind == 0) {
                    break;
                } else if (behind % 2 != 0) {
                    throw new CommandException("ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' "
                            + "must be specified.");
                } else if (needsGroup && group == 0) {
                    throw new CommandException("ERR Missing GROUP option for XREADGROUP");
                } else {
                    return new ReadRequest(args, timeoutMs, most, group, isAcknowledged, i + 1, behind / 2);
                }
            }
            throw new CommandException(Errors.SYNTAX);
        }

        private static void checkIsGroupOption(boolean needsGroup, String option) throws CommandException {
            if (!needsGroup) {
                throw new CommandException(
                        "ERR The " + option + " option is only supported by XREADGROUP. You called XREAD instead.");
            }
        }

        byte[] name(int stream) {
            return args.get(firstKey + stream);
        }

        Key key(int stream) {
            return args.key(firstKey + stream);
        }

        byte[] id(int stream) {
            return args.get(firstKey + streams + stream);
        }
    }

    /** A stream that XREAD reads behind an id. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Source(byte[] name, @Nullable StreamEntries stream, StreamId after) {
        static List<Source> all(View view, ReadRequest request) throws CommandException {
            List<Source> sources = new ArrayList<>();
            for (int i = 0; i < request.streams; i++) {
                StreamEntries stream = StreamEntries.of(view, request.key(i));
                StreamId after;
                if (Args.is(request.id(i), "$")) {
                    after = stream == null ? StreamId.MIN : stream.lastId();
                } else if (Args.is(request.id(i), ">")) {
                    throw new CommandException("ERR The > ID can be specified only when calling XREADGROUP using the "
                            + "GROUP <group> <consumer> option.");
                } else {
                    after = StreamId.parse(request.id(i), 0);
                }
                sources.add(new Source(request.name(i), stream, after));
            }
            return sources;
        }

        /** Returns the entries behind the id, or null if there are none. */
        StreamEntries.@Nullable Range entries(long most) {
            return stream == null || !stream.hasAfter(after)
                    ? null
                    : stream.range(after.next(), StreamId.MAX, most, false);
        }
    }

    private static RespValue xread(View view, Args args) throws CommandException {
        ReadRequest request = ReadRequest.of(args, false);
        List<RespValue> streams = new ArrayList<>();
        for (Source source : Source.all(view, request)) {
            StreamEntries.Range entries = source.entries(request.most);
            if (entries != null) {
                streams.add(RespValue.bulk(source.name));
                streams.add(RespValue.array(entries.replies()));
            }
        }
        return reply(streams);
    }

    private static RespValue reply(List<RespValue> namesAndEntries) {
        return namesAndEntries.isEmpty() ? RespValue.nullArray() : new RespValue.PairedMap(namesAndEntries);
    }

    private static long readBytes(View view, Args args) throws CommandException {
        ReadRequest request = ReadRequest.of(args, false);
        long all = 0;
        for (int i = 0; i < request.streams; i++) {
            all += view.bytes(request.key(i));
        }
        if (all <= StreamCommands.SMALL_BYTES) {
            return all;
        }
        long bytes = 0;
        for (Source source : Source.all(view, request)) {
            StreamEntries.Range entries = source.entries(request.most);
            bytes += entries == null ? 0 : entries.bytes();
        }
        return bytes;
    }

    /** Replaces {@code $} by the present last id, so that the client waits for entries behind this id. */
    private static final class LastIds implements Command.PresentState {
        @Override
        public boolean isIn(Args args) throws CommandException {
            ReadRequest request = ReadRequest.of(args, false);
            return IntStream.range(0, request.streams).anyMatch(i -> Args.is(request.id(i), "$"));
        }

        @Override
        public byte[][] replace(View view, Args args) throws CommandException {
            ReadRequest request = ReadRequest.of(args, false);
            byte[][] fixed = args.all().clone();
            int firstId = request.firstKey + request.streams;
            for (Source source : Source.all(view, request)) {
                fixed[firstId++] = source.after.bytes();
            }
            return fixed;
        }
    }

    private static boolean canRead(View view, Args args) throws CommandException {
        for (Source source : Source.all(view, ReadRequest.of(args, false))) {
            if (source.entries(1) != null) {
                return true;
            }
        }
        return false;
    }

    /**
     * A stream from which a consumer reads.
     *
     * @param after the id behind which the consumer reads its pending entries again, or {@link #NEW}
     */
    private record GroupSource(StreamEntries stream, StreamGroup group, StreamId after) {
        static GroupSource of(View view, ReadRequest request, int i) throws CommandException {
            StreamEntries stream = StreamEntries.of(view, request.key(i));
            byte[] name = request.args.get(request.group);
            StreamGroup group = stream == null ? null : StreamGroup.of(stream, name);
            if (stream == null || group == null) {
                throw new CommandException(
                        StreamGroup.missing(request.name(i), name) + " in XREADGROUP with GROUP option");
            } else if (Args.is(request.id(i), "$")) {
                throw new CommandException("ERR The $ ID is meaningless in the context of XREADGROUP: you want to read"
                        + " the history of this consumer by specifying a proper ID, or use the > ID to get new messages."
                        + " The $ ID would just return an empty result set.");
            }
            return new GroupSource(stream, group, Args.is(request.id(i), ">") ? NEW : StreamId.parse(request.id(i), 0));
        }

        boolean isReady() {
            return !after.equals(NEW) || stream.hasAfter(group.lastId());
        }
    }

    private static boolean canDeliver(View view, Args args) throws CommandException {
        ReadRequest request = ReadRequest.of(args, true);
        for (int i = 0; i < request.streams; i++) {
            // Without the stream or its group, the command returns an error. The client must not wait for them.
            if (view.type(request.key(i)) != Type.STREAM
                    || GroupSource.of(view, request, i).isReady()) {
                return true;
            }
        }
        return false;
    }

    private static RespValue xreadgroup(Tx tx, Args args) throws CommandException {
        ReadRequest request = ReadRequest.of(args, true);
        byte[] consumer = StreamGroup.checkName(args.get(request.group + 1));
        List<StreamId> after = new ArrayList<>();
        for (int i = 0; i < request.streams; i++) {
            after.add(GroupSource.of(tx, request, i).after);
        }
        DeliveryLimit limit = new DeliveryLimit(tx, args);
        tx.keepNoRows();
        List<RespValue> streams = new ArrayList<>();
        for (int i = 0; i < request.streams && !limit.isReached(); i++) {
            StreamEntries stream = StreamEntries.create(tx, request.key(i));
            StreamGroup group = StreamGroup.get(stream, args.get(request.group));
            if (!after.get(i).equals(NEW)) {
                streams.add(RespValue.bulk(request.name(i)));
                streams.add(deliverAgain(tx, request, stream, group, consumer, after.get(i), limit));
            } else if (stream.hasAfter(group.lastId())) {
                streams.add(RespValue.bulk(request.name(i)));
                streams.add(deliver(tx, request, stream, group, consumer, limit));
            }
        }
        return reply(streams);
    }

    private static RespValue deliver(
            Tx tx, ReadRequest request, StreamEntries stream, StreamGroup group, byte[] name, DeliveryLimit limit) {
        List<StreamId> ids = new ArrayList<>();
        List<RespValue> entries = new ArrayList<>();
        StreamEntries.Range at = stream.range(group.lastId().next(), StreamId.MAX, request.most, false);
        while (at.next() && limit.allows(at.length())) {
            ids.add(at.id());
            entries.add(at.reply());
        }
        Consumer consumer = group.use(name, tx.timeMs());
        for (StreamId id : ids) {
            group.moveOver(stream, id);
            if (!request.isAcknowledged) {
                group.pending().put(new Pending(id, consumer.number(), tx.timeMs(), 1));
            }
        }
        group.save();
        return RespValue.array(entries);
    }

    /** Returns the pending entries of a consumer behind an id. */
    private static RespValue deliverAgain(
            Tx tx,
            ReadRequest request,
            StreamEntries stream,
            StreamGroup group,
            byte[] name,
            StreamId after,
            DeliveryLimit limit) {
        List<StreamId> ids = new ArrayList<>();
        Consumer known = group.consumer(name);
        if (known != null) {
            PendingEntries.Range at = group.pending().range(known, after.next(), StreamId.MAX);
            while (ids.size() < request.most && at.next() && limit.allows(stream.length(at.id()))) {
                ids.add(at.id());
            }
        }
        Consumer consumer = group.use(name, tx.timeMs());
        group.save();
        List<RespValue> entries = new ArrayList<>();
        for (StreamId id : ids) {
            RespValue entry = stream.get(id);
            Pending pending = group.pending().get(id);
            if (entry == null || pending == null) { // The entry was deleted.
                entries.add(RespValue.array(RespValue.bulk(id.bytes()), RespValue.nullArray()));
            } else {
                entries.add(entry);
                group.pending().put(new Pending(id, consumer.number(), tx.timeMs(), pending.deliveries() + 1));
            }
        }
        return RespValue.array(entries);
    }
}
