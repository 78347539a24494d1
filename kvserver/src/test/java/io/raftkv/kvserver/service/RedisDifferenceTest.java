package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.service.CommandGrammar.Form;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the same commands to Redis and to RaftKV, and compares the replies byte by byte.
 *
 * <p>The commands are generated from {@code redis-commands.txt}. Differences that are allowed stand in {@code redis-differences.txt}.
 *
 * <p>System properties: {@code redis.seed=N} repeats one sequence, {@code redis.seconds=N} runs new sequences for this time, {@code
 * redis.only=REGEX} selects commands by name.
 */
@Tag("full")
class RedisDifferenceTest {
    private static final int SEQUENCES = 2_000;
    private static final int MAX_COMMANDS = 60;
    private static final int DUMPED_SEQUENCES = 100;
    /** The number of examples for each line of the grammar. */
    private static final int GET_KEYS = 10;

    /** The test ends after so many different differences. */
    private static final int MAX_DIFFERENCES = 25;

    /** Flags of COMMAND INFO by which clients decide. */
    private static final Set<String> FLAGS =
            Set.of("write", "readonly", "denyoom", "fast", "movablekeys", "blocking", "pubsub");

    /** Ends a transaction that the sequence may have left open. */
    private static final List<Generated> END = List.of(plain("DISCARD"), plain("UNWATCH"));

    @TempDir
    static Path folder;

    static RedisProcess redis;
    static FakeServer raftkv;

    private final CommandGrammar grammar = new CommandGrammar(grammar());
    private final ReplyComparison comparison = new ReplyComparison(resource("/redis-differences.txt"));
    private final Map<String, List<Form>> selected = new LinkedHashMap<>();
    private List<Form> common = List.of();
    private List<Form> checks = List.of();
    private final Map<String, int[]> compared = new TreeMap<>();

    /**
     * Two replies to one command.
     *
     * @param commands the sequence up to this command, one per line
     */
    private record Difference(Generated command, String commands, RawReply redis, RawReply raftkv) {
        /** Returns a text that is equal for differences with the same cause, as far as a text can be. */
        String kind() {
            return command.form().name() + " " + kind(redis) + " / " + kind(raftkv);
        }

        private static String kind(RawReply reply) {
            return reply.isError()
                    ? reply.text().replaceAll("'.*|\\d+", "N")
                    : reply.type() + (reply.isNull() ? "null" : "");
        }
    }

    private record Connections(int protocol, RawClient redis, RawClient raftkv) {}

    @BeforeAll
    static void start() throws Exception {
        redis = new RedisProcess(folder);
        raftkv = new FakeServer(1, new Limits(1024, 8 << 20));
    }

    @AfterAll
    static void stop() throws Exception {
        if (raftkv != null) {
            raftkv.close();
            redis.close();
        }
    }

    /** Returns the text from which the commands are generated. */
    String grammar() {
        return resource("/redis-commands.txt");
    }

