package io.raftkv.resp;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class OutputBudgetTest {
    @Test
    void eachReplyThatLeavesWakesAFewInTheirOrder() {
        OutputBudget budget = new OutputBudget(1_000);
        AtomicInteger woken = new AtomicInteger();
        for (int i = 0; i < 10_000; i++) {
            budget.await(woken::incrementAndGet);
        }
        budget.add(-1);
        assertThat(woken.get()).isBetween(1, 100);
        while (budget.isAwaited()) {
            budget.add(-1);
        }
        assertThat(woken).hasValue(10_000);
    }
}
