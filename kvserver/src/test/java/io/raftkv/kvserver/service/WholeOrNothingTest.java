package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.engine.CrashingStore;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.service.CommandGrammar.Form;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs random transactions and scripts with limits that are low and random. Each leaves the data that it leaves in Redis. Or it is refused,
 * leaves the data as they were, and sends no event or message.
 *
 * <p>System properties: {@code whole.first=N} and {@code whole.seeds=N} select the seeds.
 */
@Tag("full")
@ExtendWith(UntrackedBuffers.class)
class WholeOrNothingTest {
    /** Redis cuts this index to 32 bits, and changes another element. */
    private static final Pattern CUT_INDEX = Pattern.compile("(?i)LSET \\S+ -?\\d{10,} .*");

    private static final int UNITS_PER_SEED = 10;
    private static final int MAX_COMMANDS = 12;

    /** All that the grammar names. */
    private static final List<String> DATABASES = List.of("0", "1", "15");

    /** These values grow beyond a page, and beyond the cache of the server on disk. */
    private static final String LONG_COMMANDS = """
            <piece> = %400"abcdefgh"
            RPUSH <list> <piece>... <piece>... ~ common exact
            HSET <hash> (<piece> <piece>)... ~ common exact
            SADD <set> <piece>... ~ common exact
            APPEND <str> <piece> ~ common exact
            PUBLISH news <value> ~ common exact
            """;

    private final CommandGrammar grammar = new CommandGrammar(RedisDifferenceTest.redisGrammar()
                    .replaceAll("(?m)^XADD .* ~ ", "$0exact ") // A mistake could ask for an id with the time.
            + RedisDifferenceTest.resource("/plain-commands.txt")
            + LONG_COMMANDS);
    private final ReplyComparison comparison =
            new ReplyComparison(RedisDifferenceTest.resource("/redis-differences.txt"));
    private final Map<String, List<Form>> forms = formsOnData();
    private final List<Form> common = marked("common");
    private final List<Form> checks = marked("check");
    private final Map<String, Integer> outcomes = new TreeMap<>();
    /** The number of events and messages of the units that were executed. */
    private int heard;

    private RawClient redis;
    private RawClient raftkv;
    private RawClient subscriber;
    private ServerMemory memory;

    @TempDir
    Path folder;

    private enum Outcome {
        EXECUTED,
        TOO_MANY_STEPS,
        TOO_MANY_BYTES,
        /** RaftKV finds some mistakes while it queues a command, and Redis only when it executes it. */
        NOT_QUEUED;

        static Outcome of(RawReply reply) {
            String error = reply.isError() ? reply.text() : "";
            if (error.endsWith("nothing was changed")) {
                return error.contains("maxWriteSteps") ? TOO_MANY_STEPS : TOO_MANY_BYTES;
            }
            return error.startsWith("EXECABORT") ? NOT_QUEUED : EXECUTED;
        }
    }

    /** A command that reads a key of a database, and its reply. */
    private record Read(Generated command, RawReply reply) {}

    private Map<String, List<Form>> formsOnData() {
        Map<String, List<Form>> onData = new LinkedHashMap<>(grammar.forms());
        onData.keySet().removeIf(name -> DataCommands.findOnDatabase(name.toLowerCase(Locale.ROOT)) == null);
        onData.keySet().removeAll(List.of("WATCH", "SPUBLISH"));
        return onData;
    }

    private List<Form> marked(String mark) {
        return forms.values().stream()
                .flatMap(List::stream)
                .filter(form -> form.is(mark))
                .toList();
    }

    @ParameterizedTest(name = "on disk: {0}")
    @ValueSource(booleans = {false, true})
    void aUnitEndsAsInRedisOrChangesNothing(boolean isOnDisk) throws Exception {
        try (RedisProcess process = new RedisProcess(folder, false);
                FakeServer server = isOnDisk ? new FakeServer(new CrashingStore()) : new FakeServer(1);
                RawClient toRedis = new RawClient("redis", process.port, 2);
                RawClient toRaftkv = new RawClient("raftkv", server.plainPort(), 2);
                RawClient listening = new RawClient("raftkv", server.plainPort(), 2)) {
            redis = toRedis;
            raftkv = toRaftkv;
            subscriber = listening;
            memory = server.memory;
            raftkv.call("CONFIG", "SET", "notify-keyspace-events", "EA");
            subscriber.call("PSUBSCRIBE", "*");

            int seeds = Integer.getInteger("whole.seeds", 60);
            long first = Long.getLong("whole.first", isOnDisk ? 1 + seeds : 1);
            for (long seed = first; seed < first + seeds; seed++) {
                run(seed);
            }
            System.out.println(outcomes);
            assertThat(heard).isGreaterThan(seeds * UNITS_PER_SEED);
            outcomes.remove("MULTI " + Outcome.NOT_QUEUED);
            assertThat(outcomes).hasSize(6).allSatisfy((outcome, count) -> assertThat(count)
                    .as(outcome)
                    .isGreaterThan(seeds * UNITS_PER_SEED / 25));
        }
    }

