package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.command.Limits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the replies and messages that several clients receive with those of Redis, in the steps of {@code redis-messages.txt}. */
@Tag("full")
class PubSubDifferenceTest {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    @TempDir
    Path folder;

    /** The clients of one server by name. */
    private static final class Clients implements AutoCloseable {
        final Map<String, RawClient> open = new TreeMap<>();
        final Map<String, String> ids = new TreeMap<>();

        /** The clients that wait in a blocking command. */
        private final Set<String> blocked = new TreeSet<>();

        /** The clients between MULTI and EXEC. */
        private final Set<String> queuing = new TreeSet<>();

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
            if (words[1].equals("?")) {
                return fields(words);
            }
            boolean blocks = words[1].equals("&");
            byte[][] args = Stream.of(words)
                    .skip(blocks ? 2 : 1)
                    .map(word -> word.equals("\"\"") ? "" : word.startsWith("<") ? ids.get(word.substring(1, 3)) : word)
                    .map(CommandGrammar::bytes)
                    .toArray(byte[][]::new);
            RawClient sender = Objects.requireNonNull(open.get(words[0]));
            if (words[1].equals(".")) {
                blocked.remove(words[0]);
            } else {
                sender.send(List.<byte[][]>of(args));
            }
            if (blocks) {
                blocked.add(words[0]);
                await().until(() ->
                        control.call("INFO", "clients").text().contains("blocked_clients:" + blocked.size() + "\r"));
                return "";
            } else if (words[1].equals("EXEC")) {
                queuing.remove(words[0]);
            } else if (words[1].equals("MULTI") || queuing.contains(words[0])) {
                RawReply reply = sender.receive(1).get(0);
                if (!reply.isError()) {
                    queuing.add(words[0]);
                }
                return " " + reply;
            } else if (words[1].equals("QUIT")) {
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
                    if (!blocked.contains(name) && !queuing.contains(name)) {
                        receive(name, received);
                    }
                }
                text = String.join("", received.values());
            } while (!isComplete.test(text) && System.nanoTime() - end < 0);
            return text;
        }

        /** Returns some fields of INFO and CLIENT INFO. Of the statistics of a command, it returns the calls. */
        private String fields(String[] words) throws IOException {
            RawClient client = Objects.requireNonNull(open.get(words[0]));
            String text = client.call("INFO", "everything").text() + " "
                    + client.call("CLIENT", "INFO").text();
            return Stream.of(words)
                    .skip(2)
                    .map(name -> Pattern.compile("\\s" + name + "[:=][^\\s,]*")
                            .matcher(text)
                            .results()
                            .map(field -> field.group().strip())
                            .findFirst()
                            .orElse("no " + name))
                    .collect(Collectors.joining(" ", " ", ""));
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
                String line = "\n    " + name + " " + message;
                received.merge(name, line, String::concat);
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
                try {
                    String expected = redis.run(step, received -> true);
                    String actual = raftkv.run(step, received -> received.equals(expected) || !differences.isEmpty());
                    if (!expected.equals(actual)) {
                        differences.add(step + "\n  redis" + expected + "\n  raftkv" + actual);
                    }
                } catch (IOException e) {
                    throw new IOException("no reply to " + step + ", after:\n" + String.join("\n", differences), e);
                }
            }
            assertThat(String.join("\n", differences)).isEmpty();
        }
    }

    private static void redisServerIdsDiffer(Clients clients) throws IOException {
        new RawClient("unused", clients.port, 3).close();
    }
}
