package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.feed.FeedRecord;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.script.ScriptCompiler;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.EntryInfo;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies one of the {@link SlotEntries}. An entry that does not fit the state changes nothing.
 *
 * <p>Threads: the loop of the shard.
 */
final class SlotChanges {
    private static final Logger LOG = LoggerFactory.getLogger(SlotChanges.class);

    private static final int PAGE_KEYS = 256;
    /** To move more keys takes too long for an event loop. */
    private static final int QUICK_KEYS = 10_000;

    private final EntryInfo entry;
    private final Engine engine;
    private final LongWork longWork;
    private final Consumer<Set<Key>> departed;
    private final ShardFeed feed;
    private final ScriptReader scripts;
    private final Consumer<WriteStops> stops;
    private final Ownership before;
    private final Footprints locked;

    @FunctionalInterface
    interface ScriptReader {
        void read(DataInputStream texts) throws IOException;
    }

    /**
     * @param departed receives keys that the shard serves no longer
     * @param scripts receives those of the source
     * @param stops receives those of the source
     */
    SlotChanges(
            EntryInfo entry,
            Engine engine,
            LongWork longWork,
            Ownership before,
            Footprints locked,
            Consumer<Set<Key>> departed,
            ShardFeed feed,
            ScriptReader scripts,
            Consumer<WriteStops> stops) {
        this.entry = entry;
        this.engine = engine;
        this.longWork = longWork;
        this.before = before;
        this.locked = locked;
        this.departed = departed;
        this.feed = feed;
        this.scripts = scripts;
        this.stops = stops;
    }

