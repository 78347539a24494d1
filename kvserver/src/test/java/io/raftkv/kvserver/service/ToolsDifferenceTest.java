package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares with Redis what tools and client libraries ask for. */
@Tag("full")
class ToolsDifferenceTest {
    /** Commands that RaftKV executes on all shards, whatever server receives them. So clients need not ask all servers. */
    private static final Set<String> ON_ALL_SHARDS = Set.of(
            "acl|deluser",
            "acl|save",
            "acl|setuser",
            "flushall",
            "flushdb",
            "function|delete",
            "function|flush",
            "function|load",
            "function|restore",
            "script|flush",
            "script|load");

    private static RedisProcess redis;
    private static FakeServer server;
    private static RawClient ofRedis;
    private static RawClient own;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        redis = new RedisProcess(folder);
        server = new FakeServer(1);
        ofRedis = new RawClient("redis", redis.port, 3);
        own = new RawClient("raftkv", server.port(), 3);
    }

    @AfterAll
    static void stop() throws IOException {
        if (own != null) {
            own.close();
            ofRedis.close();
            server.close();
            redis.close();
        }
    }

    @Test
    void commandsAreDescribedAsInRedis() throws IOException {
        Map<String, String> expected = descriptions(ofRedis);
        Map<String, String> actual = descriptions(own);
        actual.keySet().removeIf(name -> !expected.containsKey(name) || ON_ALL_SHARDS.contains(name));
        // Subscriptions have their own limit of memory, and WAIT replies at once.
        expected.replaceAll((name, text) ->
                name.matches("[ps]?subscribe|wait(aof)?") ? text.replaceFirst("\\[(denyoom |blocking)", "[") : text);
        assertThat(actual).hasSizeGreaterThan(100);
        actual.entrySet().removeIf(row -> row.getValue().equals(expected.get(row.getKey())));
        assertThat(actual.keySet().stream()
                        .map(name -> "\n" + name + "\n< " + expected.get(name) + "\n> " + actual.get(name))
                        .collect(Collectors.joining()))
                .isEmpty();
    }

    private static Map<String, String> descriptions(RawClient client) throws IOException {
        Map<String, String> result = new TreeMap<>();
        add(client.call("COMMAND").items(), result);
        return result;
    }

    private static void add(List<RawReply> commands, Map<String, String> result) {
        for (RawReply command : commands) {
            List<RawReply> fields = command.items();
            List<String> texts = new ArrayList<>();
            for (int i = 1; i < 9; i++) {
                texts.add(text(fields.get(i)));
            }
            // Redis keeps this flag for itself.
            result.put(fields.get(0).text(), String.join(" ", texts).replace("may_replicate ", ""));
            add(fields.get(9).items(), result);
        }
    }

    /** Sorts the items of sets, and leaves out the notes of Redis about keys. */
    private static String text(RawReply reply) {
        if ("*~%".indexOf(reply.type()) < 0) {
            return reply.text();
        }
        Stream<String> items = reply.items().stream().map(ToolsDifferenceTest::text);
        if (!reply.items().isEmpty() && reply.items().get(0).text().equals("notes")) {
            items = items.skip(2);
        }
        return (reply.type() == '~' ? items.sorted() : items).collect(Collectors.joining(" ", "[", "]"));
    }

    @Test
    void repliesAreThoseOfRedis() throws IOException {
        String commands = """
                CLIENT KILL
                CLIENT KILL 1.2.3.4:5
                CLIENT KILL ID
                CLIENT KILL ID x
                CLIENT KILL ID 99999
                CLIENT KILL foo x
                CLIENT KILL TYPE x
                CLIENT KILL TYPE master
                CLIENT KILL USER nobody
                CLIENT KILL SKIPME maybe
                CLIENT PAUSE
                CLIENT PAUSE x
                CLIENT PAUSE 1 foo
                CLIENT PAUSE -1
                CLIENT UNPAUSE
                CLIENT REPLY foo
                CLIENT UNBLOCK 99999
                CLIENT UNBLOCK 99999 foo
                CLIENT UNBLOCK x
                CLIENT LIST ID
                CLIENT LIST ID x
                CLIENT LIST ID 99999
                CLIENT LIST TYPE foo
                CLIENT LIST TYPE replica
                CLIENT LIST foo
                CLIENT NO-EVICT foo
                SLOWLOG GET x
                SLOWLOG GET -2
                SLOWLOG GET 1 2
                SLOWLOG LEN 1
                SLOWLOG RESET
                SLOWLOG foo
                LATENCY HISTORY
                LATENCY HISTORY x
                LATENCY GRAPH x
                LATENCY RESET x
                LATENCY LATEST
                LATENCY HISTOGRAM nosuch
                CONFIG SET
                CONFIG SET a
                CONFIG SET a b
                CONFIG SET timeout x
                CONFIG SET timeout 1 timeout 2
                CONFIG SET timeout 0 maxmemory 1zz
                CONFIG SET slowlog-log-slower-than -2x
                CONFIG SET databases 7
                CONFIG SET save ""
                CONFIG SET maxmemory-policy noeviction
                CONFIG GET
                CONFIG GET save maxmemory-policy timeout nosuch
                CONFIG RESETSTAT x
                CONFIG RESETSTAT
                MEMORY foo
                MEMORY MALLOC-STATS 1
                MEMORY PURGE
                MONITOR x
                COMMAND GETKEYSANDFLAGS get a
                COMMAND GETKEYSANDFLAGS mget a b
                COMMAND GETKEYSANDFLAGS bitop and a b c
                COMMAND GETKEYSANDFLAGS copy a b
                COMMAND GETKEYSANDFLAGS xread streams a b 0 0
                COMMAND GETKEYSANDFLAGS zunionstore d 2 a b
                COMMAND GETKEYSANDFLAGS ping x
                COMMAND GETKEYS object encoding k
                COMMAND GETKEYS memory usage k
                COMMAND INFO config|nosuch nosuch
                COMMAND LIST FILTERBY ACLCAT
                COMMAND LIST FILTERBY MODULE x
                COMMAND DOCS nosuch
                ROLE x
                """;
        List<String> differences = new ArrayList<>();
        for (String line : commands.lines().toList()) {
            String[] words = Stream.of(line.split(" "))
                    .map(word -> word.equals("\"\"") ? "" : word)
                    .toArray(String[]::new);
            String expected = sorted(ofRedis.call(words));
            String actual = sorted(own.call(words));
            if (!actual.equals(expected)) {
                differences.add(line + "\n< " + expected + "\n> " + actual);
            }
        }
        assertThat(differences).isEmpty();
    }

    /** Redis returns settings without an order. */
    private static String sorted(RawReply reply) {
        return reply.type() == '%' || reply.type() == '~'
                ? reply.items().stream()
                        .map(RawReply::toString)
                        .sorted()
                        .toList()
                        .toString()
                : reply.toString();
    }
}
