package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.command.Limits;
import io.raftkv.testkit.Patience;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** The commands that wait before they begin. */
class GatesTest {
    @Test
    void commandsOnTheServerKeepTheirPlaceInAPipeline() throws Exception {
        try (FakeServer server = new FakeServer(1);
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.plainPort())) {
            socket.setSoTimeout((int) Patience.LIMIT.toMillis());
            String pipeline = "SET a 1\r\nCONFIG RESETSTAT\r\nINCR a\r\nINFO commandstats\r\nDECR a\r\n";
            socket.getOutputStream().write(pipeline.getBytes(StandardCharsets.US_ASCII));
            socket.shutdownOutput();
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                    .contains("cmdstat_incr:calls=1")
                    .doesNotContain("cmdstat_set", "cmdstat_decr")
                    .endsWith(":1\r\n");
        }
    }

    @Test
    void aLibraryAboveItsLimitDoesNotAskForMoreHeap() throws Exception {
        try (FakeServer server = new FakeServer(32, new Limits(1024, 4 << 20))) {
            assertThat(server.call("FUNCTION", "LOAD", "#!lua name=long\n--" + "a".repeat(2 << 20))
                            .errorMessage())
                    .startsWith("ERR")
                    .endsWith("1048576 bytes");
        }
    }
}
