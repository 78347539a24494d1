package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HeapPagesTest {
    /** The generations are so far apart that 256 frozen states are as 2^32. */
    private final HeapPages pages = new HeapPages(HeapRoom.UNLIMITED, 1 << 24);

    private List<Long> reserve() {
        return Stream.of(100, 2_000, 2_000, 100_000).map(pages::reserve).toList();
    }

    private void assertHeld(List<Long> places, boolean held) {
        assertThat(places).allMatch(place -> pages.isHeld(place) == held);
    }

    /** Otherwise the next command would change pages that another thread reads. */
    @Test
    void aFrozenStateHoldsPagesOfAnyAge() {
        List<Long> old = reserve();
        pages.release(pages.reserve(2_000)); // A free slot stays free.
        for (int round = 0; round < 10; round++) {
            Pages.Hold first = pages.hold();
            List<Long> later = reserve();
            for (int i = 0; i < 100; i++) {
                Pages.Hold hold = pages.hold();
                assertHeld(old, true);
                assertHeld(later, true);
                List<Long> newest = reserve();
                assertHeld(newest, false);
                newest.forEach(pages::release);
                pages.close(hold);
                assertHeld(old, true);
                assertHeld(later, false);
            }
            pages.close(first);
            later.forEach(pages::release);
        }
        old.forEach(pages::release);
        pages.tidy(Integer.MAX_VALUE);
        assertThat(pages.usedBytes()).isZero();
    }
}
