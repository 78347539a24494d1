package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.service.CommandGrammar.Form;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Compares the cluster port with a cluster of Redis 8: replies, descriptions of commands, and dumps. */
class RedisDifferenceTest extends SequenceComparison {
    private static final int DUMPED_SEQUENCES = 100;

    /** The number of examples for each line of the grammar. */
    private static final int GET_KEYS = 10;

    /** Flags of COMMAND INFO by which clients decide. */
    private static final Set<String> FLAGS =
            Set.of("write", "readonly", "denyoom", "fast", "movablekeys", "blocking", "pubsub");

    @BeforeAll
    static void start() throws Exception {
        redis = new RedisProcess(folder);
        raftkv = new FakeServer(1, new Limits(1024, 8 << 20));
    }

    @Test
    void descriptionsAreEqual() throws Exception {
        Connections pair = connect(2);
        List<String> differences = new ArrayList<>();
        for (CommandSpec spec : KvCommands.all()) {
            RawReply expected =
                    pair.redis().call("COMMAND", "INFO", spec.name()).items().get(0);
            RawReply actual =
                    pair.raftkv().call("COMMAND", "INFO", spec.name()).items().get(0);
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
    void dumpsAreRestored() throws Exception {
        Connections pair = connect(2);
        selectCommands(pair);
        for (String name : List.copyOf(selected.keySet())) {
            if (!name.matches(
                    "SET|MSET|APPEND|SETRANGE|INCRBY|HSET|HINCRBY|HDEL|HPEXPIREAT|SADD|SREM|PFADD|[LR]PUSH|ZADD|ZINCRBY|XADD|XDEL|XGROUP|XREADGROUP")) {
                selected.remove(name);
            }
        }
        for (int seed = 1; seed <= DUMPED_SEQUENCES; seed++) {
            Set<String> keys = new LinkedHashSet<>();
            exchange(pair, sequence(new Random(seed)), keys);
            for (String key : keys) {
                for (RawClient server : List.of(pair.redis(), pair.raftkv())) {
                    String dump = (server == pair.redis() ? pair.raftkv() : pair.redis())
                            .call("DUMP", key)
                            .text();
                    assertThat(server.call("RESTORE", key, "0", dump, "REPLACE").text())
                            .isEqualTo("OK");
                }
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
            boolean both = Stream.of(pair.redis(), pair.raftkv()).allMatch(client -> {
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
