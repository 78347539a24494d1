package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.raftkv.protocol.ClusterInfo.CoordinatorNode;
import io.raftkv.resp.RespValue;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Each record has one form in RESP, which servers write and clients read. */
class ReplyFormTest {
    private static final ShardMap MAP =
            new ShardMap(3, List.of(1, 0, 7), new TreeMap<>(Map.of(1, List.of(":1", "[::1]:2"), 7, List.of("a:3"))));

    @Test
    void eachRecordReadsItsOwnReply() {
        Genesis genesis =
                new Genesis(2, 1, List.of(new Genesis.Voter(-1, 1, ":8088"), new Genesis.Voter(5, 2, "a:1")), 600);
        Placement placement =
                new Placement(2, 1, 90, 3, new TreeMap<>(Map.of(-1L, 1L, 5L, 2L)), new TreeMap<>(Map.of(5L, 1L)));
        ClusterInfo info = new ClusterInfo(
                "id",
                "name",
                16,
                "strict",
                "spread",
                null,
                4,
                9,
                List.of(new CoordinatorNode(-2, "a:1", "follower")),
                "two more nodes");
        CoordinatorNodes nodes = new CoordinatorNodes(
                2, "adds b:1", 4, 9, 10, List.of(new CoordinatorNodes.Row(-2, "a:1", "joining", null)));
        FeatureLevels levels =
                new FeatureLevels(1, new TreeMap<>(Map.of("a:1", 2)), new TreeMap<>(Map.of("b:1", 1, "b:2", 2)), 77);

        assertThat(FeatureLevels.of(levels.toReply())).isEqualTo(levels);
        assertThat(ShardMap.of(MAP.toReply())).isEqualTo(MAP);
        assertThat(Genesis.of(genesis.toReply())).isEqualTo(genesis);
        assertThat(Placement.of(placement.toReply())).isEqualTo(placement);
        assertThat(ClusterInfo.of(info.toReply())).isEqualTo(info);
        assertThat(CoordinatorNodes.of(nodes.toReply())).isEqualTo(nodes);
    }

    @Test
    void aRoutingContainsTheMapAndTheSlots() {
        RespValue slots = RespValue.array(RespValue.nil(), RespValue.bulk("a:3"));
        assertThat(ShardRouting.of(ShardRouting.reply(true, MAP, slots)))
                .isEqualTo(new ShardRouting(true, MAP, Arrays.asList(null, "a:3")));
    }

    @Test
    void repliesOfAnotherFormAreRefused() {
        Stream<Function<RespValue, Object>> readers = Stream.of(
                ShardMap::of,
                Genesis::of,
                Placement::of,
                ClusterInfo::of,
                CoordinatorNodes::of,
                ShardRouting::of,
                FeatureLevels::of,
                Member::of);
        readers.forEach(reader -> {
            for (RespValue reply :
                    List.of(RespValue.array(), RespValue.ok(), RespValue.nil(), RespValue.error("ERR x"))) {
                assertThatIllegalArgumentException().isThrownBy(() -> reader.apply(reply));
            }
        });
    }
}
