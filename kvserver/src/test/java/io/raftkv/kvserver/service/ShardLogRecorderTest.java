package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.access.User;
import io.raftkv.config.DatabaseSet;
import io.raftkv.kvserver.apply.AcrossEntries;
import io.raftkv.kvserver.apply.Allowance;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.Evictions;
import io.raftkv.kvserver.apply.KeyParts;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.ReaderEntries;
import io.raftkv.kvserver.apply.Readers;
import io.raftkv.kvserver.apply.RightsEncoder;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.apply.TransactionPart;
import io.raftkv.kvserver.apply.WriteParts;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.command.dump.TransferredKeys;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.service.CommandGrammar.Form;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import io.raftkv.kvserver.shard.LoneReplica;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.FeedSettings;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.resp.CommandSpec;
import io.raftkv.testkit.RecordedLog;
import io.raftkv.testkit.Releases;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Records the log of a shard for a release: the commands that are compared with Redis, and each entry that servers make themselves. It
 * contains reads too, because replicas execute them in scripts, transactions and pipelines.
 */
@EnabledIfSystemProperty(named = "record", matches = ".+")
class ShardLogRecorderTest {
    private static final int LEVEL = FeatureLevel.NEWEST;
    private static final Limits LIMITS = new Limits(1024, 8 << 20);
    private static final User READER = User.parse("reader on nopass ~* &* +@read +@scripting");
    private static final int SEQUENCES = 1_000;
    private static final int COMMANDS = 30;
    private static final long SESSION = 1;

    // The shards of a transaction. The recorded shard is 0, and the last one is the home.
    private static final List<Integer> ALONE = List.of(0);
    private static final List<Integer> AS_HOME = List.of(1, 0);
    private static final List<Integer> AS_OTHER = List.of(0, 1);

    /** What the comparison with Redis leaves out. */
    private static final String MORE = """
            RKV.EXTEND <key> (0 | 0 | 1 | 5) <dump>
            RKV.REPLAY {1}marker source 1..999 2 INCR <str> 1..999 3 (RPUSH | SADD | APPEND) <key> <value> ~ exact
            """;

    /** Results that differ between levels, and that random commands seldom reach. */
    private static final String RARE = """
            MSET r1 a r2 b r3 c r4 d
            SCAN 0 COUNT 1
            RPUSH rl a b
            LREM rl -9223372036854775808 a
            XADD rq 5-1 f 1
            XADD rq 6-1 f 1
            XDEL rq 6-1
            XSETID rq 5-5
            SADD rs 30 1 200 -4 15
            SSCAN rs 0
            ZADD rz 5 a 1 b 4 c 2 d 3 e
            ZRANGEBYLEX rz "[b" "[d"
            ZRANGEBYLEX rz "(c" +
            EVAL "return redis.pcall('zrank', 'rz', 'a', 'withscore')" 0
            XADD rx IDMP producer message * f 1
            XADD rx IDMP producer message * f 2
            XADD rx IDMPAUTO producer * f 3
            XGROUP CREATE rx g 0
            XREADGROUP GROUP g c COUNT 1 STREAMS rx ">"
            XREADGROUP GROUP g idle STREAMS rx 0
            XREADGROUP GROUP g c STREAMS rx +
            EVAL "return redis.pcall('xread', 'streams', 'rx', 'other', '0')" 0
            DUMP rx
            EVAL "return redis.call('restore', 'ry', 0, redis.call('dump', 'rx'))" 0
            XINFO STREAM ry FULL
            BITPOS absent 1 x
            HSETEX rh EX 1000 FIELDS 1 f 1
            EVAL "redis.call('restore', 'ri', 0, redis.call('dump', 'rh')) return redis.call('hpexpiretime', 'ri', 'fields', 1, 'f')" 0
            FUNCTION LOAD "#!lua name=rare\\x0aserver.register_function('version', function() return redis.REDIS_VERSION end)"
            FCALL version 0
            FCALL VERSION 0
            FUNCTION LOAD "#!lua name='quoted'\\x0aredis.register_function('Version', function() return 1 end)"
            FUNCTION LOAD "#!lua name='quoted'\\x0aredis.register_function('quoted', function() return 1 end)"
            LPOS rl a RANK -9223372036854775808
            BITPOS r1 1 0 x y
            EVAL "return {redis.pcall('wait', 1, 0), redis.pcall('waitaof', 0, 1, 0)}" 0
            EVAL "return redis.call('sort', 'rs', 'by', 'nosort')" 0
            """;

