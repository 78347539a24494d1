package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.SubcommandTable;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What clients without a right can do at both ports of a server. The commands come from the table. */
class UserRightsTest {
    private static final Set<String> PUBLIC = Set.of("auth", "hello", "quit", "reset");

    private FakeServer server;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(4);
        call("SET 1 old");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private RespValue call(String command) throws Exception {
        return server.call(command.split(" "));
    }

    /** Returns a request for each command and subcommand, with as many arguments as it needs. */
    private static List<String[]> requests() {
        return KvCommands.all().stream()
                .filter(command -> !command.name().equals("sentinel")) // Only one of the ports has it.
                .map(SubcommandTable::complete)
                .flatMap(command -> command.details().subcommands().isEmpty()
                        ? Stream.of(command)
                        : command.details().subcommands().stream())
                .filter(command -> !PUBLIC.contains(command.name()))
                .map(UserRightsTest::request)
                .toList();
    }

    private static String[] request(CommandSpec command) {
        String[] words = new String[Math.abs(command.arity())];
        Arrays.fill(words, "1");
        String[] name = command.name().split("\\|");
        System.arraycopy(name, 0, words, 0, Math.min(name.length, words.length));
        return words;
    }

    /** Returns the requests whose error has another code. As in Redis, EXEC has the code behind its own. */
    private static List<String> others(int port, String code, String... login) throws IOException {
        List<String> others = new ArrayList<>();
        try (RawClient client = new RawClient("raftkv", port, 2)) {
            if (login.length > 0) {
                client.call(login);
            }
            for (String[] request : requests()) {
                RawReply reply = client.call(request);
                String before = request[0].equals("exec") ? "EXECABORT Transaction discarded because of: " : "";
                if (!reply.text().startsWith(before + code + " ")) {
                    others.add(String.join(" ", request) + ": " + reply);
                }
            }
        }
        return others;
    }

    @Test
    void aStrangerCanDoNothing() throws Exception {
        call("ACL SETUSER default >secret"); // This connection stays authenticated.
        assertThat(others(server.port(), "NOAUTH")).isEmpty();
        assertThat(others(server.plainPort(), "NOAUTH")).allMatch(other -> other.contains("ERR unknown "));
        assertThat(call("GET 1").asText()).isEqualTo("old");
        assertThat(call("ACL USERS").asList(RespValue::asText)).containsExactly("default");
        assertThat(server.table.groups()).noneMatch(group -> group.engine().size(0) > 1);
    }

    @Test
    void aUserWithoutRightsCanDoNothing() throws Exception {
        call("ACL SETUSER u on >p allkeys allchannels");
        List<String> frames = List.of("rkv.once", "rkv.session");
        assertThat(others(server.port(), "NOPERM", "AUTH", "u", "p"))
                .contains("rkv.mark: +OK") // It changes only the form of this client's replies.
                .filteredOn(other -> !other.equals("rkv.mark: +OK"))
                .allMatch(other -> frames.contains(other.split(" ", 2)[0]));
        assertThat(call("GET 1").asText()).isEqualTo("old");
    }

    /** The frame of a write gives no right to the write. */
    @Test
    void repeatedWritesNeedTheirOwnRight() throws Exception {
        call("ACL SETUSER u on >p ~a* +set +eval");
        try (RawClient client = new RawClient("raftkv", server.port(), 2)) {
            client.call("AUTH", "u", "p");
            String session = client.call("RKV.SESSION", "OPEN", "{a}x").text();
            assertThat(client.call("RKV.ONCE", "{a}x", session, "1", "1", "DEL", "{a}x")
                            .text())
                    .isEqualTo("NOPERM User u has no permissions to run the 'del' command");
            assertThat(client.call("RKV.ONCE", "{a}x", session, "1", "1", "SET", "b", "1")
                            .text())
                    .startsWith("NOPERM");
            String script = "return redis.call('del', KEYS[1])";
            assertThat(client.call("RKV.ONCE", "a", session(client, "a"), "1", "1", "EVAL", script, "1", "a")
                            .text())
                    .contains("has no permissions to run the 'del' command");
            assertThat(client.call("RKV.ONCE", "a", session(client, "a"), "1", "1", "SET", "a", "1")
                            .text())
                    .isEqualTo("OK");
        }
    }

