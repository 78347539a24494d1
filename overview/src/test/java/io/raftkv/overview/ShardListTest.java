package io.raftkv.overview;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShardListTest {
    private static ClusterView.Shard shard(int number) {
        return new ClusterView.Shard(number, 1, List.of(), List.of(), null, null);
    }

    private static String list(int... numbers) {
        return ShardList.of(IntStream.of(numbers).mapToObj(ShardListTest::shard).toList());
    }

    @Test
    void writesNeighboursAsRanges() {
        assertThat(list(3)).isEqualTo("shard 3");
        assertThat(list(2, 6, 10, 11, 12, 15)).isEqualTo("shards 2, 6, 10-12, 15");
        assertThat(list(4, 5)).isEqualTo("shards 4, 5");
        assertThat(list(0, 1, 2)).isEqualTo("shards 0-2");
    }

    @Test
    void saysTheSameTroubleOnce() {
        Map<ClusterView.Shard, String> troubles = new LinkedHashMap<>();
        troubles.put(shard(0), "no leader");
        troubles.put(shard(1), "serving; moving");
        troubles.put(shard(2), "no leader");
        assertThat(ShardList.grouped(troubles)).isEqualTo("shards 0, 2: no leader; shard 1: serving; moving");
    }
}
