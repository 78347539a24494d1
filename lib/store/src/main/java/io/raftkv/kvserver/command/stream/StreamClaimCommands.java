package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.stream.PendingEntries.Pending;
import io.raftkv.kvserver.command.stream.StreamGroup.Consumer;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** XCLAIM and XAUTOCLAIM, which make a consumer the owner of entries that another one has not acknowledged. */
final class StreamClaimCommands {

    /** XAUTOCLAIM looks at so many pending entries for each one that it may return. */
    private static final int LOOKED_AT = 10;

    private static final long MAX_LOOKED_AT = 10_000;

    private StreamClaimCommands() {}

    static List<Command> rows() {
        return List.of(
                Command.write(221, "xclaim", StreamClaimCommands::xclaim)
                        .events(StreamEvents.ofConsumer("xclaim", args -> 2))
                        .returnsValue(args -> true)
                        .since(Feature.REDIS_7),
                Command.write(222, "xautoclaim", StreamClaimCommands::xautoclaim)
                        .events(StreamEvents.ofConsumer("xautoclaim", args -> 2))
                        .returnsValue(args -> true)
                        .since(Feature.REDIS_7));
    }

    /** The options of XCLAIM behind the ids. */
    private static final class ClaimOptions {
        final List<StreamId> ids = new ArrayList<>();
        long deliveredMs;
        /** -1 to count one more. */
        long deliveries = -1;

        boolean isForced;
        boolean returnsIds;
        StreamId lastId = StreamId.MIN;

        ClaimOptions(Args args, long nowMs) throws CommandException {
            deliveredMs = nowMs;
            int at = 5;
            for (; at < args.count() && isId(args.get(at)); at++) {
                ids.add(StreamId.parse(args.get(at), 0));
            }
            for (; at < args.count(); at++) {
                boolean hasValue = at + 1 < args.count();
                if (args.is(at, "FORCE")) {
                    isForced = true;
                } else if (args.is(at, "JUSTID")) {
                    returnsIds = true;
                } else if (args.is(at, "IDLE") && hasValue) {
                    deliveredMs = nowMs - Decimal.parse(args.get(++at), "ERR Invalid IDLE option argument for XCLAIM");
                } else if (args.is(at, "TIME") && hasValue) {
                    deliveredMs = Decimal.parse(args.get(++at), "ERR Invalid TIME option argument for XCLAIM");
                } else if (args.is(at, "RETRYCOUNT") && hasValue) {
                    deliveries = Decimal.parse(args.get(++at), "ERR Invalid RETRYCOUNT option argument for XCLAIM");
                } else if (args.is(at, "LASTID") && hasValue) {
                    lastId = StreamId.parse(args.get(++at), 0);
                } else {
                    throw new CommandException("ERR Unrecognized XCLAIM option '" + args.quote(args.get(at)) + "'");
                }
            }
            if (deliveredMs < 0 || deliveredMs > nowMs) {
                deliveredMs = nowMs;
            }
        }

        private static boolean isId(byte[] text) {
            try {
                StreamId.parse(text, 0);
                return true;
            } catch (CommandException e) {
                return false;
            }
        }
    }

    private static RespValue xclaim(Tx tx, Args args) throws CommandException {
        StreamEntries stream = StreamEntries.edit(tx, args.key(1));
        StreamGroup group = stream == null ? null : StreamGroup.of(stream, args.get(2));
        if (stream == null || group == null) {
            throw new CommandException(StreamGroup.missing(args, args.get(1), args.get(2)));
        }
        long minIdleMs = Decimal.parse(args.get(4), "ERR Invalid min-idle-time argument for XCLAIM");
        ClaimOptions options = new ClaimOptions(args, tx.timeMs());
        byte[] name = StreamGroup.checkName(args.get(3));
        long bytes = 0;
        long padding = 0;
        for (StreamId id : options.ids) {
            long length = options.returnsIds ? 0 : stream.length(id);
            bytes += length;
            padding += args.padding(length);
        }
        tx.step(options.ids.size() * (long) PendingEntries.STEPS_PER_CHANGE + bytes / 1024);
        tx.allocate(bytes + padding + (long) options.ids.size() * DeliveryLimit.ENTRY_BYTES, bytes);

        if (options.lastId.isAfter(group.lastId())) {
            group.moveTo(options.lastId, group.read());
            group.save();
        }
        Claim claim = new Claim(tx, args, stream, group, name, options.returnsIds);

        for (StreamId id : options.ids) {
            Pending pending = group.pending().get(id);
            if (!stream.contains(id)) {
                if (pending != null) {
                    group.pending().remove(pending);
                }
            } else if (pending == null ? options.isForced : pending.isIdle(tx.timeMs(), minIdleMs)) {
                long deliveries = claim.count(pending == null ? 1 : pending.deliveries());
                claim.take(id, options.deliveredMs, options.deliveries >= 0 ? options.deliveries : deliveries);
            }
        }
        return RespValue.array(claim.taken);
    }

