package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client sends a short pipeline and leaves, as {@code printf ... > /dev/tcp/host/port} does. */
class UnreadPipelineTest {
    private static final int ROUNDS = 20;
    private static final String PIPELINE = "PING;GET a;INCR a;WATCH a;MULTI;INCR a;EXEC;DBSIZE;INCR a;".repeat(ROUNDS);

    @ParameterizedTest
    @CsvSource({"true, ''", "false, ''", "true, BLPOP jobs 0;INCR a;", "false, BLPOP jobs 0;INCR a;"})
    void runsUpToABlockingCommand(boolean isPlain, String end) throws Exception {
        try (FakeServer server = new FakeServer(1)) {
            int port = isPlain ? server.plainPort() : server.port();
            RespClient observer = isPlain ? server.plainClient() : server.client();
            // A pause of this process can stall an attempt.
            await().untilAsserted(() -> {
                assertThat(call(observer, "SET a 0")).isEqualTo(RespValue.ok());
                RespValue jobs = call(observer, "RPUSH jobs 1");

                try (Socket leaving = new Socket(InetAddress.getLoopbackAddress(), port)) {
                    String input = (PIPELINE + end).replace(";", "\r\n");
                    leaving.getOutputStream().write(input.getBytes(StandardCharsets.US_ASCII));
                    assertThat(leaving.getInputStream().read()).isEqualTo('+');
                }

                await().until(() ->
                        call(observer, "CLIENT LIST").asText().lines().count() == 1);
                assertThat(call(observer, "GET a").asText()).isEqualTo("" + 3 * ROUNDS);
                assertThat(call(observer, "LLEN jobs")).isEqualTo(jobs);
            });
        }
    }

    private static RespValue call(RespClient client, String line) throws Exception {
        return Patience.get(client.send(line.split(" ")));
    }
}
