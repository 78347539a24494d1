package io.raftkv.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;

import io.raftkv.callback.ClientConfig;
import io.raftkv.client.ClientAccess;
import io.raftkv.config.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClusterServersTest {
    private static final int PATIENCE_MS = 60_000;
    private static final int PING_BYTES = "*1\r\n$4\r\nPING\r\n".length();

    @Test
    void aBrokenHandshakeIsRepeatedUntilTheServerHasGone() throws Exception {
        ClientConfig config = ClientConfig.of("127.0.0.1:1").withAccess(ClientAccess.NONE.withTls(Path.of("")));
        try (ClusterServers cluster = new ClusterServers(config, PATIENCE_MS)) {
            CompletableFuture<IOException> failure;
            try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                busy.setSoTimeout(PATIENCE_MS);
                HostPort address = HostPort.parse("127.0.0.1:" + busy.getLocalPort());
                failure = CompletableFuture.supplyAsync(() -> catchIOException(() -> cluster.connect(address)));
                for (int attempt = 0; attempt < 2; attempt++) {
                    try (Socket socket = busy.accept()) {
                        assertThat(socket.getInputStream().read()).isPositive();
                    }
                }
            }
            assertThat(failure.get(PATIENCE_MS, TimeUnit.MILLISECONDS)).hasMessageContaining("refused the connection");
        }
    }

    /** With TLS 1.3, that is how a client sees a handshake that the server has ended late. */
    @Test
    void aConnectionThatEndsBeforeItsFirstReplyIsRepeated() throws Exception {
        try (ClusterServers cluster = new ClusterServers(ClientConfig.of("127.0.0.1:1"), PATIENCE_MS);
                ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            busy.setSoTimeout(PATIENCE_MS);
            FutureTask<Void> server = new FutureTask<>(() -> {
                try (Socket ended = busy.accept()) {
                    ended.getInputStream().read();
                }
                try (Socket served = busy.accept()) {
                    while (served.getInputStream().readNBytes(PING_BYTES).length > 0) {
                        served.getOutputStream().write("+PONG\r\n".getBytes(StandardCharsets.US_ASCII));
                    }
                }
                return null;
            });
            Thread.ofVirtual().start(server);
            try (AutoCloseable _ = () -> server.get(PATIENCE_MS, TimeUnit.MILLISECONDS);
                    ServerLink link = cluster.connect(HostPort.parse("127.0.0.1:" + busy.getLocalPort()))) {
                assertThat(link.call("PING").asText()).isEqualTo("PONG");
            }
        }
    }
}
