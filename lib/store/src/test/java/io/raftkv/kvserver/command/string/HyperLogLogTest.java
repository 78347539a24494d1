package io.raftkv.kvserver.command.string;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HyperLogLogTest {
    /** Logs of all releases contain the estimate, so the sum of weights must give the same number as the counts. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 12, 33, 34, 35, 51, 63})
    void weightsAndCountsGiveTheSameEstimate(int highest) {
        Random random = new Random(highest);
        for (int round = 0; round < 40; round++) {
            byte[] bytes = new byte[HyperLogLog.DENSE_BYTES];
            int[] counts = new int[HyperLogLog.REGISTER_MASK + 1];
            int lowest = random.nextInt(highest + 1);
            for (int register = 0; register < 16_384; register++) {
                int value = Math.min(highest, lowest + Integer.numberOfTrailingZeros(random.nextInt()));
                value = register == round * 420 ? highest : value;
                counts[value]++;
                for (int i = 0, bit = register * HyperLogLog.REGISTER_BITS; i < HyperLogLog.REGISTER_BITS; i++, bit++) {
                    bytes[HyperLogLog.HEADER_BYTES + bit / Byte.SIZE] |= (byte) ((value >> i & 1) << bit % Byte.SIZE);
                }
            }

            assertThat(HyperLogLog.estimateDense(bytes)).isEqualTo(HyperLogLog.estimate(counts));
        }
    }

    @Test
    void sparseBytesCoverAnElementThatChangesNoRegister() throws Exception {
        Random random = new Random(1);
        HyperLogLog all = new HyperLogLog();
        for (int i = 0; i < 2_000; i++) {
            byte[] element = Integer.toString(random.nextInt(900)).getBytes(StandardCharsets.US_ASCII);

            assertThat(HyperLogLog.sparseCovers(all.toBytes(), element)).isNotEqualTo(all.add(element));
        }
    }
}