    /** With the session of another client, a user could read its replies, and prevent its writes. */
    @Test
    void aSessionBelongsToItsUser() throws Exception {
        call("ACL SETUSER alice on >p ~a* +@all");
        call("ACL SETUSER eve on >p ~e* +@all");
        call("SET a{t} private");
        try (RawClient alice = new RawClient("raftkv", server.port(), 2);
                RawClient eve = new RawClient("raftkv", server.port(), 2)) {
            alice.call("AUTH", "alice", "p");
            eve.call("AUTH", "eve", "p");
            String ofAdmin = call("RKV.SESSION OPEN a{t}").asText();
            String ofAlice = session(alice, "a{t}");
            assertThat(alice.call("RKV.ONCE", "a{t}", ofAlice, "1", "1", "GETDEL", "a{t}")
                            .text())
                    .isEqualTo("private");
            String guessed = ofAlice.substring(0, ofAlice.lastIndexOf('-'));
            String ofEve = session(eve, "e{t}");
            String signature = ofEve.substring(ofEve.lastIndexOf('-'));
            for (String session : List.of(ofAdmin, ofAlice, guessed, guessed + signature)) {
                assertThat(eve.call("RKV.ONCE", "e{t}", session, "1", "1", "SET", "e{t}", "1")
                                .text())
                        .as(session)
                        .startsWith("SESSIONEXPIRED");
                assertThat(eve.call("RKV.SESSION", "ACK", "e{t}", session, "9").text())
                        .startsWith("SESSIONEXPIRED");
                assertThat(eve.call("RKV.SESSION", "CLOSE", "e{t}", session).text())
                        .startsWith("SESSIONEXPIRED");
            }
            assertThat(alice.call("RKV.ONCE", "a{t}", ofAlice, "2", "1", "SET", "a{t}", "2")
                            .text())
                    .isEqualTo("OK");
            assertThat(alice.call("GET", "a{t}").text()).isEqualTo("2");
            assertThat(eve.call("RKV.ONCE", "e{t}", ofEve, "1", "1", "SET", "e{t}", "1")
                            .text())
                    .isEqualTo("OK");
        }
    }

    private static String session(RawClient client, String key) throws IOException {
        return client.call("RKV.SESSION", "OPEN", key).text();
    }

    /** Only members of the cluster send them. */
    @Test
    void noUserWithLimitsSendsInternalCommands() throws Exception {
        call("ACL SETUSER u on >p +@all ~a");
        try (RawClient client = new RawClient("raftkv", server.port(), 2)) {
            client.call("AUTH", "u", "p");
            assertThat(client.call("RKV.PUBLISH", "c", "m").text()).startsWith("NOPERM");
            assertThat(client.call("RKV.SPUBLISH", "c", "m").text()).startsWith("NOPERM");
            assertThat(client.call("RKV.PUBSUB", "CHANNELS").text()).startsWith("NOPERM");
            assertThat(client.call("RKV.FORWARD", "0", "OPEN").text()).startsWith("NOPERM");
        }
    }

    @Test
    void aDeletedUserWaitsNoLonger() throws Exception {
        for (int port : List.of(server.port(), server.plainPort())) {
            call("ACL SETUSER u on >p +@all ~*");
            try (RawClient client = new RawClient("raftkv", port, 2);
                    RawClient other = new RawClient("raftkv", port, 2)) {
                client.call("AUTH", "u", "p");
                client.send(List.<byte[][]>of(new byte[][] {{'B', 'L', 'P', 'O', 'P'}, {'l'}, {'0'}}));
                await().until(() -> other.call("CLIENT", "LIST").text().contains("flags=b"));
                assertThat(call("ACL DELUSER u")).isEqualTo(RespValue.integer(1));
                assertThat(isClosed(client)).isTrue();
            }
        }
    }

    @Test
    void aUserWithoutTheRightWaitsNoLonger() throws Exception {
        for (int port : List.of(server.port(), server.plainPort())) {
            call("ACL SETUSER u reset on >p +@all ~l");
            try (RawClient client = new RawClient("raftkv", port, 2);
                    RawClient other = new RawClient("raftkv", port, 2)) {
                client.call("AUTH", "u", "p");
                client.send(List.<byte[][]>of(new byte[][] {{'B', 'L', 'P', 'O', 'P'}, {'l'}, {'0'}}));
                await().until(() -> other.call("CLIENT", "LIST").text().contains("flags=b"));
                call("ACL SETUSER u ~more");
                assertThat(other.call("CLIENT", "LIST").text()).contains("flags=b");
                call("ACL SETUSER u resetkeys ~more");
                assertThat(isClosed(client)).isTrue();
            }
        }
    }

    @Test
    void aUserWithoutTheRightMonitorsNoLonger() throws Exception {
        call("ACL SETUSER u on >p +@all ~a");
        try (RawClient client = new RawClient("raftkv", server.port(), 2)) {
            client.call("AUTH", "u", "p");
            client.call("MONITOR");
            call("ACL SETUSER u ~b");
            call("SET secret 1");
            assertThat(client.receive(1).get(0).text()).contains("secret");
            call("ACL SETUSER u -@admin");
            assertThat(isClosed(client)).isTrue();
        }
    }

