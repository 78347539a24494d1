package io.raftkv.kvserver.shard.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.KeyUsage;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.Tx;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyUsageTest {
    /** The precision of the table. */
    private static final int TICK_MS = 16;

    private static final int LEAST_ENTRIES = 1 << 10;

    private final PageEngine engine = new PageEngine();
    private final Map<Integer, Long> usedMs = new HashMap<>();
    private KeyUsage usage;
    private long nowMs = 1_000_000L * TICK_MS;

    private void start(int maxEntries) {
        usage = new KeyUsage(nowMs, (long) maxEntries * Long.BYTES, bound -> 0);
        engine.track(usage);
    }

    private void change(int number, boolean deletes) {
        nowMs += TICK_MS;
        Key key = Key.of("k" + number);
        Tx tx = engine.begin(0, nowMs, nowMs);
        if (deletes) {
            tx.remove(key);
            usedMs.remove(number);
        } else {
            tx.set(key, new byte[1]);
            tx.use(key);
            usedMs.put(number, nowMs);
        }
        engine.end();
    }

    private long lastUseMs(int number) {
        return usage.lastUseMs(0, Key.of("k" + number));
    }

    @Test
    void keysSeemNoOlderThanTheyAreWhileTheTableGrowsLate() {
        start(1 << 20);
        SplittableRandom random = new SplittableRandom(1);
        for (int round = 0; round < 10; round++) {
            for (int i = 0; i < 3_000; i++) {
                change(random.nextInt(20_000), random.nextInt(4) == 0);
            }
            usage.resizeFor(engine.size());
            // The exceptions have shared their entry with a deleted key.
            assertThat(usedMs.keySet().stream().filter(number -> lastUseMs(number) < usedMs.get(number)))
                    .hasSizeLessThan(5);
        }
    }

    @Test
    void aTableOfTheRightSizeForgetsHardlyAnyKey() {
        start(LEAST_ENTRIES);
        int keys = LEAST_ENTRIES / 4 * 3;
        IntStream.range(0, keys).forEach(number -> change(number, false));

        assertThat(IntStream.range(0, keys).filter(number -> lastUseMs(number) != usedMs.get(number)))
                .hasSizeLessThan(keys / 100);
    }

    @Test
    void inATableThatCannotGrowForgottenKeysAreTheOldest() {
        start(LEAST_ENTRIES);
        int keys = 8 * LEAST_ENTRIES;
        IntStream.range(0, keys).forEach(number -> change(number, false));
        usage.resizeFor(keys);

        assertThat(lastUseMs(0)).isZero();
        assertThat(lastUseMs(keys - 1)).isEqualTo(nowMs);
    }
}
