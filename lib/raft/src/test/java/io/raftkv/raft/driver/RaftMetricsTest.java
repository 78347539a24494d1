package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.memory.MemoryDisk;
import io.raftkv.raft.memory.MemoryNetwork;
import io.raftkv.raft.replica.ReplicaMetrics;
import io.raftkv.raft.replica.ReplicaMetrics.RequestTimes;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.raft.server.Sum;
import io.raftkv.raft.sim.world.DirectEventLoop;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Checks the reports to {@link RaftMetrics}. */
class RaftMetricsTest {
    private final Map<String, AtomicLong> counts = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<Long> latencies = new ConcurrentLinkedQueue<>();

    private long count(String what) {
        return counts.computeIfAbsent(what, any -> new AtomicLong()).get();
    }

    private void add(String what, long value) {
        counts.computeIfAbsent(what, any -> new AtomicLong()).addAndGet(value);
    }

    private final RaftMetrics metrics = new RaftMetrics() {
        @Override
        public void leadershipWon(long groupId, long term) {
            add("won", 1);
        }

        @Override
        public void leadershipLost(long groupId, long term) {
            add("lost", 1);
        }

        @Override
        public void entryApplied(long groupId, long nanos) {
            latencies.add(nanos);
        }

        @Override
        public void refused(long groupId) {
            add("refused", 1);
        }

        @Override
        public void logSynced(long bytes, long nanos) {
            add("synced", bytes);
        }

        @Override
        public void snapshotTaken(long groupId, long bytes, long nanos) {
            add("snapshots", 1);
        }

        @Override
        public void dropped(String why) {
            add("dropped", 1);
        }
    };

    private RaftServer start(RaftMetrics target) throws IOException {
        RaftOptions options = new RaftOptions().with(o -> {
            o.snapshotThresholdBytes = 1000;
            o.maxCommandBytes = 1000;
            o.maxPendingBytes = 1000;
        });
        return RaftServer.builder()
                .clusterId("test")
                .inMemory(new MemoryNetwork(), new MemoryDisk())
                .options(options)
                .metrics(target)
                .start();
    }

    private static RaftGroup lead(RaftServer server) throws IOException {
        RaftGroup group = server.openGroup(1, new Sum());
        await().until(group::isLeader);
        return group;
    }

    @Test
    void reportsLeadershipEntriesSyncsAndSnapshots() throws Exception {
        try (RaftServer server = start(metrics)) {
            RaftGroup group = lead(server);
            await().until(() -> count("won") == 1);
            for (int i = 0; i < 100; i++) {
                Patience.get(group.propose(Sum.add(1)));
            }
            // With one proposal at a time, each entry is measured. The last one is reported after its completion.
            await().until(() -> latencies.size() == 100);
            assertThat(latencies).allMatch(nanos -> nanos > 0);
            assertThat(count("synced")).isGreaterThan(100);
            await().until(() -> count("snapshots") > 0);
            assertThat(count("refused") + count("lost") + count("dropped")).isZero();
        }
    }

    @Test
    void reportsRefusals() throws Exception {
        try (RaftServer server = start(metrics)) {
            RaftGroup group = lead(server);
            CountDownLatch done = new CountDownLatch(3);
            // On the event loop, so that no iteration runs in between.
            group.loop().execute(() -> {
                for (int i = 0; i < 3; i++) {
                    group.propose(Bytes.utf8("0".repeat(600)), new Completion() {
                        @Override
                        public void succeeded(Object result) {
                            done.countDown();
                        }

                        @Override
                        public void failed(RaftException failure) {
                            done.countDown();
                        }
                    });
                }
            });
            assertThat(done.await(30, TimeUnit.SECONDS)).isTrue();
            await().until(() -> count("refused") == 2);
        }
    }

    @Test
    void exceptionsHaveNoEffect() throws Exception {
        RaftMetrics broken = new RaftMetrics() {
            @Override
            public void leadershipWon(long groupId, long term) {
                throw new IllegalStateException("as asked");
            }

            @Override
            public void logSynced(long bytes, long nanos) {
                throw new IllegalStateException("as asked");
            }
        };
        try (RaftServer server = start(broken)) {
            RaftGroup group = lead(server);
            assertThat(Patience.get(group.propose(Sum.add(2)))).isEqualTo(2L);
        }
    }

    @Test
    void measuresOneEntryAtATime() {
        ReplicaMetrics group = new ReplicaMetrics(metrics, new RequestTimes(), 1, new DirectEventLoop());
        group.role(true, 1);
        group.appended(5);
        group.appended(6);
        group.applied(5);
        group.applied(6);
        assertThat(latencies).hasSize(1);
        group.appended(7);
        group.role(false, 2);
        group.applied(7);
        assertThat(latencies).as("entry 7 may be from another leader").hasSize(1);
        assertThat(count("lost")).isEqualTo(1);
    }

    @Test
    void theGuardCoversAllMetrics() {
        for (Method method : RaftMetrics.class.getDeclaredMethods()) {
            assertThat(Arrays.stream(GuardedMetrics.class.getDeclaredMethods()).map(Method::getName))
                    .contains(method.getName());
        }
    }
}
