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
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClusterServersTest {
    private static final int PATIENCE_MS = 60_000;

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
}
