package io.raftkv.transfer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.transfer.ServerLink;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class StreamReaderTest {
    private static final byte[] STREAM = "*2|$6|SELECT|$1|3|\n*1|$4|PING|*1|$5|MULTI|*3|$3|SET|$1|k|$4|a|b|*1|$4|EXEC|"
            .replace("|", "\r\n")
            .getBytes(StandardCharsets.US_ASCII);

    private static List<StreamCommand> read(byte[] stream) throws IOException {
        StreamReader reader = new StreamReader(new ByteArrayInputStream(stream), "the file", 0, 0);
        List<StreamCommand> writes = new ArrayList<>();
        while (reader.offset() < stream.length) {
            Optional.ofNullable(reader.next()).ifPresent(writes::add);
        }
        return writes;
    }

    @Test
    void returnsOnlyTheWrites() throws IOException {
        assertThat(read(STREAM)).singleElement().satisfies(write -> {
            assertThat(write.database()).isEqualTo(3);
            assertThat(write.offset()).isEqualTo(STREAM.length - 14);
            assertThat(write.words()).isDeepEqualTo(ServerLink.bytes("SET", "k", "a\r\nb"));
        });
    }

    @Test
    void damageCausesNoOtherException() {
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 5_000; i++) {
            byte[] damaged = Arrays.copyOf(STREAM, STREAM.length - random.nextInt(3));
            damaged[random.nextInt(damaged.length)] =
                    (byte) (random.nextBoolean() ? '0' + random.nextInt(10) : random.nextInt());
            try {
                read(damaged);
            } catch (IOException e) {
                assertThat(e).hasMessageMatching("the file (is damaged at byte \\d+|ends within a command)");
                refused++;
            }
        }
        assertThat(refused).isGreaterThan(3_000);
    }
}