    /** As in Redis. Otherwise strangers could flood the operators. */
    @Test
    void strangersAreNotMonitored() throws Exception {
        call("ACL SETUSER default >secret"); // This connection stays authenticated.
        try (RawClient monitor = new RawClient("raftkv", server.port(), 2);
                RawClient stranger = new RawClient("raftkv", server.port(), 2)) {
            monitor.call("AUTH", "secret");
            monitor.call("MONITOR");
            assertThat(stranger.call("GET", "theirs").text()).startsWith("NOAUTH ");
            call("GET ours");
            assertThat(monitor.receive(1).get(0).text()).contains("ours");
        }
    }

    /** The messages would still contain the names of all changed keys. */
    @Test
    void aUserWithoutTheRightKeepsNoCache() throws Exception {
        for (int port : List.of(server.port(), server.plainPort())) {
            call("ACL SETUSER u reset on >p +@all ~a");
            try (RawClient client = new RawClient("raftkv", port, 3)) {
                client.call("AUTH", "u", "p");
                client.call("CLIENT", "TRACKING", "ON", "BCAST");
                call("ACL SETUSER u -client|tracking");
                assertThat(isClosed(client)).isTrue();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "SUBSCRIBE news,resetchannels",
        "PSUBSCRIBE n*,resetchannels",
        "SSUBSCRIBE news,resetchannels",
        "MONITOR,-monitor",
        "CLIENT TRACKING ON BCAST,-client|tracking",
        "BLPOP list 0,-blpop"
    })
    void aRightEndsAlsoForACommandBehindAnOpenWrite(String command, String rule) throws Exception {
        for (int port : List.of(server.port(), server.plainPort())) {
            call("ACL SETUSER u reset on >p +@all ~* &*");
            try (RawClient client = new RawClient("raftkv", port, 3)) {
                client.call("AUTH", "u", "p");
                final int before = proposals();
                server.groups.forEach(FakeGroup::keepBack);
                client.send(List.of(RawClient.command("SET", "a", "1"), RawClient.command(command.split(" "))));
                await().until(() -> proposals() > before);
                call("ACL SETUSER u >other");
                assertThat(call("CLIENT LIST").asText()).contains("user=u");

                call("ACL SETUSER u " + rule);

                await().until(() -> !call("CLIENT LIST").asText().contains("user=u"));
                server.groups.forEach(FakeGroup::release);
            }
        }
    }

    private int proposals() {
        return server.groups.stream().mapToInt(FakeGroup::proposals).sum();
    }

    private static boolean isClosed(RawClient client) {
        try {
            client.receive(1);
            return false;
        } catch (SocketTimeoutException e) {
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    @Test
    void aTransactionFailsIfTheRightsToItWereLost() throws Exception {
        List<String> commands = List.of("SET b 1", "PUBLISH c m", "EVAL return{1} 0");
        for (String command : commands) {
            call("ACL SETUSER u reset on >p +@all ~* &*");
            try (RawClient client = new RawClient("raftkv", server.port(), 2)) {
                client.call("AUTH", "u", "p");
                client.call("MULTI");
                assertThat(client.call(command.split(" ")).text()).isEqualTo("QUEUED");
                call("ACL SETUSER u resetkeys resetchannels ~a &a");
                assertThat(client.call("EXEC").text()).as(command).startsWith("EXECABORT");
            }
        }
    }

    /** These transactions can contain commands that are not on keys. */
    @Test
    void atThePortWithoutClusterSupportTransactionsFailToo() throws Exception {
        for (boolean hasLostARight : List.of(false, true)) {
            call("ACL SETUSER u reset on >p +@all ~b");
            try (RawClient client = new RawClient("raftkv", server.plainPort(), 2)) {
                client.call("AUTH", "u", "p");
                client.call("MULTI");
                for (String command :
                        List.of("SELECT 1", "SET b 1", "DBSIZE", "SWAPDB 1 2", "FLUSHDB", "MOVE b 3", "RANDOMKEY")) {
                    assertThat(client.call(command.split(" ")).text()).isEqualTo("QUEUED");
                }
                call(hasLostARight ? "ACL SETUSER u -flushdb" : "ACL SETUSER u ~c");
                assertThat(client.call("EXEC").text().startsWith("EXECABORT")).isEqualTo(hasLostARight);
            }
        }
    }

    @Test
    void clientsAreListedAndClosedByUser() throws Exception {
        call("ACL SETUSER u on >p +@all ~*");
        try (RawClient client = new RawClient("raftkv", server.port(), 2)) {
            client.call("AUTH", "u", "p");
            assertThat(call("CLIENT LIST").asText()).contains("user=u", "user=default");
            assertThat(call("CLIENT KILL USER u")).isEqualTo(RespValue.integer(1));
            assertThat(isClosed(client)).isTrue();
        }
    }
}
