package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.sim.Simulator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few runs of each workload. The other tests have other seeds, and enough runs to check statistics. */
@Tag("simulation")
class QuickSimulationTest {
    @Test
    void commands() {
        run(Simulator.of(ShardWorkload::new, ShardSimulationTest.class));
    }

    @Test
    @Tag("full")
    void expiry() {
        run(Simulator.of(() -> new ExpiryWorkload(false), ExpirySimulationTest.class));
    }

    @Test
    @Tag("full")
    void expiryOfFields() {
        run(Simulator.of(() -> new ExpiryWorkload(true), ExpirySimulationTest.class));
    }

    @Test
    @Tag("full")
    void blockingCommands() {
        run(Simulator.of(BlockingWorkload::new, BlockingSimulationTest.class));
    }

    @Test
    @Tag("full")
    void transactionsAndScripts() {
        run(Simulator.of(TransferWorkload::new, TransferSimulationTest.class));
    }

    private static void run(Simulator simulator) {
        assertThat(simulator.run(List.of(1_000L, 1_001L)).operations()).isGreaterThan(200);
    }
}
