package io.raftkv.kvserver.shard.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.KeyUsage;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.resources.CacheBudget;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class VictimsTest {
    private static final long NOW_MS = 1_000_000;
    private static final int LASTING = 1;
    private static final int EXPIRING = 2;

    private final PageEngine engine = new PageEngine();
    private final KeyUsage usage = new KeyUsage(NOW_MS, 1 << 20, bound -> 0);
    private final CacheBudget budget = new CacheBudget();
    private final Victims victims = new Victims(budget);

    private void fill(int database, long deadlineMs) {
        Tx tx = engine.begin(database, database, NOW_MS);
        for (int i = 0; i < 100; i++) {
            tx.set(Key.of("k" + i), new byte[10]);
            tx.expireAt(Key.of("k" + i), deadlineMs);
        }
        engine.end();
    }

    private int choose(EvictionPolicy policy) {
        budget.change(EvictionSettings.NONE.withPolicy(policy));
        return victims.choose(engine, usage, NOW_MS, 100, scale -> Long.MAX_VALUE)
                .database();
    }

    @ParameterizedTest
    @EnumSource(value = EvictionPolicy.class, names = "NOEVICTION", mode = EnumSource.Mode.EXCLUDE)
    void theScoresOfAnEarlierPolicyDoNotCount(EvictionPolicy earlier) {
        engine.track(usage);
        fill(LASTING, 3 * NOW_MS);
        fill(EXPIRING, 2 * NOW_MS);

        for (int i = 0; i < 20; i++) {
            choose(earlier);
            assertThat(choose(EvictionPolicy.VOLATILE_TTL)).isEqualTo(EXPIRING);
        }
    }
}
