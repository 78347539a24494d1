package io.raftkv.system.process;

import io.raftkv.system.harness.Processes;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The smallest cluster of processes that survives a kill, for the quick build. {@link ClusterIT} has several groups and more faults. */
class KilledLeaderIT {
    @Test
    void eachAcknowledgedWriteCountsOnce(@TempDir Path folder) throws Exception {
        try (Processes cluster = new Processes(folder, 1, 3, 2).startAll();
                CountingLoad load = new CountingLoad(cluster.coordinators())) {
            load.await(200);
            cluster.kill(cluster.leaders().get(0));
            cluster.awaitShards();
            load.await(200);

            load.stopAndCheck();
        }
    }
}
