package io.raftkv.kvserver.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DoublesTest {
    private static double parse(String text) {
        return Doubles.parse(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Test
    void readsDecimalNumbersExactly() {
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text = new StringBuilder(random.nextBoolean() ? "-" : "");
            text.append(random.nextLong() >>> random.nextInt(64) & Long.MAX_VALUE);
            if (random.nextBoolean()) {
                text.insert(
                        text.charAt(0) == '-' ? 1 + random.nextInt(text.length() - 1) : random.nextInt(text.length()),
                        '.');
            }
            assertThat(parse(text.toString())).as(text.toString()).isEqualTo(Double.parseDouble(text.toString()));
        }
        assertThat(1 / parse("-0")).isEqualTo(Double.NEGATIVE_INFINITY);
        assertThat(parse(".")).isNaN();
        assertThat(parse("-")).isNaN();
        assertThat(parse("1.2.3")).isNaN();
        assertThat(parse("1e400")).isNaN();
        assertThat(parse("-Infinity")).isEqualTo(Double.NEGATIVE_INFINITY);
    }

    @Test
    void roundsTheEndsOfRanges() throws CommandException {
        assertThat(Doubles.parseBound(new byte[0], "error")).isZero();
        assertThat(Doubles.parseBound("1e400".getBytes(StandardCharsets.ISO_8859_1), "error"))
                .isEqualTo(Double.POSITIVE_INFINITY);
        assertThatThrownBy(() -> Doubles.parseBound("nan".getBytes(StandardCharsets.ISO_8859_1), "error"))
                .isInstanceOf(CommandException.class);
    }
}
