package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** XREAD, which may wait for entries. */
final class StreamReadCommand {
    private StreamReadCommand() {}

    static Command row() {
        return Command.read(217, "xread", StreamReadCommand::xread)
                .replyBytes(StreamReadCommand::readBytes)
                .waits(new Command.Blocking(
                        StreamReadCommand::canRead,
                        args -> ReadRequest.of(args, false).timeoutMs(),
                        new LastIds(),
                        false))
                .since(Feature.REDIS_7);
    }

    /** A stream that XREAD reads behind an id. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Source(byte[] name, @Nullable StreamEntries stream, StreamId after) {
        static List<Source> all(View view, ReadRequest request) throws CommandException {
            List<Source> sources = new ArrayList<>();
            for (int i = 0; i < request.streams(); i++) {
                StreamEntries stream = StreamEntries.of(view, request.key(i));
                StreamId after;
                if (Args.is(request.id(i), "$")) {
                    after = stream == null ? StreamId.MIN : stream.lastId();
                } else if (Args.is(request.id(i), "+") && request.args().has(Feature.REDIS_8)) {
                    after = stream == null ? StreamId.MIN : beforeLast(stream);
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

        private static StreamId beforeLast(StreamEntries stream) {
            StreamEntries.Range last = stream.range(StreamId.MIN, StreamId.MAX, 1, true);
            return last.next() ? last.id().previous() : StreamId.MIN;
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
            StreamEntries.Range entries = source.entries(request.most());
            if (entries != null) {
                streams.add(RespValue.bulk(source.name));
                streams.add(RespValue.array(entries.replies()));
            }
        }
        return ReadRequest.reply(streams);
    }

    private static long readBytes(View view, Args args) throws CommandException {
        ReadRequest request = ReadRequest.of(args, false);
        long all = 0;
        for (int i = 0; i < request.streams(); i++) {
            all += view.bytes(request.key(i));
        }
        if (!args.isOutsideLog() && args.isSmallReply(all)) {
            return all;
        }
        long bytes = 0;
        for (Source source : Source.all(view, request)) {
            StreamEntries.Range entries = source.entries(request.most());
            bytes += entries == null ? 0 : entries.replyBytes(args);
        }
        return bytes;
    }

    /** Replaces {@code $} by the present last id, so that the client waits for entries behind this id. */
    private static final class LastIds implements Command.PresentState {
        @Override
        public boolean isIn(Args args) throws CommandException {
            ReadRequest request = ReadRequest.of(args, false);
            return IntStream.range(0, request.streams()).anyMatch(i -> Args.is(request.id(i), "$"));
        }

        @Override
        public byte[][] replace(View view, Args args) throws CommandException {
            ReadRequest request = ReadRequest.of(args, false);
            byte[][] fixed = args.all().clone();
            int firstId = request.firstKey() + request.streams();
            for (Source source : Source.all(view, request)) {
                if (Args.is(fixed[firstId], "$")) {
                    fixed[firstId] = source.after.bytes();
                }
                firstId++;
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
}
