package io.raftkv.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class MemoryLimitTest {
    private static final long GIB = 1L << 30;

    @Test
    void isAPartOfTheHeapOrANumberOfBytes() {
        assertThat(MemoryLimit.parse("70%").of(1000)).isEqualTo(700);
        assertThat(MemoryLimit.parse("2gb").of(4 * GIB)).isEqualTo(2 * GIB);
        assertThat(MemoryLimit.parse("512MB").of(4 * GIB)).isEqualTo(GIB / 2);
        assertThat(MemoryLimit.parse("2048kb").of(4 * GIB)).isEqualTo(2 << 20);
        assertThat(MemoryLimit.parse("5000000").of(4 * GIB)).isEqualTo(5_000_000);
    }

    @Test
    void leavesATenthOfTheHeapWhateverIsSet() {
        assertThat(MemoryLimit.parse("8gb").of(1000)).isEqualTo(900);
    }

    @Test
    void isReadAsItIsWritten() {
        for (String text : List.of("1%", "90%", "1mb", "3gb")) {
            MemoryLimit limit = MemoryLimit.parse(text);
            assertThat(MemoryLimit.parse(limit.toString())).isEqualTo(limit);
        }
    }

    @Test
    void namesWhatIsAllowed() {
        for (String text :
                List.of("", "0%", "91%", "0", "1000", "-1", "2 gb", "9999999999%", "999999999999999gb", "x")) {
            assertThatThrownBy(() -> MemoryLimit.parse(text))
                    .as(text)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("allowed: 1% to 90% of the heap");
        }
    }
}
