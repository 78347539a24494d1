package io.raftkv.raft.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.log.SmallLog;
import io.raftkv.raft.memory.MemoryDisk;
import io.raftkv.raft.memory.MemoryNetwork;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/** Servers with four event loops each, as on machines with many processors: threads share the log, the links and the budgets. */
class SeveralLoopsTest {
    private static final int GROUPS = 6;
    private static final int ROUNDS = 2;
    private static final RaftOptions OPTIONS = SmallLog.options(64 << 10).with(o -> {
        o.heartbeatMs = 20;
        o.electionMinMs = 100;
        o.electionMaxMs = 200;
        o.hibernateAfterMs = 100;
        o.tailBytes = 0;
        o.snapshotThresholdBytes = 4 << 10;
    });

    private final MemoryNetwork network = new MemoryNetwork();
    private final Map<Long, MemoryDisk> disks = new ConcurrentHashMap<>();
    private final Map<Long, RaftServer> servers = new ConcurrentHashMap<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    /** By server and group. */
    private final Map<String, RaftGroup> replicas = new ConcurrentHashMap<>();

    private final Map<String, Sum> sums = new ConcurrentHashMap<>();

    /** The acknowledged additions of one group. */
    private static final class Counter {
        final AtomicLong acknowledged = new AtomicLong();
        final AtomicLong unknown = new AtomicLong();
    }

    private void start(long id) throws IOException {
        RaftServer server = RaftServer.builder()
                .clusterId("test")
                .serverId(id)
                .peer(1, "one:1")
                .peer(2, "two:1")
                .peer(3, "three:1")
                .loops(4)
                .options(OPTIONS)
                .onFailure(failures::add)
                .inMemory(network, disks.computeIfAbsent(id, any -> new MemoryDisk()))
                .start();
        servers.put(id, server);
        for (long group = 1; group <= GROUPS; group++) {
            Sum sum = new Sum();
            sums.put(id + "/" + group, sum);
            replicas.put(id + "/" + group, server.openGroup(group, sum));
        }
    }

    /** Adds 1 at any leader, until the test ends. */
    private void write(long group, Counter counter, AtomicBoolean ends) {
        for (long turn = 0; !ends.get(); turn++) {
            RaftGroup replica = replicas.get(1 + turn % 3 + "/" + group);
            if (replica == null || !replica.isLeader()) {
                LockSupport.parkNanos(200_000);
                continue;
            }
            long before = counter.acknowledged.get();
            try {
                long sum = (Long) replica.propose(Sum.add(1))
                        .toCompletableFuture()
                        .orTimeout(30, TimeUnit.SECONDS)
                        .join();
                counter.acknowledged.incrementAndGet();
                assertThat(sum).isGreaterThan(before);
            } catch (CompletionException failure) {
                if (!(failure.getCause() instanceof RaftException.NotLeader)
                        && !(failure.getCause() instanceof RaftException.Busy)) {
                    assertThat(failure).hasCauseInstanceOf(RaftException.class);
                    counter.unknown.incrementAndGet();
                }
            }
        }
    }

    @Test
    void keepAcknowledgedWritesDuringFaults() throws Exception {
        for (long id = 1; id <= 3; id++) {
            start(id);
        }
        AtomicBoolean ends = new AtomicBoolean();
        List<Counter> counters = new ArrayList<>();
        List<Thread> clients = new ArrayList<>();
        for (long group = 1; group <= GROUPS; group++) {
            Counter counter = new Counter();
            counters.add(counter);
            long mine = group;
            Thread client = new Thread(() -> write(mine, counter, ends), "client-" + group);
            client.setUncaughtExceptionHandler((thread, failure) -> failures.add(failure));
            clients.add(client);
            client.start();
        }
        SplittableRandom random = new SplittableRandom(1);
        for (int round = 0; round < ROUNDS; round++) {
            awaitMore(counters);
            long victim = 1 + random.nextInt(3);
            network.isolate(victim);
            awaitMore(counters);
            network.heal();
            long next = 1 + random.nextInt(3);
            servers.remove(next).close();
            awaitMore(counters);
            start(next);
        }
        ends.set(true);
        for (Thread client : clients) {
            client.join();
        }
        for (int group = 1; group <= GROUPS; group++) {
            String name = "/" + group;
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> sums.get(1 + name).sum() == sums.get(2 + name).sum()
                            && sums.get(2 + name).sum() == sums.get(3 + name).sum()
                            && sums.get(1 + name).sum()
                                    >= counters.get(Integer.parseInt(name.substring(1)) - 1)
                                            .acknowledged
                                            .get());
            Counter counter = counters.get(group - 1);
            assertThat(sums.get(1 + name).sum())
                    .as("sum of group %d", group)
                    .isBetween(counter.acknowledged.get(), counter.acknowledged.get() + counter.unknown.get());
        }
        for (RaftServer server : servers.values()) {
            server.close();
        }
        assertThat(failures).isEmpty();
    }

    /** Waits until each group has accepted more writes. */
    private static void awaitMore(List<Counter> counters) {
        for (Counter counter : counters) {
            long wanted = counter.acknowledged.get() + 10;
            await().pollInterval(Duration.ofMillis(2))
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> counter.acknowledged.get() >= wanted);
        }
    }
}
