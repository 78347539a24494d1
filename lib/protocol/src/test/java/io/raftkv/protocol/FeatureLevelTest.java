package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FeatureLevelTest {
    @Test
    void aProcessHasTheNewestLevelUnlessThePropertyNamesAnother() {
        assertThat(FeatureLevel.own()).isEqualTo(FeatureLevel.NEWEST);
        assertThat(FeatureLevel.parse("")).isEqualTo(FeatureLevel.NEWEST);
        assertThat(FeatureLevel.parse("1")).isEqualTo(FeatureLevel.FIRST);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "-1", "" + (FeatureLevel.NEWEST + 1), "01", "one", " 1"})
    void levelsThatThisBuildDoesNotHaveAreInvalid(String text) {
        assertThat(FeatureLevel.parse(text)).isZero();
    }
}