    private final Random random = new Random(1);
    private final LoneReplica replica = new LoneReplica();
    private final List<RecordedLog.Step> steps = new ArrayList<>();
    private final Set<Command> recorded = new HashSet<>();
    private CommandGrammar grammar;
    private long timeMs = 1_700_000_000_000L;
    private long sequence;
    private long migration;

    @Test
    void record() throws Exception {
        grammar = new CommandGrammar(RedisDifferenceTest.resource("/redis-commands.txt")
                + RedisDifferenceTest.resource("/plain-commands.txt")
                + MORE);
        add("a session", SessionCommand.register("client", SessionLimits.DEFAULT));
        add("a flush", CommandEncoder.flush());
        addRareResults();
        addExpiringFields();
        addLargeReplies();
        addWriteInParts();
        for (int i = 0; i < SEQUENCES; i++) {
            if (i % 200 == 50) {
                addReaders(i / 200);
            } else if (i == SEQUENCES - 160) {
                addSharing(); // It ends the records of the feed, so it comes before the last feed.
            }
            int database = random.nextInt(PlainDatabases.COUNT + 1);
            addSequence(database, i < SEQUENCES / 2); // The snapshot must not be empty.
            if (i % 10 == 0) {
                addEviction(database);
                addTransactionAcrossShards();
                add("a mark", replica.log().mark());
            }
            if (i % 200 == 100) {
                addSplitAndMerge();
            }
        }
        addSequence(0, false);
        addTransferredKeys();
        // The snapshot has a batch on its way, a commit, a lock, and records of the feed.
        assertThat(detach()).isNotNull();
        addPart(AS_HOME, List.of(), List.of(parse(0, "INCR {b}committed")));
        addPart(
                AS_OTHER,
                List.of(),
                List.of(parse(0, "INCR {b}locked"), parse(0, "EVAL redis.call('incr',KEYS[1]) 1 f")));
        assertThat(replica.log().transactions().commitIds()).isNotEmpty();
        assertThat(replica.log().transactions().lockIds()).hasSize(1);
        assertThat(replica.log().feed().bytes()).isGreaterThan(10_000);
        assertThat(Stream.concat(DataCommands.all().stream(), DataCommands.onDatabases().stream())
                        .filter(command -> command.isWrite() && !recorded.contains(command))
                        .map(command -> command.spec().name()))
                .as("writes that are not recorded")
                .isEmpty();
        new RecordedLog(steps, replica.snapshot()).write(Releases.file(System.getProperty("record"), LoneReplica.FILE));
    }

    /** Returns forms of commands that act on each other. */
    private List<Form> someForms(boolean mayFlush) {
        List<Form> common = grammar.forms().values().stream()
                .flatMap(List::stream)
                .filter(form -> form.is("common"))
                .toList();
        List<Form> forms = CommandGrammar.mix(grammar.forms(), common, random);
        forms.removeIf(form -> form.name().equals("FLUSHALL") && !mayFlush);
        return forms;
    }

    /** Adds commands alone and in units. */
    private void addSequence(int database, boolean mayFlush) throws CommandException {
        List<Form> forms = someForms(mayFlush);
        List<Queued> unit = new ArrayList<>();
        List<Generated> texts = new ArrayList<>();
        for (int left = COMMANDS; left > 0; left--) {
            Generated generated = grammar.command(oneOf(forms), random);
            Queued queued = queue(database, generated, random.nextInt(4) == 0 ? READER : null);
            if (queued != null) {
                unit.add(queued);
                texts.add(generated);
            }
            if (!unit.isEmpty() && (left == 1 || random.nextInt(4) > 0)) {
                add(texts.toString(), withAllowance(encode(unit)));
                unit.clear();
                texts.clear();
            }
        }
        add("the time", CommandEncoder.time());
        add("expiry", CommandEncoder.expire());
    }

    /** Returns null for a command that a server would refuse, and for one on stored scripts, which is added at once. */
    private @Nullable Queued queue(int database, Generated generated, @Nullable User user) {
        byte[][] args = RightsEncoder.addTo(generated.args(), user, DisabledCommands.NONE, LEVEL);
        String name = CommandSpec.lowerCase(args[0]);
        Command command = database == 0 ? DataCommands.find(name) : DataCommands.findOnDatabase(name);
        try {
            if (name.equals("script") || name.equals("function")) {
                add(generated.toString(), CommandEncoder.scripts(LEVEL, args, LIMITS));
            } else if (command != null && hasArity(command.spec(), args) && !name.equals("watch")) {
                command.anyKeys(args, LIMITS);
                recorded.add(command);
                return new Queued(database, command, args);
            }
            return null;
        } catch (CommandException refused) {
            return null;
        }
    }

