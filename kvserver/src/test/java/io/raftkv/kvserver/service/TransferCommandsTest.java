package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** RKV.EXTEND and RKV.REPLAY may be repeated, and have their whole effect or none. */
class TransferCommandsTest {
    private FakeServer server;
    private RawClient client;

    @BeforeEach
    void start() throws Exception {
        server = new FakeServer(1);
        client = new RawClient("raftkv", server.plainPort(), 2);
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private String call(String command) throws IOException {
        return client.call(command.split(" ")).text();
    }

    @Test
    void aRepeatedPartIsAddedOnce() throws IOException {
        call("RPUSH part a b");
        String part = call("DUMP part");
        for (String position : List.of("0", "0", "2", "2", "0")) {
            assertThat(client.call("RKV.EXTEND", "list", position, part.substring(0, 3), part.substring(3))
                            .isError())
                    .isFalse();
        }
        assertThat(call("LLEN list")).isEqualTo("4");
        assertThat(Long.parseLong(call("TTL list"))).isPositive();
        assertThat(client.call("RKV.EXTEND", "list", "6", part).text())
                .contains("earlier parts of the value are missing");
        call("SADD set a");
        assertThat(client.call("RKV.EXTEND", "set", "1", part).text()).contains("another type");
    }

    @Test
    void aReplayedWriteIsExecutedOnce() throws IOException {
        assertThat(call("RKV.REPLAY m redis 10 2 INCR n 20 2 INCR n")).isEqualTo("20");
        assertThat(call("RKV.REPLAY m redis 20 2 INCR n 30 2 INCR n")).isEqualTo("30");
        assertThat(call("RKV.REPLAY m redis 10 2 INCR n")).isEqualTo("30");
        assertThat(call("RKV.REPLAY m other 10 2 INCR n")).isEqualTo("10");
        assertThat(call("GET n")).isEqualTo("4");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "3 LPUSH n x",
                "1 INCR",
                "3 EVAL return 0",
                "2 SELECT 1",
                "2 NOSUCH n",
                "9 INCR n",
                "0",
                "4 RKV.REPLAY m a 1"
            })
    void aFailingWriteUndoesTheOthers(String second) throws IOException {
        assertThat(client.call(("RKV.REPLAY m redis 10 2 INCR n 20 " + second).split(" "))
                        .isError())
                .isTrue();
        assertThat(call("DBSIZE")).isEqualTo("0");
    }
}
