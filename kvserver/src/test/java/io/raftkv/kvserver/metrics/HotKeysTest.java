package io.raftkv.kvserver.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.shard.request.DatabaseKey;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HotKeysTest {
    private final HotKeys keys = new HotKeys();

    private void add(String key) {
        keys.add(0, key.getBytes(StandardCharsets.UTF_8));
    }

    /** One of 50 commands uses the hot key. All others use a new key each. */
    @Test
    void findsAHotKeyAmongAnyNumberOfOthersWithBoundedMemory() {
        for (int i = 0; i < 100_000; i++) {
            add(i % 50 == 0 ? "hot" : "cold" + i);
        }
        Map<DatabaseKey, Double> rates = new HashMap<>();
        keys.addTo(rates);
        assertThat(rates).hasSizeLessThanOrEqualTo(256);
        Map.Entry<DatabaseKey, Double> highest =
                rates.entrySet().stream().max(Map.Entry.comparingByValue()).orElseThrow();
        assertThat(highest.getKey().key()).hasToString("hot");
    }

    @Test
    void ignoresLongKeys() {
        add("x".repeat(2_000));
        Map<DatabaseKey, Double> rates = new HashMap<>();
        keys.addTo(rates);
        assertThat(rates).isEmpty();
    }
}
