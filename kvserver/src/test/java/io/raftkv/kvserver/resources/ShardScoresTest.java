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
    private final Shortage calm = new Shortage(hot, 100 * PATIENCE, false);
    private final Shortage urgent = new Shortage(hot, 100 * PATIENCE, true);
    private long now = calm.sinceNanos();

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
            return scale != Scale.DEADLINE;
        }

        @Override
        public boolean isSpared() {
            return false;
        }

        @Override
        public void policyBegins() {}

        @Override
        public void giveWay() {}
    }

    @BeforeEach
    void addShards() {
        scores.add(hot);
        scores.add(cold);
    }

    private void await(long worth, long nanos) {
        for (long passed = 0; passed <= nanos; passed += ShardScores.LONGEST_STEP_NANOS) {
            now += ShardScores.LONGEST_STEP_NANOS;
            scores.await(calm, Scale.AGE, worth, now);
        }
    }

    @Test
    void aShardWithoutAScoreMayHaveTheWorstKeys() {
        assertThat(scores.lowest(calm, Scale.AGE)).isEqualTo(new Lowest(cold, Long.MIN_VALUE));
        assertThat(scores.lowest(calm, Scale.DEADLINE)).isNull();
    }

    @Test
    void anOldTimeCountsWhenAShortageBeginsButNoOldFrequency() {
        scores.put(cold, Scale.AGE, 7, 0);
        scores.put(cold, Scale.FREQUENCY, 7, 0);
        assertThat(scores.lowest(calm, Scale.AGE)).isEqualTo(new Lowest(cold, 7));
        assertThat(scores.lowest(calm, Scale.FREQUENCY)).isEqualTo(new Lowest(cold, Long.MIN_VALUE));

        scores.put(cold, Scale.FREQUENCY, 7, calm.sinceNanos() - ShardScores.FRESH_NANOS);
        assertThat(scores.lowest(calm, Scale.FREQUENCY)).isEqualTo(new Lowest(cold, 7));
    }

    @Test
    void aSilentShardIsNotAwaitedUntilItsNextScore() {
        scores.put(cold, Scale.AGE, 7, 0);
        await(9, ShardScores.PATIENCE_OF_WRITES_NANOS);
        assertThat(scores.lowest(urgent, Scale.AGE)).isNull();
        assertThat(scores.lowest(calm, Scale.AGE)).isEqualTo(new Lowest(cold, 7));

        await(9, PATIENCE);
        assertThat(scores.lowest(calm, Scale.AGE)).isNull();

        scores.put(cold, Scale.AGE, 8, now);
        assertThat(scores.lowest(urgent, Scale.AGE)).isEqualTo(new Lowest(cold, 8));
    }

    @Test
    void aShardWithBetterKeysMayBeSilent() {
        scores.put(cold, Scale.AGE, 7, 0);
        await(6, 2 * PATIENCE);
        assertThat(scores.lowest(urgent, Scale.AGE)).isEqualTo(new Lowest(cold, 7));
    }
}
