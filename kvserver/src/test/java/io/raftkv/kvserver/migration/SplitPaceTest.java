package io.raftkv.kvserver.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.coordinator.state.Command;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.protocol.KeySlot;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A simulated server splits a shard of 800 keys, with batches of up to 64 keys. */
@ExtendWith(QuietLog.class)
class SplitPaceTest {
    private final SimulatedCluster cluster = new SimulatedCluster(
            new SimWorld(1, null), 1, 1, DatabaseLayout.SPREAD, new Migrator.Sizes(1 << 20, 64, 1 << 20, 1_000));
    private final Set<Ownership.Batch> batches = new HashSet<>();
    private int milliseconds;
    private int millisecondsWithBatch;

    private void split(boolean hasClient) {
        cluster.await("no leader", () -> cluster.server(1).leadsAll());
        SimulatedConnection client = cluster.server(1).connect(false);
        List<RespValue> replies = new ArrayList<>();
        for (int key = 0; key < 800; key++) {
            client.send("SET key" + key + " 1", replies::add);
        }
        cluster.await("no replies", () -> replies.size() == 800);

        cluster.coordinator.execute(new Command.SplitShard(0, KeySlot.SLOTS / 2));
        // A batch may take less than a millisecond.
        cluster.world.afterEachEvent(() -> outgoing().ifPresent(batches::add));
        cluster.await("the split does not end", () -> {
            millisecondsWithBatch += outgoing().isPresent() ? 1 : 0;
            milliseconds += batches.isEmpty() ? 0 : 1;
            if (hasClient) {
                client.send("GET b", reply -> {}); // This key stays.
            }
            return cluster.coordinator.layout().migrations().isEmpty();
        });
    }

    private Optional<Ownership.Batch> outgoing() {
        return cluster.leader(0).map(leader -> leader.ownership().outgoing());
    }

    @Test
    void withoutClientsTheBatchesAreLarge() {
        split(false);

        assertThat(batches).hasSizeBetween(6, 9);
    }

    @Test
    void besideClientsTheBatchesAreSmallAndPause() {
        split(true);

        assertThat(batches).hasSizeGreaterThan(22);
        assertThat(millisecondsWithBatch).isLessThan(milliseconds / 2);
    }
}
