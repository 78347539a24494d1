package io.raftkv.kvserver.survey;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.ShardLoad;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SlotWeightsTest {
    /** The slots are 0, 1, 2 and so on. */
    private static ShardLoad.Cut cut(double whole, double... weights) {
        SlotWeights slots = new SlotWeights();
        IntStream.range(0, weights.length).forEach(slot -> slots.add(slot, weights[slot]));
        return slots.cut(whole, "the rest", new BitSet());
    }

    @Test
    void choosesTheMostEqualHalves() {
        assertThat(cut(100, 10, 35, 30, 25))
                .extracting(ShardLoad.Cut::slot, ShardLoad.Cut::percent)
                .containsExactly(2, 45);
    }

    @Test
    void namesWhatNoSplitDivides() {
        assertThat(cut(100, 4, 90, 6)).isEqualTo(new ShardLoad.Cut(2, 6, "slot 1"));
        assertThat(cut(100, 100)).isEqualTo(new ShardLoad.Cut(-1, 0, "slot 0"));
        assertThat(cut(100, 5, 5)).isEqualTo(new ShardLoad.Cut(1, 5, "the rest"));
        assertThat(cut(0)).isEqualTo(new ShardLoad.Cut(-1, 0, "the rest"));
    }
}
