package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.Limits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the messages that several clients receive with those of redis-server, in the steps of {@code redis-messages.txt}. */
@Tag("full")
class PubSubDifferenceTest {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    @TempDir
    Path folder;

    /** The clients of one server by name. */
    private static final class Clients implements AutoCloseable {
        final Map<String, RawClient> open = new TreeMap<>();
        final Map<String, String> ids = new TreeMap<>();
        private final RawClient control;
        private final int port;

        Clients(int port) throws IOException {
            this.port = port;
            this.control = new RawClient("control", port, 2);
        }

        private void connect(String name) throws IOException {
            if (!ids.containsKey(name)) {
                RawClient client = new RawClient(name, port, name.charAt(1) - '0');
                open.put(name, client);
                ids.put(name, client.call("CLIENT", "ID").text());
            }
        }

        /**
         * Executes a step, and returns what each client has received.
         *
         * @param isComplete whether no more messages are expected. A message for a client on another event loop may arrive after the
         *     replies to later commands
         */
        String run(String step, Predicate<String> isComplete) throws IOException {
            String[] words = step.split(" ");
            for (String word : words) {
                if (word.equals(words[0]) || word.startsWith("<")) {
                    connect(word.replaceAll("[<>]", ""));
                }
            }
            byte[][] args = Stream.of(words)
                    .skip(1)
                    .map(word -> word.equals("\"\"") ? "" : word.startsWith("<") ? ids.get(word.substring(1, 3)) : word)
                    .map(CommandGrammar::bytes)
                    .toArray(byte[][]::new);
            RawClient sender = Objects.requireNonNull(open.get(words[0]));
            sender.send(List.<byte[][]>of(args));
            if (words[1].equals("QUIT")) {
                sender.receive(1);
                open.remove(words[0]);
                return "";
            }
            Map<String, String> received = new LinkedHashMap<>();
            receive(words[0], received);
            control.call("GET", "x"); // The shard has sent all earlier messages when it replies.
            long end = System.nanoTime() + PATIENCE_NANOS;
            String text;
            do {
                for (String name : open.keySet()) {
                    receive(name, received);
                }
                text = String.join("", received.values());
            } while (!isComplete.test(text) && System.nanoTime() - end < 0);
            return text;
        }

        private void receive(String name, Map<String, String> received) throws IOException {
            RawClient client = Objects.requireNonNull(open.get(name));
            client.send(List.<byte[][]>of(new byte[][] {CommandGrammar.bytes("PING"), CommandGrammar.bytes("end")}));
            for (String message = client.receive(1).get(0).toString();
                    !message.equals("\"end\"") && !message.equals("*[\"pong\", \"end\"]");
                    message = client.receive(1).get(0).toString()) {
                for (Map.Entry<String, String> id : ids.entrySet()) {
                    message = message.replaceAll(":" + id.getValue() + "\\b", "<" + id.getKey() + ">");
                }
                received.merge(name, "\n    " + name + " " + message, String::concat);
            }
        }

        @Override
        public void close() throws IOException {
            control.close();
            for (RawClient client : open.values()) {
                client.close();
            }
        }
    }

    @Test
    void messagesAreThoseOfACluster() throws Exception {
        try (FakeServer server = new FakeServer(1, new Limits(1024, 8 << 20))) {
            expectMessagesOf(new RedisProcess(folder), server.port());
        }
    }

    /** Clients without cluster support see one server. */
    @Test
    void messagesAreThoseOfOneServer() throws Exception {
        try (FakeServer server = new FakeServer(1, new Limits(1024, 8 << 20))) {
            expectMessagesOf(new RedisProcess(folder, false), server.plainPort());
        }
    }

    private static void expectMessagesOf(RedisProcess started, int port) throws Exception {
        List<String> steps;
        try (var in = PubSubDifferenceTest.class.getResourceAsStream("/redis-messages.txt")) {
            steps = new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .toList();
        }
        try (RedisProcess redisServer = started;
                Clients redis = new Clients(redisServer.port);
                Clients raftkv = new Clients(port)) {
            for (int i = 0; i < 100; i++) {
                redisServerIdsDiffer(redis); // So that no id is equal to a count.
                redisServerIdsDiffer(raftkv);
            }
            List<String> differences = new ArrayList<>();
            for (String step : steps) {
                String expected = redis.run(step, received -> true);
                String actual = raftkv.run(step, received -> received.equals(expected) || !differences.isEmpty());
                if (!expected.equals(actual)) {
                    differences.add(step + "\n  redis" + expected + "\n  raftkv" + actual);
                }
            }
            assertThat(String.join("\n", differences)).isEmpty();
        }
    }

    private static void redisServerIdsDiffer(Clients clients) throws IOException {
        new RawClient("unused", clients.port, 3).close();
    }
}
