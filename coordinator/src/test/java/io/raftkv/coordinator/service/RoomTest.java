package io.raftkv.coordinator.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.coordinator.state.Command;
import io.raftkv.protocol.ServerLoad;
import io.raftkv.protocol.ServerReport;
import io.raftkv.protocol.ShardLoad;
import io.raftkv.protocol.ShardSize;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The coordinator compares shards with their targets. Each of two groups has three servers and three shards. */
class RoomTest {
    private static final long MIB = 1 << 20;
    private static final Command LEAVE = new Command.LeaveGroups(List.of(2));

    /** Takes 10 MiB on disk, and 20 MiB in a heap. */
    private static final ShardSize KEPT = new ShardSize(10 * MIB, 20 * MIB, 0);

    private final ModelCluster cluster = new ModelCluster();

    @BeforeEach
    void join() {
        cluster.apply(new Command.JoinGroups(new TreeMap<>(Map.of(1, start(), 2, start()))));
        cluster.run(4);
    }

    private List<String> start() {
        return IntStream.range(0, 3)
                .mapToObj(i -> cluster.start("", false).address)
                .toList();
    }

    private void report(long id, String address, long capacityMiB, boolean isOnDisk, ShardSize size) {
        ShardLoad load = new ShardLoad(size, 0, ShardLoad.Cut.UNKNOWN, ShardLoad.Cut.UNKNOWN, "");
        List<ServerReport.Shard> led = IntStream.range(0, ModelCluster.SHARDS)
                .mapToObj(shard -> new ServerReport.Shard(shard, 0, List.of(), load))
                .toList();
        ServerLoad own = new ServerLoad(capacityMiB * MIB, 0, 0, isOnDisk, 1, 0);
        cluster.planner.add(ServerReport.parse(new ServerReport(id, HostPort.parse(address), "", led, own).format()));
    }

    private void report(int server, long capacityMiB, boolean isOnDisk, ShardSize size) {
        report(cluster.servers.get(server).id, cluster.servers.get(server).address, capacityMiB, isOnDisk, size);
    }

    private String verdict(Command command) {
        RespValue reply = cluster.planner.fit(command);
        return reply.isError() ? reply.errorMessage() : "fits";
    }

    @Test
    void theSmallestServerOfTheTargetDecides() {
        assertThat(verdict(LEAVE)).as("without reports").isEqualTo("fits");
        report(0, 120, false, KEPT);
        assertThat(verdict(LEAVE)).isEqualTo("fits");
        report(1, 100, false, KEPT);
        assertThat(verdict(LEAVE))
                .startsWith(
                        "REFUSED 127.0.0.1:2 would receive 60.0 MiB that may not be evicted, and has 40.0 MiB of memory");
        assertThat(verdict(new Command.MoveShard(1, 1))).isEqualTo("fits");
        assertThat(cluster.groupOf(2)).as("a check changes nothing").hasSize(3);

        cluster.planner.leading(true);
        assertThat(verdict(LEAVE)).as("at a new leader").isEqualTo("fits");
    }

    @Test
    void onlyWhatMayNotBeEvictedMustFit() {
        report(0, 61, false, new ShardSize(10 * MIB, 20 * MIB, 5 * MIB));
        assertThat(verdict(LEAVE)).isEqualTo("fits");
        report(0, 59, false, new ShardSize(10 * MIB, 20 * MIB, 5 * MIB));
        assertThat(verdict(LEAVE)).contains("would receive 30.0 MiB", "has 29.0 MiB");
    }

    @Test
    void aServerOnDiskNeedsDisk() {
        report(0, 60, true, KEPT);
        assertThat(verdict(LEAVE)).isEqualTo("fits");
        report(0, 50, true, KEPT);
        assertThat(verdict(LEAVE)).contains("would receive 30.0 MiB", "has 20.0 MiB of disk");
    }

    @Test
    void aShardMayAlwaysReturnToTheServersThatStillHoldIt() {
        cluster.apply(new Command.MoveShard(0, 2));
        report(0, 1, false, KEPT);
        assertThat(verdict(new Command.MoveShard(0, 1))).isEqualTo("fits");
    }

    @Test
    void aNewServerOfAGroupMustHoldAllItsShards() {
        String added = cluster.start("", false).address;
        report(6, 50, false, KEPT);
        assertThat(verdict(new Command.JoinGroups(new TreeMap<>(Map.of(1, List.of(":1", ":2", added))))))
                .contains(added + " would receive 60.0 MiB");
        report(99, "127.0.0.1:1", 50, false, KEPT);
        assertThat(verdict(new Command.ReplaceServer("127.0.0.1:1"))).contains("127.0.0.1:1 would receive 60.0 MiB");
    }

    @Test
    void thePlannerPassesOverASpareServerThatIsTooSmall() {
        cluster.start("", true);
        cluster.servers.get(0).setUp(false);
        cluster.run(10);
        report(6, 50, false, KEPT);
        assertThat(cluster.plan().steps().get(0).reason()).contains("no spare server has room", "60.0 MiB", "50.0 MiB");

        String large = cluster.start("", true).address;
        report(7, 60, false, KEPT);
        assertThat(cluster.plan().steps().get(0).action()).contains(large);
    }
}
