package io.raftkv.kvserver.service;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BlockingCommandsTest {
    private FakeServer server;
    private FakeGroup group;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(1);
        group = server.groups.get(0);
        call("PING"); // Opens a connection that never waits.
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private CompletableFuture<RespValue> send(String command) throws Exception {
        return server.client().send(command.split(" "));
    }

    private RespValue call(String command) throws Exception {
        return server.call(command.split(" "));
    }

    /** Sends a command that has to wait, and returns when it waits. */
    private CompletableFuture<RespValue> block(String command) throws Exception {
        int before = blocked();
        CompletableFuture<RespValue> reply = send(command);
        awaitBlocked(before + 1);
        return reply;
    }

    private int blocked() {
        return server.table.groups().stream()
                .mapToInt(ShardGroup::blockedRequests)
                .sum();
    }

    private void awaitBlocked(int count) {
        await().pollInterval(Duration.ofMillis(1)).until(() -> blocked() == count);
    }

    private static RespValue popped(String key, String element) {
        return RespValue.array(RespValue.bulk(key), RespValue.bulk(element));
    }

    @Test
    void servesClientsInTheOrderOfTheirArrival() throws Exception {
        List<CompletableFuture<RespValue>> clients = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            clients.add(block(i % 2 == 0 ? "BLPOP l 0" : "BLPOP {l}other l 0"));
        }
        call("RPUSH l 0");
        call("RPUSH l 1 2 3 4 5 6 7 8 9 10 11 12 13");
        call("RPUSH l 14 15 16 17 18 19 20");

        for (int i = 0; i < 20; i++) {
            assertThat(get(clients.get(i))).isEqualTo(popped("l", Integer.toString(i)));
        }
        assertThat(call("LRANGE l 0 -1")).isEqualTo(RespValue.array(RespValue.bulk("20")));
    }

    @Test
    void largeElementsKeepTheOrderOfArrival() throws Exception {
        String rest = "x".repeat(60_000);
        List<CompletableFuture<RespValue>> clients = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            call("RPUSH {l}source " + i + rest);
            clients.add(block("BLPOP l 0"));
        }
        server.memory.limitWrites(Long.MAX_VALUE, 512 << 10); // Each result recalls the pops behind it.

        assertThat(call("RENAME {l}source l")).isEqualTo(RespValue.ok());

        for (int i = 0; i < 20; i++) {
            assertThat(get(clients.get(i)).asList().get(1).asText().replace("x", ""))
                    .isEqualTo(Integer.toString(i));
        }
    }

    /** The second client could take both elements, the first one only one of them. */
    @Test
    void theOrderOfArrivalCountsForAllKeysThatChangeTogether() throws Exception {
        CompletableFuture<RespValue> first = block("BLPOP {l}a 0");
        CompletableFuture<RespValue> second = block("BLPOP {l}a {l}b 0");
        assertThat(call("EVAL redis.call('RPUSH',KEYS[1],1)redis.call('RPUSH',KEYS[2],2) 2 {l}b {l}a")
                        .isNull())
                .isTrue();
        assertThat(get(first)).isEqualTo(popped("{l}a", "2"));
        assertThat(get(second)).isEqualTo(popped("{l}b", "1"));
    }

    /** Workers of job queues wait most of the time. */
    @Test
    void aThousandIdleClientsCostNoLogEntries() throws Exception {
        for (int i = 0; i < 1_000; i++) {
            send("BRPOP l 0");
        }
        awaitBlocked(1_000);
        assertThat(group.proposals()).isZero();
        assertThat(call("INFO clients").asText()).contains("blocked_clients:1000\r\n");
        assertThat(server.memory.ledger().usedByName().get("clients")).isLessThan(4L << 20);

        for (int i = 0; i < 10; i++) {
            call("LPUSH l " + i);
        }
        awaitBlocked(990);
        // A second client may try to take an element that came while the first one was served.
        assertThat(group.proposals()).isBetween(20, 30);
    }

    @Test
    void aBlockedCommandDelaysOnlyItsConnection() throws Exception {
        RespClient worker = server.client();
        final CompletableFuture<RespValue> push = worker.send("RPUSH", "l", "a");
        final CompletableFuture<RespValue> first = worker.send("BLPOP", "l", "0");
        final CompletableFuture<RespValue> second = worker.send("BLPOP", "l", "0");
        final CompletableFuture<RespValue> after = worker.send("INCR", "n");
        assertThat(get(push)).isEqualTo(RespValue.integer(1));
        assertThat(get(first)).isEqualTo(popped("l", "a"));
        awaitBlocked(1);

        RespClient other = server.client();
        assertThat(get(other.send("INCR", "n"))).isEqualTo(RespValue.integer(1));
        assertThat(after).isNotDone();
        assertThat(get(other.send("RPUSH", "l", "b"))).isEqualTo(RespValue.integer(1));
        assertThat(get(second)).isEqualTo(popped("l", "b"));
        assertThat(get(after)).isEqualTo(RespValue.integer(2));
    }

    @Test
    void aTimeOutEndsTheWaiting() throws Exception {
        assertThat(call("BLPOP l 0.01").isNull()).isTrue();
        assertThat(call("BLMOVE l {l}m LEFT LEFT 0.01").isNull()).isTrue();
        assertThat(call("BLPOP l -1")).isEqualTo(RespValue.error("ERR timeout is negative"));
        assertThat(call("BLPOP l x")).isEqualTo(RespValue.error("ERR timeout is not a float or out of range"));
        assertThat(group.proposals()).isZero();
        assertThat(blocked()).isZero();
    }

    /** The socket is closed while the server does not read from it. */
    @Test
    void aClientThatHasGoneTakesNothing() throws Exception {
        for (String further : List.of("", "PING\r\n", "PING\r\nPI", "PING\r\n".repeat(50_000))) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
                socket.getOutputStream().write("BLPOP l 0\r\n".getBytes(StandardCharsets.UTF_8));
                awaitBlocked(1);
                socket.getOutputStream().write(further.getBytes(StandardCharsets.UTF_8));
            }
            awaitBlocked(0);
        }
        assertThat(call("RPUSH l a")).isEqualTo(RespValue.integer(1));
        assertThat(call("LLEN l")).isEqualTo(RespValue.integer(1));
    }

    @Test
    void aClientThatHasGoneBeforeItsCommandBeginsTakesNothing() throws Exception {
        call("SET s " + "x".repeat(60_000));
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            // The unread replies pause the connection, so its end arrives before BLPOP is executed.
            socket.getOutputStream()
                    .write(("GET s\r\n".repeat(500) + "BLPOP l 0\r\n").getBytes(StandardCharsets.UTF_8));
            socket.shutdownOutput();
            socket.setSoTimeout(30_000);
            await().until(() -> call("CLIENT LIST").asText().matches("(?s).* omem=[1-9].*"));
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        }
        awaitBlocked(0);
        assertThat(call("RPUSH l a")).isEqualTo(RespValue.integer(1));
        assertThat(call("LLEN l")).isEqualTo(RespValue.integer(1));
    }

    @Test
    void clientsThatWaitForManyKeysLeaveRoomForOtherWork() throws Exception {
        String large = "BLPOP" + (" {l}" + "k".repeat(500)).repeat(200) + " 0";
        List<CompletableFuture<RespValue>> clients = new ArrayList<>();
        while (clients.stream().noneMatch(CompletableFuture::isDone)) {
            clients.add(send(large));
            await().pollInterval(Duration.ofMillis(1))
                    .until(() -> blocked() == clients.size()
                            || clients.get(clients.size() - 1).isDone());
        }
        assertThat(clients).hasSizeGreaterThan(20);
        assertThat(get(clients.get(clients.size() - 1)).errorMessage()).contains("blocked-clients");
        assertThat(server.memory.ledger().usedByName().get("clients")).isLessThan(1L << 20);
        assertThat(call("MSET" + (" {l}k " + "v".repeat(500)).repeat(200))).isEqualTo(RespValue.ok());
    }

    @Test
    void aTransactionAndASessionNeverWait() throws Exception {
        call("MULTI");
        call("BLPOP l 0");
        call("BLMOVE l {l}m LEFT RIGHT 0");
        assertThat(call("EXEC")).isEqualTo(RespValue.array(RespValue.nil(), RespValue.nil()));
        String session = call("RKV.SESSION OPEN l").asText();
        assertThat(call("RKV.ONCE l " + session + " 1 1 BLPOP l 0").isNull()).isTrue();
    }

    /** As Redis, looks at the keys only when the whole transaction is executed. */
    @Test
    void anElementThatATransactionRemovesAgainWakesNobody() throws Exception {
        final CompletableFuture<RespValue> client = block("BLPOP l 0");
        call("MULTI");
        call("RPUSH l a");
        call("DEL l");
        call("SET l text");
        call("EXEC");
        call("DEL l");
        assertThat(client).isNotDone();
        call("RPUSH l b");
        assertThat(get(client)).isEqualTo(popped("l", "b"));
    }

    @Test
    void anotherTypeIsAnErrorOnlyAtTheBeginning() throws Exception {
        call("SET {l}text a");
        assertThat(call("BLPOP {l}text 0").isError()).isTrue();
        CompletableFuture<RespValue> move = block("BLMOVE l {l}text LEFT LEFT 0");
        CompletableFuture<RespValue> pop = block("BLPOP {l}other l 0");
        call("SET {l}other a");
        awaitBlocked(2);
        call("RPUSH l a");
        assertThat(get(move).errorMessage()).startsWith("WRONGTYPE ");
        assertThat(get(pop).errorMessage()).startsWith("WRONGTYPE ");
        assertThat(call("LLEN l")).isEqualTo(RespValue.integer(1));
    }

    @Test
    void anotherClientCanEndTheWaiting() throws Exception {
        CompletableFuture<RespValue> pop = block("BLPOP l 0");
        String clients = call("CLIENT LIST").asText();
        String id = clients.lines()
                .filter(line -> line.contains(" flags=b "))
                .map(line -> line.replaceFirst("^id=(\\d+) .*", "$1"))
                .findFirst()
                .orElseThrow();

        assertThat(call("CLIENT UNBLOCK " + id + " ERROR")).isEqualTo(RespValue.integer(1));
        assertThat(get(pop).errorMessage()).isEqualTo("UNBLOCKED client unblocked via CLIENT UNBLOCK");
        assertThat(call("CLIENT UNBLOCK " + id)).isEqualTo(RespValue.integer(0));
        assertThat(blocked()).isZero();
    }

    @Test
    void aFormerLeaderSendsItsClientsToTheNextOne() throws Exception {
        call("RPUSH l a");
        final CompletableFuture<RespValue> waiting = block("BLPOP m 0");
        group.keepBack();
        final CompletableFuture<RespValue> popping = send("BLPOP l 0");
        await().until(() -> group.proposals() == 2);

        group.lead(null, 2, false);
        assertThat(waiting).isNotDone();
        group.lead(FakeGroup.OTHER, 2, false);
        assertThat(get(waiting).errorMessage()).startsWith("MOVED ").endsWith(" " + FakeServer.OTHER);
        assertThat(popping).isNotDone();
        group.release();
        assertThat(get(popping)).isEqualTo(popped("l", "a"));
    }

    @Test
    void aLeaderThatIsElectedAgainKeepsItsClients() throws Exception {
        final CompletableFuture<RespValue> first = block("BLPOP l 0");
        final CompletableFuture<RespValue> second = block("BLPOP l 0");
        group.lead(null, 2, false);
        awaitBlocked(0);
        group.lead(FakeGroup.SELF, 3, true);
        awaitBlocked(2);
        call("RPUSH l a b");
        assertThat(get(first)).isEqualTo(popped("l", "a"));
        assertThat(get(second)).isEqualTo(popped("l", "b"));
    }
}
