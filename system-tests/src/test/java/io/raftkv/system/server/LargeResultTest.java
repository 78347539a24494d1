package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.config.HostPort;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.RoutingClient;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code LargeResultsIT} has the same with many clients and small heaps. */
class LargeResultTest {
    private static final int ELEMENTS = 100_000;

    @Test
    @Tag("full")
    void aLargeResultArrivesThroughEachServerAndLeavesTheSessions(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = new TestCluster(folder, 2).startCoordinator(1);
                RoutingClient client = new RoutingClient()) {
            cluster.start(0);
            cluster.start(1);
            cluster.joinInGroupsOf(2);
            String script =
                    "redis.call('incr', 'runs') local t = {} for i = 1, ARGV[1] do t[i] = 'element ' .. i end return t";
            RespValue expected = RespValue.array(IntStream.rangeClosed(1, ELEMENTS)
                    .mapToObj(number -> RespValue.bulk("element " + number))
                    .toList());

            for (int run = 0; run < 4; run++) {
                assertThat(client.ask(cluster.plain(run % 2), "EVAL", script, "0", String.valueOf(ELEMENTS)))
                        .isEqualTo(expected);
            }

            assertThat(client.ask(cluster.plain(0), "GET", "runs").asText()).isEqualTo("4");
            for (HostPort server : cluster.addresses()) {
                await().untilAsserted(() -> assertThat(client.ask(server, "RKV.STATUS")
                                .asList()
                                .get(0)
                                .asMap()
                                .get("session-bytes")
                                .asLong())
                        .isLessThan(ELEMENTS));
            }
        }
    }

    @Test
    @Tag("full")
    void aServerWithoutHeapForAJobAsksForItAgain(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = new TestCluster(folder, 2).startCoordinator(1);
                RoutingClient client = new RoutingClient()) {
            List<Ledger> ledgers = List.of(cluster.startWithHeap(0, 128 << 20), cluster.startWithHeap(1, 128 << 20));
            cluster.joinInGroupsOf(1);
            int leader = cluster.leader(client, "a");
            Ledger ofOther = ledgers.get(1 - leader);
            Account filler = ofOther.open("filler", Account.Kind.LASTING, 0);
            String job = "x".repeat(5 << 20);

            for (String pop : List.of("LPOP jobs 1", "BLPOP jobs 0")) {
                assertThat(client.ask(cluster.plain(leader), "RPUSH", "jobs", job)
                                .asLong())
                        .isOne();
                long before = applied(client, cluster.address(leader));
                filler.add(ofOther.lastingFreeBytes() - (2 << 20));

                CompletableFuture<RespValue> reply =
                        client.client(cluster.plain(1 - leader)).send(pop.split(" "));
                await("several attempts")
                        .until(() -> reply.isDone() || applied(client, cluster.address(leader)) > before + 4);
                assertThat(reply).isNotDone();
                filler.release(filler.usedBytes());

                assertThat(Patience.get(reply).asList().contains(RespValue.bulk(job)))
                        .as(pop)
                        .isTrue();
            }
        }
    }

    private static long applied(RoutingClient client, HostPort server) throws Exception {
        return client.ask(server, "RKV.STATUS")
                .asList()
                .get(0)
                .asMap()
                .get("applied")
                .asLong();
    }
}
