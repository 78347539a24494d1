package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands that change what a connection receives take effect at their own place among its replies and messages. */
@Tag("full")
class MessageOrderTest {
    /** More for each of the two loops than get a message in one task. */
    private static final int CROWD = 600;

    private static final int ROUNDS = 500;

    private final List<RawClient> clients = new ArrayList<>();
    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(2);
    }

    @AfterEach
    void stop() throws Exception {
        for (RawClient client : clients) {
            client.close();
        }
        server.close();
    }

    private RawClient connect(int protocol) throws IOException {
        RawClient client = new RawClient("client", server.port(), protocol);
        clients.add(client);
        return client;
    }

    /** @param commands with semicolons between them */
    private static void send(RawClient client, String commands) throws IOException {
        client.send(Stream.of(commands.split(";"))
                .map(command -> RawClient.command(command.split(" ")))
                .toList());
    }

    /** Returns what the client receives, up to the first value that contains {@code last}. */
    private static List<String> until(RawClient client, String last) throws IOException {
        List<String> values = new ArrayList<>();
        do {
            values.add(client.receive(1).get(0).toString());
        } while (!values.get(values.size() - 1).contains(last));
        return values;
    }

    /** Returns a subscriber that gets each message of the channel in a later task of its loop. */
    private RawClient behindCrowd(String subscribe) throws IOException {
        for (int i = 0; i < CROWD; i++) {
            connect(2).call(subscribe, "news");
        }
        RawClient last = connect(3);
        last.call(subscribe, "news");
        return last;
    }

    @ParameterizedTest
    @CsvSource({
        "SUBSCRIBE,UNSUBSCRIBE,unsubscribe",
        "PSUBSCRIBE,PUNSUBSCRIBE,punsubscribe",
        "SUBSCRIBE,PING;QUIT,PONG",
        "SUBSCRIBE,QUIT,OK",
        "SUBSCRIBE,RESET,RESET"
    })
    void aMessagePrecedesTheReplyToALaterCommand(String subscribe, String command, String reply) throws IOException {
        RawClient client = behindCrowd(subscribe);

        send(client, "PUBLISH news hello;" + command);

        assertThat(until(client, reply)).hasSize(3).element(1).asString().contains("hello");
    }

    @ParameterizedTest
    @CsvSource({
        "SUBSCRIBE news;UNSUBSCRIBE news,PUBLISH news hello,unsubscribe",
        "SUBSCRIBE news;RESET,PUBLISH news hello,RESET",
        "SSUBSCRIBE news;SUNSUBSCRIBE news,SPUBLISH news hello,unsubscribe",
        "SSUBSCRIBE news;SUNSUBSCRIBE news,SET a 1,unsubscribe"
    })
    void messagesLieBetweenTheConfirmations(String commands, String cause, String lastReply) throws IOException {
        RawClient client = connect(2);
        RawClient sender = connect(2);
        String id = client.call("CLIENT", "ID").text();
        assertThat(sender.call("CLIENT", "TRACKING", "ON", "BCAST", "REDIRECT", id))
                .hasToString("+OK");
        for (int round = 0; round < ROUNDS; round++) {
            send(sender, (cause + ";").repeat(20));
            send(client, commands + ";ECHO end");

            List<String> values = until(client, "end");
            assertThat(values.get(0)).contains("subscribe").doesNotContain("unsubscribe");
            assertThat(values.get(values.size() - 2)).contains(lastReply);
            sender.receive(20);
        }
    }

    @ParameterizedTest
    @CsvSource({"SUBSCRIBE,UNSUBSCRIBE", "PSUBSCRIBE,PUNSUBSCRIBE", "SUBSCRIBE,RESET", "PSUBSCRIBE,RESET"})
    void aClientThatLeavesGetsEachMessageThatCountsIt(String subscribe, String leave) throws IOException {
        RawClient client = connect(2);
        RawClient sender = connect(2);
        for (int round = 0; round < ROUNDS; round++) {
            client.call(subscribe, "news");
            send(sender, "PUBLISH news hello;".repeat(100));
            client.receive(1);
            send(client, leave + ";ECHO end");

            assertThat(sender.receive(100))
                    .filteredOn(count -> count.toString().equals(":1"))
                    .hasSize(until(client, "end").size() - 1);
        }
    }

    @Test
    void earlierCommandsKeepTheirOptionsOfTracking() throws IOException {
        RawClient client = connect(3);

        send(client, "SET a 1;CLIENT TRACKING ON BCAST;GET a;PING");

        assertThat(until(client, "PONG")).containsExactly("+OK", "+OK", "\"1\"", "+PONG");
    }

    @ParameterizedTest
    @CsvSource({
        "GET a,SET a 1;CLIENT TRACKING ON NOLOOP",
        "GET a,SET a 1;CLIENT TRACKING OFF;CLIENT TRACKING ON",
        "PING,MULTI;GET a;SET a 1;EXEC;CLIENT TRACKING ON NOLOOP",
        "CLIENT TRACKING OFF;CLIENT TRACKING ON BCAST PREFIX a,SET a 1;CLIENT TRACKING ON BCAST NOLOOP PREFIX b"
    })
    void aChangeOfTrackingKeepsTheInvalidationOfAnEarlierWrite(String before, String commands) throws Exception {
        try (FakeServer oneShard = new FakeServer(1)) {
            // At least one of them shares the loop of the shard.
            for (int port : List.of(oneShard.port(), oneShard.port(), oneShard.plainPort(), oneShard.plainPort())) {
                try (RawClient client = new RawClient("client", port, 3)) {
                    send(client, "CLIENT TRACKING ON;" + before + ";ECHO ready");
                    until(client, "ready");

                    send(client, commands);

                    assertThat(until(client, "invalidate").getLast()).contains("\"a\"");
                }
            }
        }
    }

    @Test
    void aNewRedirectIsNotBrokenByTheInvalidationOfAnEarlierWrite() throws IOException {
        String healthy = connect(3).call("CLIENT", "ID").text();
        for (int round = 0; round < 4; round++) {
            RawClient client = connect(3);
            RawClient other = connect(3);
            String gone = other.call("CLIENT", "ID").text();
            send(client, "CLIENT TRACKING ON REDIRECT " + gone + ";GET a;ECHO ready");
            until(client, "ready");
            other.close();
            await().until(() ->
                    !client.call("CLIENT", "LIST", "ID", gone).text().contains("id="));

            send(client, "SET a 1;CLIENT TRACKING ON REDIRECT " + healthy + ";GET a;CLIENT TRACKINGINFO");

            assertThat(until(client, "flags").getLast()).doesNotContain("broken_redirect");
            connect(2); // The next client gets the other loop.
        }
    }

    @Test
    void aMonitorGetsEarlierLinesBeforeItsPong() throws IOException {
        RawClient monitor = connect(2);
        RawClient other = connect(2);
        monitor.call("MONITOR");
        for (int round = 0; round < ROUNDS; round++) {
            String word = "round" + round;
            other.call("PING", word);
            send(monitor, "PING");

            assertThat(until(monitor, "PONG")).anyMatch(line -> line.contains(word));
        }
    }

    @Test
    void theLinesOfAMonitorLieBetweenItsOkAndItsReset() throws IOException {
        RawClient client = connect(2);
        RawClient other = connect(2);
        for (int round = 0; round < ROUNDS; round++) {
            send(other, "PING;".repeat(20));
            send(client, "DEL a;MONITOR;PING;RESET;ECHO end");

            assertThat(until(client, "\"end\"")).startsWith(":0", "+OK").endsWith("+RESET", "\"end\"");
            other.receive(20);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"RESET", "HELLO 2"})
    void noInvalidationFollowsTheEndOfProtocol3(String command) throws IOException {
        RawClient client = connect(2);
        RawClient writer = connect(2);
        for (int round = 0; round < ROUNDS; round++) {
            send(client, "HELLO 3;CLIENT TRACKING ON BCAST");
            assertThat(until(client, "OK").get(0)).contains("proto");
            send(writer, "SET a 1;SET b 1");
            send(client, command + ";ECHO end");

            assertThat(until(client, "end")).noneMatch(value -> value.startsWith("*[\"invalidate\""));
            writer.receive(2);
            assertThat(client.call("CLIENT", "TRACKING", "OFF")).hasToString("+OK");
        }
    }

    @ParameterizedTest
    @CsvSource({"2,HELLO 3,$-1,_", "3,HELLO 2,_,$-1", "3,RESET,_,$-1"})
    void earlierRepliesKeepTheirProtocol(int protocol, String command, String nilBefore, String nilAfter)
            throws IOException {
        RawClient client = connect(protocol);

        send(client, "DEL a;GET a;" + command + ";GET a");

        List<RawReply> replies = client.receive(4);
        assertThat(replies.get(1)).hasToString(nilBefore);
        assertThat(replies.get(3)).hasToString(nilAfter);
    }
}