    private void run(long seed) throws IOException {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        List<Form> mix = CommandGrammar.mix(forms, common, random);
        redis.call("FLUSHALL");
        raftkv.call("FLUSHALL");
        messages();
        StringBuilder story = new StringBuilder("repeat with -Dwhole.seeds=1 -Dwhole.first=" + seed);
        Map<String, Read> state = Map.of();
        for (int i = 0; i < UNITS_PER_SEED; i++) {
            Wrapping wrapping = random.nextBoolean() ? Wrapping.MULTI : Wrapping.SCRIPT;
            List<Generated> commands = Stream.generate(
                            () -> grammar.command(mix.get(random.nextInt(mix.size())), random))
                    .filter(command -> !CUT_INDEX.matcher(command.toString()).matches())
                    .limit(1 + random.nextInt(MAX_COMMANDS))
                    .toList();
            story.append('\n').append(wrapping);
            commands.forEach(command -> story.append("\n  ").append(command));
            List<byte[][]> requests =
                    wrapping.requests(commands.stream().map(Generated::args).toList());
            RawReply reply = runLimited(requests, random);
            story.append('\n').append(reply);
            Outcome outcome = Outcome.of(reply);
            outcomes.merge(wrapping + " " + outcome, 1, Integer::sum);
            state = check(requests, outcome, state, story);
        }
    }

    /** Checks what a unit has left behind. Returns the new state. */
    private Map<String, Read> check(List<byte[][]> unit, Outcome outcome, Map<String, Read> before, CharSequence story)
            throws IOException {
        List<String> messages = messages();
        String database = database(raftkv);
        Map<String, Read> after = state(raftkv);
        if (outcome == Outcome.EXECUTED) {
            redis.exchange(unit);
            assertThat(database).as("%s", story).isEqualTo(database(redis));
            assertThat(differences(state(redis), after)).as("%s", story).isEmpty();
            heard += messages.size();
        } else {
            assertThat(database).as("%s", story).isEqualTo("0");
            assertThat(replies(after)).as("%s", story).isEqualTo(replies(before));
            assertThat(messages).as("%s", story).isEmpty();
        }
        return after;
    }

    /** Returns the last reply. */
    private RawReply runLimited(List<byte[][]> requests, Random random) throws IOException {
        int limited = random.nextInt(3);
        memory.limitWrites(
                limited == 0 ? 10 + random.nextInt(600) : Long.MAX_VALUE,
                limited == 1 ? 1024 + random.nextInt(8 * 1024) : Long.MAX_VALUE);
        List<RawReply> replies = raftkv.exchange(requests);
        memory.limitWrites(Long.MAX_VALUE, Long.MAX_VALUE);
        return replies.get(replies.size() - 1);
    }

    /** Returns the events and messages since the last call. A script sends a last message, which takes the same way as they do. */
    private List<String> messages() throws IOException {
        raftkv.call("EVAL", "redis.call('publish', 'last', '')", "0");
        List<String> messages = new ArrayList<>();
        while (true) {
            RawReply message = subscriber.receive(1).get(0);
            if (message.items().get(2).text().equals("last")) {
                return messages;
            }
            messages.add(message.toString());
        }
    }

    private static String database(RawClient client) throws IOException {
        return client.call("CLIENT", "INFO").text().replaceAll("(?s).* db=(\\d+).*", "$1");
    }

    /** Reads all keys, and selects database 0. */
    private Map<String, Read> state(RawClient client) throws IOException {
        Map<String, Read> state = new TreeMap<>();
        for (String database : DATABASES) {
            client.call("SELECT", database);
            List<Generated> commands = client.call("KEYS", "*").items().stream()
                    .flatMap(key ->
                            checks.stream().map(form -> CommandGrammar.command(form, CommandGrammar.bytes(key.text()))))
                    .toList();
            List<RawReply> replies =
                    client.exchange(commands.stream().map(Generated::args).toList());
            for (int i = 0; i < commands.size(); i++) {
                state.put(database + ": " + commands.get(i), new Read(commands.get(i), replies.get(i)));
            }
        }
        client.call("SELECT", "0");
        return state;
    }

    private static List<Map.Entry<String, RawReply>> replies(Map<String, Read> state) {
        return state.entrySet().stream()
                .map(read -> Map.entry(read.getKey(), read.getValue().reply()))
                .toList();
    }

    private List<String> differences(Map<String, Read> expected, Map<String, Read> actual) {
        if (!expected.keySet().equals(actual.keySet())) {
            return List.of("Redis: " + expected.keySet(), "RaftKV: " + actual.keySet());
        }
        List<String> differences = new ArrayList<>();
        expected.forEach((name, read) -> {
            RawReply reply = actual.get(name).reply();
            if (!ReplyComparison.areEqual(read.command().form(), read.reply(), reply)
                    && !comparison.isAllowed(
                            read.command().toString(), read.reply().toString(), reply.toString())) {
                differences.add(name + ", Redis: " + read.reply() + ", RaftKV: " + reply);
            }
        });
        return differences;
    }
}
