package io.raftkv.kvserver.service;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.MemoryState;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A server whose ledger has little or nothing left. */
class FullHeapTest {
    private static final int MB = 1 << 20;

    private FakeServer server;
    private Ledger ledger;

    @BeforeEach
    void start() throws Exception {
        server = FakeServer.large(8 << 20, null);
        ledger = server.memory.ledger();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private Account takeAllBut(Account.Kind kind, long bytes) {
        Account taken = ledger.open("test", kind, 0);
        taken.add(ledger.freeBytes() - bytes);
        return taken;
    }

    private static String[] command(String name, int from, int to) {
        return Stream.concat(Stream.of(name), IntStream.range(from, to).mapToObj("{a}%060d"::formatted))
                .toArray(String[]::new);
    }

    @Test
    void commandsThatAreAllowedAboveMaxmemoryCannotAddRowsAtTheLimit() throws Exception {
        server.call("HSET", "h", "f", "v", "g", "v");
        server.call("XADD", "s", "*", "f", "v");
        server.call("XGROUP", "CREATE", "s", "g", "0");
        takeAllBut(Account.Kind.LASTING, MB);
        assertThat(server.memory.state()).isEqualTo(MemoryState.EXHAUSTED);

        assertThat(server.call("HEXPIRE", "h", "3600", "FIELDS", "1", "f").errorMessage())
                .startsWith("OOM");
        assertThat(server.call("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">")
                        .errorMessage())
                .startsWith("OOM");

        assertThat(server.call("HTTL", "h", "FIELDS", "1", "f")).isEqualTo(RespValue.array(RespValue.integer(-1)));
        assertThat(server.call("XPENDING", "s", "g").asList().get(0)).isEqualTo(RespValue.integer(0));
        assertThat(server.call("HDEL", "h", "f")).isEqualTo(RespValue.integer(1));
        assertThat(server.call("DEL", "s")).isEqualTo(RespValue.integer(1));
    }

    @Test
    void trackedKeysAreInvalidatedWhenOthersNeedTheirMemory() throws Exception {
        AtomicInteger invalidated = new AtomicInteger();
        RespClient client = server.client(
                server.port(),
                RespClient.Options.DEFAULT.withProtocol(3).withOnPush(push -> invalidated.incrementAndGet()));
        assertThat(get(client.send("CLIENT", "TRACKING", "ON"))).isEqualTo(RespValue.ok());
        takeAllBut(Account.Kind.LASTING, 2 * MB);

        for (int from = 0; from < 20_000; from += 100) {
            assertThat(get(client.send(command("MGET", from, from + 100))).asList())
                    .hasSize(100);
        }

        assertThat(server.memory.tracking.usedBytes()).isBetween(MB / 2L, (long) MB);
        await().until(() -> invalidated.get() > 10_000);
    }

    @Test
    void subscriptionsAreRefusedWithTheNameOfTheirAccount() throws Exception {
        takeAllBut(Account.Kind.LASTING, 300_000);

        assertThat(server.call(command("SUBSCRIBE", 0, 1_800)).errorMessage())
                .startsWith("OOM")
                .contains("'subscriptions'", "-Xmx");

        assertThat(server.call("PING")).isEqualTo(RespValue.simple("PONG"));
    }

    @Test
    void largeRequestsRepliesAndTransactionsWaitForPassingMemoryWhileSmallOnesAreServed() throws Exception {
        String value = "v".repeat(MB);
        server.call("SET", "read", value);
        RespClient queued = server.client();
        queued.send("MULTI");
        assertThat(get(queued.send("SET", "queued", value))).isEqualTo(RespValue.simple("QUEUED"));
        Account taken = takeAllBut(Account.Kind.PASSING, 0);

        CompletableFuture<RespValue> read = server.client().send("GET", "read");
        CompletableFuture<RespValue> exec = queued.send("EXEC");
        CompletableFuture<RespValue> written = server.client().send("SET", "written", value);
        await().until(() -> ledger.wantedBytes() > 6 * MB);
        assertThat(server.call("SET", "small", "v")).isEqualTo(RespValue.ok());
        assertThat(CompletableFuture.anyOf(read, exec, written)).isNotDone();

        taken.release(taken.usedBytes());
        assertThat(get(read).asText()).hasSize(MB);
        assertThat(get(exec)).isEqualTo(RespValue.array(RespValue.ok()));
        assertThat(get(written)).isEqualTo(RespValue.ok());
        await().until(() -> ledger.borrowedBytes(Account.Kind.RESERVED) == 0 && ledger.wantedBytes() == 0);
    }

    @Test
    void requestsWithManyArgumentsDoNotWaitForEachOther() throws Exception {
        String[] command = command("EXISTS", 0, 4_000);
        List<RespClient> clients = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            clients.add(server.client());
        }
        takeAllBut(Account.Kind.LASTING, 6 * MB);

        for (CompletableFuture<RespValue> reply :
                clients.stream().map(client -> client.send(command)).toList()) {
            assertThat(get(reply)).isEqualTo(RespValue.integer(0));
        }
    }

    @Test
    void aReplyThatCanNeverFitIsRefusedAndTheConnectionContinues() throws Exception {
        server.call("SET", "large", "v".repeat(4 * MB));
        takeAllBut(Account.Kind.LASTING, MB);
        RespClient client = server.client();
        CompletableFuture<RespValue> refused = client.send("GET", "large");

        assertThat(get(client.send("STRLEN", "large"))).isEqualTo(RespValue.integer(4 * MB));
        assertThat(get(refused).errorMessage()).startsWith("OOM").contains("'clients'");
    }
}
