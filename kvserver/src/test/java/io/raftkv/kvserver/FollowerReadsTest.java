package io.raftkv.kvserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.Transaction;
import redis.clients.jedis.exceptions.JedisMovedDataException;
import redis.clients.jedis.params.SetParams;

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
        try (TestCluster cluster = new TestCluster(folder, 3, 1).startAll();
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
}
