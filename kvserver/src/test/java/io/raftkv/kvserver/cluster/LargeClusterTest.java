package io.raftkv.kvserver.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.protocol.SlotLayout;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.resp.RespValue;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The routing of a server in a cluster of 300 servers, whose one shard was split into 4,096. Logs the figures of docs/operate/sizing.md. */
@Tag("full")
class LargeClusterTest {
    private static final Logger LOG = LoggerFactory.getLogger(LargeClusterTest.class);
    private static final int GROUPS = 100;
    private static final int SHARDS = 4_096;
    private static final int SLOTS_PER_SHARD = KeySlot.SLOTS / SHARDS;

    private final Random random = new Random(1);
    private final SortedMap<Integer, List<String>> groups = new TreeMap<>();
    private final Map<String, Long> ids = new TreeMap<>();

    @Test
    void sendsEachSlotToTheLeaderOfItsShard() {
        ShardMap map = map();
        Map<Integer, HostPort> leaders = LeaderBalancer.preferred(map);
        List<String> registered =
                leaders.values().stream().map(HostPort::toString).toList();
        ShardTable table = new ShardTable(1_000, HostPort.parse("10.1.0.1:7001"));
        table.update(state ->
                state.withMap(map).withServers(ids).withSlots(registered).withGenesis(genesis(map)));
        table.setAlive(List.copyOf(ids.keySet()));
        table.learn(new SlotOwners(1, List.of(new SlotRange(4, KeySlot.SLOTS - 1, 1, 1)))); // A late table.

        for (SlotRange run : map.owners().runs()) {
            assertThat(table.redirect(run.last()).errorMessage())
                    .isEqualTo("MOVED " + run.last() + " " + leaders.get(run.shard()));
        }
        map.shardsByGroup().forEach((gid, shards) -> assertThat(shards.stream()
                        .collect(Collectors.groupingBy(leaders::get, Collectors.counting()))
                        .values())
                .allMatch(led -> led <= (shards.size() + 2) / 3));

        RespValue slots =
                RespValue.array(registered.stream().map(RespValue::bulk).toList());
        LOG.info(
                "bytes: QUERY {}, SLOTS {}, ROUTING {}",
                map.toReply().toBytes().length,
                slots.toBytes().length,
                ShardRouting.reply(false, map, slots, Feature.SPLITS.level()).toBytes().length);
        time("topology", () -> Topology.of(table, 0));
        time("preferred leaders", () -> LeaderBalancer.preferred(map));
        time("slots of a shard", () -> map.owners().slotsOf(7));
        time("merge of two tables", () -> map.owners().merge(map.owners()));
        time(
                "change of a leader",
                () -> table.update(state -> state.withSlot(0, registered.get(random.nextInt(SHARDS)))));
    }

    private ShardMap map() {
        for (int gid = 1; gid <= GROUPS; gid++) {
            String network = "10.0." + gid + ".";
            groups.put(
                    gid,
                    Stream.of(1, 2, 3).map(host -> network + host + ":7001").toList());
            groups.get(gid).forEach(address -> ids.put(address, ids.size() + 1L));
        }
        List<SlotRange> moved = IntStream.range(1, SHARDS)
                .mapToObj(shard ->
                        new SlotRange(shard * SLOTS_PER_SHARD, (shard + 1) * SLOTS_PER_SHARD - 1, shard, 2L * shard))
                .toList();
        return new ShardMap(
                2L * SHARDS,
                random.ints(SHARDS, 1, GROUPS + 1).boxed().toList(),
                groups,
                new SlotLayout(new SlotOwners(1, moved), List.of(), List.of()));
    }

    private List<Genesis> genesis(ShardMap map) {
        return IntStream.range(0, SHARDS)
                .mapToObj(shard -> new Genesis(
                        shard,
                        Genesis.FIRST,
                        map.serversOf(shard).stream()
                                .map(address -> new Genesis.Voter(ids.get(address), Genesis.FIRST, address))
                                .toList(),
                        0))
                .toList();
    }

    private static void time(String what, Runnable work) {
        long[] nanos = new long[15];
        for (int i = 0; i < nanos.length; i++) {
            long begin = System.nanoTime();
            work.run();
            nanos[i] = System.nanoTime() - begin;
        }
        Arrays.sort(nanos);
        LOG.info("{}: median {} µs", what, nanos[nanos.length / 2] / 1_000);
    }
}
