package io.raftkv.kvserver.feed;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftkv.access.User;
import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.apply.Allowance;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.LongWork;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.ReaderEntries;
import io.raftkv.kvserver.apply.Readers;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.feed.FeedFilter;
import io.raftkv.kvserver.command.feed.FeedLog;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.plain.FeedReads;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/** Shards without Raft, and a reader of their feeds. Work travels in its form between servers. Shard 0 begins with all slots. */
final class FeedShards implements Leaders {

    static final Limits LIMITS = new Limits(1024, 8 << 20);
    static final long DAY_MS = 86_400_000;

    final List<Shard> all = new ArrayList<>();
    /** The shards that do not reply. */
    final Set<Integer> silent = new HashSet<>();

    /** Runs after a shard has replied. */
    IntConsumer afterReply = shard -> {};

    long timeMs = 1_800_000_000_000L;
    MemoryState memory = MemoryState.FREE;
    int steps = 1_000_000;
    User user;
    int shared = -1;
    private long migration;

    final class Shard {
        final CommandLog log;
        PageEngine engine = new PageEngine();
        private long index;

        Shard(int number) {
            log = new CommandLog(LongWork.IN_PLACE, Ownership.first(number, 1));
        }

        RespValue apply(Bytes entry) {
            timeMs++;
            return log.apply(
                    new EntryInfo(++index, timeMs, timeMs),
                    entry.slice(SessionCommand.payloadAt(entry), entry.length()),
                    engine);
        }

        /** Applies commands as one transaction, or a single one. Their words are separated by spaces. */
        RespValue run(int database, String... lines) throws CommandException {
            List<Queued> commands = Stream.of(lines)
                    .map(line ->
                            new Queued(database + 1, DataCommands.findOnDatabase(line.split(" ", 2)[0]), words(line)))
                    .toList();
            Bytes write = CommandEncoder.transaction(level, List.of(), commands, LIMITS);
            return apply(new Allowance(memory, steps, 64 << 10, -1).before(write));
        }

        RespValue run(String... lines) throws CommandException {
            return run(Change.CLUSTER, lines);
        }

        long feedBytes() {
            return log.feed().bytes();
        }

        byte[] snapshot() throws IOException {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            engine.setFeatureLevel(level);
            log.freeze().writeTo(out);
            try (var frozen = engine.freeze()) {
                frozen.writeTo(out);
            }
            return out.toByteArray();
        }

        void load(byte[] snapshot) throws IOException {
            resume(snapshot);
            log.feed().endEra(); // As the election after each start does.
        }

        /** Continues without an election, as a virtual machine that is restored with its memory. */
        void resume(byte[] snapshot) throws IOException {
            InputStream in = new ByteArrayInputStream(snapshot);
            log.read(in).run();
            engine = PageEngine.read(in, level);
        }
    }

    int level;

    FeedShards(int shards) {
        this(shards, FeatureLevel.NEWEST);
    }

    FeedShards(int shards, int level) {
        this.level = level;
        while (all.size() < shards) {
            all.add(new Shard(all.size()));
        }
    }

    static byte[][] words(String line) {
        return Stream.of(line.split(" ", -1))
                .map(word -> word.getBytes(ISO_8859_1))
                .toArray(byte[][]::new);
    }

    Shard shard(int number) {
        return all.get(number);
    }

    /** Gives only shard 0 the settings. The others get them with their first slots. */
    FeedShards on(long version, FeedSettings settings) {
        shard(0).apply(ReaderEntries.feed(new Readers.Feed(version, settings)));
        return this;
    }

    FeedShards on() {
        return on(7, new FeedSettings(7, DatabaseSet.ALL, List.of(), FeedSettings.MIN_BYTES, DAY_MS));
    }

    /** Moves the slot of a key. */
    void move(String key, int from, int to) {
        beginMove(key, from, to).run();
    }

