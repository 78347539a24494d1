package io.raftkv.coordinator.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.FollowedState;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.ServerId;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server that reads only the changes has the whole state. */
class FollowedStateTest {
    private static final Node FOUNDER = new Node(1, ":101", 0, FeatureLevel.NEWEST);
    private static final String KV = ShardRouting.SERVICE;

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void missesNoChangeAlsoAtANodeThatHasLoadedASnapshot(long seed) {
        Random random = new Random(seed);
        StateFixture node = cluster(6, DeterminismTest.SHARDS);
        Map<String, FollowedState> known = new TreeMap<>(Map.of(KV, FollowedState.NONE, "s0", FollowedState.NONE));
        for (int i = 0; i < 1_500; i++) {
            node.apply(RandomCommands.next(random, DeterminismTest.SHARDS));
            if (random.nextInt(200) == 0) {
                byte[] snapshot = node.snapshot();
                node = new StateFixture(DeterminismTest.SHARDS, FOUNDER);
                node.load(snapshot);
            }
            CoordinatorState state = node.state;
            known.replaceAll((service, last) -> last.with(state.changes(service, last.versions())));
            known.forEach((service, read) -> assertThat(read).isEqualTo(whole(state, service, read.versions())));
        }
    }

    @Test
    void aNewPlacementTravelsAlone() {
        StateFixture node = cluster(3, 2);
        FollowedState known = FollowedState.NONE;
        for (long index = 1; index <= 3; index++) {
            known = known.with(node.state.changes(KV, known.versions()));
            Placement placement = new Placement(1, 1, index, 1, new TreeMap<>(Map.of(1L, 1L)), new TreeMap<>());
            node.ok(new Command.PlaceShard(placement));

            RespValue reply = node.state.changes(KV, known.versions());

            assertThat(reply.asList()).filteredOn(part -> !part.isNull()).hasSize(1);
            assertThat(known.with(reply).placements()).containsExactly(placement);
        }
    }

    @Test
    void theReplyAtRestIsAsSmallWith300ServersAsWith3() {
        StateFixture large = cluster(300, 1_024);

        assertThat(bytesAtRest(large)).isEqualTo(bytesAtRest(cluster(3, 8))).isLessThan(50);
        assertThat(large.state.changes(KV, List.of()).toBytes()).hasSizeGreaterThan(100_000);
    }

    private static int bytesAtRest(StateFixture node) {
        FollowedState known = FollowedState.NONE.with(node.state.changes(KV, List.of()));
        return node.state.changes(KV, known.versions()).toBytes().length;
    }

    /** Returns a cluster whose servers are up, in groups of three, with all shards opened and registered. */
    private static StateFixture cluster(int servers, int shards) {
        StateFixture node = new StateFixture(shards, FOUNDER);
        List<String> addresses = IntStream.range(0, servers)
                .mapToObj(server -> "127.0.0.1:" + (7_001 + server))
                .toList();
        for (int server = 0; server < servers; server++) {
            node.ok(new Command.BindServer(addresses.get(server), server + 1, FeatureLevel.NEWEST));
            node.ok(new Command.JoinMember(node.open(KV), 0, Bytes.utf8(addresses.get(server))));
        }
        for (int first = 0; first < servers; first += 3) {
            node.join(first / 3 + 1, String.join(",", addresses.subList(first, first + 3)));
        }
        for (int shard = 0; shard < shards; shard++) {
            Genesis genesis = Genesis.of(node.apply(new Command.Activate(shard)));
            node.setSlot(KV, shard, genesis.voters().get(0).address());
        }
        return node;
    }

    private static FollowedState whole(CoordinatorState state, String service, List<Long> versions) {
        return new FollowedState(
                versions,
                ShardMap.of(state.map(-1)),
                state.genesis(null).asList(Genesis::of),
                state.placements().asList(Placement::of),
                ServerId.byAddress(state.servers()),
                state.slots(service).asList(RespValue::asNullableText),
                state.alive(service).asList(RespValue::asText),
                state.level());
    }
}
