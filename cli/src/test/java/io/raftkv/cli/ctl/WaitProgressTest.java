package io.raftkv.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.console.Console;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ReplicaStatus;
import io.raftkv.protocol.ShardMap;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class WaitProgressTest {
    private static final String OLD = "127.0.0.1:7001";

    private final ByteArrayOutputStream shown = new ByteArrayOutputStream();
    private final PrintStream err = new PrintStream(shown, true, StandardCharsets.UTF_8);
    private final WaitProgress progress =
            new WaitProgress(new Console(InputStream.nullInputStream(), err, err, true, true, 80, name -> null));

    /** Shard 0 moves from the old server to 7002 and 7003. Shard 1 stays. */
    private static ClusterView view(List<RespValue> members, List<RespValue> sending) {
        ShardMap map = new ShardMap(
                3,
                List.of(2, 1),
                new TreeMap<>(Map.of(1, List.of("127.0.0.1:7001"), 2, List.of("127.0.0.1:7002", "127.0.0.1:7003"))));
        ReplicaStatus moving = ReplicaStatus.of(RespValue.map(
                RespValue.bulk("shard"),
                RespValue.integer(0),
                RespValue.bulk("role"),
                RespValue.bulk("leader"),
                RespValue.bulk("last"),
                RespValue.integer(100),
                RespValue.bulk("members"),
                RespValue.array(members),
                RespValue.bulk("sending"),
                RespValue.array(sending),
                RespValue.bulk("state"),
                RespValue.bulk("serving"),
                RespValue.bulk("move"),
                RespValue.bulk("moving")));
        ReplicaStatus staying = ReplicaStatus.of(RespValue.map(
                RespValue.bulk("shard"),
                RespValue.integer(1),
                RespValue.bulk("role"),
                RespValue.bulk("leader"),
                RespValue.bulk("members"),
                RespValue.array(member(OLD, 7, "voter")),
                RespValue.bulk("state"),
                RespValue.bulk("serving")));
        return new ClusterView(map, List.of(OLD, OLD), Map.of(OLD, List.of(moving, staying)), Map.of());
    }

    private static RespValue member(String address, long match, String role) {
        return RespValue.array(RespValue.bulk(address), RespValue.integer(match), RespValue.bulk(role));
    }

    private static RespValue sent(String address, long held, long total) {
        return RespValue.array(RespValue.bulk(address), RespValue.integer(held), RespValue.integer(total));
    }

    private static final RespValue VOTER = member(OLD, 100, "voter");

    private void show(List<RespValue> members, List<RespValue> sending) {
        ClusterView view = view(members, sending);
        ClusterView.Shard moving = view.shards().get(0);
        progress.show(view, Map.of(moving, view.misplaced(moving)));
    }

    @Test
    void countsTheBytesOfASnapshotThatIsUnderWay() {
        show(
                List.of(VOTER, member("127.0.0.1:7002", 0, "learner"), member("127.0.0.1:7003", 0, "learner")),
                List.of(sent("127.0.0.1:7002", 400_000_000, 800_000_000), sent("127.0.0.1:7003", 0, 800_000_000)));
        assertThat(text()).isEqualTo("[############........] 61 %, 1 of 2 shards ready, 400.0 of 1600.0 MB sent; s...");
    }

    @Test
    void aShardIsNotInPlaceWhileItsLeaderPlansAMoveByAnotherMap() {
        show(List.of(member("127.0.0.1:7002", 100, "voter"), member("127.0.0.1:7003", 100, "voter")), List.of());
        assertThat(text()).contains("shard 0: serving; m");
    }

    @Test
    void aShardThatOnlyHasToBeHandedOverIsNearlyThere() {
        show(
                List.of(VOTER, member("127.0.0.1:7002", 100, "joining"), member("127.0.0.1:7003", 99, "joining")),
                List.of());
        assertThat(text()).startsWith("[###################.] 97 %, 1 of 2 shards ready; shard 0: serving; m");
    }

    @Test
    void whoIsThereAlreadyCounts() {
        show(List.of(VOTER, member("127.0.0.1:7002", 100, "voter"), member("127.0.0.1:7003", 0, "learner")), List.of());
        assertThat(text()).startsWith("[##############......] 73 %, 1 of 2 shards ready");
    }

    @Test
    void aMoveThatHasNotBegunIsNothing() {
        show(List.of(VOTER), List.of());
        assertThat(text()).startsWith("[##########..........] 50 %, 1 of 2 shards ready");
    }

    /** A change of leader makes a shard unready for a moment. */
    @Test
    void theBarNeverGoesBack() {
        whoIsThereAlreadyCounts();
        shown.reset();
        ClusterView view = view(List.of(VOTER), List.of());
        progress.show(
                view, Map.of(view.shards().get(0), "no leader", view.shards().get(1), "no leader"));
        assertThat(text()).startsWith("[##############......] 73 %, 1 of 2 shards ready; shards 0, 1: no leader");
    }

    @Test
    void aLineIsShorterThanTheTerminalAndCoversTheOneBefore() {
        progress.show("x".repeat(500));
        assertThat(shown.toString(StandardCharsets.UTF_8)).isEqualTo("\r" + "x".repeat(76) + "...");
        shown.reset();
        progress.show("short");
        assertThat(shown.toString(StandardCharsets.UTF_8)).isEqualTo("\rshort" + " ".repeat(74));
    }

    private String text() {
        return shown.toString(StandardCharsets.UTF_8).strip();
    }
}
