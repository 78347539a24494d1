package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.WriteTry;
import io.raftkv.kvserver.command.Calls;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.ModelEngine;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.service.CommandGrammar.Form;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Applies random entries to two replicas and to a {@link ModelEngine}, and compares replies, changed keys and data. At random moments, a replica
 * compacts its memory, or a new replica begins with a snapshot. The first replica also tries each command outside the log.
 *
 * <p>System properties: {@code model.seed=N} repeats one run, {@code model.seconds=N} begins new runs for this time.
 */
class ReplicasAndModelTest {
    private static final int RUNS = 14;
    private static final int ENTRIES = 1_000;
    private static final int ENTRIES_OF_A_MIX = 50;
    /** The commands of a run use the keys of one hash slot, or of so many. */
    private static final int MAX_SLOTS = 50;

    private static final int LEVEL = FeatureLevel.NEWEST;
    private static final Limits LIMITS = new Limits(1024, 1 << 20);
    private static final String REFUSED = "more than " + Engine.MAX_STEPS + " steps";

    /** Commands whose replies differ between Redis and RaftKV, but not between replicas. */
    private static final String MORE_COMMANDS = """

            SPOP <set> [1..3] ~ common
            XADD <stream> "*" f1 <short> ~ common
            PEXPIRE <key> 1..2000 ~ common
            SET <str> <value> PX 1..2000 ~ common
            SRANDMEMBER <set> -200000 ~ exact
            """;

    /** Commands that make values with thousands of rows. */
    private static final String LARGE_VALUES = """

            <many> = 100..2000
            <some> = 100..800
            <rows> = "local t = {} for i = 1, ARGV[1] do t[i] = i .. ARGV[2] end return redis.call(ARGV[3], KEYS[1], unpack(t))"
            <pairs> = "local t = {} for i = 1, 2 * ARGV[1], 2 do t[i] = i t[i + 1] = ARGV[2] .. i end return redis.call(ARGV[3], KEYS[1], unpack(t))"
            EVAL <rows> 1 {1}l <many> <value> (rpush | lpush) ~ common exact
            EVAL <rows> 1 {1}s <many> <value> sadd ~ common exact
            EVAL <pairs> 1 {1}h <many> <value> hset ~ common exact
            EVAL <pairs> 1 {1}z <many> <value> zadd ~ common exact
            EVAL "for i = 1, ARGV[1] do redis.call('xadd', KEYS[1], '*', i, ARGV[2]) end" 1 {1}x 100..300 <value> ~ common exact
            SETRANGE {1}a 0..90000 <long> ~ common exact
            LTRIM {1}l <some> -1 ~ common exact
            SPOP {1}s <some> ~ common exact
            ZREMRANGEBYRANK {1}z 0 <some> ~ common exact
            """;

    private static final Map<String, Command> COMMANDS = new HashMap<>();

    static {
        DataCommands.all().forEach(command -> COMMANDS.put(command.spec().name(), command));
    }

    private static final ExecutorService BACKGROUND = Executors.newSingleThreadExecutor();

    private record Entry(EntryInfo info, Bytes command) {}

    /** A state that is written in the background, and the entries after it. */
    private record Snapshot(Engine.Frozen frozen, Future<byte[]> bytes, List<Entry> later) {}

    private static final class Replica implements CommandLog.Observer {
        private Engine engine;
        private final CommandLog log = new CommandLog();
        private final Set<Key> changed = new HashSet<>();
        /** The steps of the last entry. */
        private long steps;

        Replica(Engine engine) {
            this.engine = engine;
            log.observers().add(this);
        }

        RespValue apply(Entry entry) {
            changed.clear();
            steps = 0;
            return log.apply(entry.info, entry.command, engine);
        }

        @Override
        public void executed(int database, Command command, byte[][] args, Set<Key> keys) {
            changed.addAll(keys);
            steps += engine.lastSteps();
        }

        @Override
        public void expired(int database, Set<Key> keys) {
            changed.addAll(keys);
        }

        @Override
        public void replaced(int database) {}
    }

    @AfterAll
    static void stop() {
        BACKGROUND.shutdownNow();
    }

