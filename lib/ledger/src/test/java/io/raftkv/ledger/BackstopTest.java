package io.raftkv.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BackstopTest {
    private final Ledger ledger = new Ledger(1_000);
    private final Account data = ledger.open("data", Account.Kind.LASTING, 0);
    private final Backstop backstop = new Backstop(ledger);

    private long unknownAfter(int collections, long heapBytes) {
        for (int i = 0; i < collections; i++) {
            backstop.collected(heapBytes, false);
        }
        return ledger.unknown().usedBytes();
    }

    @Test
    void garbageIsNotUnknownWhileTheCollectorHasRoom() {
        data.add(100);
        assertThat(unknownAfter(50, 850)).isZero();
    }

    @Test
    void aHeapThatStaysFullUsesUpThePoolUntilACollectionFindsLess() {
        data.add(600);
        assertThat(unknownAfter(23, 970)).isZero();
        assertThat(unknownAfter(1, 980)).isEqualTo(330);
        assertThat(ledger.freeBytes()).isNegative();
        assertThat(backstop.isPressing()).isTrue();
        assertThat(ledger.lastingFreeBytes()).as("what decides about eviction").isEqualTo(300);

        assertThat(unknownAfter(1, 650)).isEqualTo(10);
        assertThat(backstop.isPressing()).isFalse();
    }

    @Test
    void memoryThatWasJustReleasedIsNotUnknown() {
        data.add(900);
        unknownAfter(30, 950);
        data.release(800);
        assertThat(unknownAfter(30, 950)).isEqualTo(10);
    }

    @Test
    void aFullCollectionCountsAtOnce() {
        data.add(300);
        backstop.collected(500, true);
        assertThat(ledger.unknown().usedBytes()).isEqualTo(160);
    }
}
