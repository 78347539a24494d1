package io.raftkv.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.sim.world.DirectEventLoop;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicaMetricsTest {
    private final List<Long> reported = new ArrayList<>();
    private final ReplicaMetrics metrics = new ReplicaMetrics(
            new RaftMetrics() {
                @Override
                public void applyFellBehind(long groupId, long bytes) {
                    reported.add(bytes);
                }
            },
            new ReplicaMetrics.RequestTimes(),
            1,
            new DirectEventLoop());

    @Test
    void reportsSlowApplyingOnceUntilTheReplicaHasCaughtUp() {
        for (long bytes : new long[] {0, 1000, 1001, 5000, 900, 1100, 101, 1100, 100, 1200, 1300}) {
            metrics.unapplied(bytes, 1000);
        }
        assertThat(reported).containsExactly(1001L, 1200L);
    }
}
