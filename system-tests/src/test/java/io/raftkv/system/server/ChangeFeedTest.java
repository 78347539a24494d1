package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvClientConfig;
import io.raftkv.kvclient.KvException;
import io.raftkv.kvclient.KvWatch;
import io.raftkv.kvclient.WatchOptions;
import io.raftkv.net.SocketIo;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The change feed of three servers with both engines, for Redis clients and for {@link KvClient}. */
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("full")
class ChangeFeedTest {

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test", true));
    private TestCluster cluster;
    private KvClient client;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        cluster = FixedShards.cluster(folder, 3, 4).startAll();
        client = connect();
        assertThatThrownBy(() -> client.watch(WatchOptions.fromNow(), page -> {}))
                .isInstanceOfSatisfying(
                        KvException.class, e -> assertThat(e.code()).isEqualTo(ChangePage.NO_FEED));
        assertThat(client.command("RKV.FEED", "ON", "MAXBYTES", "1000000").isError())
                .isFalse();
    }

    private KvClient connect() {
        return KvClient.connect(KvClientConfig.of(cluster.address(0).toString()).withRequestTimeoutMs(60_000));
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private RespClient open(HostPort address) throws Exception {
        return Patience.get(RespClient.connect(loops, address.host(), address.port(), RespClient.Options.DEFAULT));
    }

    private static RespValue call(RespClient connection, String line) throws Exception {
        return Patience.get(connection.send(line.split(" ")));
    }

    private String now() {
        return client.changes(WatchOptions.fromNow()).cursor();
    }

    @Test
    void eachPortOfEachServerHasAllChanges() throws Exception {
        String cursor = now();
        client.putAll(Map.of("a", "1", "b", "2"));
        try (RespClient plain = open(cluster.plain(1))) {
            call(plain, "SELECT 5");
            call(plain, "SET c 3");
        }

        for (int server = 0; server < 3; server++) {
            for (HostPort port : List.of(cluster.address(server), cluster.plain(server))) {
                try (RespClient reader = open(port)) {
                    assertThat(ChangePage.of(call(reader, "RKV.CHANGES " + cursor))
                                    .changes())
                            .extracting(Change::database, Change::keyText)
                            .containsExactlyInAnyOrder(tuple(-1, "a"), tuple(-1, "b"), tuple(5, "c"));
                }
            }
        }
    }

    @Test
    void readersWaitForTheirKeysAndCanBeUnblocked() throws Exception {
        String cursor = now();
        List<RespClient> readers = new ArrayList<>();
        List<CompletableFuture<RespValue>> pages = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            readers.add(open(cluster.plain(i % 3)));
            pages.add(readers.get(i).send("RKV.CHANGES", cursor, "MATCH", "waited:" + i, "BLOCK", "0"));
        }
        try (RespClient idle = open(cluster.address(0));
                RespClient operator = open(cluster.address(0))) {
            long id = call(idle, "CLIENT ID").asLong();
            CompletableFuture<RespValue> never = idle.send("RKV.CHANGES", cursor, "MATCH", "never", "BLOCK", "0");
            IntStream.range(0, pages.size()).forEach(i -> client.put("waited:" + i, "1"));

            for (int i = 0; i < pages.size(); i++) {
                assertThat(ChangePage.of(Patience.get(pages.get(i))).changes())
                        .extracting(Change::keyText)
                        .containsExactly("waited:" + i);
            }
            await().until(() -> call(operator, "CLIENT UNBLOCK " + id).asLong() == 1);
            assertThat(ChangePage.of(Patience.get(never)).changes()).isEmpty();
            assertThat(ChangePage.of(call(idle, "RKV.CHANGES $ BLOCK 1")).changes())
                    .isEmpty();
        } finally {
            readers.forEach(RespClient::close);
        }
    }

    @Test
    void aBusyShardDoesNotKeepAWaitingReaderFromTheOthers() throws Exception {
        try (RespClient reader = open(cluster.plain(0))) {
            for (String key : List.of("{a}rare", "{b}rare", "{c}rare", "{d}rare")) {
                CompletableFuture<RespValue> page = reader.send("RKV.CHANGES", now(), "MATCH", key, "BLOCK", "0");
                for (int i = 0; !page.isDone(); i++) {
                    client.put(i == 20 ? key : "b", "1");
                }
                assertThat(ChangePage.of(page.join()).changes()).hasSize(1);
            }
        }
    }

    @Test
    void wrongArgumentsGetAnErrorAtOnce() throws Exception {
        try (RespClient reader = open(cluster.plain(0))) {
            for (String arguments : List.of("1-0", "0 COUNT 0", "0 BLOCK -1", "0 DB 16", "0 MATCH", "0 LIMIT 1")) {
                assertThat(call(reader, "RKV.CHANGES " + arguments).errorMessage())
                        .startsWith("ERR ");
            }
            assertThat(call(reader, "EVAL return(redis.call('rkv.changes',0)) 0")
                            .errorMessage())
                    .contains("script");
        }
    }

    @Test
    void aWatchGetsEachWriteOnceWhileServersRestart() throws Exception {
        List<Long> seen = new CopyOnWriteArrayList<>();
        List<Long> written = new ArrayList<>();
        try (KvWatch watch = client.watch(WatchOptions.fromNow().matching("counter"), page -> page.changes()
                .forEach(change -> seen.add(change.value().asLong())))) {
            for (int server = 0; server < 3; server++) {
                IntStream.range(0, 20).forEach(i -> written.add(client.increment("counter", 1)));
                cluster.stop(server);
                IntStream.range(0, 20).forEach(i -> written.add(client.increment("counter", 1)));
                cluster.start(server);
            }
            await().until(() -> seen.size() >= written.size() || watch.ended().isDone());
        }

        assertThat(seen).isEqualTo(written);
    }

    @Test
    void aListenerThatThrowsEndsItsWatchBeforeThatPage() throws Exception {
        KvWatch watch = client.watch(WatchOptions.from(now()).matching("thrown"), page -> {
            if (!page.changes().isEmpty()) {
                throw new AssertionError("careless");
            }
        });
        client.put("thrown", "1");

        assertThatThrownBy(() -> Patience.get(watch.ended())).hasStackTraceContaining("careless");
        assertThat(client.changes(WatchOptions.from(watch.cursor())).changes())
                .extracting(Change::keyText)
                .containsExactly("thrown");
    }

    @Test
    void aListenerMayCloseItsWatchOrItsClient() throws Exception {
        KvClient own = connect();
        CompletableFuture<KvWatch> self = new CompletableFuture<>();
        self.complete(client.watch(WatchOptions.fromNow(), page -> self.join().close()));
        KvWatch other = own.watch(WatchOptions.fromNow().matching("never"), page -> {});
        KvWatch closing = own.watch(WatchOptions.fromNow(), page -> own.close());

        for (KvWatch watch : List.of(self.join(), other, closing)) {
            assertThat(Patience.get(watch.ended())).isNull();
        }
    }

    @Test
    void aStuckListenerDelaysNoWriteAndLearnsOfItsGap() throws Exception {
        CountDownLatch written = new CountDownLatch(1);
        KvWatch watch = client.watch(WatchOptions.fromNow(), page -> written.await());
        IntStream.range(0, 300).forEach(i -> client.put("large", "v".repeat(4_000)));
        written.countDown();

        assertThatThrownBy(() -> Patience.get(watch.ended())).hasStackTraceContaining("COMPACTED shard");
    }
}