    private static boolean hasArity(CommandSpec spec, byte[][] args) {
        CommandSpec subcommand = spec.accepts(args.length) ? spec.find(args) : null;
        return subcommand != null && subcommand.accepts(args.length);
    }

    /** Chooses one of the forms that the log has for these commands. */
    private Bytes encode(List<Queued> unit) throws CommandException {
        Queued first = unit.get(0);
        boolean inOneDatabase = random.nextInt(10) == 0;
        return switch (random.nextInt(unit.size() == 1 && first.command().isWrite() ? 4 : 3)) {
            case 0 -> CommandEncoder.transaction(LEVEL, List.of(), unit, LIMITS);
            case 1 ->
                CommandEncoder.transactionOnce(
                        LEVEL, inOneDatabase, watch(first.database()), unit, LIMITS, SESSION, ++sequence);
            case 2 -> CommandEncoder.pipelineOnce(LEVEL, inOneDatabase, unit, LIMITS, SESSION, ++sequence);
            default -> CommandEncoder.encodeOnce(first, LEVEL, LIMITS, SESSION, ++sequence);
        };
    }

    private List<Watched> watch(int database) {
        Key key = Key.of("{1}a");
        return List.of(new Watched(database, key, someVersion(database, key)));
    }

    /** Returns the version of a key, or sometimes another one. */
    private long someVersion(int database, Key key) {
        return replica.engine().read(database, timeMs).version(key) + (random.nextInt(10) == 0 ? 1 : 0);
    }

    /** Some allowances are so small that the result shows how steps and memory are counted. */
    private Bytes withAllowance(Bytes write) {
        int kind = random.nextInt(30);
        MemoryState memory = kind == 0 ? MemoryState.FULL : kind == 1 ? MemoryState.EXHAUSTED : MemoryState.FREE;
        Allowance allowance = new Allowance(
                memory,
                kind == 2 ? 1 + random.nextInt(30) : 1_000_000,
                kind == 3 ? 1 + random.nextInt(4) : 64 << 10,
                (int) (replica.log().addedBytes() >> 10));
        return kind == 4 ? write : allowance.before(write);
    }

    private void addRareResults() throws CommandException {
        for (String line : RARE.lines().toList()) {
            Form form = new CommandGrammar(line + " ~ exact")
                    .forms()
                    .values()
                    .iterator()
                    .next()
                    .get(0);
            Queued queued = queue(2, grammar.command(form, random), null);
            if (queued != null) {
                add(line, CommandEncoder.transaction(LEVEL, List.of(), List.of(queued), LIMITS));
            }
        }
    }

    private void addExpiringFields() throws CommandException {
        add("HSET {1}fields a 1 b 2 c 3");
        add("HPEXPIRE {1}fields 50 FIELDS 2 a c");
        add("HSETEX {1}gone PX 50 FIELDS 1 a 1");
        add("SET {1}brief a PX 50");
        timeMs += 50;
        add("expiry", CommandEncoder.expire());
    }

    /** The size of its replies decides where a pipeline ends, and whether a transaction fits its allowance. */
    private void addLargeReplies() throws CommandException {
        add("EVAL for\ti=1,40\tdo\tredis.call('rpush','l',i)redis.call('hset','h',i,i)redis.call('zadd','z',i,i)"
                + "redis.call('sadd','s',i)redis.call('xadd','x',i,'f',i)end 0");
        for (String read :
                List.of("LRANGE l 0 -1", "HGETALL h", "ZRANGE z 0 -1 WITHSCORES", "SMEMBERS s", "XREAD STREAMS x 0")) {
            List<Queued> many = Collections.nCopies(400, parse(1, read));
            add("a pipeline of " + read, CommandEncoder.pipelineOnce(LEVEL, false, many, LIMITS, SESSION, ++sequence));
            Bytes transaction = CommandEncoder.transaction(LEVEL, List.of(), many.subList(0, 8), LIMITS);
            for (int kib = 16; kib <= 160; kib += 2) {
                add(
                        "a transaction of " + read,
                        new Allowance(MemoryState.FREE, 1_000_000, kib, -1).before(transaction));
            }
        }
    }

