package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.stream.PendingEntries.Pending;
import io.raftkv.kvserver.command.stream.StreamGroup.Consumer;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/** XINFO, which returns the state of a stream, its groups or its consumers. */
final class StreamInfoCommand {
    /** The size of a node in Redis, whose numbers of nodes are part of the reply. */
    private static final int NODE_ENTRIES = 100;

    private static final int DEFAULT_COUNT = 10;
    /** The usual size of a group, a consumer or a pending entry in a reply. */
    private static final int ROW_BYTES = 128;

    private StreamInfoCommand() {}

    static Command row() {
        return Command.read(224, "xinfo", StreamInfoCommand::xinfo)
                .replyBytes(StreamInfoCommand::bytes)
                .since(Feature.REDIS_7);
    }

    private static StreamEntries stream(View view, Args args) throws CommandException {
        StreamEntries stream = StreamEntries.of(view, args.key(2));
        if (stream == null) {
            throw new CommandException(Errors.NO_KEY);
        }
        return stream;
    }

    private static RespValue xinfo(View view, Args args) throws CommandException {
        StreamEntries stream = stream(view, args);
        return switch (args.option(1)) {
            case "GROUPS" -> groups(stream, args);
            case "CONSUMERS" -> {
                StreamGroup group = StreamGroup.of(stream, args.get(3));
                if (group == null) {
                    throw StreamGroupCommands.noGroup(args, 2, 3);
                }
                yield consumers(group, args, view.timeMs());
            }
            case "STREAM" ->
                args.count() == 3
                        ? stream(stream, head(stream, args, view.timeMs()))
                        : full(stream, args, view.timeMs());
            default -> throw StreamGroupCommands.wrongSubcommand(args, "XINFO");
        };
    }

    private static RespValue groups(StreamEntries stream, Args args) {
        List<RespValue> groups = new ArrayList<>();
        for (StreamGroup group : StreamGroup.all(stream)) {
            groups.add(new Fields()
                    .add("name", RespValue.bulk(group.name()))
                    .add("consumers", group.consumerCount())
                    .add("pending", group.pending().count())
                    .add("last-delivered-id", group.lastId())
                    .add("entries-read", known(group.read()))
                    .add("lag", lag(group, stream, args))
                    .toMap());
        }
        return RespValue.array(groups);
    }

    private static RespValue lag(StreamGroup group, StreamEntries stream, Args args) {
        return args.has(Feature.REDIS_8) ? group.lag(stream) : EarlyStreams.lag(group, stream);
    }

    private static RespValue known(long number) {
        return number == StreamGroup.UNKNOWN ? RespValue.nil() : RespValue.integer(number);
    }

    private static RespValue consumers(StreamGroup group, Args args, long nowMs) {
        List<RespValue> consumers = new ArrayList<>();
        for (Consumer consumer : group.consumers()) {
            consumers.add(new Fields()
                    .add("name", RespValue.bulk(consumer.name()))
                    .add("pending", group.pending().count(consumer))
                    .add("idle", Math.max(0, nowMs - consumer.usedMs()))
                    .addLater(
                            args,
                            "inactive",
                            () -> consumer.activeMs() == StreamGroup.NEVER
                                    ? -1
                                    : Math.max(0, nowMs - consumer.activeMs()))
                    .toMap());
        }
        return RespValue.array(consumers);
    }

    private static Fields head(StreamEntries stream, Args args, long nowMs) {
        Producers producers = new Producers(stream, nowMs);
        long nodes = (stream.size() + NODE_ENTRIES - 1) / NODE_ENTRIES;
        return new Fields()
                .add("length", stream.size())
                .add("radix-tree-keys", nodes)
                .add("radix-tree-nodes", nodes + 1)
                .add("last-generated-id", stream.lastId())
                .add("max-deleted-entry-id", stream.highestDeletedId())
                .add("entries-added", stream.added())
                .add("recorded-first-entry-id", stream.firstId())
                .addLater(args, "idmp-duration", producers.state()::seconds)
                .addLater(args, "idmp-maxsize", producers.state()::most)
                .addLater(args, "pids-tracked", producers::producerCount)
                .addLater(args, "iids-tracked", producers::messageCount)
                .addLater(args, "iids-added", producers.state()::added)
                .addLater(args, "iids-duplicates", producers.state()::repeated);
    }

    private static RespValue stream(StreamEntries stream, Fields head) {
        return head.add("groups", StreamGroup.count(stream))
                .add("first-entry", entry(stream, false))
                .add("last-entry", entry(stream, true))
                .toMap();
    }

    private static RespValue entry(StreamEntries stream, boolean isLast) {
        StreamEntries.Range at = stream.range(StreamId.MIN, StreamId.MAX, 1, isLast);
        return at.next() ? at.reply() : RespValue.nil();
    }

