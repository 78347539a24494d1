package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.service.CommandGrammar.Form;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the same commands to Redis or Valkey and to RaftKV, and compares the replies byte by byte.
 *
 * <p>The commands are generated from {@code redis-commands.txt}. Differences that are allowed stand in {@code redis-differences.txt}.
 *
 * <p>System properties: {@code redis.seed=N} repeats one sequence, {@code redis.sequences=N} runs the seeds up to N, {@code redis.seconds=N}
 * searches with new seeds for this time, {@code redis.only=REGEX} selects commands by name.
 */
@Tag("full")
abstract class SequenceComparison {
    private static final int SEQUENCES = 2_000;
    private static final int MAX_COMMANDS = 60;

    /** The test ends after so many different differences. */
    private static final int MAX_DIFFERENCES = 25;

    /** Ends a transaction that the sequence may have left open. */
    private static final List<Generated> END = List.of(plain("DISCARD"), plain("UNWATCH"));

    @TempDir
    static Path folder;

    static RedisProcess redis;
    static FakeServer raftkv;

    final CommandGrammar grammar = new CommandGrammar(grammar());
    final ReplyComparison comparison = new ReplyComparison(resource("/redis-differences.txt"));
    final Map<String, List<Form>> selected = new LinkedHashMap<>();
    private List<Form> common = List.of();
    List<Form> checks = List.of();
    private final Map<String, int[]> compared = new TreeMap<>();

    /**
     * Two replies to one command.
     *
     * @param commands the sequence up to this command, one per line
     */
    record Difference(Generated command, String commands, RawReply redis, RawReply raftkv) {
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

    record Connections(int protocol, RawClient redis, RawClient raftkv) {}

    @AfterAll
    static void stop() throws Exception {
        if (raftkv != null) {
            raftkv.close();
            redis.close();
        }
    }

    /** Returns the text from which the commands are generated. */
    String grammar() {
        return redisGrammar();
    }

    /** Returns the grammar without the additions of Valkey. */
    static String redisGrammar() {
        return resource("/redis-commands.txt").replaceAll("(?m)^[A-Z].* ~ .*valkey.*", "");
    }

    static String resource(String name) {
        try (var in = SequenceComparison.class.getResourceAsStream(name)) {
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
                && (seconds == null
                        ? seed <= Integer.getInteger("redis.sequences", sequences())
                        : System.nanoTime() < end));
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

    Connections connect(int protocol) throws IOException {
        return new Connections(
                protocol,
                new RawClient("redis", redis.port, protocol),
                new RawClient("raftkv", port(protocol), protocol));
    }

    void selectCommands(Connections pair) throws IOException {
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

    static Generated plain(String... words) {
        return new Generated(
                new Form(words[0], (random, args) -> {}, Map.of()),
                Stream.of(words).map(CommandGrammar::bytes).toArray(byte[][]::new));
    }

    /** Returns commands of a few kinds, so that these act on each other. */
    List<Generated> sequence(Random random) {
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

    boolean isAllowed(Difference difference) {
        return comparison.isAllowed(difference.commands, difference.redis.toString(), difference.raftkv.toString());
    }

    /**
     * Sends the same commands to both servers.
     *
     * @param keys receives the keys that a server has afterwards
     * @return the differences up to the first one after which the servers may have different values
     */
    List<Difference> exchange(Connections pair, List<Generated> commands, Set<String> keys) throws Exception {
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
            assertThat(page)
                    .as("the replies %s to\n%s", replies, lines(commands))
                    .hasSize(2);
            assertThat(page.get(0).text()).isEqualTo("0");
            page.get(1).items().forEach(key -> keys.add(key.text()));
        }
        List<Difference> differences = new ArrayList<>();
        List<Generated> queued = new ArrayList<>();
        List<Generated> history = new ArrayList<>();
        for (int i = 0; i < commands.size() && (differences.isEmpty() || !mayDiverge(differences)); i++) {
            Generated command = commands.get(i);
            RawReply first = expected.get(i);
            RawReply second = actual.get(i);
            history.add(command);
            if (first.text().equals("QUEUED")) {
                queued.add(command);
            } else if (command.form().name().equals("EXEC")
                    && first.items().size() == queued.size()
                    && second.items().size() == queued.size()) {
                for (int j = 0; j < queued.size(); j++) {
                    compare(
                            queued.get(j),
                            upTo(queued, j),
                            first.items().get(j),
                            second.items().get(j),
                            differences);
                }
                queued.clear();
                continue;
            } else if (command.form().name().equals("MULTI") && !first.isError()) {
                queued.clear();
            }
            compare(command, history, first, second, differences);
            if (command.form().name().equals("EXEC") && first.isNull()) {
                history.add(plain("NOT", "EXECUTED"));
            }
        }
        return differences;
    }

    /** Returns the commands of a transaction up to an index. First lines show whether later commands load a script, or write. */
    private static List<Generated> upTo(List<Generated> queued, int last) {
        List<Generated> commands = new ArrayList<>(queued.subList(0, last + 1));
        if (queued.stream().skip(last + 1).anyMatch(later -> later.toString().matches("(?is)SCRIPT LOAD .*"))) {
            commands.add(0, plain("LATER", "SCRIPT", "LOAD"));
        }
        if (queued.stream().skip(last + 1).anyMatch(SequenceComparison::mayWrite)) {
            commands.add(0, plain("LATER", "WRITE"));
        }
        return commands;
    }

    private static boolean mayWrite(Generated command) {
        CommandSpec spec = KvCommands.find(command.form().name());
        return spec == null || !spec.flags().contains("readonly");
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
        boolean isQueued =
                last.redis.text().equals("QUEUED") || last.raftkv.text().equals("QUEUED");
        return !isAllowed(last) || isQueued || mayWrite(last.command);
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
}
