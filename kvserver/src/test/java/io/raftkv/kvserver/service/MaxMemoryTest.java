package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A server above {@code maxmemory}. */
@Timeout(180)
class MaxMemoryTest {
    private static final int MAX_BYTES = 8 << 20;
    private static final String VALUE = "v".repeat(10_000);
    private static final RespValue OOM = RespValue.error("OOM command not allowed when used memory > 'maxmemory'.");

    private FakeServer server;
    private int keys;

    @BeforeEach
    void fill() throws Exception {
        server = new FakeServer(4, new Limits(1024, 64 * 1024), MAX_BYTES);
        RespValue reply = RespValue.ok();
        while (reply.equals(RespValue.ok())) {
            reply = server.call("SET", "key" + keys++, VALUE);
            assertThat(keys).isLessThan(MAX_BYTES / VALUE.length());
        }
        assertThat(reply).isEqualTo(OOM);
        keys--;
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void refusesWritesThatNeedMemoryAndServesReadsAndDeletes() throws Exception {
        assertThat(keys).isGreaterThan(MAX_BYTES / VALUE.length() / 2);
        assertThat(server.call("APPEND", "key0", "x")).isEqualTo(OOM);
        assertThat(server.call("GET", "key0")).isEqualTo(RespValue.bulk(VALUE));
        assertThat(server.call("GETDEL", "key0")).isEqualTo(RespValue.bulk(VALUE));
        for (int i = 1; i < keys / 2; i++) {
            assertThat(server.call("DEL", "key" + i)).isEqualTo(RespValue.integer(1));
        }
        await().until(() -> server.call("SET", "again", VALUE), RespValue.ok()::equals);
    }

    /** Some clients wrap each pipeline in a transaction, also one that cleans up. */
    @Test
    void refusesOnlyTransactionsThatNeedMemory() throws Exception {
        for (RespClient client : List.of(server.client(), server.plainClient())) {
            call(client, "MULTI");
            assertThat(call(client, "APPEND", "key0", "x")).isEqualTo(OOM);
            assertThat(call(client, "EXEC").errorMessage()).startsWith("EXECABORT");

            call(client, "MULTI");
            call(client, "EVAL", "return redis.call('append', KEYS[1], 'x')", "1", "key0");
            assertThat(call(client, "EXEC").asList().get(0).errorMessage()).startsWith("OOM");
        }
        RespClient client = server.client();
        call(client, "MULTI");
        call(client, "GET", "key0");
        call(client, "DEL", "key0");
        assertThat(call(client, "EXEC")).isEqualTo(RespValue.array(RespValue.bulk(VALUE), RespValue.integer(1)));
    }

    /** The first copy may have been executed when there was memory. The reply to the second one must not deny that. */
    @Test
    void repeatsTheReplyToAnExecutedWriteEvenWithoutMemory() throws Exception {
        for (int i = 0; i < keys / 2; i++) {
            server.call("DEL", "key" + i);
        }
        await().until(() -> server.call("SET", "again", VALUE), RespValue.ok()::equals);
        String session = server.call("RKV.SESSION", "OPEN", "n").asText();
        assertThat(server.call("RKV.ONCE", "n", session, "1", "1", "INCR", "n")).isEqualTo(RespValue.integer(1));
        for (RespValue reply = RespValue.ok(); reply.equals(RespValue.ok()); ) {
            reply = server.call("SET", "more" + keys++, VALUE);
        }
        assertThat(server.call("RKV.ONCE", "n", session, "1", "1", "INCR", "n")).isEqualTo(RespValue.integer(1));
        assertThat(server.call("RKV.ONCE", "n", session, "2", "1", "INCR", "n")).isEqualTo(OOM);
        assertThat(server.call("RKV.ONCE", "n", session, "3", "1", "DEL", "n")).isEqualTo(RespValue.integer(1));
        assertThat(server.call("RKV.ONCE", "n", session, "2", "1", "INCR", "n")).isEqualTo(OOM);
        assertThat(server.call("EXISTS", "n")).isEqualTo(RespValue.integer(0));
    }

    @Test
    void aLargeReplyIsRepeatedOnlyWhenTheHeapHasRoom() throws Exception {
        String session = server.call("RKV.SESSION", "OPEN", "n").asText();
        String[] once = {"RKV.ONCE", "n", session, "1", "1", "EVAL", "return string.rep('x', 2e6)", "1", "n"};
        assertThat(server.call(once).asText()).hasSize(2_000_000);
        server.call("DEL", "n"); // Counts the session.

        Account other = server.memory.results;
        long bytes = server.memory.bytesUntilClosing() - 3_000_000;
        other.add(bytes);
        assertThat(ErrorCode.of(server.call(once))).isEqualTo(ErrorCode.UNKNOWN);

        other.release(bytes);
        assertThat(server.call(once).asText()).hasSize(2_000_000);
    }

    @ParameterizedTest
    @MethodSource("writesAndReplies")
    void refusesWritesThatTheFollowersHaveNoMemoryFor(String write, RespValue reply) throws Exception {
        for (int i = 0; i < keys / 2; i++) {
            server.call("DEL", "key" + i);
        }
        await().until(() -> server.call("SET", "again", VALUE), RespValue.ok()::equals);
        assertThat(server.call("RPUSH", "{q}jobs", "job")).isEqualTo(RespValue.integer(1));
        server.groups.forEach(group -> group.followersLackMemory(true));
        assertThat(server.call(write.split(" "))).isEqualTo(OOM);
        assertThat(server.call("DEL", "again")).isEqualTo(RespValue.integer(1));
        server.groups.forEach(FakeGroup::outdateMemoryReports);
        assertThat(server.call(write.split(" "))).isEqualTo(reply);
    }

    static List<Arguments> writesAndReplies() {
        return List.of(
                Arguments.of("SET again value", RespValue.ok()),
                Arguments.of("BRPOPLPUSH {q}jobs {q}taken 0", RespValue.bulk("job")));
    }

    /** Without a limit for all connections together, transactions that never end could fill the heap. */
    @Test
    void countsTheCommandsOfOpenTransactions() throws Exception {
        for (int i = 0; i < keys; i++) {
            server.call("DEL", "key" + i);
        }
        await().until(() -> server.call("SET", "again", VALUE), RespValue.ok()::equals);
        List<RespClient> clients = new ArrayList<>();
        RespValue reply = RespValue.ok();
        while (!reply.isError()) {
            RespClient client = server.client();
            clients.add(client);
            assertThat(clients).hasSizeLessThan(MAX_BYTES / 50_000);
            call(client, "MULTI");
            for (int i = 0; i < 10 && !reply.isError(); i++) {
                reply = call(client, "SET", "k", VALUE);
            }
        }
        assertThat(reply).isEqualTo(OOM);
        assertThat(server.call("SET", "again", VALUE)).isEqualTo(OOM);
        clients.forEach(RespClient::close);
        await().until(() -> server.call("SET", "again", VALUE), RespValue.ok()::equals);
    }

    private static RespValue call(RespClient client, String... args) throws Exception {
        return Patience.get(client.send(args));
    }

    @Test
    void showsMaxmemoryAndTheUsedMemory() throws Exception {
        assertThat(server.call("CONFIG", "GET", "maxmemory")
                        .asMap()
                        .get("maxmemory")
                        .asText())
                .isEqualTo(Integer.toString(MAX_BYTES));
        String info = server.call("INFO", "memory").asText();
        assertThat(info).contains("maxmemory:" + MAX_BYTES + "\r\n");
        long used = info.lines()
                .filter(line -> line.startsWith("used_memory:"))
                .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(':') + 1)))
                .sum();
        assertThat(used).isBetween((long) MAX_BYTES, 2L * MAX_BYTES);
    }
}