    private void addWriteInParts() throws CommandException {
        Bytes write = CommandEncoder.encodeOnce(
                parse(1, "APPEND parts " + "x".repeat(600_000)), LEVEL, LIMITS, SESSION, ++sequence);
        add("no parts", WriteParts.clear());
        long id = steps.size();
        for (int part = 0; part < WriteParts.count(write); part++) {
            add("a part", WriteParts.part(write, id, part));
        }
        add("a write in parts", withAllowance(WriteParts.last(write, id)));
        add("DEL parts");
    }

    private void addEviction(int database) {
        List<Key> keys = new ArrayList<>();
        View view = replica.engine().read(database, timeMs);
        view.scan(Position.firstOf(0), Position.firstOf(KeySlot.SLOTS), 3, keys::add);
        List<Evictions.Victim> victims = keys.stream()
                .map(key -> new Evictions.Victim(key, someVersion(database, key)))
                .toList();
        Evictions.Score score = new Evictions.Score(oneOf(List.of(Evictions.Scale.values())), timeMs, 1_000);
        add("an eviction", Evictions.encode(database, victims, random.nextBoolean() ? score : null));
    }

    /** The feed selects some keys, is off, is small, keeps its records briefly, and at last keeps all. */
    private void addReaders(int phase) {
        FeedSettings settings =
                switch (phase) {
                    case 0 ->
                        new FeedSettings(
                                1,
                                DatabaseSet.NONE.with(0).with(3),
                                List.of(CommandGrammar.bytes("{1}a")),
                                1 << 20,
                                60_000);
                    case 1 -> null;
                    case 2 ->
                        new FeedSettings(
                                2, DatabaseSet.ALL, List.of(), FeedSettings.MIN_BYTES, FeedSettings.MAX_AGE_MS);
                    case 3 -> new FeedSettings(2, DatabaseSet.ALL, List.of(), 1 << 20, FeedSettings.MIN_AGE_MS);
                    default ->
                        new FeedSettings(2, DatabaseSet.ALL, List.of(), 8 << 20, FeedSettings.MAX_AGE_MS, 1 << 20);
                };
        add("settings of the feed", ReaderEntries.feed(new Readers.Feed(phase + 1, settings)));
        add("late settings of the feed", ReaderEntries.feed(new Readers.Feed(phase, null)));
        add("the history of the feed", ReaderEntries.keepHistory());
        add("a limit of the feed", ReaderEntries.limit(4 << 20));
        add("a bookmark", ReaderEntries.bookmark(new Bookmark("mirror:" + phase, steps.size(), timeMs)));
        add("the end of a bookmark", ReaderEntries.forget("mirror:" + (phase - 2)));
    }

    /** A database with keys receives commands in each phase, and stays shared. */
    private void addSharing() throws CommandException {
        int database = 2;
        add("a key", CommandEncoder.encodeOnce(parse(database, "SET shared 1"), LEVEL, LIMITS, SESSION, ++sequence));
        for (String step : "SHARE FREEZE OPEN FREEZE SWITCH COPY STATE SWITCH OPEN".split(" ")) {
            add(
                    "sharing: " + step,
                    Sharing.encode(database, Sharing.Step.valueOf(step), steps.size(), SESSION, ++sequence));
            addSequence(database, false);
            add("a move to it", encode(List.of(parse(1, "MOVE {1}a " + PlainDatabases.forClients(database)))));
        }
        assertThat(replica.log().sharing().isShared(database)).isTrue();
    }

    /** Adds random commands as a part, other entries that may meet its lock, and its end. */
    private void addTransactionAcrossShards() throws CommandException {
        List<Form> forms = someForms(false);
        List<Queued> commands = Stream.generate(() -> queue(0, grammar.command(oneOf(forms), random), null))
                .filter(Objects::nonNull)
                .limit(1 + random.nextInt(6))
                .toList();
        List<Integer> shards = oneOf(List.of(ALONE, AS_HOME, AS_OTHER, AS_OTHER));
        if (shards.equals(AS_HOME) && random.nextInt(4) == 0) {
            add("a fence", AcrossEntries.fence(SESSION, sequence + 1));
        }
        TransactionId id = addPart(shards, watch(0), commands);
        if (shards.equals(AS_OTHER)) {
            addSequence(0, false);
            addEviction(0);
            add("the end of a lock", AcrossEntries.finish(id, random.nextInt(4) > 0));
        } else {
            add("the end of a commit", AcrossEntries.forget(List.of(id)));
        }
    }

