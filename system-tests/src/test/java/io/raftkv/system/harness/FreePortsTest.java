package io.raftkv.system.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.FreePorts;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class FreePortsTest {
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aLongRunGetsMorePortsThanTheRangeHasAndThenARow() {
        int[] ports = IntStream.generate(FreePorts::next).limit(6_000).toArray();

        assertThat(IntStream.of(ports).skip(5_700)).doesNotHaveDuplicates();
        int row = FreePorts.next(13);
        assertThat(IntStream.of(ports).skip(5_700)).noneMatch(port -> port >= row && port < row + 13);
    }
}
