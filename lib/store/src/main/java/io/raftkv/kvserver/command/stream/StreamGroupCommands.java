package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.stream.PendingEntries.Pending;
import io.raftkv.kvserver.command.stream.StreamGroup.Consumer;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** XGROUP and XPENDING. */
final class StreamGroupCommands {
    /** The steps that remove a pending entry. */
    private static final int STEPS_PER_ENTRY = 3;
    /** The usual size of a pending entry in a reply. */
    private static final int PENDING_BYTES = 128;

    private StreamGroupCommands() {}

    static List<Command> rows() {
        return List.of(
                Command.write(219, "xgroup", StreamGroupCommands::xgroup)
                        .events((events, args) ->
                                events.report('t', "xgroup-" + CommandSpec.lowerCase(args[1]), args[2]))
                        .since(Feature.REDIS_7),
                Command.read(223, "xpending", StreamGroupCommands::xpending)
                        .replyBytes(StreamGroupCommands::pendingBytes)
                        .since(Feature.REDIS_7));
    }

    private static RespValue xgroup(Tx tx, Args args) throws CommandException {
        String subcommand = args.option(1);
        boolean creates = subcommand.equals("CREATE");
        boolean mayCreateStream = false;
        long read = StreamGroup.UNKNOWN;
        for (int i = 5; i < args.count(); i++) {
            if (creates && args.is(i, "MKSTREAM")) {
                mayCreateStream = true;
            } else if ((creates || subcommand.equals("SETID")) && args.is(i, "ENTRIESREAD") && i + 1 < args.count()) {
                read = args.integer(++i);
                if (read < StreamGroup.UNKNOWN) {
                    throw new CommandException("ERR value for ENTRIESREAD must be positive or -1");
                }
            } else {
                throw wrongSubcommand(args, "XGROUP");
            }
        }
        Key key = args.key(2);
        StreamEntries stream = StreamEntries.edit(tx, key);
        if (args.has(Feature.REDIS_8)) {
            read = Math.min(read, stream == null ? 0 : stream.added());
        }
        if (creates) {
            return create(tx, args, stream, mayCreateStream, read);
        } else if (stream == null) {
            throw noStream();
        }
        StreamGroup group = StreamGroup.of(stream, args.get(3));
        if (group == null) {
            if (subcommand.equals("DESTROY")) {
                return RespValue.integer(0);
            }
            throw noGroup(args, 2, 3);
        }
        return switch (subcommand) {
            case "SETID" -> {
                if (args.count() > 7) {
                    throw wrongSubcommand(args, "XGROUP");
                }
                group.moveTo(Args.is(args.get(4), "$") ? stream.lastId() : StreamId.parseBound(args.get(4), 0), read);
                group.save();
                yield RespValue.ok();
            }
            case "DESTROY" -> {
                group.destroy(stream);
                yield RespValue.integer(1);
            }
            case "CREATECONSUMER" -> {
                byte[] name = StreamGroup.checkName(args.get(4));
                if (group.consumer(name) != null) {
                    yield RespValue.integer(0);
                }
                group.use(name, tx.timeMs(), !args.has(Feature.REDIS_8));
                group.save();
                yield RespValue.integer(1);
            }
            case "DELCONSUMER" -> RespValue.integer(removeConsumer(tx, group, args.get(4)));
            default -> throw wrongSubcommand(args, "XGROUP");
        };
    }

    private static CommandException noStream() {
        return new CommandException(
                "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want "
                        + "to use the MKSTREAM option to create an empty stream automatically.");
    }

    /** Returns the error of XGROUP and XINFO if there is no such group. */
    static CommandException noGroup(Args args, int key, int group) {
        return new CommandException("NOGROUP No such consumer group '"
                + args.quote(args.get(group)) + "' for key name '"
                + args.quote(args.get(key)) + "'");
    }

    /** Returns the error of a subcommand with wrong options. */
    static CommandException wrongSubcommand(Args args, String command) {
        return new CommandException("ERR unknown subcommand or wrong number of arguments for '"
                + args.quote(args.get(1)) + "'. Try " + command + " HELP.");
    }

    private static RespValue create(Tx tx, Args args, @Nullable StreamEntries old, boolean mayCreateStream, long read)
            throws CommandException {
        if (old == null && !mayCreateStream) {
            throw noStream();
        } else if (args.count() > 8) {
            throw wrongSubcommand(args, "XGROUP");
        }
        StreamId lastId;
        if (Args.is(args.get(4), "$")) {
            lastId = old == null ? StreamId.MIN : old.lastId();
        } else {
            lastId = StreamId.parse(args.get(4), 0);
        }
        byte[] name = StreamGroup.checkName(args.get(3));
        if (old != null && StreamGroup.of(old, name) != null) {
            throw new CommandException("BUSYGROUP Consumer Group name already exists");
        }
        StreamGroup.create(old == null ? StreamEntries.create(tx, args.key(2)) : old, name, lastId, read);
        return RespValue.ok();
    }