    /** Detaches the slot of a key, and builds the entry for the target. The returned task applies it. */
    Runnable beginMove(String key, int from, int to) {
        int slot = KeySlot.of(key.getBytes(ISO_8859_1));
        Shard source = shard(from);
        source.apply(SlotEntries.detach(1, new SlotRange(slot, slot, to, ++migration)));
        Ownership.Batch batch = source.log.ownership().outgoing();
        Bytes attach = SlotEntries.part(
                batch,
                SlotEntries.readPart(source.engine, shard(to).log.ownership().nextPartOf(batch.id()), Long.MAX_VALUE),
                null,
                SlotEntries.SourceFeed.of(from, source.log.feed()));
        return () -> {
            shard(to).apply(attach);
            source.apply(SlotEntries.drop(batch.id()));
        };
    }

    /** The server of the reader knows only the founding shard. */
    @Override
    public int shards() {
        return 1;
    }

    @Override
    public void send(int number, FeedWork work, int timeoutMs, Consumer<RespValue> result) {
        Shard shard = shard(number);
        RespValue reply;
        try {
            FeedWork received = (FeedWork) FeedWork.parse(work.toArgs(number), LIMITS);
            if (FeedReads.needsHistory(
                    received, shard.log.feed().readers(), shard.log.feed().freeze(), level)) {
                shard.apply(ReaderEntries.keepHistory());
            }
            reply = received instanceof FeedWork.Configure configure
                    ? shard.apply(ReaderEntries.feed(configure.feed()))
                    : FeedReads.execute(
                            received,
                            shard.log.feed().readers(),
                            shard.log.ownership(),
                            shard.log.feed().freeze(),
                            shard.engine.readAll(FeedLog.DATABASE, timeMs),
                            64 << 20);
        } catch (CommandException e) {
            throw new AssertionError(e);
        }
        afterReply.accept(number);
        result.accept(silent.contains(number) ? RespValue.error("TRYAGAIN no leader") : reply);
    }

    /** Executes RKV.CHANGES without BLOCK. */
    RespValue reply(String arguments) throws CommandException {
        ChangesRequest request = ChangesRequest.parse(words("RKV.CHANGES " + arguments), LIMITS);
        List<RespValue> reply = new ArrayList<>();
        Consumer<FeedCursor> read = cursor -> {
            FeedFilter filter = new FeedFilter(request.databases(), request.pattern(), user, shared);
            PageAssembly page = new PageAssembly(this, cursor, request.count(), request.asDump(), () -> filter);
            page.fill(FeedWork.MAX_BYTES, () -> reply.add(page.toReply()), reply::add);
        };
        if (request.cursor() != null) {
            new UnknownShards(this, request.cursor(), read, reply::add).check();
        } else if (request.isPresent()) {
            FeedStart.find(this, true, (cursor, nowMs) -> reply.add(cursor.toPage(List.of(), nowMs)), reply::add);
        } else {
            FeedStart.find(this, false, (cursor, nowMs) -> read.accept(cursor), reply::add);
        }
        return reply.get(0);
    }

    /** Executes RKV.FEED ON or OFF. */
    RespValue feed(String options) throws CommandException {
        List<RespValue> reply = new ArrayList<>();
        new FeedSetup(this, 0, level, reply::add)
                .change(options.equals("off") ? null : FeedOptions.parse(words("rkv.feed " + options)), -1);
        return reply.get(0);
    }

    RespValue history(String cursor) {
        List<RespValue> reply = new ArrayList<>();
        HistoryCheck.run(this, cursor.getBytes(ISO_8859_1), reply::add);
        return reply.get(0);
    }

    ChangePage page(String arguments) throws CommandException {
        return ChangePage.of(reply(arguments));
    }

    String now() throws CommandException {
        return page("$").cursor();
    }

    /** Returns all changes behind a cursor. */
    List<Change> readAll(String cursor, String options) throws CommandException {
        List<Change> changes = new ArrayList<>();
        for (ChangePage page = page(cursor + options); !page.changes().isEmpty(); ) {
            changes.addAll(page.changes());
            page = page(page.cursor() + options);
        }
        return changes;
    }

    /** Returns the strings that were written behind a cursor, one page for each. */
    List<String> values(String cursor) throws CommandException {
        return readAll(cursor, " COUNT 1").stream()
                .map(change -> change.value().asText())
                .toList();
    }
}
