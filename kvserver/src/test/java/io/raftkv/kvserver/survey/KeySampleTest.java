package io.raftkv.kvserver.survey;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.migration.Migrator;
import io.raftkv.protocol.ShardLoad;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;

class KeySampleTest {
    /** A split leaves slots above 1 MB or 1,000 keys behind. */
    private static final Migrator.Sizes LIMITS = new Migrator.Sizes(1, 1, 1_000_000, 1_000);

    private final Engine engine = new PageEngine();
    private long index;

    private void put(int database, String prefix, int keys, IntUnaryOperator bytesBySlot) {
        for (int i = 0; i < keys; i++) {
            Key key = Key.of(prefix + i);
            engine.begin(database, ++index, 0).set(key, new byte[bytesBySlot.applyAsInt(key.hashSlot())]);
        }
        engine.end();
    }

    private ShardLoad.Cut cut() {
        KeySample sample = new KeySample(LIMITS);
        KeySample.Result result = null;
        while (result == null) {
            result = sample.step(engine);
        }
        return result.cut();
    }

    @Test
    void knowsNoMiddleOfANearlyEmptyShard() {
        assertThat(cut()).isEqualTo(ShardLoad.Cut.UNKNOWN);
        put(0, "k", 10, slot -> 10);
        assertThat(cut()).isEqualTo(ShardLoad.Cut.UNKNOWN);
    }

    @Test
    void halvesTheBytesAndNotTheKeys() {
        put(0, "k", 4_000, slot -> slot < 4_096 ? 5_000 : 0);

        assertThat(cut().slot()).isCloseTo(2_100, within(300));
        assertThat(cut().percent()).isBetween(45, 50);
    }

    @Test
    void findsRareLargeKeys() {
        put(0, "small", 10_000, slot -> 0);
        put(0, "large", 10, slot -> 500_000);

        assertThat(cut().percent()).isGreaterThan(35);
    }

    @Test
    void blamesTheSlotOfAHugeKey() {
        put(0, "small", 2_000, slot -> 10);
        put(0, "huge", 1, slot -> 4_000_000);

        assertThat(cut().percent()).isLessThan(5);
        assertThat(cut().cause()).isEqualTo("slot " + Key.of("huge0").hashSlot());
    }

    @Test
    void expectsNoGainFromSlotsThatStay() {
        put(0, "{a}", 1_500, slot -> 100);
        put(0, "{b}", 1_500, slot -> 100);
        put(0, "{c}", 1_500, slot -> 100);

        assertThat(cut()).isEqualTo(new ShardLoad.Cut(-1, 0, "slots that are too large to move"));
    }

    @Test
    void blamesPlainDatabases() {
        put(0, "k", 200, slot -> 100);
        put(3, "k", 2_000, slot -> 1_000);

        assertThat(cut().percent()).isLessThan(5);
        assertThat(cut().cause()).isEqualTo(ShardSurvey.PLAIN);
    }

    @Test
    void keysCannotControlATerminal() {
        assertThat(ShardSurvey.printable(new byte[] {'a', ' ', 27, '\n', '"', -1}))
                .isEqualTo("a \\x1b\\x0a\\x22\\xff");
        assertThat(ShardSurvey.printable(new byte[1_000])).hasSizeLessThan(600).endsWith("...");
    }
}