    private static long removeConsumer(Tx tx, StreamGroup group, byte[] name) {
        Consumer consumer = group.consumer(name);
        if (consumer == null) {
            return 0;
        }
        long pending = group.pending().count(consumer);
        tx.step(pending * STEPS_PER_ENTRY);
        group.remove(consumer);
        return pending;
    }

    /** Returns the group that XPENDING names. */
    private static StreamGroup group(View view, Args args) throws CommandException {
        return StreamGroup.named(StreamEntries.of(view, args.key(1)), args);
    }

    /** The arguments of XPENDING with a range. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record PendingRequest(
            StreamId first, StreamId last, long most, long minIdleMs, byte @Nullable [] consumer) {
        /** Returns null for XPENDING without a range. */
        static @Nullable PendingRequest of(Args args) throws CommandException {
            if (args.count() == 3) {
                return null;
            } else if (args.count() < 6 || args.count() > 9) {
                throw new CommandException(Errors.SYNTAX);
            }
            int at = 3;
            long minIdleMs = 0;
            if (args.is(3, "IDLE")) {
                minIdleMs = args.integer(4);
                at = 5;
                if (args.count() < 8) {
                    throw new CommandException(Errors.SYNTAX);
                }
            }
            long most = Math.max(0, args.integer(at + 2));
            return new PendingRequest(
                    StreamId.parseFirst(args.get(at)),
                    StreamId.parseLast(args.get(at + 1)),
                    most,
                    minIdleMs,
                    at + 3 < args.count() ? args.get(at + 3) : null);
        }
    }

    private static RespValue xpending(View view, Args args) throws CommandException {
        PendingRequest request = PendingRequest.of(args);
        StreamGroup group = group(view, args);
        if (request == null) {
            return summary(group);
        }
        List<RespValue> found = new ArrayList<>();
        forEachPending(view, group, request, pending -> {
            byte[] consumer = group.nameOf(pending.consumer());
            view.allocate(PENDING_BYTES + consumer.length);
            found.add(RespValue.array(
                    RespValue.bulk(pending.id().bytes()),
                    RespValue.bulk(consumer),
                    RespValue.integer(pending.isReleased() ? -1 : Math.max(0, view.timeMs() - pending.deliveredMs())),
                    RespValue.integer(pending.deliveries())));
        });
        return RespValue.array(found);
    }

    private static void forEachPending(
            View view, StreamGroup group, PendingRequest request, java.util.function.Consumer<Pending> action) {
        PendingEntries.Range at = group.pending().range(request.first, request.last);
        if (request.consumer != null) {
            Consumer consumer = group.consumer(request.consumer);
            if (consumer == null) {
                return;
            }
            at = group.pending().range(consumer, request.first, request.last);
        }
        view.keepNoRows();
        for (long found = 0; found < request.most && at.next(); ) {
            Pending pending = at.pending();
            if (pending.isIdle(view.timeMs(), request.minIdleMs)) {
                action.accept(pending);
                found++;
            }
        }
    }

    private static RespValue summary(StreamGroup group) {
        PendingEntries.Range all = group.pending().range(StreamId.MIN, StreamId.MAX);
        if (!all.next()) {
            return RespValue.array(RespValue.integer(0), RespValue.nil(), RespValue.nil(), RespValue.nullArray());
        }
        List<RespValue> consumers = new ArrayList<>();
        for (Consumer consumer : group.consumers()) {
            long pending = group.pending().count(consumer);
            if (pending > 0) {
                consumers.add(
                        RespValue.array(RespValue.bulk(consumer.name()), RespValue.bulk(Decimal.bytesOf(pending))));
            }
        }
        return RespValue.array(
                RespValue.integer(group.pending().count()),
                RespValue.bulk(all.id().bytes()),
                RespValue.bulk(group.pending().lastId().bytes()),
                RespValue.array(consumers));
    }

    private static long pendingBytes(View view, Args args) throws CommandException {
        PendingRequest request = PendingRequest.of(args);
        StreamGroup group = group(view, args);
        long rows = request == null
                ? group.consumerCount()
                : Math.min(request.most, group.pending().count());
        if (!args.isOutsideLog()) {
            return rows * PENDING_BYTES;
        }
        long rough = rows * (PENDING_BYTES + StreamGroup.MAX_NAME_BYTES);
        if (args.isSmallReply(rough)) {
            return rough;
        } else if (request == null) {
            return rows * (PENDING_BYTES + group.longestName());
        }
        long[] bytes = {0};
        forEachPending(
                view, group, request, pending -> bytes[0] += PENDING_BYTES + group.nameOf(pending.consumer()).length);
        return bytes[0];
    }
}
