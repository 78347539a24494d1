package io.raftkv.kvserver.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.Evictions.Scale;
import io.raftkv.kvserver.resources.ShardScores.Lowest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ShardScoresTest {
    private static final long PATIENCE = ShardScores.PATIENCE_NANOS;

    private final ShardScores scores = new ShardScores();
    private final Shard hot = new Shard("hot");
    private final Shard cold = new Shard("cold");

    private record Shard(String name) implements CacheShare {
        @Override
        public long storedBytes() {
            return 1;
        }

        @Override
        public long evictableBytes() {
            return 1;
        }

        @Override
        public long passingBytes() {
            return 0;
        }

        @Override
        public double heapPerByte() {
            return 1;
        }

        @Override
        public boolean hasCandidates(Scale scale) {
            return scale == Scale.AGE;
        }

        @Override
        public boolean isSpared() {
            return false;
        }

        @Override
        public void giveWay() {}
    }

    @BeforeEach
    void addShards() {
        scores.add(hot);
        scores.add(cold);
    }

    @Test
    void aShardWithoutAScoreMayHaveTheWorstKeys() {
        assertThat(scores.lowest(Scale.AGE, hot)).isEqualTo(new Lowest(cold, Long.MIN_VALUE));
        assertThat(scores.lowest(Scale.DEADLINE, hot)).isNull();
    }

    @Test
    void anOldScoreCountsWhenAShortageBegins() {
        scores.put(cold, Scale.AGE, 7, 0);
        scores.look(true, 100 * PATIENCE);
        assertThat(scores.lowest(Scale.AGE, hot)).isEqualTo(new Lowest(cold, 7));
    }

    @Test
    void aSilentShardIsNotAwaitedUntilItsNextScore() {
        scores.put(cold, Scale.AGE, 7, 0);
        for (long now = 0; now <= 2 * PATIENCE; now += PATIENCE / 2) {
            scores.look(true, now);
        }
        assertThat(scores.lowest(Scale.AGE, hot)).isNull();

        scores.look(false, 3 * PATIENCE);
        scores.look(true, 4 * PATIENCE);
        assertThat(scores.lowest(Scale.AGE, hot)).isNull();

        scores.put(cold, Scale.AGE, 8, 4 * PATIENCE);
        assertThat(scores.lowest(Scale.AGE, hot)).isEqualTo(new Lowest(cold, 8));
    }
}
