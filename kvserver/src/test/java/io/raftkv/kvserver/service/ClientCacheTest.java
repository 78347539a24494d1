package io.raftkv.kvserver.service;

import static io.raftkv.testkit.Patience.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client keeps what it reads until the server invalidates it. Whatever the timing, its cache must not stay outdated. */
@ExtendWith(UntrackedBuffers.class)
class ClientCacheTest {
    private static final int KEYS = 8;
    private static final int ROUNDS = 400;
    private static final int PIPELINE = 50;
    private static final String READS_AND_CHANGES =
            "local old = redis.call('GET', KEYS[1]) redis.call('INCR', KEYS[1]) return old";

    /** Changed only by {@link #loop}, which receives replies and invalidations in their order. */
    private final Map<String, RespValue> cache = new ConcurrentHashMap<>();

    /** Receives replies and invalidations. */
    private EventLoop loop;

    private RespClient client(FakeServer server, int port, String... options) throws Exception {
        loop = server.loops.next();
        RespClient client = get(RespClient.connect(
                loop,
                "127.0.0.1",
                port,
                RespClient.Options.DEFAULT.withProtocol(3).withOnPush(this::invalidate)));
        String[] tracking = Stream.concat(Stream.of("CLIENT", "TRACKING", "ON"), Stream.of(options))
                .toArray(String[]::new);
        assertThat(get(client.send(tracking))).isEqualTo(RespValue.ok());
        return client;
    }

    private void invalidate(RespValue.Push push) {
        assertThat(push.items().get(0)).isEqualTo(RespValue.bulk("invalidate"));
        if (push.items().get(1).isNull()) {
            cache.clear();
        } else {
            push.items().get(1).asList().forEach(key -> cache.remove(key.asText()));
        }
    }

