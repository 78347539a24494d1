package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;

class SlotSetsTest {
    @Test
    void readsWhatItWrites() {
        for (String text : List.of("", "0", "0-99,105,16383", "0-16383")) {
            assertThat(SlotSets.text(SlotSets.parse(text))).isEqualTo(text);
        }
        assertThat(SlotSets.text(SlotSets.parse("7,3-6"))).isEqualTo("3-7");
    }

    @Test
    void refusesOtherTexts() {
        for (String text : List.of(",", "1,", "-1", "5-4", "16384", "1-99999999999", "1-2-3", "x")) {
            assertThatIllegalArgumentException().as(text).isThrownBy(() -> SlotSets.parse(text));
        }
    }
}