    /** Returns the new state. */
    Ownership apply(byte[][] args, int level) {
        engine.listen(null);
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(args[1]));
        try {
            int subcommand = in.readByte();
            return switch (subcommand) {
                case SlotEntries.DETACH ->
                    detach(new Ownership.BatchId(in.readLong(), entry.index()), SlotCodec.range(in));
                case SlotEntries.PART, SlotEntries.ATTACH -> receive(in, subcommand == SlotEntries.ATTACH, args);
                case SlotEntries.DROP -> drop(SlotCodec.id(in));
                case SlotEntries.CLOSE -> before.outgoing() == null ? before.withClosed(in.readLong()) : before;
                case SlotEntries.LEARN -> learn(SlotCodec.owners(in), level);
                default -> throw new IOException("it has subcommand " + subcommand);
            };
        } catch (IOException e) {
            throw new IllegalStateException(
                    "command " + LoggedCommand.SLOTS + " in the log is damaged: " + e.getMessage(), e);
        } finally {
            engine.end();
        }
    }

    private Ownership detach(Ownership.BatchId id, SlotRange slots) {
        SlotRange own = before.owners().runFrom(slots.first());
        boolean isOwn = own.shard() == before.shard() && own.last() >= slots.last();
        if (!isOwn || before.outgoing() != null || slots.epoch() <= Math.max(before.closed(), own.epoch())) {
            return before;
        } else if (locked.overlaps(Footprint.ofSlots(slots.first(), slots.last()))) {
            return before;
        }
        run(
                count(0, slots),
                () -> take(0, slots, keys -> {
                    move(keys, 0, SlotEntries.OUTGOING);
                    departed.accept(keys);
                }));
        return before.withOutgoing(new Ownership.Batch(id, slots, entry.clusterTimeMs()));
    }

    private Ownership receive(DataInputStream in, boolean isLast, byte[][] args) throws IOException {
        if (args.length > 3 && args[3].length >= ScriptCompiler.LONG_TEXT_BYTES) {
            longWork.leaveHome();
        }
        Ownership.BatchId id = SlotCodec.id(in);
        SlotRange slots = SlotCodec.range(in);
        KeyParts.Cursor from = SlotCodec.cursor(in);
        if (before.owners().hasReached(slots) || !from.equals(before.nextPartOf(id))) {
            return before;
        } else if (locked.touches(slots.first())) {
            return before; // The commit of a flush would delete keys that were written after it in another shard.
        } else if (from.equals(KeyParts.Cursor.START)) {
            begin(SlotEntries.INCOMING).clear();
        }
        KeyParts.Cursor to = SlotCodec.cursor(in);
        if (!isLast) {
            KeyParts.store(args[2], begin(SlotEntries.INCOMING));
            return before.withIncoming(new Ownership.Arrival(id, to));
        }
        run(engine.size(SlotEntries.INCOMING), () -> attach(slots, args[2]));
        if (in.available() > 0) {
            feed.attached(Readers.Feed.read(in), new FeedRecord.Source(in.readInt(), in.readLong()));
        }
        if (args.length > 4) {
            stops.accept(WriteStops.read(new DataInputStream(new ByteArrayInputStream(args[4]))));
        }
        if (args.length > 3 && args[3].length > 0) {
            scripts.read(new DataInputStream(new ByteArrayInputStream(args[3])));
        }
        return before.withIncoming(null).withOwners(before.owners().with(slots));
    }

    /** After a manual recovery, this shard may have old keys of the slots, or may have received some of the slots before. The later epoch wins. */
    private void attach(SlotRange slots, byte[] lastPart) {
        List<SlotRange> fresh = before.owners().newPartsOf(slots);
        fresh.forEach(this::remove);
        boolean isWhole = engine.size(SlotEntries.INCOMING) == 0
                && fresh.stream().mapToInt(SlotRange::size).sum() == slots.size();
        KeyParts.store(lastPart, begin(isWhole ? 0 : SlotEntries.INCOMING));
        fresh.forEach(range -> take(SlotEntries.INCOMING, range, keys -> move(keys, SlotEntries.INCOMING, 0)));
        begin(SlotEntries.INCOMING).clear();
    }

    private Ownership drop(Ownership.BatchId id) {
        Ownership.Batch batch = before.outgoing();
        if (batch == null || !batch.id().equals(id)) {
            return before;
        }
        begin(SlotEntries.OUTGOING).clear();
        return before.withOutgoing(null).withOwners(before.owners().with(batch.slots()));
    }

    private Ownership learn(SlotOwners known, int level) {
        SlotOwners merged = before.owners().merge(known);
        boolean hasLostMove =
                !merged.runsOf(before.shard()).equals(before.owners().runsOf(before.shard()));
        if (hasLostMove) {
            LOG.warn(
                    "shard {}: its log lacks a move of slots; it takes the slots that the shard map names",
                    before.shard());
        }
        List<SlotRange> changed = merged.moved().stream()
                .flatMap(range -> before.owners().newPartsOf(range).stream())
                .toList();
        run(engine.size(0), () -> changed.forEach(this::remove));
        if (hasLostMove) {
            feed.lostMove(level);
        }
        return before.withOwners(merged);
    }

    /** Runs work on so many keys. Nothing may have changed before that a repetition on another thread would change again. */
    private void run(long keys, Runnable work) {
        if (keys <= QUICK_KEYS) {
            work.run();
            return;
        }
        longWork.begin("a move of slots");
        try {
            work.run();
        } finally {
            longWork.end(keys, 0);
        }
    }

    private long count(int database, SlotRange slots) {
        return engine.readAll(database, Long.MIN_VALUE)
                .count(Position.firstOf(slots.first()), Position.firstOf(slots.last() + 1));
    }

    /** Passes the keys of slots on, a page at a time. The receiver must take them out of the database. */
    private void take(int database, SlotRange slots, Consumer<Set<Key>> receiver) {
        long end = Position.firstOf(slots.last() + 1);
        for (long at = Position.firstOf(slots.first()); at != end; ) {
            Set<Key> keys = new LinkedHashSet<>();
            at = engine.readAll(database, Long.MIN_VALUE).scan(at, end, PAGE_KEYS, keys::add);
            if (!keys.isEmpty()) {
                receiver.accept(keys);
            }
        }
    }

    private void move(Set<Key> keys, int from, int to) {
        Tx tx = begin(from);
        for (Key key : keys) {
            tx.select(from);
            tx.move(key, to);
        }
    }

    private void remove(SlotRange slots) {
        take(0, slots, keys -> {
            keys.forEach(begin(0)::remove);
            departed.accept(keys);
        });
    }

    private Tx begin(int database) {
        return engine.beginTimeless(database, entry.index(), entry.clusterTimeMs());
    }
}
