package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RedisVersion;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What applications do that were written for Redis or Valkey, at both ports. */
class ApplicationHabitsTest {

    private static final int KEYS = 300;

    private static FakeServer server;

    @BeforeAll
    static void start() throws Exception {
        server = new FakeServer(1);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static RawClient connect(boolean isPlain) throws IOException {
        return new RawClient("raftkv", isPlain ? server.plainPort() : server.port(), 3);
    }

    private static RawReply call(RawClient client, String command) throws IOException {
        return client.call(command.split(" "));
    }

    private static RawClient withKeys(boolean isPlain) throws IOException {
        RawClient client = connect(isPlain);
        call(client, "FLUSHALL");
        client.exchange(IntStream.range(0, KEYS)
                .mapToObj(i -> RawClient.command("SET", "k" + i, "v"))
                .toList());
        return client;
    }

    /** @param keep what a client does to a cursor */
    private static List<String> scan(RawClient client, String command, String options, UnaryOperator<String> keep)
            throws IOException {
        List<String> keys = new ArrayList<>();
        String cursor = "0";
        do {
            List<RawReply> page =
                    call(client, command + " " + cursor + " " + options).items();
            page.get(1).items().forEach(key -> keys.add(key.text()));
            cursor = keep.apply(page.get(0).text());
        } while (!cursor.equals("0"));
        return keys;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cursorsFitIntoADouble(boolean isPlain) throws IOException {
        try (RawClient client = withKeys(isPlain)) {
            assertThat(scan(client, "SCAN", "COUNT 7", cursor -> Long.toString((long) Double.parseDouble(cursor))))
                    .hasSize(KEYS)
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void aScriptKeepsACursorAsANumber() throws IOException {
        try (RawClient client = withKeys(true)) {
            String script =
                    "local at, n = 0, 0 repeat local r = server.call('scan', at) at = tonumber(r[1]) n = n + #r[2] until at == 0 return n";

            assertThat(client.call("EVAL", script, "0").text()).isEqualTo(Integer.toString(KEYS));
        }
    }

    @Test
    void clusterScanReturnsAllKeysOrThoseOfASlot() throws IOException {
        try (RawClient client = withKeys(false)) {
            String slot = call(client, "CLUSTER KEYSLOT k7").text();
            String first =
                    call(client, "CLUSTERSCAN 0 SLOT " + slot).items().get(0).text();

            assertThat(call(client, "CLUSTER KEYSLOT " + first).text()).isEqualTo(slot);
            assertThat(scan(client, "CLUSTERSCAN", "SLOT " + slot, cursor -> cursor))
                    .containsExactly("k7");
            assertThat(scan(client, "CLUSTERSCAN", "COUNT 7", cursor -> cursor))
                    .hasSize(KEYS)
                    .doesNotHaveDuplicates();
            assertThat(call(client, "CLUSTERSCAN 17").text()).isEqualTo("ERR Invalid cursor");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCacheLearnsOfAChangeToWhatAScriptHasRead(boolean isPlain) throws IOException {
        try (RawClient client = connect(isPlain)) {
            call(client, "CLIENT TRACKING ON");

            assertThat(call(client, "EVAL_RO return(redis.call('exists',KEYS[1])) 1 read")
                            .text())
                    .isEqualTo("0");
            assertThat(call(client, "SET read 1").text()).isEqualTo("OK");
            assertThat(client.receive(1).get(0)).hasToString(">[\"invalidate\", *[\"read\"]]");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPipelineContinuesBehindATransactionWithCommandsOnTheServer(boolean isPlain) throws IOException {
        try (RawClient client = connect(isPlain)) {
            List<RawReply> replies = client.exchange(Stream.of(
                            "MULTI",
                            "SET a 1",
                            "INFO server",
                            "CLIENT SETNAME n",
                            "WAITAOF 1 0 0",
                            "INCR a",
                            "EXEC",
                            "CLIENT GETNAME",
                            "GET a")
                    .map(command -> RawClient.command(command.split(" ")))
                    .toList());

            List<RawReply> results = replies.get(6).items();
            assertThat(results.get(1).text()).contains("redis_version:" + RedisVersion.TEXT);
            assertThat(List.of(
                            results.get(0),
                            results.get(2),
                            results.get(3),
                            results.get(4),
                            replies.get(7),
                            replies.get(8)))
                    .hasToString("[+OK, +OK, *[:1, :1], :2, \"n\", \"2\"]");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWaitingConsumerClaimsAnEntryWhenItsTimeHasCome(boolean isPlain) throws IOException {
        try (RawClient client = connect(isPlain)) {
            call(client, "XADD jobs 1-1 f v");
            call(client, "XGROUP CREATE jobs g 0");
            call(client, "XREADGROUP GROUP g failed STREAMS jobs >");

            List<RawReply> entry = call(client, "XREADGROUP GROUP g next BLOCK 0 CLAIM 50 STREAMS jobs >")
                    .items()
                    .get(1)
                    .items()
                    .get(0)
                    .items();

            assertThat(entry.get(0).text()).isEqualTo("1-1");
            assertThat(Long.parseLong(entry.get(2).text())).isGreaterThanOrEqualTo(50);
            assertThat(call(client, "XPENDING jobs g").items().get(3)).hasToString("*[*[\"next\", \"1\"]]");
        }
    }

    @Test
    void clientsAreSelectedByTheFiltersOfValkey() throws IOException {
        try (RawClient first = connect(true);
                RawClient second = connect(true)) {
            call(first, "CLIENT SETNAME first");
            call(second, "CLIENT SETINFO LIB-NAME library");
            call(second, "SELECT 3");

            assertThat(call(first, "CLIENT LIST LIB-NAME library DB 3 IP 127.0.0.1 FLAGS N")
                            .text()
                            .lines())
                    .singleElement()
                    .asString()
                    .contains("lib-name=library");
            assertThat(call(first, "CLIENT LIST NAME first SKIPME yes")
                            .text()
                            .lines()
                            .filter(line -> line.contains("id=")))
                    .isEmpty();
            assertThat(call(first, "CLIENT KILL DB 3 NOT-LIB-NAME library").text())
                    .isEqualTo("0");
            assertThat(call(first, "CLIENT KILL DB 3 NOT-NAME first").text()).isEqualTo("1");
        }
    }

    @Test
    void aScriptIsShown() throws IOException {
        try (RawClient client = connect(false)) {
            assertThat(call(
                                    client,
                                    "SCRIPT SHOW "
                                            + call(client, "SCRIPT LOAD return(2)")
                                                    .text())
                            .text())
                    .isEqualTo("return(2)");
            assertThat(call(client, "SCRIPT SHOW absent").text()).startsWith("NOSCRIPT");
        }
    }
}