    @Test
    @Tag("full")
    void replicasBehaveAsTheModel() throws Exception {
        Long repeated = Long.getLong("model.seed");
        Long seconds = Long.getLong("model.seconds");
        long end = System.nanoTime() + (seconds == null ? 0 : seconds * 1_000_000_000);
        long first = repeated != null ? repeated : seconds != null ? System.currentTimeMillis() * 1_000 : 1;
        long seed = first;
        int compared = 0;
        int reads = 0;
        do {
            Run run = new Run(seed);
            try {
                run.run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("repeat with -Dmodel.seed=" + seed + ": " + run.last, e);
            }
            compared += run.compared;
            reads += run.reads;
            seed++;
        } while (repeated == null && (seconds == null ? seed <= RUNS : System.nanoTime() < end));
        System.out.println(
                "compared " + compared + " replies of replicas with a model, in " + (seed - first) + " runs");
        assertThat(compared).isGreaterThan((int) (seed - first) * ENTRIES / 2);
        assertThat(reads).as("commands that a try has served").isGreaterThan((int) (seed - first) * ENTRIES / 10);
    }

    /** One sequence of entries. */
    private static final class Run {
        private final Random random;
        private final int slots;
        private final CommandGrammar grammar;
        private final List<Form> common;
        private final Map<String, List<Form>> forms = new LinkedHashMap<>();
        private List<Form> mix = List.of();

        private final Replica first = new Replica(new PageEngine());
        private Replica second = new Replica(new PageEngine());
        private final Replica model = new Replica(new ModelEngine());
        private Snapshot snapshot;
        private long index;
        private long timeMs = 1_700_000_000_000L;

        private int compared;
        private int reads;
        private String last = "";

        Run(long seed) throws IOException {
            random = new Random(seed * 0x9E3779B97F4A7C15L);
            slots = seed % 3 == 0 ? MAX_SLOTS : 1;
            try (InputStream in = ReplicasAndModelTest.class.getResourceAsStream("/redis-commands.txt")) {
                grammar = new CommandGrammar(new String(in.readAllBytes(), StandardCharsets.UTF_8)
                        + MORE_COMMANDS
                        + (seed % 10 == 5 ? LARGE_VALUES : ""));
            }
            grammar.forms().forEach((name, lines) -> {
                if (COMMANDS.containsKey(name.toLowerCase(Locale.ROOT)) || name.matches("SCRIPT|FUNCTION")) {
                    forms.put(name, lines);
                }
            });
            common = forms.values().stream()
                    .flatMap(List::stream)
                    .filter(form -> form.is("common"))
                    .toList();
        }

        void run() throws Exception {
            for (int i = 0; i < ENTRIES; i++) {
                if (i % ENTRIES_OF_A_MIX == 0) {
                    mix = CommandGrammar.mix(forms, common, random);
                }
                next();
            }
            compareData();
            if (snapshot != null) {
                replaceSecond();
            }
            assertThat(first.log.difference()).isNull();
            apply("FLUSH", CommandEncoder.flush());
            for (Replica replica : List.of(first, second)) {
                while (replica.engine.tidy(1_000)) {}
                assertThat(replica.engine.heapBytes()).isZero();
                assertThat(replica.engine.freeBytes()).isZero();
            }
        }

        private void next() throws Exception {
            switch (random.nextInt(60)) {
                case 0 -> apply("EXPIRE", CommandEncoder.expire());
                case 1 -> apply("MARK", first.log.mark());
                case 2 -> {
                    if (random.nextInt(10) == 0) {
                        apply("FLUSH", CommandEncoder.flush());
                    } else if (random.nextInt(4) == 0) {
                        compareData();
                    }
                }
                case 3, 4, 5 -> {
                    Engine engine = random.nextBoolean() ? first.engine : second.engine;
                    engine.tidy(random.nextInt(1 << random.nextInt(12)));
                }
                case 6 -> {
                    if (snapshot == null) {
                        begin();
                    }
                }
                case 7, 8, 9, 10 -> {
                    if (snapshot != null) {
                        replaceSecond();
                    }
                }
                case 11, 12, 13 -> transaction();
                default -> {
                    Generated next = command();
                    if (next.form().name().matches("SCRIPT|FUNCTION")) {
                        store(next);
                    } else if (isValid(next)) {
                        Entry entry = append(CommandEncoder.encode(command(next), LEVEL, next.args(), LIMITS));
                        RespValue tried = attempt(List.of(), List.of(new Queued(0, command(next), next.args())));
                        apply(
                                next.toString(),
                                entry,
                                tried == null ? null : tried.asList().get(0));
                    }
                }
            }
        }

