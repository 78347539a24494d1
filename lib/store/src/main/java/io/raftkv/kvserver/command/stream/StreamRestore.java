package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.stream.PendingEntries.Pending;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.rdb.RdbStream;
import java.util.Set;

/**
 * Stores a decoded stream, or adds one of its parts, see {@link RdbStream}. Adding a part again changes nothing.
 *
 * <p>Threads: the loop of the shard.
 */
public final class StreamRestore {
    private final RdbStream source;
    private final boolean isRedis7;
    private final boolean isPart;

    /** @throws CommandException if a name is too long */
    public StreamRestore(RdbStream source, boolean isRedis7, boolean isPart) throws CommandException {
        this.source = source;
        this.isRedis7 = isRedis7;
        this.isPart = isPart;
        for (RdbStream.Group group : source.groups()) {
            StreamGroup.checkName(group.name());
            for (RdbStream.Consumer consumer : group.consumers()) {
                StreamGroup.checkName(consumer.name());
            }
        }
        RdbStream.Producers producers = source.producers();
        if (producers.seconds() < 1 || producers.seconds() > Integer.MAX_VALUE || producers.most() < 1) {
            throw new CommandException("ERR Bad data format");
        }
    }

    private static StreamId id(RdbStream.Id id) {
        return new StreamId(id.ms(), id.sequence());
    }

    public void store(Tx tx, Key key) {
        StreamEntries stream = StreamEntries.create(tx, key);
        for (RdbStream.Entry entry : source.entries()) {
            if (!isPart || !stream.contains(id(entry.id()))) {
                stream.add(id(entry.id()), entry.fields());
            }
        }
        stream.remember(
                id(source.lastId()),
                id(source.highestDeletedId()),
                isPart ? Math.max(stream.added(), source.added()) : source.added());
        stream.save();
        source.groups().forEach(group -> store(group, stream));
        if (!source.producers().equals(RdbStream.Producers.NONE)) {
            store(source.producers(), new Producers(stream, tx.timeMs()));
        }
    }

    private void store(RdbStream.Group saved, StreamEntries stream) {
        StreamId lastId = id(saved.lastId());
        StreamGroup existing = isPart ? StreamGroup.of(stream, saved.name()) : null;
        StreamGroup group = existing != null
                ? existing
                : StreamGroup.create(
                        stream,
                        saved.name(),
                        lastId,
                        source.isOld() ? EarlyStreams.addedUpTo(stream, lastId) : saved.read());
        for (RdbStream.Consumer owner : saved.consumers()) {
            long number = group.put(owner.name(), owner.usedMs(), isRedis7 ? owner.usedMs() : owner.activeMs())
                    .number();
            owner.pending().forEach(id -> assign(group.pending(), saved, id, number));
        }
        if (!saved.released().isEmpty()) {
            group.addQueue();
            saved.released().forEach(id -> assign(group.pending(), saved, id, PendingEntries.NO_OWNER));
        }
        for (RdbStream.Id id : isPart ? saved.pending().keySet() : Set.<RdbStream.Id>of()) {
            if (group.pending().get(id(id)) == null) {
                assign(group.pending(), saved, id, PendingEntries.NO_OWNER); // Until a later part names its consumer.
            }
        }
        group.save();
    }

    /** The delivery is in this part, or an earlier one has stored it. */
    private static void assign(PendingEntries entries, RdbStream.Group saved, RdbStream.Id id, long consumer) {
        RdbStream.Pending listed = saved.pending().get(id);
        Pending known = listed == null
                ? entries.get(id(id))
                : new Pending(id(id), consumer, listed.deliveredMs(), listed.deliveries());
        if (known != null) {
            entries.put(new Pending(known.id(), consumer, known.deliveredMs(), known.deliveries()));
        }
    }

    private static void store(RdbStream.Producers saved, Producers producers) {
        Producers.State state = new Producers.State(saved.seconds(), saved.most(), saved.added(), saved.repeated());
        producers.save(state);
        for (RdbStream.Producer producer : saved.all()) {
            producer.entries()
                    .forEach(entry ->
                            producers.add(new Producers.Message(producer.name(), entry.name(), id(entry.id()))));
        }
        producers.save(state); // With its counters as they were.
    }
}
