package io.raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class WriteNumbersTest {
    private static final int WINDOW = 4;

    private final WriteNumbers numbers = new WriteNumbers(WINDOW);

    private String encoded(long number) {
        return Arrays.stream(numbers.encode(number, new byte[][] {{'S'}, {'k'}}, new byte[] {'O'}, new byte[] {'c'}))
                .map(word -> new String(word, StandardCharsets.US_ASCII))
                .collect(Collectors.joining(" "));
    }

    @Test
    void aNewNumberWaitsUntilTheOldestOneHasEnded() {
        for (int i = 1; i <= WINDOW; i++) {
            assertThat(numbers.isFull()).isFalse();
            assertThat(numbers.take()).isEqualTo(i);
        }
        assertThat(numbers.isFull()).isTrue();
        numbers.end(2);
        assertThat(numbers.isFull()).isTrue();
        numbers.end(1);
        assertThat(numbers.take()).isEqualTo(WINDOW + 1);
        assertThat(numbers.take()).isEqualTo(WINDOW + 2);
        assertThat(numbers.isFull()).isTrue();
    }

    @Test
    void aWriteAcknowledgesAllResultsBelowTheOldestNumberInUse() {
        numbers.take();
        numbers.take();
        numbers.take();
        assertThat(encoded(3)).isEqualTo("O c 3 1 S k");
        numbers.end(2);
        assertThat(encoded(3)).isEqualTo("O c 3 1 S k");
        numbers.end(1);
        assertThat(encoded(3)).isEqualTo("O c 3 3 S k");
    }
}