    /** Makes a consumer the owner of entries, and collects the reply. */
    private static final class Claim {
        final List<RespValue> taken = new ArrayList<>();
        private final Tx tx;
        private final StreamEntries stream;
        private final StreamGroup group;
        private final byte[] name;
        private final boolean returnsIds;
        private final boolean isRedis7;

        /** Null before the first entry. */
        private @Nullable Consumer consumer;

        Claim(Tx tx, Args args, StreamEntries stream, StreamGroup group, byte[] name, boolean returnsIds) {
            this.tx = tx;
            this.stream = stream;
            this.group = group;
            this.name = name;
            this.returnsIds = returnsIds;
            this.isRedis7 = !args.has(Feature.REDIS_8);
            if (!isRedis7) { // Also a claim in vain is a sign of the consumer.
                group.use(name, tx.timeMs(), false);
                group.save();
            }
        }

        /** Returns the deliveries of an entry after the claim. */
        long count(long deliveries) {
            return returnsIds ? deliveries : isRedis7 ? deliveries + 1 : PendingEntries.oneMore(deliveries);
        }

        void take(StreamId id, long deliveredMs, long deliveries) {
            if (consumer == null) {
                consumer = group.use(name, tx.timeMs(), true);
                group.save();
            }
            group.pending().put(new Pending(id, consumer.number(), deliveredMs, deliveries));
            RespValue entry = returnsIds ? null : stream.get(id);
            taken.add(entry == null ? RespValue.bulk(id.bytes()) : entry);
        }
    }

    private static RespValue xautoclaim(Tx tx, Args args) throws CommandException {
        long minIdleMs = Decimal.parse(args.get(4), "ERR Invalid min-idle-time argument for XAUTOCLAIM");
        StreamId first = StreamId.parseFirst(args.get(5));
        long count = 100;
        boolean returnsIds = false;
        for (int i = 6; i < args.count(); i++) {
            if (args.is(i, "COUNT") && i + 1 < args.count()) {
                String error = "ERR COUNT must be > 0";
                count = Decimal.parse(args.get(++i), error);
                if (count < 1 || count > Long.MAX_VALUE / 16) {
                    throw new CommandException(error);
                }
            } else if (args.is(i, "JUSTID")) {
                returnsIds = true;
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        StreamEntries stream = StreamEntries.edit(tx, args.key(1));
        StreamGroup group = stream == null ? null : StreamGroup.of(stream, args.get(2));
        if (stream == null || group == null) {
            throw new CommandException(StreamGroup.missing(args, args.get(1), args.get(2)));
        }
        byte[] name = StreamGroup.checkName(args.get(3));

        // The cursor is valid until the first change.
        List<Pending> idle = new ArrayList<>();
        List<Pending> deleted = new ArrayList<>();
        DeliveryLimit limit = new DeliveryLimit(tx, args);
        tx.keepNoRows();
        PendingEntries.Range at = group.pending().range(first, StreamId.MAX);
        boolean hasNext = at.next();
        for (long left = Math.min(count * LOOKED_AT, args.isWhole() ? Long.MAX_VALUE : MAX_LOOKED_AT);
                hasNext && left > 0 && idle.size() + deleted.size() < count;
                left--) {
            Pending pending = at.pending();
            if (!stream.contains(pending.id())) {
                tx.allocate(DeliveryLimit.ENTRY_BYTES);
                deleted.add(pending);
            } else if (pending.isIdle(tx.timeMs(), minIdleMs)) {
                if (!limit.allows(returnsIds ? 0 : stream.length(pending.id()))) {
                    break;
                }
                idle.add(pending);
            }
            hasNext = at.next();
        }
        StreamId next = hasNext ? at.id() : StreamId.MIN;

        deleted.forEach(group.pending()::remove);
        Claim claim = new Claim(tx, args, stream, group, name, returnsIds);

        for (Pending pending : idle) {
            claim.take(pending.id(), tx.timeMs(), claim.count(pending.deliveries()));
        }
        return RespValue.array(
                RespValue.bulk(next.bytes()),
                RespValue.array(claim.taken),
                RespValue.array(deleted.stream()
                        .map(pending -> RespValue.bulk(pending.id().bytes()))
                        .toList()));
    }
}