    /** Sends from the loop. Otherwise the reply could come before its receiver is set, and reach the cache after an invalidation. */
    private CompletableFuture<Void> read(String key, Supplier<CompletableFuture<RespValue>> request) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> request.get().thenAccept(value -> {
            cache.put(key, value);
            done.complete(null);
        }));
        return done;
    }

    private CompletableFuture<Void> read(RespClient client, String command, String key) {
        return read(key, () -> client.send(command, key));
    }

    private CompletableFuture<Void> readInWrite(RespClient client, String key, String... command) {
        return read(key, () -> client.send(command));
    }

    private CompletableFuture<Void> readInTransaction(RespClient client, String key) {
        return read(key, () -> {
            client.send("MULTI");
            client.send("GET", key);
            return client.send("EXEC").thenApply(replies -> replies.asList().get(0));
        });
    }

    @Test
    @Tag("full")
    void isNeverOutdatedForLong() throws Exception {
        try (FakeServer server = new FakeServer(4);
                RespClient reader = client(server, server.port())) {
            readAndWrite(reader, server.client(), () -> CompletableFuture.completedFuture(null));
        }
    }

    /** The server of the client gets the invalidations from the leader. Their connection breaks now and then. */
    @Test
    @Tag("full")
    @Tag("soak")
    void isNeverOutdatedWithAnotherLeader() throws Exception {
        try (FakeServer leader = new FakeServer(1);
                FakeServer server = FakeServer.forwardingTo(leader);
                RespClient reader = client(server, server.plainPort())) {
            RespClient control = leader.client();
            readAndWrite(
                    reader,
                    leader.plainClient(),
                    () -> control.send("CLIENT", "KILL", "LADDR", "127.0.0.1:" + leader.port()));
        }
    }

    /** The leader must know which of the clients of another server has written. */
    @Test
    void keepsOwnWritesWithAnotherLeader() throws Exception {
        List<RespValue> messages = new CopyOnWriteArrayList<>();
        try (FakeServer leader = new FakeServer(1);
                FakeServer server = FakeServer.forwardingTo(leader)) {
            RespClient client = server.client(
                    server.plainPort(),
                    RespClient.Options.DEFAULT.withProtocol(3).withOnPush(messages::add));
            RespClient other = server.plainClient();
            get(client.send("CLIENT", "TRACKING", "ON", "NOLOOP"));
            for (String key : List.of("own", "a", "b")) {
                get(client.send("GET", key));
            }
            get(client.send("SET", "own", "1"));
            get(other.send("MSET", "own", "2", "a", "2"));
            get(client.send("GET", "last"));
            assertThat(messages).containsExactly(RespValue.push("invalidate", RespValue.array(RespValue.bulk("a"))));
        }
    }

    @Test
    void theOldestKeysAreInvalidatedAboveTheLimitOfTheTable() throws Exception {
        try (FakeServer server = new FakeServer(1);
                RespClient reader = client(server, server.port())) {
            assertThat(server.call("CONFIG", "SET", "tracking-table-max-keys", "2"))
                    .isEqualTo(RespValue.ok());
            for (String key : List.of("a", "b", "c", "d")) {
                get(read(reader, "GET", key));
            }
            await().untilAsserted(() -> assertThat(cache).containsOnlyKeys("c", "d"));
        }
    }

    /** @param disturbance called in some of the rounds */
    private void readAndWrite(RespClient reader, RespClient writer, Supplier<CompletableFuture<?>> disturbance)
            throws Exception {
        Random random = new Random(1);
        for (int round = 0; round < ROUNDS; round++) {
            List<CompletableFuture<?>> replies = new ArrayList<>();
            for (int i = 0; i < PIPELINE; i++) {
                String key = "k" + random.nextInt(KEYS);
                replies.add(
                        switch (random.nextInt(8)) {
                            case 0 -> readInWrite(reader, key, "EVAL", "return redis.call('GET', KEYS[1])", "1", key);
                            case 1 -> readInWrite(reader, key, "EVAL", READS_AND_CHANGES, "1", key);
                            case 2 -> readInTransaction(reader, key);
                            default -> read(reader, "GET", key);
                        });
                if (random.nextInt(4) == 0) {
                    RespClient other = random.nextInt(4) == 0 ? reader : writer;
                    String changed = "k" + random.nextInt(KEYS);
                    // From the loop, so that it does not come between MULTI and EXEC.
                    replies.add(CompletableFuture.supplyAsync(() -> other.send("INCR", changed), loop)
                            .thenCompose(reply -> reply));
                }
            }
            get(CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new)));
            if (round % 10 == 0) {
                get(disturbance.get());
                get(writer.send("INCR", "k" + random.nextInt(KEYS)));
            }
            expectCurrent(writer, "GET");
        }
    }

    /** Such a read runs in the background, while the key changes. */
    @ParameterizedTest
    @CsvSource({"false,NOLOOP", "false,BCAST", "true,NOLOOP", "true,BCAST"})
    @Tag("full")
    @Tag("soak")
    void isNotOutdatedByALongRead(boolean isPlain, String option) throws Exception {
        try (FakeServer server = new FakeServer(1, new Limits(1024, 8 << 20));
                RespClient reader = client(server, isPlain ? server.plainPort() : server.port(), option)) {
            RespClient writer = isPlain ? server.plainClient() : server.client();
            for (int part = 0; part < 11; part++) {
                String[] fields = new String[20_002];
                fields[0] = "HSET";
                fields[1] = "h";
                for (int i = 2; i < fields.length; i += 2) {
                    fields[i] = part + "-" + i;
                    fields[i + 1] = "";
                }
                get(writer.send(fields));
            }
            for (int i = 0; i < 3; i++) {
                CompletableFuture<Void> read = read(reader, "HKEYS", "h");
                get(writer.send("HSET", "h", "new" + i, ""));
                get(read);
                expectCurrent(writer, "HKEYS");
                get(writer.send("HSET", "h", "after" + i, ""));
                expectCurrent(writer, "HKEYS");
            }
        }
    }

    @Test
    void isNotOutdatedByAChangeRightBeforeAFlush() throws Exception {
        try (FakeServer server = new FakeServer(1);
                RespClient reader = client(server, server.plainPort())) {
            RespClient writer = server.plainClient();
            get(writer.send("SET", "k", "old"));
            get(read(reader, "GET", "k"));
            writer.send("MULTI");
            writer.send("SET", "k", "new");
            writer.send("FLUSHDB");
            assertThat(get(writer.send("EXEC")).asList()).containsOnly(RespValue.ok());
            await().until(cache::isEmpty);
        }
    }

    /** With NOLOOP, the client needs no invalidation for its own write, but one for the key that has expired just before. */
    @Test
    void isNotOutdatedByAnExpiryRightBeforeAnOwnWrite() throws Exception {
        try (FakeServer server = new FakeServer(1);
                RespClient reader = client(server, server.port(), "NOLOOP")) {
            RespClient writer = server.client();
            FakeGroup group = server.groups.get(0);
            AtomicInteger before = new AtomicInteger();
            // On a busy machine, the key can expire too early.
            await().until(() -> {
                group.release();
                get(writer.send("SET", "k", "old", "PX", "1000"));
                before.set(group.proposals());
                group.keepBack();
                get(read(reader, "GET", "k"));
                return RespValue.bulk("old").equals(cache.get("k"));
            });
            await().until(() -> group.proposals() > before.get());
            int withExpiry = group.proposals();
            CompletableFuture<RespValue> write = reader.send("SET", "other", "1");
            await().until(() -> group.proposals() > withExpiry);
            group.release();
            assertThat(get(write)).isEqualTo(RespValue.ok());
            await().until(cache::isEmpty);
        }
    }

    /** The last invalidations may still be on their way. */
    private void expectCurrent(RespClient other, String command) {
        await().untilAsserted(() -> {
            for (Map.Entry<String, RespValue> cached : Map.copyOf(cache).entrySet()) {
                assertThat(get(other.send(command, cached.getKey())))
                        .as(cached.getKey())
                        .isEqualTo(cached.getValue());
            }
        });
    }
}
