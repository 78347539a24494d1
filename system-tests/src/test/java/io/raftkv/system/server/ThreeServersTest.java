package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.config.ReadPolicy;
import io.raftkv.kvserver.KvServer;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import java.net.BindException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three real servers over real sockets and files, without a coordinator. */
@Timeout(180)
class ThreeServersTest {
    private static final int SHARDS = 4;

    @TempDir
    Path folder;

    @Test
    @Tag("full")
    void servesDuringTheLossOfALeaderAndAfterARestartOfAllServers() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, SHARDS);
                RoutingClient client = new RoutingClient()) {
            cluster.startAll();
            HostPort first = cluster.address(0);
            awaitWritable(client, first);
            for (int i = 0; i < 200; i++) {
                assertThat(client.call(first, "SET", "key" + i, "value" + i)).isEqualTo(RespValue.ok());
            }
            assertThat(client.call(first, "GET", "key7")).isEqualTo(RespValue.bulk("value7"));
            assertThat(scanAll(client, first)).hasSize(200);
            assertAllServersNameTheSameLeaders(client, cluster);

            int leader = cluster.leader(client, "key0");
            cluster.stop(leader);
            HostPort other = cluster.address((leader + 1) % 3);
            long start = System.nanoTime();
            awaitWritable(client, other);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(15));
            assertAllReadable(client, other, 200);

            cluster.start(leader);
            for (int i = 0; i < 3; i++) {
                cluster.stop(i);
            }
            cluster.startAll();
            awaitWritable(client, first);
            assertAllReadable(client, first, 200);
        }
    }

    /** A worker waits at the leader, which stops. The next leader has the worker and the element. */
    @Test
    @Tag("full")
    void aWorkerThatWaitsFollowsTheLeader() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                RoutingClient client = new RoutingClient();
                RoutingClient worker = new RoutingClient()) {
            awaitWritable(client, cluster.address(0));
            for (int round = 0; round < 2; round++) {
                int leader = cluster.leader(client, "jobs");
                CompletableFuture<RespValue> popped =
                        CompletableFuture.supplyAsync(() -> pop(worker, cluster), OwnThread::start);
                awaitWaitingWorker(client, cluster);
                cluster.stop(leader);
                HostPort left = cluster.address((leader + 1) % 3);
                awaitWaitingWorker(client, cluster);
                assertThat(client.call(left, "RPUSH", "jobs", "job" + round)).isEqualTo(RespValue.integer(1));
                assertThat(Patience.get(popped))
                        .isEqualTo(RespValue.array(RespValue.bulk("jobs"), RespValue.bulk("job" + round)));
                cluster.start(leader);
                awaitWritable(client, cluster.address(0));
            }
            assertThat(client.call(cluster.address(0), "LLEN", "jobs")).isEqualTo(RespValue.integer(0));
        }
    }

    /** A leader without a successor closes the connection when it stops. A worker then waits again. */
    private static RespValue pop(RoutingClient worker, TestCluster cluster) {
        try {
            while (true) {
                RespValue reply = worker.callAny(cluster.addresses(), "BLPOP", "jobs", "0");
                if (!(reply instanceof RespValue.Error error && error.code().equals("LOST"))) {
                    return reply;
                }
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static void awaitWaitingWorker(RoutingClient client, TestCluster cluster) {
        await().until(() -> client.ask(cluster.address(cluster.leader(client, "jobs")), "INFO", "clients")
                .asText()
                .contains("blocked_clients:1\r\n"));
    }

    @Test
    @Tag("full")
    void readsByLeaseAfterAFailoverAndARestart() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1, ReadPolicy.LEASE);
                RoutingClient client = new RoutingClient()) {
            cluster.startAll();
            assertReadsByLease(client, cluster, cluster.address(0), 1);
            int lost = cluster.leader(client, "counter");
            cluster.stop(lost);
            assertReadsByLease(client, cluster, cluster.address((lost + 1) % 3), 2);
            cluster.start(lost);
            for (int i = 0; i < 3; i++) {
                cluster.stop(i);
            }
            cluster.startAll();
            assertReadsByLease(client, cluster, cluster.address(0), 3);
        }
    }

    /** Increments a counter to {@code count}, waits until the leader has a lease, and reads the counter. */
    private static void assertReadsByLease(RoutingClient client, TestCluster cluster, HostPort server, int count)
            throws Exception {
        awaitWritable(client, server);
        assertThat(client.call(server, "INCR", "counter")).isEqualTo(RespValue.integer(count));
        await().untilAsserted(() -> {
            // This reads from the leader. A hibernating group has no lease.
            HostPort leader = cluster.address(cluster.leader(client, "counter"));
            assertThat(client.ask(leader, "INFO", "raft").asText()).contains("raft_reads:lease\r\n", ",lease=true,");
        });
        assertThat(client.call(server, "GET", "counter")).isEqualTo(RespValue.bulk(Integer.toString(count)));
    }

    @Test
    void readsAreStrictByDefault() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 1, 1).startAll();
                RoutingClient client = new RoutingClient()) {
            awaitWritable(client, cluster.address(0));
            assertThat(client.ask(cluster.address(0), "INFO", "raft").asText())
                    .contains("raft_reads:strict\r\n", ",lease=false,");
        }
    }

    @Test
    void keepsTheOrderOfPipelinedCommandsOnOneKey() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 1, 1).startAll();
                RoutingClient client = new RoutingClient()) {
            awaitWritable(client, cluster.address(0));
            RespClient pipe = client.client(cluster.address(0));
            List<CompletableFuture<RespValue>> answers = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                answers.add(pipe.send("SET", "k", "v" + i));
                answers.add(pipe.send("GET", "k"));
                answers.add(pipe.send("GETDEL", "k"));
                answers.add(pipe.send("EXISTS", "k", "k"));
            }
            answers.add(pipe.send("DBSIZE"));
            for (int i = 0; i < 200; i++) {
                assertThat(Patience.get(answers.get(4 * i + 1))).isEqualTo(RespValue.bulk("v" + i));
                assertThat(Patience.get(answers.get(4 * i + 2))).isEqualTo(RespValue.bulk("v" + i));
                assertThat(Patience.get(answers.get(4 * i + 3))).isEqualTo(RespValue.integer(0));
            }
            assertThat(Patience.get(answers.get(800)).asLong()).isEqualTo(4);
        }
    }

    /** Writes enough to trigger a snapshot, and small values while it is written. */
    @Test
    void restartsFromASnapshotAndTheLogAfterIt() throws Exception {
        final int writes = 180;
        try (TestCluster cluster = FixedShards.cluster(folder, 1, 1).startAll();
                RoutingClient client = new RoutingClient()) {
            HostPort server = cluster.address(0);
            awaitWritable(client, server);
            String large = "x".repeat(200_000);
            String session = client.ask(server, "RKV.SESSION", "OPEN", "k").asText();
            assertThat(client.ask(server, "RKV.ONCE", "once", session, "2", "1", "APPEND", "once", "b"))
                    .isEqualTo(RespValue.integer(1));
            for (int i = 0; i < writes; i++) {
                assertThat(client.ask(server, "SET", "large" + i, large + i)).isEqualTo(RespValue.ok());
                client.ask(server, "INCR", "counter");
                client.ask(server, "DEL", "large" + (i - 40));
            }
            await().until(() -> client.ask(server, "RKV.STATUS")
                            .asList()
                            .get(0)
                            .asMap()
                            .get("snapshot")
                            .asLong()
                    > 0);
            client.ask(server, "INCR", "counter");
            assertThat(client.ask(server, "RKV.ONCE", "once", session, "1", "1", "APPEND", "once", "a"))
                    .isEqualTo(RespValue.integer(2));
            cluster.stop(0);
            cluster.start(0);
            awaitWritable(client, server);
            // The first write was acknowledged before the snapshot, the second one after it.
            assertThat(client.ask(server, "RKV.ONCE", "once", session, "2", "1", "APPEND", "once", "b"))
                    .isEqualTo(RespValue.integer(1));
            assertThat(client.ask(server, "RKV.ONCE", "once", session, "1", "1", "APPEND", "once", "a"))
                    .isEqualTo(RespValue.integer(2));
            assertThat(client.ask(server, "GET", "once")).isEqualTo(RespValue.bulk("ba"));
            assertThat(client.ask(server, "GET", "counter")).isEqualTo(RespValue.bulk("" + (writes + 1)));
            for (int i = 0; i < writes; i++) {
                RespValue expected = i < writes - 40 ? RespValue.nil() : RespValue.bulk(large + i);
                assertThat(client.ask(server, "GET", "large" + i)).isEqualTo(expected);
            }
        }
    }

    /** Repeats a write like a client without a reply: on another connection, through another server, to another leader. */
    @Test
    void executesARepeatedWriteOnce() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                RoutingClient client = new RoutingClient();
                RoutingClient other = new RoutingClient()) {
            HostPort any = cluster.address(0);
            awaitWritable(client, any);
            String session = client.call(any, "RKV.SESSION", "OPEN", "n").asText();
            String[] first = {"RKV.ONCE", "n", session, "1", "1", "INCR", "n"};
            List<CompletableFuture<RespValue>> copies = new ArrayList<>();
            HostPort leader = cluster.address(cluster.leader(client, "n"));
            for (int i = 0; i < 20; i++) {
                copies.add(client.client(leader).send(first));
                copies.add(other.client(leader).send(first));
            }
            for (CompletableFuture<RespValue> copy : copies) {
                RespValue reply = Patience.get(copy);
                // The leader may have changed meanwhile.
                assertThat(reply.isError() ? client.call(any, first) : reply).isEqualTo(RespValue.integer(1));
            }
            int lost = cluster.leader(client, "n");
            cluster.stop(lost);
            HostPort left = cluster.address((lost + 1) % 3);
            awaitWritable(other, left);
            assertThat(other.call(left, first)).isEqualTo(RespValue.integer(1));
            assertThat(other.call(left, "RKV.ONCE", "n", session, "2", "2", "INCR", "n"))
                    .isEqualTo(RespValue.integer(2));
            assertThat(other.call(left, first))
                    .matches(answer -> answer.errorMessage().startsWith("ALREADYACKED "));
            assertThat(other.call(left, "GET", "n")).isEqualTo(RespValue.bulk("2"));
        }
    }

    @Test
    @Tag("full")
    void expiresAnIdleSession() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 1, 1);
                KvServer server = KvServer.start(cluster.config(0).toBuilder()
                        .set("clientSessionTtlMs", 4_000)
                        .build());
                RoutingClient client = new RoutingClient()) {
            HostPort address = server.address();
            awaitWritable(client, address);
            String idle = client.ask(address, "RKV.SESSION", "OPEN", "k").asText();
            String busy = client.ask(address, "RKV.SESSION", "OPEN", "k").asText();
            assertThat(sessions(client, address)).isEqualTo(2);
            await().pollInterval(Duration.ofMillis(100)).until(() -> {
                assertThat(client.ask(address, "RKV.ONCE", "k", busy, "1", "1", "SETNX", "k", "v"))
                        .isEqualTo(RespValue.integer(1));
                return sessions(client, address) == 1;
            });
            assertThat(client.ask(address, "RKV.ONCE", "k", idle, "1", "1", "SET", "k", "w"))
                    .matches(answer -> answer.errorMessage().startsWith("SESSIONEXPIRED "));
            assertThat(client.ask(address, "GET", "k")).isEqualTo(RespValue.bulk("v"));
        }
    }

    private static long sessions(RoutingClient client, HostPort server) throws Exception {
        return client.ask(server, "RKV.STATUS")
                .asList()
                .get(0)
                .asMap()
                .get("sessions")
                .asLong();
    }

    @Test
    void namesAPortThatIsTaken() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 2, 1).startAll()) {
            assertThatThrownBy(() -> KvServer.start(cluster.config(1).toBuilder()
                            .set("ip", cluster.address(0))
                            .set("data", folder.resolve("other"))
                            .build()))
                    .isInstanceOf(BindException.class)
                    .hasMessageContaining(Integer.toString(cluster.address(0).port()));
        }
    }

    /** Waits until all shards have leaders, and writes to them. */
    private static void awaitWritable(RoutingClient client, HostPort server) throws Exception {
        for (String probe : List.of("{a}probe", "{b}probe", "{c}probe", "{d}probe")) {
            assertThat(client.call(server, "SET", probe, "1")).isEqualTo(RespValue.ok());
        }
    }

    private static void assertAllReadable(RoutingClient client, HostPort server, int keys) throws Exception {
        for (int i = 0; i < keys; i++) {
            assertThat(client.call(server, "GET", "key" + i)).isEqualTo(RespValue.bulk("value" + i));
        }
    }

    private static Set<String> scanAll(RoutingClient client, HostPort server) throws Exception {
        Set<String> keys = new HashSet<>();
        String cursor = "0";
        do {
            HostPort target = server;
            List<RespValue> page = client.call(target, "RKV.SCAN", cursor, "MATCH", "key*", "COUNT", "7")
                    .asList();
            page.get(1).asList().forEach(key -> assertThat(keys.add(key.asText()))
                    .isTrue());
            cursor = page.get(0).asText();
        } while (!cursor.equals("0"));
        return keys;
    }

    private static void assertAllServersNameTheSameLeaders(RoutingClient client, TestCluster cluster) {
        await().untilAsserted(() -> {
            RespValue slots = client.ask(cluster.address(0), "CLUSTER", "SLOTS");
            assertThat(slots.asList()).isNotEmpty();
            assertThat(ranges(client.ask(cluster.address(1), "CLUSTER", "SLOTS")))
                    .isEqualTo(ranges(slots));
            assertThat(ranges(client.ask(cluster.address(2), "CLUSTER", "SLOTS")))
                    .isEqualTo(ranges(slots));
        });
    }

    private static List<List<RespValue>> ranges(RespValue slots) {
        return slots.asList().stream().map(row -> row.asList().subList(0, 3)).toList();
    }
}
