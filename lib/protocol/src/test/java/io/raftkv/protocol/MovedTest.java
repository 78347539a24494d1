package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class MovedTest {
    private static final HostPort FROM = new HostPort("10.0.0.1", 7001);
    private static final int ROUNDS = 2_000;

    private final Random random = new Random(1);

    private static @Nullable HostPort target(String error) {
        return Moved.target(RespValue.error(error), FROM);
    }

    private String join(int count, String separator, String... parts) {
        return random.ints(count, 0, parts.length).mapToObj(i -> parts[i]).collect(Collectors.joining(separator));
    }

    @Test
    void readsEachKindOfHost() {
        for (int round = 0; round < ROUNDS; round++) {
            String host =
                    switch (round % 3) {
                        case 0 -> join(4, ".", "0", "10", "127", "255");
                        case 1 -> join(8, ":", "0", "0", "0", "1", "7001", "FE80") + join(1, "", "", "%eth0");
                        default -> join(1 + random.nextInt(4), ".", "kv-2", "Node_1", "a", "7", "localhost");
                    };
            HostPort server = new HostPort(host, random.nextInt(65536));
            for (String address :
                    List.of(host + ":" + server.port(), server.host() + ":" + server.port(), server.toString())) {
                assertThat(target("MOVED " + random.nextInt(KeySlot.SLOTS) + " " + address))
                        .as(address)
                        .isEqualTo(server);
            }
        }
    }

    @Test
    void anAddressWithoutAHostMeansTheSender() {
        assertThat(target("MOVED 5474 :14502")).isEqualTo(FROM.withPort(14502));
        assertThat(target("MOVED 5474 ::1:14502")).isEqualTo(new HostPort("::1", 14502));
    }

    @Test
    void otherRepliesNameNoServer() {
        assertThat(List.of(
                        "MOVED",
                        "MOVED 1",
                        "MOVED 1 kv-2",
                        "MOVED 1 kv-2:x",
                        "MOVED 1 kv-2:99999",
                        "MOVED 1 a:1 b:2",
                        "MOVEDX 1 a:1",
                        "ASK 1 a:1"))
                .allMatch(error -> target(error) == null);
        assertThat(Moved.target(RespValue.bulk("MOVED 1 a:1"), FROM)).isNull();
        assertThat(Moved.target(null, FROM)).isNull();
    }

    @Test
    void nonsenseGivesAValidAddressOrNone() {
        for (int round = 0; round < ROUNDS; round++) {
            String error = "MOVED 1 "
                    + join(random.nextInt(7), "", ":", "::", ":1", "[", "]", "%", " ", "-", "f", "x.y", "99999", "ü");
            HostPort server = target(error);
            if (server != null) {
                assertThat(error).endsWith(":" + server.port());
                assertThat(HostPort.parse(server.toString())).as(error).isEqualTo(server);
            }
        }
    }
}
