package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.service.CommandGrammar.Form;
import io.raftkv.kvserver.service.CommandGrammar.Generated;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the events after random commands with those of redis-server. The commands are those of {@link RedisDifferenceTest}. */
@Tag("full")
class KeyspaceEventsTest {
    private static final int COMMANDS = 1_500;
    private static final int MAX_DIFFERENCES = 20;
    /** Redis also reports an LTRIM that removes nothing. */
    private static final Set<String> SILENT = Set.of("LTRIM");

    @TempDir
    Path folder;

    private static final class Observed implements AutoCloseable {
        final RawClient commands;
        final RawClient events;

        Observed(String server, int port) throws IOException {
            commands = new RawClient(server, port, 3);
            events = new RawClient(server, port, 2);
            assertThat(commands.call("CONFIG", "SET", "notify-keyspace-events", "KEAn")
                            .text())
                    .isEqualTo("OK");
            events.call("PSUBSCRIBE", "__key*@0__:*");
            events.call("SUBSCRIBE", "end");
        }

        RawReply call(Generated command) throws IOException {
            commands.send(List.<byte[][]>of(command.args()));
            return commands.receive(1).get(0);
        }

        /** Returns the events until now, as channel and text. */
        List<String> events() throws IOException {
            commands.call("PUBLISH", "end", "");
            List<String> received = new ArrayList<>();
            for (RawReply event = events.receive(1).get(0);
                    !event.items().get(1).text().equals("end");
                    event = events.receive(1).get(0)) {
                received.add(
                        event.items().get(2).text() + " " + event.items().get(3).text());
            }
            return received;
        }

        @Override
        public void close() throws IOException {
            commands.close();
            events.close();
        }
    }

    @Test
    void anEntryThatRemovesOthersTrimsTheStream() throws Exception {
        try (RedisProcess redisServer = new RedisProcess(folder);
                FakeServer server = new FakeServer(1);
                Observed redis = new Observed("redis", redisServer.port);
                Observed raftkv = new Observed("raftkv", server.port())) {
            for (String trim : List.of("MAXLEN 1", "MAXLEN 1", "MAXLEN 5", "MINID 3", "MINID 9", "MAXLEN 0")) {
                for (Observed server1 : List.of(redis, raftkv)) {
                    server1.commands.call(("XADD s " + trim + " * a b").split(" "));
                }
                assertThat(raftkv.events()).as(trim).isEqualTo(redis.events());
            }
        }
    }

    @Test
    void eventsAreThoseOfRedis() throws Exception {
        CommandGrammar grammar = new CommandGrammar(RedisDifferenceTest.redisGrammar());
        try (RedisProcess redisServer = new RedisProcess(folder);
                FakeServer server = new FakeServer(1, new Limits(1024, 8 << 20));
                Observed redis = new Observed("redis", redisServer.port);
                Observed raftkv = new Observed("raftkv", server.port())) {
            List<Form> forms = new ArrayList<>();
            for (Map.Entry<String, List<Form>> entry : grammar.forms().entrySet()) {
                CommandSpec spec = KvCommands.find(entry.getKey());
                if (spec != null
                        && spec.flags().contains("write")
                        && spec.firstKey() + (spec.finder() == null ? 0 : 1) > 0
                        && !raftkv.commands
                                .call("COMMAND", "INFO", entry.getKey())
                                .items()
                                .get(0)
                                .items()
                                .isEmpty()) {
                    entry.getValue().stream().filter(form -> !form.is("random")).forEach(forms::add);
                }
            }
            Map<String, String> differences = new LinkedHashMap<>();
            Random random = new Random(Long.getLong("redis.seed", 1));
            for (int i = 0; i < COMMANDS && differences.size() < MAX_DIFFERENCES; i++) {
                Generated command = grammar.command(forms.get(random.nextInt(forms.size())), random);
                String expectedReply = redis.call(command).toString();
                String actualReply = raftkv.call(command).toString();
                List<String> expected = redis.events();
                List<String> actual = raftkv.events();
                if (!expected.equals(actual)
                        && !(actual.isEmpty() && SILENT.contains(command.form().name()))) {
                    differences.putIfAbsent(
                            command.form().name() + " " + expected.size() + " " + actual.size(),
                            command + "\n< " + expected + " " + expectedReply + "\n> " + actual + " " + actualReply);
                }
            }
            assertThat(String.join("\n", differences.values())).isEmpty();
        }
    }
}
