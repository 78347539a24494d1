package io.raftkv.kvserver.shard.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

class ChangeTimesTest {
    private static final long START_MS = 1_700_000_000_000L;
    private static final int STEP_MS = 100;
    private static final int STEPS = 100_000;

    @Test
    void changesOfABusyAndAQuietShardHaveComparableTimes() {
        ChangeTimes busy = new ChangeTimes();
        ChangeTimes quiet = new ChangeTimes();
        for (long step = 0; step <= STEPS; step++) {
            busy.note(step * step, START_MS + step * STEP_MS);
            quiet.note(step, START_MS + step * STEP_MS);
        }
        for (long age = 1; age < STEPS; age *= 2) {
            long step = STEPS - age;
            assertThat(busy.timeMs(step * step))
                    .as("%d steps ago", age)
                    .isCloseTo(quiet.timeMs(step), within(age * STEP_MS / 4));
        }
    }

    @Test
    void changesBeforeTheFirstNoteAreOldestAndKeepTheirOrder() {
        ChangeTimes times = new ChangeTimes();
        times.note(100, START_MS);
        assertThat(new long[] {times.timeMs(7), times.timeMs(8), times.timeMs(100)})
                .isSorted()
                .doesNotHaveDuplicates();
    }
}
