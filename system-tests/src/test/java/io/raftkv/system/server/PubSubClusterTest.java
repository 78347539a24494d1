package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.EventClasses;
import io.raftkv.config.HostPort;
import io.raftkv.config.ReadPolicy;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Messages between the clients of three real servers, one of which stops. */
@Timeout(180)
@Tag("full")
class PubSubClusterTest {
    private static final int MESSAGES = 500;

    @TempDir
    Path folder;

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));

    @AfterEach
    void stop() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** A client that keeps its push messages. */
    private final class Receiver {
        final BlockingQueue<RespValue> messages = new LinkedBlockingQueue<>();
        final RespClient client;

        Receiver(HostPort server) throws Exception {
            client = Patience.get(RespClient.connect(
                    loops,
                    server.host(),
                    server.port(),
                    RespClient.Options.DEFAULT.withProtocol(3).withOnPush(messages::add)));
        }

        /** Sends a command that only has push messages as replies. */
        String subscribe(String... command) throws Exception {
            client.send(command);
            return next();
        }

        /** Returns the items of the next message. */
        String next() throws Exception {
            RespValue message = messages.poll(30, TimeUnit.SECONDS);
            assertThat(message).isNotNull();
            return String.join(
                    " ",
                    message.asList().stream()
                            .map(item -> item.isNull()
                                    ? "null"
                                    : item instanceof RespValue.Array array
                                            ? "" + array.asList().size()
                                            : item.asText())
                            .toList());
        }
    }

    /** Waits until the shard has a leader. */
    private static void write(RoutingClient client, HostPort server) throws Exception {
        assertThat(client.call(server, "SET", "k", "v")).isEqualTo(RespValue.ok());
    }

    @Test
    void messagesReachTheClientsOfAllServersInOrder() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                RoutingClient client = new RoutingClient()) {
            write(client, cluster.address(0));
            List<Receiver> receivers = List.of(
                    new Receiver(cluster.address(0)),
                    new Receiver(cluster.address(1)),
                    new Receiver(cluster.address(2)));
            for (Receiver receiver : receivers) {
                assertThat(receiver.subscribe("SUBSCRIBE", "news")).isEqualTo("subscribe news 1");
            }
            publish(client, cluster.address(0));
            for (Receiver receiver : receivers) {
                expectMessages(receiver);
            }

            cluster.stop(2);
            publish(client, cluster.address(0));
            expectMessages(receivers.get(0));
            expectMessages(receivers.get(1));

            cluster.start(2);
            Receiver again = new Receiver(cluster.address(2));
            again.subscribe("SUBSCRIBE", "news");
            await().until(() -> {
                client.ask(cluster.address(0), "PUBLISH", "news", "again");
                return !again.messages.isEmpty();
            });
        }
    }

    private static void publish(RoutingClient client, HostPort server) throws Exception {
        RespClient publisher = client.client(server);
        IntStream.range(0, MESSAGES).forEach(i -> publisher.send("PUBLISH", "news", Integer.toString(i)));
        assertThat(client.ask(server, "PUBLISH", "other", "")).isEqualTo(RespValue.integer(0));
    }

    private static void expectMessages(Receiver receiver) throws Exception {
        for (int i = 0; i < MESSAGES; i++) {
            assertThat(receiver.next()).isEqualTo("message news " + i);
        }
    }

    /** No client takes part in the expiry of a key, so the leader may have none. */
    @Test
    void sharedEventsReachTheClientsOfAllServers() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1);
                RoutingClient client = new RoutingClient()) {
            for (int i = 0; i < 3; i++) {
                cluster.start(
                        i,
                        cluster.config(i).toBuilder()
                                .set("notify-keyspace-events", EventClasses.ofLetters("Ex"))
                                .set("shareKeyspaceEvents", true)
                                .build());
            }
            write(client, cluster.address(0));
            List<Receiver> receivers = List.of(
                    new Receiver(cluster.address(0)),
                    new Receiver(cluster.address(1)),
                    new Receiver(cluster.address(2)));
            for (Receiver receiver : receivers) {
                receiver.subscribe("SUBSCRIBE", "__keyevent@0__:expired");
            }
            for (String key : List.of("a", "b")) {
                assertThat(client.call(cluster.address(0), "SET", key, "v", "PX", "1"))
                        .isEqualTo(RespValue.ok());
                for (Receiver receiver : receivers) {
                    assertThat(receiver.next()).isEqualTo("message __keyevent@0__:expired " + key);
                }
            }
        }
    }

    /** The clients of the former leader must notice. */
    @Test
    void aChangeOfLeaderEndsShardSubscriptionsAndEmptiesCaches() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                RoutingClient client = new RoutingClient()) {
            write(client, cluster.address(0));
            int leader = cluster.leader(client, "k");
            HostPort former = cluster.address(leader);
            HostPort next = cluster.address((leader + 1) % 3);

            Receiver subscriber = new Receiver(former);
            assertThat(subscriber.subscribe("SSUBSCRIBE", "news")).isEqualTo("ssubscribe news 1");
            assertThat(client.ask(former, "SPUBLISH", "news", "a")).isEqualTo(RespValue.integer(1));
            assertThat(subscriber.next()).isEqualTo("smessage news a");
            Receiver reader = new Receiver(former);
            assertThat(Patience.get(reader.client.send("CLIENT", "TRACKING", "ON")))
                    .isEqualTo(RespValue.ok());
            assertThat(Patience.get(reader.client.send("GET", "k"))).isEqualTo(RespValue.bulk("v"));
            assertThat(client.ask(next, "SPUBLISH", "news", "b").errorMessage()).startsWith("MOVED ");

            assertThat(client.ask(former, "RKV.TRANSFER", "0", next.toString())).isEqualTo(RespValue.ok());
            assertThat(subscriber.next()).isEqualTo("sunsubscribe news 0");
            assertThat(reader.next()).isEqualTo("invalidate null");
            assertThat(client.ask(former, "SSUBSCRIBE", "news").errorMessage()).startsWith("MOVED ");
        }
    }

    /** They see the subscribers of one Redis, whichever server they ask. */
    @Test
    void clientsWithoutClusterSupportCountAllSubscribers() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll()) {
            List<Receiver> receivers = List.of(
                    new Receiver(cluster.plain(0)), new Receiver(cluster.plain(1)), new Receiver(cluster.plain(2)));
            for (Receiver receiver : receivers) {
                assertThat(receiver.subscribe("SSUBSCRIBE", "news")).isEqualTo("ssubscribe news 1");
                assertThat(receiver.subscribe("PSUBSCRIBE", "n*")).isEqualTo("psubscribe n* 1");
            }
            RespClient client = new Receiver(cluster.plain(0)).client;
            RespValue all = RespValue.integer(3);
            await().until(() -> Patience.get(client.send("SPUBLISH", "news", "a")), all::equals);
            await().until(() -> Patience.get(client.send("PUBLISH", "now", "b")), all::equals);
            for (Receiver receiver : receivers) {
                assertThat(receiver.next()).isEqualTo("smessage news a");
            }
            RespValue news = RespValue.bulk("news");
            await().until(
                            () -> Patience.get(client.send("PUBSUB", "SHARDNUMSUB", "news")),
                            RespValue.array(news, all)::equals);
            assertThat(Patience.get(client.send("PUBSUB", "SHARDCHANNELS"))).isEqualTo(RespValue.array(news));
            assertThat(Patience.get(client.send("PUBSUB", "NUMPAT"))).isEqualTo(RespValue.integer(1));
        }
    }

    /** One client gets invalidations for what it has read, the other one for all keys. */
    @Test
    void theLossOfTheLeaderEmptiesCachesAtOtherServers() throws Exception {
        try (TestCluster cluster =
                        FixedShards.cluster(folder, 3, 1, 1, ReadPolicy.STRICT).startAll();
                RoutingClient client = new RoutingClient()) {
            write(client, cluster.address(0));
            int leader = cluster.leader(client, "k");
            Receiver reader = new Receiver(cluster.plain(3)); // It has no replica.
            Receiver watcher = new Receiver(cluster.plain((leader + 1) % 3));
            Patience.get(reader.client.send("CLIENT", "TRACKING", "ON"));
            Patience.get(watcher.client.send("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "k"));
            for (Receiver receiver : List.of(reader, watcher)) {
                expectInvalidation(receiver);
            }
            Patience.get(reader.client.send("GET", "k"));
            reader.messages.clear();
            watcher.messages.clear();
            cluster.stop(leader);
            for (Receiver receiver : List.of(reader, watcher)) {
                await().until(() -> receiver.messages.contains(invalidation(RespValue.nil())));
                receiver.messages.clear();
                expectInvalidation(receiver);
            }
        }
    }

    private static void expectInvalidation(Receiver receiver) {
        RespValue expected = invalidation(RespValue.array(RespValue.bulk("key")));
        await().until(() -> {
            Patience.get(receiver.client.send("GET", "key"));
            Patience.get(receiver.client.send("SET", "key", "v"));
            return receiver.messages.contains(expected);
        });
    }

    private static RespValue invalidation(RespValue keys) {
        return RespValue.push("invalidate", keys);
    }
}
