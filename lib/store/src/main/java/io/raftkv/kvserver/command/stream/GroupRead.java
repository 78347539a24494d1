package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.stream.PendingEntries.Pending;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One XREADGROUP, which delivers entries to a consumer: new ones, those that other consumers have left, or its own again.
 *
 * <p>Threads: one.
 */
final class GroupRead {

    private final Tx tx;
    private final ReadRequest request;
    private final byte[] consumer;
    private final boolean isRedis7;
    private final boolean claims;
    private final DeliveryLimit limit;

    private GroupRead(Tx tx, Args args) throws CommandException {
        this.tx = tx;
        this.request = ReadRequest.of(args, true);
        this.consumer = StreamGroup.checkName(args.get(request.group() + 1));
        this.isRedis7 = !args.has(Feature.REDIS_8);
        this.claims = request.claimMs() != ReadRequest.NO_CLAIM;
        this.limit = new DeliveryLimit(tx, args);
    }

    static Command row() {
        return Command.write(218, "xreadgroup", (tx, args) -> new GroupRead(tx, args).run())
                .returnsValue(args -> true)
                .waits(new GroupWait(), args -> ReadRequest.of(args, true).timeoutMs())
                .events(StreamEvents.ofConsumer("xreadgroup", GroupRead::groupAt))
                .since(Feature.REDIS_7);
    }

    private static int groupAt(byte[][] args) {
        try {
            return ReadRequest.of(new Args(args, FeatureLevel.NEWEST, 0), true).group();
        } catch (CommandException e) {
            return 0; // The command returns this error.
        }
    }

    private RespValue run() throws CommandException {
        List<StreamId> after = new ArrayList<>();
        for (int i = 0; i < request.streams(); i++) {
            GroupSource source = GroupSource.of(tx, request, i);
            after.add(source.after());
            if (claims) {
                tx.step(source.group().pending().queueSteps());
            }
        }
        tx.keepNoRows();
        List<RespValue> streams = new ArrayList<>();
        List<Integer> inVain = new ArrayList<>();
        for (int i = 0; i < request.streams() && !limit.isReached(); i++) {
            GroupSource source = edit(i, after.get(i));
            List<RespValue> entries =
                    source.readsNew() ? deliver(source.stream(), source.group()) : deliverAgain(source);
            if (entries != null) {
                streams.add(RespValue.bulk(request.name(i)));
                streams.add(RespValue.array(entries));
            } else if (!isRedis7) {
                inVain.add(i);
            }
        }
        for (int i : inVain) { // Last, because the limits of a command end with its first change.
            StreamGroup group = edit(i, GroupSource.NEW).group();
            group.use(consumer, tx.timeMs(), false);
            group.save();
        }
        return ReadRequest.reply(streams);
    }

    private GroupSource edit(int i, StreamId after) {
        StreamEntries stream = StreamEntries.create(tx, request.key(i));
        return new GroupSource(stream, StreamGroup.get(stream, request.args().get(request.group())), after);
    }

    /** Returns the claimed entries and the new ones, or null if there are none. */
    private @Nullable List<RespValue> deliver(StreamEntries stream, StreamGroup group) {
        List<RespValue> entries = new ArrayList<>();
        List<Pending> claimed = claims ? findIdle(stream, group, entries) : List.of();
        boolean hasNew = stream.hasAfter(group.lastId());
        if (!hasNew && claimed.isEmpty()) {
            if (claims) {
                group.addQueue();
            }
            return null;
        }
        List<StreamId> ids = hasNew ? findNew(stream, group, entries) : List.of();
        boolean isActive = isRedis7 || !claimed.isEmpty() || !request.isAcknowledged() && !ids.isEmpty();
        long owner = group.use(consumer, tx.timeMs(), isActive).number();
        if (claims) {
            group.addQueue();
        }
        for (Pending old : claimed) {
            group.pending().put(new Pending(old.id(), owner, tx.timeMs(), PendingEntries.oneMore(old.deliveries())));
        }
        for (StreamId id : ids) {
            if (isRedis7) {
                EarlyStreams.moveOver(group, stream, id);
            } else {
                group.moveOver(stream, id);
            }
            if (!request.isAcknowledged()) {
                group.pending().put(new Pending(id, owner, tx.timeMs(), 1));
            }
        }
        group.save();
        return entries;
    }

    /** Returns the entries that are pending for long enough, the oldest first, and adds them to the reply. */
    private List<Pending> findIdle(StreamEntries stream, StreamGroup group, List<RespValue> entries) {
        List<Pending> idle = new ArrayList<>();
        for (Pending pending : group.pending().byAge(tx)) {
            long idleMs = Math.max(0, tx.timeMs() - pending.deliveredMs());
            if (idleMs < request.claimMs() || entries.size() == request.most()) {
                break;
            }
            RespValue entry = stream.get(pending.id());
            if (entry != null && !limit.allows(stream.length(pending.id()))) {
                break;
            } else if (entry != null) {
                idle.add(pending);
                entries.add(withHistory(entry, idleMs, pending.deliveries()));
            }
        }
        return idle;
    }

    /** Returns the ids of entries that the group has not read, and adds the entries to the reply. */
    private List<StreamId> findNew(StreamEntries stream, StreamGroup group, List<RespValue> entries) {
        List<StreamId> ids = new ArrayList<>();
        StreamEntries.Range at =
                stream.range(group.lastId().next(), StreamId.MAX, request.most() - entries.size(), false);
        while (at.next() && limit.allows(at.length())) {
            ids.add(at.id());
            entries.add(claims ? withHistory(at.reply(), 0, 0) : at.reply());
        }
        return ids;
    }

    private static RespValue withHistory(RespValue entry, long idleMs, long deliveries) {
        List<RespValue> idAndFields = entry.asList();
        return RespValue.array(
                idAndFields.get(0), idAndFields.get(1), RespValue.integer(idleMs), RespValue.integer(deliveries));
    }

    /** Returns the pending entries of the consumer behind an id. */
    private List<RespValue> deliverAgain(GroupSource source) {
        StreamEntries stream = source.stream();
        StreamGroup group = source.group();
        List<StreamId> ids = new ArrayList<>();
        StreamGroup.Consumer known = group.consumer(consumer);
        if (known != null) {
            PendingEntries.Range at =
                    group.pending().range(known, source.after().next(), StreamId.MAX);
            while (ids.size() < request.most() && at.next() && limit.allows(stream.length(at.id()))) {
                ids.add(at.id());
            }
        }
        long owner = group.use(consumer, tx.timeMs(), isRedis7).number();
        group.save();
        List<RespValue> entries = new ArrayList<>();
        for (StreamId id : ids) {
            RespValue entry = stream.get(id);
            Pending pending = group.pending().get(id);
            if (entry == null || pending == null) { // The entry was deleted.
                entries.add(RespValue.array(RespValue.bulk(id.bytes()), RespValue.nullArray()));
            } else {
                entries.add(entry);
                long deliveries = isRedis7 ? pending.deliveries() + 1 : PendingEntries.oneMore(pending.deliveries());
                group.pending().put(new Pending(id, owner, tx.timeMs(), deliveries));
            }
        }
        return entries;
    }
}
