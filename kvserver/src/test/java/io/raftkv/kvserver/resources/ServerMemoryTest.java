package io.raftkv.kvserver.resources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ServerMemoryTest {
    private static final long MB = 1 << 20;

    private final ServerMemory memory = new ServerMemory(100 * MB, 1_000 * MB);

    @Test
    void noKeyIsEvictedTwiceForAShardThatArrives() {
        memory.data.add(40 * MB);
        try (ServerMemory.Demand demand = memory.demand(50 * MB)) {
            assertThat(memory.excessBytes()).isNegative();
            memory.data.add(45 * MB);
            assertThat(memory.excessBytes()).isNegative();
            assertThat(demand.isMet()).isTrue();

            demand.resize(50 * MB); // They were other data.
            assertThat(memory.excessBytes()).isGreaterThan(35 * MB);
            assertThat(demand.isMet()).isFalse();
        }
    }

    @Test
    void aScriptAndALaterRequestCannotUseTheSameHeap() {
        memory.data.add(700 * MB);
        long allowed = memory.ledger().freeBytes();
        assertThat(memory.heldRequests.tryTake(allowed)).isTrue();
        memory.longWrites.add(allowed);
        assertThat(memory.bytesUntilClosing()).isNegative();

        memory.heldRequests.release(allowed);
        assertThat(memory.bytesUntilClosing()).isPositive();
    }

    @Test
    void aLargeTransactionLeavesOtherRequestsTheirRoomToWait() {
        assertThat(memory.heldRequests.tryTake(memory.ledger().freeBytes())).isTrue();
        assertThat(memory.hold(100)).isTrue();
    }
}
