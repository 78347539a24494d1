package io.raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class DurationHistogramTest {
    @Test
    void aBucketContainsDurationsBelowItsLimit() {
        double[] limits = DurationHistogram.limits();
        for (long nanos : new long[] {0, 1, 63_999, 64_000, 1_000_000, 40_000_000_000L, Long.MAX_VALUE}) {
            DurationHistogram histogram = new DurationHistogram();
            histogram.add(nanos);
            long[] counts = histogram.counts();
            assertThat(LongStream.of(counts).sum()).isEqualTo(1);
            int bucket = 0;
            while (counts[bucket] == 0) {
                bucket++;
            }
            assertThat(nanos / 1e9).isLessThan(limits[bucket]);
            assertThat(nanos / 1e9).isGreaterThanOrEqualTo(bucket == 0 ? 0 : limits[bucket - 1]);
        }
    }
}
