package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.rocksdb.ShardStores;
import io.raftkv.kvserver.service.LargeClient.Call;
import io.raftkv.kvserver.service.LargeClient.Outcome;
import io.raftkv.protocol.KvCommands;
import io.raftkv.testkit.LargeCommand;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each command on large values beside Redis: alone, in a transaction and in a script. Compares the replies and the data afterwards, and
 * prints the times. The cases stand in {@code large-commands.txt}, and the servers take turns.
 *
 * <p>System properties: {@code large.size=N} sets the number of elements. {@code large.only=REGEX} selects runs on any server by a part of
 * their name, such as {@code ALONE MEMORY .*zadd}.
 */
@ExtendWith(UntrackedBuffers.class)
class LargeValuesTest {
    /** Their work does not depend on data, or they fail on a large value. */
    private static final Set<String> ALWAYS_SMALL = Set.of(
            "incr",
            "decr",
            "incrby",
            "decrby",
            "incrbyfloat",
            "increx",
            "xidmprecord",
            "time",
            "watch",
            "unwatch",
            "spublish");

    private static final Set<String> NOT_IN_REDIS =
            Set.of("delex", "delifeq", "digest", "rkv.bigkeys", "rkv.extend", "rkv.replay");

    private static final int CACHE_BYTES = 32 << 20;
    /** As for a server with a heap of 1 GB. A unit with a million elements in each command is larger than one entry. */
    private static final int MAX_VALUE_BYTES = 32 << 20;

    private enum Server {
        /** At the port for clients without cluster support. */
        MEMORY,
        /** At the port for cluster clients. */
        ROCKSDB
    }

    private final List<List<LargeCommand>> blocks = LargeCommand.parseAll(
            RedisDifferenceTest.resource("/large-commands.txt"), Integer.getInteger("large.size", 150_000));
    private final List<LargeCommand> values = blocks.get(0);
    private final List<List<LargeCommand>> cases = blocks.subList(1, blocks.size());

    private final ExecutorService background = Executors.newSingleThreadExecutor();
    private final Map<Server, LargeClient> clients = new EnumMap<>(Server.class);
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    @TempDir
    Path folder;

    @AfterEach
    void close() throws Exception {
        background.shutdown();
        for (AutoCloseable resource : opened) {
            resource.close();
        }
    }

    @Test
    void eachCommandHasACase() {
        Set<String> missing = Stream.concat(DataCommands.all().stream(), DataCommands.onDatabases().stream())
                .map(command -> command.spec().name())
                .collect(Collectors.toCollection(TreeSet::new));
        missing.removeAll(ALWAYS_SMALL);
        missing.removeAll(NOT_IN_REDIS);
        cases.forEach(lines -> lines.forEach(line -> missing.remove(line.name())));
        assertThat(missing)
                .as("add a case to large-commands.txt, or the name to ALWAYS_SMALL or NOT_IN_REDIS")
                .isEmpty();
    }

    @Tag("full")
    @TestFactory
    List<DynamicTest> repliesAndDataAreThoseOfRedis() throws Exception {
        LargeClient redis = open(new LargeClient("redis", open(new RedisProcess(folder, false)).port));
        Future<?> filled = background.submit(() -> {
            redis.fill(values);
            return null;
        });
        String only = System.getProperty("large.only");
        List<DynamicTest> runs = new ArrayList<>();
        for (int number = 0; number < cases.size(); number++) {
            List<LargeCommand> lines = cases.get(number);
            String commands = lines.stream().map(LargeCommand::name).distinct().collect(Collectors.joining(" "));
            for (Wrapping wrapping : wrappings(lines)) {
                List<Server> servers = servers(lines);
                Server inTurn = servers.get((number + wrapping.ordinal()) % servers.size());
                for (Server server : servers) {
                    String name = number + " " + wrapping + " " + server + " " + commands;
                    if (only == null ? server == inTurn : name.matches(".*(" + only + ").*")) {
                        LargeClient raftkv = client(server);
                        runs.add(dynamicTest(name, () -> compare(name, lines, wrapping, redis, raftkv)));
                    }
                }
            }
        }
        filled.get();
        return runs;
    }

    private static List<Wrapping> wrappings(List<LargeCommand> lines) {
        boolean hasScript = lines.stream()
                .anyMatch(line -> KvCommands.get(line.name()).flags().contains("noscript"));
        return hasScript ? List.of(Wrapping.ALONE, Wrapping.MULTI) : List.of(Wrapping.values());
    }

    private static List<Server> servers(List<LargeCommand> lines) {
        boolean isPlain = lines.stream().anyMatch(line -> line.marks().contains("plain"));
        return isPlain ? List.of(Server.MEMORY) : List.of(Server.values());
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }

    /** Starts and fills a server when it is first needed. */
    private LargeClient client(Server server) throws Exception {
        LargeClient client = clients.get(server);
        if (client == null) {
            client = open(new LargeClient(server.name(), start(server)));
            client.fill(values);
            clients.put(server, client);
        }
        return client;
    }

    private int start(Server server) throws Exception {
        if (server == Server.MEMORY) {
            return open(FakeServer.large(MAX_VALUE_BYTES, null)).plainPort();
        }
        ShardStores stores = open(new ShardStores(folder.resolve("shards"), CACHE_BYTES));
        return open(FakeServer.large(MAX_VALUE_BYTES, rest -> stores.open(1, rest)))
                .port();
    }

    private void compare(
            String name, List<LargeCommand> lines, Wrapping wrapping, LargeClient redis, LargeClient raftkv)
            throws Exception {
        List<Call> calls = new ArrayList<>();
        for (LargeCommand line : lines) {
            int perCommand = wrapping == Wrapping.SCRIPT ? LargeClient.REPETITIONS_IN_SCRIPTS : line.repetitions();
            line.expand(line.repetitions(), perCommand, raftkv::dump).forEach(args -> calls.add(new Call(line, args)));
        }
        Future<Outcome> ofRedis = background.submit(() -> redis.run(calls, wrapping));
        Outcome actual = raftkv.run(calls, wrapping);
        Outcome expected = ofRedis.get();

        assertThat(expected.replies()).as(name).hasSameSizeAs(calls).noneMatch(reply -> reply.startsWith("-"));
        for (int i = 0; i < calls.size(); i++) {
            assertThat(actual.replies().get(i))
                    .as("%s: %s", name, calls.get(i).line().text())
                    .isEqualTo(expected.replies().get(i));
        }
        assertThat(actual.data()).as(name).isEqualTo(expected.data());
        for (int i = 0; i < expected.nanos().size(); i++) {
            System.out.printf(
                    "Redis %8.1f ms, RaftKV %8.1f ms: %.60s%s%n",
                    expected.nanos().get(i) / 1e6,
                    actual.nanos().get(i) / 1e6,
                    name,
                    wrapping == Wrapping.ALONE ? ": " + lines.get(i).text() : "");
        }
    }
}
