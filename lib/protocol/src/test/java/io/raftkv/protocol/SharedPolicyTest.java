package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SharedPolicyTest {
    private static final String NAME = "maxmemory-policy-overrides";

    private static EvictionSettings settings(String policy, String overrides) {
        return new EvictionSettings(EvictionPolicy.parse(policy), DatabasePolicies.parse(overrides), 0);
    }

    private static SettingValues chosen(String overrides) {
        return SettingValues.NONE.with(Map.of(NAME, overrides), Map.of(NAME, SettingSource.COMMAND));
    }

    @ParameterizedTest
    @CsvSource({
        "allkeys-lru,  3=noeviction,                     noeviction,   noeviction",
        "allkeys-lru,  3=volatile-ttl,                   volatile-ttl, volatile-ttl",
        "noeviction,   3=allkeys-lru,                    noeviction,   allkeys-lru",
        "volatile-lru, 3=allkeys-lru,                    volatile-lru, allkeys-lru",
        "noeviction,   3=noeviction cluster=allkeys-lfu, allkeys-lfu,  allkeys-lfu",
        "allkeys-lru,  0=noeviction,                     allkeys-lru,  allkeys-lru"
    })
    void anOldOverrideExposesNoFurtherKeys(String policy, String overrides, String afterUpgrade, String whenSetAgain) {
        EvictionSettings settings = settings(policy, overrides);
        SharedPolicy old = SharedPolicy.of(settings, 3, SettingValues.NONE.with(Map.of(NAME, overrides)));

        assertThat(old.policy()).hasToString(afterUpgrade);
        assertThat(old.warning().isPresent()).isEqualTo(old.policy() != settings.policyOf(3));
        assertThat(SharedPolicy.of(settings, 3, chosen(overrides)).policy()).hasToString(whenSetAgain);
        assertThat(SharedPolicy.of(settings, -1, chosen(overrides)).policy())
                .isEqualTo(settings.policyOf(DatabasePolicies.CLUSTER));
    }

    @Test
    void theRemovalOfAnOldOverrideDoesNotPutItInForceMeanwhile() {
        assertThat(SharedPolicy.of(settings("noeviction", "3=allkeys-lru"), 3, chosen("none"))
                        .policy())
                .isEqualTo(EvictionPolicy.NOEVICTION);
    }
}