    private void addTransferredKeys() throws CommandException {
        byte[] ten = HexFormat.of().parseHex("00c00a0a006e9f57450eae63bb"); // As DUMP returns it.
        byte[] name = {};
        byte[] copy = CommandGrammar.bytes("{b}copy");
        byte[][] copied = {name, copy, CommandGrammar.bytes("-1"), ten};
        byte[][] renamed = {name, CommandGrammar.bytes("{b}renamed"), CommandGrammar.bytes("4000000000000"), ten};
        TransactionId id = addPart(
                AS_OTHER,
                List.of(),
                List.of(
                        new Queued(0, TransferredKeys.COPY_TO, copied),
                        new Queued(0, TransferredKeys.RENAME_TO, renamed),
                        new Queued(0, TransferredKeys.RENAMED, new byte[][] {name, copy})));
        add("a commit", AcrossEntries.finish(id, true));
        assertThat(replica.engine().read(0, timeMs).contains(Key.of("{b}renamed")))
                .isTrue();
    }

    private TransactionId addPart(List<Integer> shards, List<Watched> watched, List<Queued> commands)
            throws CommandException {
        TransactionId id = new TransactionId(7, SESSION, ++sequence);
        var terms = new TransactionPart.Terms(id, shards, 2_000, 0, random.nextInt(4) == 0);
        Bytes part =
                AcrossEntries.part(LEVEL, new TransactionPart(terms, watched, commands), LIMITS, SESSION, sequence);
        add("a part for the shards " + shards, withAllowance(part));
        return id;
    }

    private <T> T oneOf(List<T> items) {
        return items.get(random.nextInt(items.size()));
    }

    /** The shard gives away the slots of most keys, refuses their commands, and receives the keys again. */
    private void addSplitAndMerge() throws CommandException {
        addSequence(0, false);
        Ownership.Batch batch = detach();
        addSequence(0, false);
        KeyParts.Cursor start = replica.log().ownership().nextPartOf(batch.id());
        List<KeyParts.Part> parts = new ArrayList<>(List.of(SlotEntries.readPart(replica.engine(), start, 100)));
        while (!parts.get(parts.size() - 1).isLast()) {
            parts.add(SlotEntries.readPart(
                    replica.engine(), parts.get(parts.size() - 1).to(), 100));
        }
        add("the drop of a batch", SlotEntries.drop(batch.id()));
        add("the end of a split", SlotEntries.close(migration));
        add("a report", SlotEntries.reporting(CommandEncoder.time(), new BitSet()));
        add("the owners", SlotEntries.learn(replica.log().ownership().owners(), FeatureLevel.NEWEST));
        Ownership.Batch back = new Ownership.Batch(batch.id(), upperSlots(0), timeMs);
        SlotEntries.SourceFeed feed = SlotEntries.SourceFeed.of(1, replica.log().feed());
        parts.forEach(part -> add("a part of a batch", SlotEntries.part(back, part, null, feed)));
        assertThat(replica.log().ownership().served().cardinality()).isEqualTo(KeySlot.SLOTS);
    }

    private Ownership.Batch detach() {
        add("a batch", SlotEntries.detach(1, upperSlots(1)));
        return replica.log().ownership().outgoing();
    }

    private SlotRange upperSlots(int target) {
        return new SlotRange(KeySlot.SLOTS / 2, KeySlot.SLOTS - 1, target, ++migration);
    }

    private static Queued parse(int database, String line) {
        byte[][] args = Stream.of(line.split(" ")).map(CommandGrammar::bytes).toArray(byte[][]::new);
        return new Queued(database, DataCommands.findOnDatabase(CommandSpec.lowerCase(args[0])), args);
    }

    private void add(String line) throws CommandException {
        add(line, CommandEncoder.encodeOnce(parse(1, line), LEVEL, LIMITS, SESSION, ++sequence));
        assertThat((char) steps.get(steps.size() - 1).result()[0]).as(line).isNotEqualTo('-');
    }

    private void add(String text, Bytes command) {
        timeMs += random.nextInt(20);
        String described = "entry " + (steps.size() + 1) + ", " + text.substring(0, Math.min(text.length(), 200));
        steps.add(new RecordedLog.Step(described, timeMs, command.toArray(), replica.apply(timeMs, command)));
    }
}
