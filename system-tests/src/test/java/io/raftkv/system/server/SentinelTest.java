package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.HostPort;
import io.raftkv.config.ReadPolicy;
import io.raftkv.config.ServerConfig;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** The replies of SENTINEL while servers fail. {@code examples/apps/run-sentinel} has the real clients, and a cut network. */
@Tag("full")
class SentinelTest {
    @TempDir
    Path folder;

    private static Jedis connect(TestCluster cluster, int server) {
        return new Jedis("127.0.0.1", cluster.plain(server).port(), 30_000);
    }

    private static int master(TestCluster cluster, int asked) {
        try (Jedis sentinel = connect(cluster, asked)) {
            List<String> address = sentinel.sentinelGetMasterAddrByName("any");
            return IntStream.range(0, 4)
                    .filter(server -> address != null
                            && address.get(1).equals("" + cluster.plain(server).port()))
                    .findFirst()
                    .orElse(-1);
        }
    }

    /** The last server has no replica, and there is no coordinator. */
    @Test
    void allServersAgreeOnAMasterThatWorks() throws Exception {
        try (TestCluster cluster =
                        FixedShards.cluster(folder, 3, 1, 1, ReadPolicy.STRICT).startAll();
                RoutingClient clients = new RoutingClient()) {
            await().untilAsserted(() -> assertThat(clients.ask(cluster.plain(3), "SENTINEL", "SENTINELS", "any")
                            .asList())
                    .map(other -> other.asMap().get("flags").asText())
                    .containsExactly("sentinel", "sentinel", "sentinel"));
            int first = await().until(() -> master(cluster, 3), server -> server >= 0);
            List<Integer> others = IntStream.range(0, 3)
                    .filter(server -> server != first)
                    .boxed()
                    .toList();
            await().until(() -> others.stream().allMatch(server -> master(cluster, server) == first));

            List<String> messages = new CopyOnWriteArrayList<>();
            JedisPubSub listener = new JedisPubSub() {
                @Override
                public void onMessage(String channel, String message) {
                    messages.add(message);
                }
            };
            try (Jedis sentinel = connect(cluster, 3)) {
                CompletableFuture<Void> listening = CompletableFuture.runAsync(
                        () -> sentinel.subscribe(listener, "+switch-master", "+sdown"),
                        task -> new Thread(task).start());
                await().until(() -> listener.getSubscribedChannels() == 2);
                String forged = "mymaster 127.0.0.1 1 127.0.0.1 9";
                assertThat(clients.ask(cluster.plain(first), "PUBLISH", "+switch-master", forged)
                                .asLong())
                        .isZero();
                clients.ask(
                        cluster.plain(first), "EVAL", "redis.call('PUBLISH', '+switch-master', ARGV[1])", "0", forged);
                assertThat(clients.ask(cluster.plain(3), "SENTINEL", "MASTER", forged)
                                .isError())
                        .isTrue();
                cluster.stop(first);
                int second = await().until(() -> master(cluster, 3), others::contains);
                await().until(() -> others.stream().allMatch(server -> master(cluster, server) == second));
                String change = " 127.0.0.1 " + cluster.plain(first).port() + " 127.0.0.1 "
                        + cluster.plain(second).port();
                await().untilAsserted(() -> assertThat(messages).contains("any" + change, "mymaster" + change));
                assertThat(messages)
                        .contains("master any 127.0.0.1 " + cluster.plain(first).port())
                        .noneMatch(text -> text.contains(forged));
                await().untilAsserted(
                                () -> assertThat(clients.ask(cluster.plain(second), "SENTINEL", "CKQUORUM", "any"))
                                        .isEqualTo(RespValue.ok()));
                withoutMajority(cluster, clients, second, 3 - first - second);
                listener.unsubscribe();
                Patience.get(listening);
            }
        }
    }