        private Generated command() {
            Generated next = grammar.command(mix.get(random.nextInt(mix.size())), random);
            String tag = "{" + (1 + random.nextInt(slots)) + "}";
            byte[][] args = Arrays.stream(next.args())
                    .map(arg -> CommandGrammar.bytes(new String(arg, StandardCharsets.ISO_8859_1).replace("{1}", tag)))
                    .toArray(byte[][]::new);
            return new Generated(next.form(), args);
        }

        private static Command command(Generated next) {
            return COMMANDS.get(next.form().name().toLowerCase(Locale.ROOT));
        }

        /** Returns whether a server would propose the command. */
        private static boolean isValid(Generated next) {
            Command command = command(next);
            try {
                CommandSpec spec = command == null ? null : command.spec().forRequest(next.args());
                return spec != null && spec.accepts(next.args().length) && command.keys(next.args(), LIMITS) != null;
            } catch (CommandException e) {
                return false;
            }
        }

        private void store(Generated next) throws Exception {
            byte[][] args = next.args();
            String option =
                    args.length < 2 ? "" : new String(args[1], StandardCharsets.ISO_8859_1).toUpperCase(Locale.ROOT);
            int expected =
                    switch (option) {
                        case "LOAD" -> next.form().name().equals("SCRIPT") ? 3 : 4;
                        case "DELETE" -> 3;
                        case "FLUSH" -> 2;
                        default -> 0;
                    };
            if (args.length == expected) {
                apply(next.toString(), CommandEncoder.scripts(LEVEL, args, LIMITS));
            }
        }

        private void transaction() throws Exception {
            List<Queued> commands = new ArrayList<>();
            List<Watched> watched = new ArrayList<>();
            StringBuilder text = new StringBuilder("MULTI");
            for (int i = random.nextInt(5); i >= 0; i--) {
                Generated next = command();
                if (isValid(next)) {
                    commands.add(new Queued(0, command(next), next.args()));
                    text.append("; ").append(next);
                    Key[] keys = command(next).keys(next.args(), LIMITS);
                    if (keys.length > 0 && random.nextInt(3) == 0) {
                        long version = first.engine.read(0, timeMs).version(keys[0]);
                        watched.add(new Watched(0, keys[0], version + (random.nextInt(8) == 0 ? 1 : 0)));
                    }
                }
            }
            Entry entry = append(CommandEncoder.transaction(LEVEL, watched, commands, LIMITS));
            apply(text.toString(), entry, attempt(watched, commands));
        }

        private RespValue attempt(List<Watched> watched, List<Queued> commands) {
            return new WriteTry(
                            first.log, (PageEngine) first.engine, first.engine.read(0, timeMs), LEVEL, Calls.NOT_SHARED)
                    .run(watched, commands, Long.MAX_VALUE);
        }

        private void apply(String text, Bytes proposed) throws IOException {
            apply(text, append(proposed), null);
        }

        /**
         * Applies an entry to all replicas, and compares its effects.
         *
         * @param tried the reply of a try that has found no change, or null
         */
        private void apply(String text, Entry entry, RespValue tried) throws IOException {
            last = text;
            RespValue reply = replicate(entry);
            if (tried != null) {
                assertThat(tried).isEqualTo(reply);
                // The log may remove a key that has expired.
                assertThat(first.changed)
                        .noneMatch(key -> model.engine.read(0, timeMs).contains(key)
                                || first.engine.read(0, timeMs).contains(key));
                reads++;
            }
            if (reply.toString().contains(REFUSED)) {
                copyToModel();
                return;
            }
            assertThat(model.apply(entry)).isEqualTo(reply);
            assertThat(model.changed).isEqualTo(first.changed);
            compared++;
        }