    /** Reads {@code FULL [COUNT count]}. */
    private static long count(Args args) throws CommandException {
        boolean hasCount = args.count() == 6 && args.is(4, "COUNT");
        if (!args.is(3, "FULL") || args.count() != 4 && !hasCount) {
            throw StreamGroupCommands.wrongSubcommand(args, "XINFO");
        }
        long count = hasCount ? args.integer(5) : DEFAULT_COUNT;
        return count == 0 ? Long.MAX_VALUE : count < 0 ? DEFAULT_COUNT : count;
    }

    private static RespValue full(StreamEntries stream, Args args, long nowMs) throws CommandException {
        long most = count(args); // Of the entries, and of the pending entries of each group and consumer.
        List<RespValue> groups = new ArrayList<>();
        for (StreamGroup group : StreamGroup.all(stream)) {
            List<RespValue> consumers = new ArrayList<>();
            for (Consumer consumer : group.consumers()) {
                PendingEntries.Range pending = group.pending().range(consumer, StreamId.MIN, StreamId.MAX);
                consumers.add(new Fields()
                        .add("name", RespValue.bulk(consumer.name()))
                        .add("seen-time", consumer.usedMs())
                        .addLater(args, "active-time", consumer::activeMs)
                        .add("pel-count", group.pending().count(consumer))
                        .add("pending", pending(group, pending, most, false))
                        .toMap());
            }
            groups.add(new Fields()
                    .add("name", RespValue.bulk(group.name()))
                    .add("last-delivered-id", group.lastId())
                    .add("entries-read", known(group.read()))
                    .add("lag", lag(group, stream, args))
                    .add("pel-count", group.pending().count())
                    .addLater(args, "nacked-count", group.pending()::released)
                    .add("pending", pending(group, group.pending().range(StreamId.MIN, StreamId.MAX), most, true))
                    .add("consumers", RespValue.array(consumers))
                    .toMap());
        }
        return head(stream, args, nowMs)
                .add(
                        "entries",
                        RespValue.array(stream.range(StreamId.MIN, StreamId.MAX, most, false)
                                .replies()))
                .add("groups", RespValue.array(groups))
                .toMap();
    }

    private static RespValue pending(StreamGroup group, PendingEntries.Range at, long most, boolean withOwner) {
        List<RespValue> entries = new ArrayList<>();
        while (entries.size() < most && at.next()) {
            Pending pending = at.pending();
            List<RespValue> columns = new ArrayList<>();
            columns.add(RespValue.bulk(pending.id().bytes()));
            if (withOwner) {
                columns.add(RespValue.bulk(group.nameOf(pending.consumer())));
            }
            columns.add(RespValue.integer(pending.deliveredMs()));
            columns.add(RespValue.integer(pending.deliveries()));
            entries.add(RespValue.array(columns));
        }
        return RespValue.array(entries);
    }

    private static long bytes(View view, Args args) throws CommandException {
        StreamEntries stream = stream(view, args);
        long rows = 0;
        long names = 0;
        boolean isFull = args.is(1, "STREAM") && args.count() > 3;
        long most = isFull ? count(args) : 1;
        for (StreamGroup group : StreamGroup.all(stream)) {
            long consumers = group.consumerCount();
            long pending = group.pending().count();
            rows += 1 + consumers;
            if (isFull) { // The reply contains the pending entries of the group, and again those of each consumer.
                rows += Math.min(pending, most) + (most < pending ? Math.min(pending, most * consumers) : pending);
            }
            if (args.isOutsideLog() && (isFull || args.is(1, "CONSUMERS"))) {
                names += group.longestName() * (consumers + (isFull ? Math.min(pending, most) : 0));
            }
        }
        long entries = args.is(1, "STREAM")
                ? stream.range(StreamId.MIN, StreamId.MAX, most, false).replyBytes(args)
                        + stream.range(StreamId.MIN, StreamId.MAX, 1, true).replyBytes(args)
                : 0;
        return rows * ROW_BYTES + names + entries;
    }

    /** Collects the fields of a map. */
    private static final class Fields {
        private final List<RespValue> keysAndValues = new ArrayList<>();

        Fields add(String name, RespValue value) {
            keysAndValues.add(RespValue.bulk(name));
            keysAndValues.add(value);
            return this;
        }

        Fields add(String name, long value) {
            return add(name, RespValue.integer(value));
        }

        /** Adds a field that early entries do not have. */
        Fields addLater(Args args, String name, LongSupplier value) {
            return args.has(Feature.REDIS_8) ? add(name, value.getAsLong()) : this;
        }

        Fields add(String name, StreamId value) {
            return add(name, RespValue.bulk(value.bytes()));
        }

        RespValue toMap() {
            return new RespValue.MapValue(keysAndValues);
        }
    }
}
