package io.raftkv.kvserver.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The expected hashes are those of the reference implementation, xxHash 0.8. */
class Xxh3Test {
    private static byte[] input(int length) {
        byte[] input = new byte[length];
        for (int i = 0; i < length; i++) {
            input[i] = (byte) (i * i * 31 + i * 7 + (i >> 8));
        }
        return input;
    }

    @Test
    void hashesInputsOfAllLengths() {
        assertThat(Xxh3.hash(input(0))).isEqualTo(0x2d06800538d394c2L);
        assertThat(Xxh3.hash(input(16))).isEqualTo(0x3e094ab84274d7e2L);
        assertThat(Xxh3.hash(input(128))).isEqualTo(0x74cc793e51cbbf70L);
        assertThat(Xxh3.hash(input(240))).isEqualTo(0x168ac2eea3381b59L);
        assertThat(Xxh3.hash(input(5_000))).isEqualTo(0x127c3547a05642aaL);

        long all = IntStream.concat(IntStream.range(0, 1_100), IntStream.of(2_047, 2_048, 2_049, 5_000))
                .mapToLong(length -> Xxh3.hash(input(length)))
                .reduce(0, (before, hash) -> 31 * before + hash);
        assertThat(all).isEqualTo(0x19df66f00999cd4aL);
    }
}
