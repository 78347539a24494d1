package io.raftkv.system.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.OwnThread;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.Transaction;
import redis.clients.jedis.exceptions.JedisMovedDataException;
import redis.clients.jedis.params.SetParams;
import redis.clients.jedis.params.XReadParams;

/** Reads at followers, at both ports. The simulations of the package {@code shard} check them under faults. */
@Tag("full")
class FollowerReadsTest {
    @TempDir
    Path folder;

    private static Jedis connect(HostPort address) {
        return new Jedis(address.host(), address.port(), 60_000);
    }

    private static long requests(RoutingClient clients, HostPort server) throws Exception {
        return clients.ask(server, "RKV.STATUS")
                .asList()
                .get(0)
                .asMap()
                .get("requests")
                .asLong();
    }

    @Test
    void aFollowerReturnsEachAcknowledgedWrite() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                RoutingClient clients = new RoutingClient()) {
            await().until(() -> cluster.leader(clients, "a") == 0);
            try (Jedis leader = connect(cluster.address(0));
                    Jedis follower = connect(cluster.address(1));
                    Jedis plain = connect(cluster.plain(2))) {
                assertThatThrownBy(() -> follower.get("a")).isInstanceOf(JedisMovedDataException.class);
                follower.readonly();
                plain.configSet("follower-reads", "yes");
                long before = requests(clients, cluster.address(0));
                for (int i = 0; i < 200; i++) {
                    leader.set("a", "" + i);
                    assertThat(follower.get("a")).isEqualTo("" + i);
                    plain.set("a", "plain " + i);
                    assertThat(plain.get("a")).isEqualTo("plain " + i);
                }
                assertThat(requests(clients, cluster.address(0)) - before)
                        .as("only the writes reach the leader")
                        .isBetween(400L, 410L);

                // The key expires before its log entry, so the follower passes the read on.
                plain.set("short", "value", SetParams.setParams().px(20));
                await().pollInterval(Duration.ofMillis(1)).until(() -> plain.get("short") == null);

                plain.watch("new");
                plain.set("new", "1");
                plain.del("new");
                Transaction transaction = plain.multi();
                transaction.set("a", "lost");
                assertThat(transaction.exec())
                        .as("only the leader knows that the key came and went")
                        .isNull();

                assertThatThrownBy(() -> follower.set("a", "1")).isInstanceOf(JedisMovedDataException.class);
                assertThatThrownBy(() -> follower.watch("a")).isInstanceOf(JedisMovedDataException.class);
                follower.sendCommand(Protocol.Command.CLIENT, "TRACKING", "ON", "REDIRECT", "" + follower.clientId());
                assertThatThrownBy(() -> follower.get("a")).isInstanceOf(JedisMovedDataException.class);
                follower.sendCommand(Protocol.Command.CLIENT, "TRACKING", "OFF");
                assertThat(follower.get("a")).isEqualTo("199");
                follower.readwrite();
                assertThatThrownBy(() -> follower.get("a")).isInstanceOf(JedisMovedDataException.class);
            }
        }
    }

    /** Clients add up the keys of all masters. */
    @Test
    void aMasterWithoutShardsShowsNoKeysUntilItIsAReplica() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                Jedis leader = connect(cluster.address(0));
                Jedis other = connect(cluster.address(1))) {
            await().untilAsserted(() -> assertThat(leader.clusterNodes()).containsPattern("myself,master .* 0-16383"));
            await().untilAsserted(() -> assertThat(other.clusterNodes()).contains("myself,master", " 0-16383"));
            leader.set("a", "1");
            assertThat(other.dbSize()).isZero();
            assertThat(other.keys("*")).isEmpty();
            assertThat(other.scan("0").getResult()).isEmpty();
            assertThat(other.randomKey()).isNull();
            assertThat(other.info("keyspace")).doesNotContain("keys=1");

            other.configSet("leaders", "together");
            await().untilAsserted(() -> assertThat(other.clusterNodes()).contains("myself,slave"));
            assertThat(other.dbSize()).isOne();
        }
    }

    private static long offset(Jedis master) {
        return Long.parseLong(master.info("replication").replaceAll("(?s).*master_repl_offset:(\\d+).*", "$1"));
    }

    /** Scripts compare these offsets before they stop a master. */
    @Test
    void aMasterReportsWhatItsReplicasHaveStored() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                Jedis master = connect(cluster.address(0));
                Jedis plain = connect(cluster.plain(0))) {
            plain.configSet("leaders", "together");
            await().untilAsserted(() -> assertThat(master.clusterNodes()).containsPattern("myself,master .* 0-16383"));
            master.set("a", "1");
            await().untilAsserted(() -> {
                List<Object> role = master.role();
                assertThat((Long) role.get(1)).isPositive();
                assertThat(role.get(2)).asInstanceOf(LIST).hasSize(2).allSatisfy(row -> assertThat(row)
                        .asInstanceOf(LIST)
                        .endsWith(role.get(1).toString()));
            });

            cluster.stop(2);
            long before = offset(master);
            await().until(() -> master.set("a", "3").equals("OK") && offset(master) > before + 10);
            assertThat(master.info("replication"))
                    .doesNotContainPattern("(?s)port=" + cluster.address(2).port()
                            + ",state=online,offset=(\\d+),.*master_repl_offset:\\1\\s");
            await().untilAsserted(() -> assertThat(master.info("replication")).contains("connected_slaves:1"));
        }
    }

    /** Clients that read only from replicas do not follow MOVED, and ask a replica for all keys of its master. */
    @Test
    void aReplicaAnswersEveryReadOfItsMaster() throws Exception {
        try (TestCluster cluster = FixedShards.cluster(folder, 3, 1).startAll();
                Jedis master = connect(cluster.address(0));
                Jedis replica = connect(cluster.address(1));
                Jedis plain = connect(cluster.plain(0))) {
            plain.configSet("leaders", "together");
            await().untilAsserted(() -> assertThat(master.clusterNodes()).containsPattern("myself,master .* 0-16383"));
            await().untilAsserted(() -> assertThat(master.info("replication"))
                    .contains("connected_slaves:2")
                    .containsPattern("(?s),offset=(\\d+),.*master_repl_offset:\\1\\s"));
            await().untilAsserted(() -> assertThat(replica.clusterNodes()).contains("myself,slave", " 0-16383"));
            assertThat(replica.role()).first().isEqualTo("slave");
            assertThat(replica.info("replication"))
                    .contains("role:slave", "master_port:" + cluster.address(0).port());
            assertThat(replica.clusterMyShardId()).isEqualTo(master.clusterMyShardId());
            assertThatThrownBy(() -> master.clusterReplicas(replica.clusterMyId()))
                    .hasMessageContaining("not a master");

            // Lettuce scans without READONLY.
            master.set("a", "1");
            assertThat(replica.randomKey()).isEqualTo("a");
            master.set("b", "2");
            assertThat(replica.dbSize()).isEqualTo(2);
            master.set("c", "3");
            assertThat(replica.keys("*")).containsExactlyInAnyOrder("a", "b", "c");
            assertThat(replica.scan("0").getResult()).containsExactlyInAnyOrder("a", "b", "c");

            replica.readonly();
            for (int i = 0; i < 20; i++) {
                master.set("short", "value", SetParams.setParams().px(5));
                await().pollInterval(Duration.ofMillis(1)).until(() -> replica.get("short") == null);
            }
            assertThat(replica.objectEncoding("a")).isEqualTo("int");
            byte[] script = "return {redis.call('get', KEYS[1])}".getBytes(UTF_8);
            assertThat(replica.evalReadonly(script, List.of("a".getBytes(UTF_8)), List.of()))
                    .asInstanceOf(LIST)
                    .containsExactly("1".getBytes(UTF_8));
            assertThatThrownBy(() -> replica.eval("return 1", 1, "a")).isInstanceOf(JedisMovedDataException.class);

            Map<String, StreamEntryID> fromStart = Map.of("stream", new StreamEntryID());
            assertThat(replica.xread(XReadParams.xReadParams().block(10), fromStart))
                    .isNull();
            CompletableFuture<?> waiting = CompletableFuture.supplyAsync(
                    () -> replica.xread(XReadParams.xReadParams().block(0), fromStart), OwnThread::start);
            await().until(() -> master.info("clients").contains("blocked_clients:1"));
            master.xadd("stream", StreamEntryID.NEW_ENTRY, Map.of("field", "value"));
            assertThat(waiting.join()).asInstanceOf(LIST).hasSize(1);

            plain.configSet("maxmemory-policy", "allkeys-lru");
            String large = "x".repeat(3 << 20);
            master.set("large", large);
            assertThat(replica.get("large")).isEqualTo(large);
            assertThat(replica.mget("a", "{a}missing")).containsExactly("1", null);

            assertThatThrownBy(() -> master.sendCommand(
                            () -> "RKV.FORWARD".getBytes(UTF_8), "0", "WRITE", "1-1", "1", "0", "3", "set", "a", "2"))
                    .hasMessageContaining("malformed");
        }
    }
}