    @Test
    void serversAlsoAgreeIfTheDatabasesHaveDifferentLeaders() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1, 2, ReadPolicy.STRICT, DatabaseLayout.SPREAD)
                        .startAll();
                RoutingClient clients = new RoutingClient()) {
            int first = await().until(() -> master(cluster, 3), server -> server >= 0 && server < 3);
            cluster.stop(first);
            int second = await().until(() -> master(cluster, 3), server -> server >= 0 && server != first);
            await().until(() -> IntStream.range(0, 4)
                    .filter(server -> server != first)
                    .allMatch(server -> master(cluster, server) == second));
            assertThat(clients.ask(cluster.plain(second), "SENTINEL", "HELP").asList())
                    .isNotEmpty();
            assertThat(clients.ask(cluster.plain(second), "SENTINEL", "MYID", "x")
                            .isError())
                    .isTrue();
        }
    }

    /** The last server has no replica. */
    @Test
    void withSentinelPortsTheFollowersAreReplicas() throws Exception {
        List<HostPort> sentinels =
                Stream.generate(TestCluster::freeAddress).limit(4).toList();
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1, 1, ReadPolicy.STRICT);
                RoutingClient clients = new RoutingClient()) {
            for (int i = 0; i < 4; i++) {
                cluster.start(i, withSentinelPort(cluster, i, sentinels));
            }
            HostPort asked = sentinels.get(0);
            await().untilAsserted(() -> {
                int master = master(cluster, 0);
                List<Integer> followers = IntStream.range(0, 3)
                        .filter(server -> server != master)
                        .boxed()
                        .toList();
                assertThat(ports(clients.tryAsk(asked, "SENTINEL", "REPLICAS", "any")))
                        .containsExactlyInAnyOrderElementsOf(followers.stream()
                                .map(server -> cluster.plain(server).port())
                                .toList());
                assertThat(ports(clients.tryAsk(asked, "SENTINEL", "SENTINELS", "any")))
                        .containsExactlyInAnyOrderElementsOf(
                                sentinels.stream().skip(1).map(HostPort::port).toList());
                for (int server = 0; server < 4; server++) {
                    assertThat(clients.call(cluster.plain(server), "INFO", "replication")
                                    .asText())
                            .contains(followers.contains(server) ? "role:slave" : "role:master");
                }
            });
            for (int server = 0; server < 4; server++) {
                assertThat(clients.call(cluster.plain(server), "SET", "key", "" + server))
                        .isEqualTo(RespValue.ok());
                assertThat(clients.call(cluster.plain((server + 1) % 4), "GET", "key")
                                .asText())
                        .isEqualTo("" + server);
            }
            assertThat(clients.ask(asked, "INFO").asText()).contains("redis_mode:sentinel", "master0:name=mymaster,");
            assertThat(clients.ask(asked, "ROLE").asList().get(0).asText()).isEqualTo("sentinel");
            assertThat(clients.ask(asked, "PUBLISH", "+switch-master", "x").errorMessage())
                    .contains("Sentinel port");

            int master = await().until(() -> master(cluster, 0), server -> server >= 0);
            int lost = master == 1 ? 2 : 1;
            assertThat(messagesAfter(sentinels.get(3), () -> {
                        clients.call(cluster.plain(3), "PUBLISH", "news", "of an application");
                        cluster.stop(lost);
                        return "+sdown slave " + cluster.plain(lost) + " 127.0.0.1 "
                                + cluster.plain(lost).port() + " @ mymaster";
                    }))
                    .noneMatch(message -> message.contains("application"));

            cluster.start(lost, withSentinelPort(cluster, lost, sentinels));
            aNewMasterLetsItsClientsReconnect(cluster, clients);
        }
    }

    private static ServerConfig withSentinelPort(TestCluster cluster, int server, List<HostPort> sentinels) {
        return cluster.config(server).toBuilder()
                .set("sentinel-port", sentinels.get(server).port())
                .build();
    }

    /** Servers 0 to 2 have a copy of the databases. */
    private static void aNewMasterLetsItsClientsReconnect(TestCluster cluster, RoutingClient clients) throws Exception {
        await().ignoreException(JedisConnectionException.class)
                .until(() -> IntStream.range(0, 3).allMatch(server -> reportsRole(cluster, server)));
        int lost = await().until(() -> master(cluster, 3), server -> server >= 0);
        List<RespClient> connections = new ArrayList<>();
        for (int server = 0; server < 4; server++) {
            clients.call(cluster.plain(server), "PING"); // A server counts a client from its first byte on.
            connections.add(clients.client(cluster.plain(server)));
        }
        cluster.stop(lost);
        int next = await().until(() -> master(cluster, lost == 3 ? 0 : 3), server -> server >= 0 && server != lost);
        await().until(() -> next == 3 || !connections.get(next).isOpen());
    }

    private static boolean reportsRole(TestCluster cluster, int server) {
        try (Jedis client = connect(cluster, server)) {
            return client.info("replication").contains("role:slave") == (master(cluster, 3) != server);
        }
    }

    private static List<Integer> ports(RespValue servers) {
        assertThat(servers.isError()).as("%s", servers).isFalse();
        return servers.asList(
                server -> Integer.parseInt(server.asMap().get("port").asText()));
    }

    /** @param event returns the beginning of the message to wait for */
    private static List<String> messagesAfter(HostPort sentinel, Callable<String> event) throws Exception {
        List<String> messages = new CopyOnWriteArrayList<>();
        JedisPubSub listener = new JedisPubSub() {
            @Override
            public void onPMessage(String pattern, String channel, String message) {
                messages.add(channel + " " + message);
            }
        };
        try (Jedis connection = new Jedis("127.0.0.1", sentinel.port(), 30_000)) {
            CompletableFuture<Void> listening = CompletableFuture.runAsync(
                    () -> connection.psubscribe(listener, "*"), task -> new Thread(task).start());
            await().until(listener::isSubscribed);
            String expected = event.call();
            await().untilAsserted(() -> assertThat(messages).anyMatch(message -> message.startsWith(expected)));
            listener.punsubscribe();
            Patience.get(listening);
        }
        return messages;
    }

    /** The master sends its clients away, and does not execute their writes when the majority is back. */
    private static void withoutMajority(TestCluster cluster, RoutingClient clients, int master, int other)
            throws Exception {
        try (Jedis client = connect(cluster, master)) {
            assertThat(client.set("key", "early")).isEqualTo("OK");
            cluster.stop(other);
            await().untilAsserted(() -> assertThat(clients.tryAsk(cluster.plain(master), "SENTINEL", "CKQUORUM", "any")
                            .toString())
                    .contains("NOQUORUM"));
            assertThatThrownBy(() -> client.set("key", "late"))
                    .isInstanceOf(JedisConnectionException.class)
                    .hasMessageContaining("end of stream");
        }
        // The server closes its connections one after another, and those of the test too.
        await().untilAsserted(() -> assertThat(clients.tryAsk(cluster.plain(master), "SENTINEL", "MASTERS")
                        .toString())
                .contains("s_down"));
        await().ignoreException(JedisConnectionException.class).until(() -> master(cluster, master) != master);
        // Lettuce may have asked just before this server noticed its state, and asks again only after a message.
        HostPort lost = cluster.plain(master);
        messagesAfter(lost, () -> "+sdown slave " + lost + " 127.0.0.1 " + lost.port() + " @ any ");
        // A client returns if the other Sentinels have no new master yet.
        try (Jedis client = connect(cluster, master)) {
            assertThatThrownBy(() -> client.set("key", "returned"))
                    .isInstanceOf(JedisConnectionException.class)
                    .hasMessageContaining("end of stream");
        }

        cluster.start(other);
        await().until(() -> !clients.tryAsk(cluster.plain(master), "SENTINEL", "CKQUORUM", "any")
                .isError());
        assertThat(clients.ask(cluster.plain(master), "GET", "key").asText()).isEqualTo("early");
    }
}