        private Entry append(Bytes proposed) {
            index += 1 + random.nextInt(3);
            if (random.nextInt(4) == 0) {
                timeMs += 1L << random.nextInt(random.nextInt(20) == 0 ? 32 : 10);
            }
            int header = SessionCommand.plain(proposed).length() - proposed.length();
            Entry entry = new Entry(new EntryInfo(index, 0, timeMs), proposed.slice(header, proposed.length()));
            if (snapshot != null) {
                snapshot.later.add(entry);
            }
            return entry;
        }

        private RespValue replicate(Entry entry) {
            RespValue reply = first.apply(entry);
            assertThat(second.apply(entry)).isEqualTo(reply);
            assertThat(second.changed).isEqualTo(first.changed);
            assertThat(second.steps).isEqualTo(first.steps);
            return reply;
        }

        /** The model refuses no command because of its steps. So its state is replaced after such a command. */
        private void copyToModel() throws IOException {
            while (first.engine.nextDeadlineMs() <= timeMs) {
                replicate(append(CommandEncoder.expire()));
            }
            ByteArrayOutputStream commands = new ByteArrayOutputStream();
            first.log.freeze().writeTo(commands);
            model.log.read(new ByteArrayInputStream(commands.toByteArray())).run();
            model.engine = ModelEngine.copyOf(first.engine);
        }

        private void begin() {
            CommandLog.State commands = first.log.freeze();
            Engine.Frozen frozen = first.engine.freeze();
            snapshot = new Snapshot(frozen, BACKGROUND.submit(() -> write(commands, frozen)), new ArrayList<>());
        }

        private static byte[] write(CommandLog.State commands, Engine.Frozen frozen) throws IOException {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            commands.writeTo(out);
            frozen.writeTo(out);
            return out.toByteArray();
        }

        /** Lets a new replica load the snapshot and apply the entries after it. */
        private void replaceSecond() throws Exception {
            ByteArrayInputStream in = new ByteArrayInputStream(snapshot.bytes.get());
            snapshot.frozen.close();
            Replica loaded = new Replica(new PageEngine());
            loaded.log.read(in).run();
            loaded.engine = PageEngine.read(in, LEVEL);
            snapshot.later.forEach(loaded::apply);
            snapshot = null;
            assertThat(state(loaded)).isEqualTo(state(first));
            assertThat(state(second)).isEqualTo(state(first));
            assertThat(second.log.difference()).isNull();
            second = loaded;
        }

        private static byte[] state(Replica replica) throws IOException {
            try (Engine.Frozen frozen = replica.engine.freeze()) {
                return write(replica.log.freeze(), frozen);
            }
        }

        private void compareData() {
            last = "comparison of all data";
            assertThat(content(first.engine)).isEqualTo(content(model.engine));
            assertThat(first.engine.size()).isEqualTo(model.engine.size());
            assertThat(first.engine.bytes()).isEqualTo(model.engine.bytes());
            assertThat(first.engine.expiringKeys()).isEqualTo(model.engine.expiringKeys());
            assertThat(first.engine.nextDeadlineMs()).isEqualTo(model.engine.nextDeadlineMs());
        }
    }

    /** Returns a line for each key, with a hash of its rows. */
    private static List<String> content(Engine engine) {
        List<String> lines = new ArrayList<>();
        // At this time, no key has expired.
        engine.read(0, Long.MIN_VALUE).scan(0, Position.END, Integer.MAX_VALUE, key -> lines.add(key.toString()));
        try (Engine.Frozen frozen = engine.freeze()) {
            View view = frozen.read(0);
            view.scan(0, Position.END, Integer.MAX_VALUE, key -> {
                Type type = view.type(key);
                int hash = type == Type.STRING ? Arrays.hashCode(view.get(key)) : hash(view.rows(key, type), type);
                lines.add(key + " " + type + " version " + view.version(key) + " deadline " + view.deadlineMs(key)
                        + " bytes " + view.bytes(key) + " hash " + hash);
            });
        }
        return lines;
    }

    private static int hash(Rows rows, Type type) {
        int hash = 0;
        for (Rows.Cursor row = rows.at(0); row.next(); ) {
            hash = 31 * hash + (type == Type.LIST ? 0 : Arrays.hashCode(row.row()));
            hash = 31 * hash + Arrays.hashCode(row.value());
        }
        return hash;
    }
}
