package io.raftkv.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Run;
import io.raftkv.system.harness.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs a complete session on a real coordinator with ten shards, and compares the output exactly. */
@Timeout(180)
class ShardSessionTest {
    @TempDir
    Path folder;

    @Test
    void balancesShardsOverGroups() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, 0).startCoordinator(10)) {
            Run run = Run.with(
                    """
                    query
                    join 1 :8088,:8089,:8090
                    query
                    join 2 :9090,:9091,:9092
                    query
                    join 3 :10001,:10002,:10003
                    query
                    leave 1
                    query
                    move 0 3
                    query
                    query 1
                    leave 9
                    exit
                    """,
                    "ctl",
                    "--coordinators",
                    cluster.coordinator().address().toString(),
                    "--timeout",
                    "20s");
            assertThat(run.out().lines().toList())
                    .isEqualTo(List.of(
                            "{0 [0 0 0 0 0 0 0 0 0 0] map[]}",
                            "ok",
                            "{1 [1 1 1 1 1 1 1 1 1 1] map[1:[:8088 :8089 :8090]]}",
                            "ok",
                            "{2 [1 1 1 1 1 2 2 2 2 2] map[1:[:8088 :8089 :8090] 2:[:9090 :9091 :9092]]}",
                            "ok",
                            "{3 [1 1 1 1 3 2 2 2 3 3] map[1:[:8088 :8089 :8090] 2:[:9090 :9091 :9092]"
                                    + " 3:[:10001 :10002 :10003]]}",
                            "ok",
                            "{4 [2 3 2 3 3 2 2 2 3 3] map[2:[:9090 :9091 :9092] 3:[:10001 :10002 :10003]]}",
                            "ok",
                            "{5 [3 3 2 3 3 2 2 2 3 3] map[2:[:9090 :9091 :9092] 3:[:10001 :10002 :10003]]}",
                            "{1 [1 1 1 1 1 1 1 1 1 1] map[1:[:8088 :8089 :8090]]}"));
            assertThat(run.code()).isEqualTo(1);
            assertThat(run.err().lines().toList())
                    .contains(
                            "map 2: 5 shards move to group 2; follow with: ctl wait",
                            "map 4: 2 shards move to group 2, 2 shards move to group 3; follow with: ctl wait",
                            "(error) NOSUCHGROUP no such group 9");
        }
    }
}
