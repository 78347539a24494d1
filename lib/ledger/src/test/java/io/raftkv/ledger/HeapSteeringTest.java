package io.raftkv.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapSteeringTest {
    private static final long MIB = 1 << 20;

    private final Ledger ledger = new Ledger(8_000 * MIB);
    private final Tab data = ledger.open("data", Account.Kind.LASTING, 0).tab();
    private final Heap heap = new Heap();
    private final HeapSteering steering = new HeapSteering(ledger, heap);

    /** A cycle takes a second, and returns half of what is beyond the free part. */
    private final class Heap implements HeapSteering.Collector {
        long committed = 2_000 * MIB;
        long uncounted;
        long allocated;
        int freePercent;
        boolean isCollecting;

        @Override
        public long committedBytes() {
            return committed;
        }

        @Override
        public long allocatedBytes() {
            return allocated;
        }

        @Override
        public void leaveFree(int percent) {
            freePercent = percent;
        }

        @Override
        public void keepCollecting(boolean isOn) {
            isCollecting = isOn;
        }

        long wanted() {
            return (data.bytes() + uncounted) * 100 / (100 - freePercent);
        }
    }

    /** Returns the number of cycles. */
    private int run(int seconds, long mibPerSecond) {
        int cycles = 0;
        for (int i = 0; i < seconds; i++) {
            heap.allocated += mibPerSecond * MIB;
            steering.step();
            if (heap.isCollecting) {
                cycles++;
                heap.committed = (heap.committed + heap.wanted()) / 2;
            }
        }
        return cycles;
    }

    @Test
    void aQuietProcessReturnsItsMemoryAndThenRests() {
        data.set(1_000 * MIB);
        assertThat(run(100, 50)).isZero();

        run(30, 0);
        assertThat(heap.committed).isLessThan(1_050 * MIB);
        assertThat(run(1_000, 1)).isZero();

        data.set(20 * MIB);
        run(30, 0);
        assertThat(heap.committed).isLessThan(40 * MIB);
        assertThat(run(1_000, 0)).isZero();
    }

    @Test
    void aBusyProcessReturnsTheMemoryOfALargeDeletion() {
        data.set(1_500 * MIB);
        assertThat(run(10, 5)).isZero();
        data.set(1_000 * MIB);
        assertThat(run(10, 5)).isZero();

        data.set(20 * MIB);
        run(30, 5);
        assertThat(heap.committed).isLessThan(250 * MIB);

        for (int i = 0; i < 20; i++) {
            data.set((i % 2 == 0 ? 20 : 100) * MIB);
            assertThat(run(10, 5)).isZero();
        }
    }

    @Test
    void memoryThatNoAccountCountsCausesNoEndlessCollections() {
        data.set(100 * MIB);
        heap.uncounted = 500 * MIB;
        assertThat(run(60, 0)).isPositive();
        assertThat(run(1_000, 0)).isZero();
    }

    @Test
    void shortPausesOfTheLoadChangeNothing() {
        data.set(100 * MIB);
        for (int i = 0; i < 20; i++) {
            assertThat(run(1, 50) + run(3, 0)).isZero();
        }
    }

    @Test
    void anAttemptThatTheLoadHasEndedIsRepeated() {
        data.set(100 * MIB);
        assertThat(run(5, 0)).isOne();
        assertThat(run(1, 50)).isZero();

        run(30, 0);
        assertThat(heap.committed).isLessThan(120 * MIB);
    }

    @Test
    void theYoungGenerationFollowsTheLoad() {
        data.set(100 * MIB);
        run(1, 1_000);
        assertThat(heap.wanted() - data.bytes()).isBetween(200 * MIB, 230 * MIB);

        run(60, 10);
        assertThat(heap.wanted() - data.bytes()).isBetween(40 * MIB, 60 * MIB);
    }
}