    static String resource(String name) {
        try (var in = RedisDifferenceTest.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the port for clients with a protocol. */
    int port(int protocol) {
        return raftkv.port();
    }

    /** Returns how many sequences run in the build. */
    int sequences() {
        return SEQUENCES;
    }

    @Test
    void repliesAreEqual() throws Exception {
        List<Connections> connections = List.of(connect(2), connect(3));
        selectCommands(connections.get(0));
        Map<String, String> found = new LinkedHashMap<>();
        Long repeated = Long.getLong("redis.seed");
        Long seconds = Long.getLong("redis.seconds");
        long end = System.nanoTime() + (seconds == null ? 0 : seconds * 1_000_000_000);
        long first = repeated != null ? repeated : seconds != null ? System.currentTimeMillis() * 1_000 : 1;
        long seed = first;
        do {
            Random random = new Random(seed * 0x9E3779B97F4A7C15L);
            Connections pair = connections.get(random.nextInt(2));
            List<Generated> sequence = sequence(random);
            Difference difference = run(pair, sequence);
            if (difference != null && !found.containsKey(difference.kind())) {
                found.put(difference.kind(), describe(pair, seed, sequence, difference));
            }
            seed++;
        } while (repeated == null
                && found.size() < MAX_DIFFERENCES
                && (seconds == null ? seed <= sequences() : System.nanoTime() < end));
        report(seed - first, seconds != null);
        if (!found.isEmpty()) {
            throw new AssertionError(found.size() + " differences\n\n" + String.join("\n", found.values()));
        }
    }

    private void report(long sequences, boolean isLong) {
        int replies = compared.values().stream().mapToInt(count -> count[0]).sum();
        int errors = compared.values().stream().mapToInt(count -> count[1]).sum();
        System.out.println("compared " + replies + " replies with Redis, of which " + errors + " are errors, in "
                + sequences + " sequences");
        if (isLong) {
            compared.forEach((name, count) -> System.out.println(name + " " + count[0] + ", errors " + count[1]));
        }
    }

    private Connections connect(int protocol) throws IOException {
        return new Connections(
                protocol,
                new RawClient("redis", redis.port, protocol),
                new RawClient("raftkv", port(protocol), protocol));
    }

    private void selectCommands(Connections pair) throws IOException {
        String only = System.getProperty("redis.only", ".*");
        Map<String, List<Form>> present = new LinkedHashMap<>(grammar.forms());
        List<String> missing = new ArrayList<>();
        for (String name : grammar.forms().keySet()) {
            if (pair.raftkv.call("COMMAND", "INFO", name).items().get(0).items().isEmpty()) {
                missing.add(name);
                present.remove(name);
            } else if (name.matches("(?i)" + only)) {
                selected.put(name, present.get(name));
            }
        }
        List<Form> forms = present.values().stream().flatMap(List::stream).toList();
        common = forms.stream().filter(form -> form.is("common")).toList();
        checks = forms.stream().filter(form -> form.is("check")).toList();
        if (!missing.isEmpty()) {
            System.out.println("RaftKV does not have " + missing);
        }
    }

    private static Generated plain(String... words) {
        return new Generated(
                new Form(words[0], (random, args) -> {}, Map.of()),
                Stream.of(words).map(CommandGrammar::bytes).toArray(byte[][]::new));
    }

    /** Returns commands of a few kinds, so that these act on each other. */
    private List<Generated> sequence(Random random) {
        List<Form> forms = CommandGrammar.mix(selected, common, random);
        List<Generated> commands = new ArrayList<>();
        for (int i = random.nextInt(MAX_COMMANDS); i >= 0; i--) {
            commands.add(grammar.command(forms.get(random.nextInt(forms.size())), random));
        }
        return commands;
    }

    /** Runs a sequence on empty servers, and leaves them empty. Returns the first difference that is not allowed, or null. */
    private @Nullable Difference run(Connections pair, List<Generated> sequence) throws Exception {
        try {
            Set<String> keys = new LinkedHashSet<>();
            List<Generated> whole = new ArrayList<>(sequence);
            whole.addAll(END);
            List<Difference> differences = exchange(pair, whole, keys);
            List<Generated> last = new ArrayList<>();
            for (String key : keys) {
                checks.forEach(form -> last.add(CommandGrammar.command(form, CommandGrammar.bytes(key))));
            }
            last.add(plain("FLUSHALL"));
            last.add(plain("SCRIPT", "FLUSH"));
            last.add(plain("FUNCTION", "FLUSH"));
            List<Difference> later = exchange(pair, last, new HashSet<>());
            return Stream.concat(differences.stream(), differences.isEmpty() ? later.stream() : Stream.of())
                    .filter(difference -> !isAllowed(difference))
                    .findFirst()
                    .orElse(null);
        } catch (IOException e) {
            throw new IOException("no reply to one of:\n" + lines(sequence), e);
        }
    }

    private boolean isAllowed(Difference difference) {
        return comparison.isAllowed(difference.commands, difference.redis.toString(), difference.raftkv.toString());
    }

    /**
     * Sends the same commands to both servers.
     *
     * @param keys receives the keys that a server has afterwards
     * @return the differences up to the first one after which the servers may have different values
     */
    private List<Difference> exchange(Connections pair, List<Generated> commands, Set<String> keys) throws Exception {
        List<byte[][]> requests =
                new ArrayList<>(commands.stream().map(Generated::args).toList());
        requests.add(Stream.of("SCAN", "0", "COUNT", "100000")
                .map(CommandGrammar::bytes)
                .toArray(byte[][]::new));
        List<RawReply> expected = new ArrayList<>();
        List<RawReply> actual = new ArrayList<>();
        int from = 0;
        for (int i = 0; i < requests.size(); i++) {
            String pauseMs =
                    i < commands.size() ? commands.get(i).form().marks().get("pause") : "0";
            if (pauseMs != null) {
                List<byte[][]> part = requests.subList(from, i + 1);
                pair.redis.send(part);
                pair.raftkv.send(part);
                expected.addAll(pair.redis.receive(part.size()));
                actual.addAll(pair.raftkv.receive(part.size()));
                Thread.sleep(Long.parseLong(pauseMs));
                from = i + 1;
            }
        }
        for (List<RawReply> replies : List.of(expected, actual)) {
            List<RawReply> page = replies.get(commands.size()).items();
            assertThat(page.get(0).text()).isEqualTo("0");
            page.get(1).items().forEach(key -> keys.add(key.text()));
        }
        List<Difference> differences = new ArrayList<>();
        List<Generated> queued = new ArrayList<>();
        for (int i = 0; i < commands.size() && (differences.isEmpty() || !mayDiverge(differences)); i++) {
            Generated command = commands.get(i);
            RawReply first = expected.get(i);
            RawReply second = actual.get(i);
            if (first.text().equals("QUEUED")) {
                queued.add(command);
            } else if (command.form().name().equals("EXEC")
                    && first.items().size() == queued.size()
                    && second.items().size() == queued.size()) {
                for (int j = 0; j < queued.size(); j++) {
                    compare(
                            queued.get(j),
                            queued.subList(0, j + 1),
                            first.items().get(j),
                            second.items().get(j),
                            differences);
                }
                queued.clear();
                continue;
            } else if (command.form().name().equals("MULTI") && !first.isError()) {
                queued.clear();
            }
            compare(command, commands.subList(0, i + 1), first, second, differences);
        }
        return differences;
    }

    private void compare(
            Generated command,
            List<Generated> commands,
            RawReply first,
            RawReply second,
            List<Difference> differences) {
        int[] count = compared.computeIfAbsent(command.form().name(), name -> new int[2]);
        count[0]++;
        count[1] += first.isError() ? 1 : 0;
        if (!ReplyComparison.areEqual(command.form(), first, second)) {
            String lines = commands.stream().map(Generated::toString).collect(Collectors.joining("\n"));
            differences.add(new Difference(command, lines, first, second));
        }
    }

    /** Returns whether the servers may have different values after the last difference. */
    private boolean mayDiverge(List<Difference> differences) {
        Difference last = differences.get(differences.size() - 1);
        CommandSpec spec = KvCommands.find(last.command.form().name());
        boolean isQueued =
                last.redis.text().equals("QUEUED") || last.raftkv.text().equals("QUEUED");
        return !isAllowed(last) || isQueued || spec == null || !spec.flags().contains("readonly");
    }

    private String describe(Connections pair, long seed, List<Generated> sequence, Difference difference)
            throws Exception {
        Difference[] last = {difference};
        int[] repetitions = {0};
        List<Generated> shortest = shrink(sequence, candidate -> {
            try {
                Difference again = run(pair, candidate);
                boolean same = again != null && again.kind().equals(difference.kind());
                last[0] = same ? again : last[0];
                repetitions[0] += same ? 1 : 0;
                return same;
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
        return "seed " + seed + ", protocol " + pair.protocol + ":\n" + lines(shortest)
                + (shortest.contains(last[0].command) ? "" : "    " + last[0].command + "\n")
                + "redis:  " + last[0].redis + "\nraftkv: " + last[0].raftkv
                + "\nrepeat with -Dredis.seed=" + seed
                + (repetitions[0] == 0 ? ", which may need several attempts" : "") + "\n";
    }

    private static String lines(List<Generated> sequence) {
        return sequence.stream().map(command -> "    " + command + "\n").collect(Collectors.joining());
    }

    /** Removes commands, then arguments, as long as the same difference remains. */
    private static List<Generated> shrink(List<Generated> sequence, Predicate<List<Generated>> differs) {
        List<Generated> shortest = sequence;
        for (int size = sequence.size(); size > 0; size /= 2) {
            for (int from = shortest.size() - size; from >= 0; from -= size) {
                List<Generated> candidate = new ArrayList<>(shortest);
                candidate.subList(from, Math.min(from + size, candidate.size())).clear();
                shortest = differs.test(candidate) ? candidate : shortest;
                from = Math.min(from, shortest.size());
            }
        }
        for (int i = 0; i < shortest.size(); i++) {
            for (int arg = shortest.get(i).args().length - 1; arg > 0; arg--) {
                List<byte[]> args = new ArrayList<>(List.of(shortest.get(i).args()));
                args.remove(arg);
                List<Generated> candidate = new ArrayList<>(shortest);
                candidate.set(i, new Generated(shortest.get(i).form(), args.toArray(new byte[0][])));
                shortest = differs.test(candidate) ? candidate : shortest;
            }
        }
        return shortest;
    }

    @Test
    void descriptionsAreEqual() throws Exception {
        Connections pair = connect(2);
        List<String> differences = new ArrayList<>();
        for (CommandSpec spec : KvCommands.all()) {
            RawReply expected =
                    pair.redis.call("COMMAND", "INFO", spec.name()).items().get(0);
            RawReply actual =
                    pair.raftkv.call("COMMAND", "INFO", spec.name()).items().get(0);
            String command = "COMMAND INFO " + spec.name();
            if (!expected.items().isEmpty()
                    && !actual.items().isEmpty()
                    && !description(expected).equals(description(actual))
                    && !comparison.isAllowed(command, description(expected), description(actual))) {
                differences.add(command + "\n< " + description(expected) + "\n> " + description(actual));
            }
        }
        assertThat(String.join("\n\n", differences)).isEmpty();
    }

    /** Returns arity, first key, last key and step, and the flags that matter to clients. */
    private static String description(RawReply info) {
        List<RawReply> columns = info.items();
        String flags = columns.get(2).items().stream()
                .map(flag -> flag.text().toLowerCase(Locale.ROOT))
                .filter(FLAGS::contains)
                .sorted()
                .collect(Collectors.joining(" "));
        return Stream.of(1, 3, 4, 5).map(column -> columns.get(column).text()).collect(Collectors.joining(" ")) + " "
                + flags;
    }

    /** Clients ask COMMAND GETKEYS where the keys of a command are. */
    @Test
    void keysAreFoundAsInRedis() throws Exception {
        Connections pair = connect(2);
        selectCommands(pair);
        Random random = new Random(1);
        List<Generated> commands = new ArrayList<>();
        Form getKeys = plain("COMMAND").form();
        for (int i = 0; i < GET_KEYS; i++) {
            for (Form form : selected.values().stream().flatMap(List::stream).toList()) {
                List<byte[]> args =
                        new ArrayList<>(List.of(CommandGrammar.bytes("COMMAND"), CommandGrammar.bytes("GETKEYS")));
                args.addAll(List.of(grammar.command(form, random).args()));
                commands.add(new Generated(getKeys, args.toArray(new byte[0][])));
            }
        }
        Map<String, String> found = new LinkedHashMap<>();
        for (Generated command : commands) {
            for (Difference difference : exchange(pair, List.of(command), new HashSet<>())) {
                if (!isAllowed(difference)) {
                    found.putIfAbsent(
                            CommandGrammar.quote(new String(command.args()[2], StandardCharsets.ISO_8859_1)),
                            difference.toString());
                }
            }
        }
        assertThat(String.join("\n", found.values())).isEmpty();
    }

    /** Each server restores the values that the other one has dumped. */
    @Test
    void dumpsAreInterchangeable() throws Exception {
        Connections pair = connect(2);
        selectCommands(pair);
        for (String name : List.copyOf(selected.keySet())) {
            if (!name.matches(
                    "SET|MSET|APPEND|SETRANGE|INCRBY|HSET|HINCRBY|HDEL|SADD|SREM|PFADD|[LR]PUSH|ZADD|ZINCRBY|XADD|XDEL|XGROUP|XREADGROUP")) {
                selected.remove(name);
            }
        }
        for (int seed = 1; seed <= DUMPED_SEQUENCES; seed++) {
            Set<String> keys = new LinkedHashSet<>();
            exchange(pair, sequence(new Random(seed)), keys);
            for (String key : keys) {
                List<RawReply> dumps = List.of(pair.redis.call("DUMP", key), pair.raftkv.call("DUMP", key));
                assertThat(pair.redis
                                .call("RESTORE", key, "0", dumps.get(1).text(), "REPLACE")
                                .text())
                        .isEqualTo("OK");
                assertThat(pair.raftkv
                                .call("RESTORE", key, "0", dumps.get(0).text(), "REPLACE")
                                .text())
                        .isEqualTo("OK");
                List<Generated> gets = checks.stream()
                        .map(form -> CommandGrammar.command(form, CommandGrammar.bytes(key)))
                        .toList();
                assertThat(exchange(pair, gets, new HashSet<>())).isEmpty();
            }
            exchange(pair, List.of(plain("FLUSHALL")), keys);
        }
    }

    /** Each command that both servers have is compared, or has a reason why not. */
    @Test
    void grammarIsComplete() throws Exception {
        Connections pair = connect(2);
        List<String> missing = new ArrayList<>();
        for (CommandSpec spec : KvCommands.all()) {
            String name = spec.name().toUpperCase(Locale.ROOT);
            boolean both = Stream.of(pair.redis, pair.raftkv).allMatch(client -> {
                try {
                    return !client.call("COMMAND", "INFO", name)
                            .items()
                            .get(0)
                            .items()
                            .isEmpty();
                } catch (IOException e) {
                    throw new IllegalStateException(e);
                }
            });
            if (both && !grammar.forms().containsKey(name) && !comparison.isAllowed(name, "", "")) {
                missing.add(name);
            }
        }
        Collections.sort(missing);
        assertThat(missing).isEmpty();
    }
}
