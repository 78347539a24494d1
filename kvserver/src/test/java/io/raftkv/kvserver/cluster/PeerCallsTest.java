package io.raftkv.kvserver.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.net.tls.ServerTls;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespServer;
import io.raftkv.resp.RespValue;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class PeerCallsTest {
    private final EventLoopGroup ofCaller = SocketIo.newLoops(1, new DefaultThreadFactory("test-caller", true));
    private final EventLoopGroup ofServer = SocketIo.newLoops(1, new DefaultThreadFactory("test-server", true));

    @AfterEach
    void stop() {
        ofCaller.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        ofServer.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    void aCallWaitsForTheHandshakeOfABusyServer(@TempDir Path folder) throws Exception {
        String pem = CertificateBuilder.named("members").selfSigned().pem();
        PeerKey key = PeerKey.open(Files.writeString(folder.resolve("peers.pem"), pem));
        PeerConnector peers = new PeerConnector(key.client());
        try (RespServer server = RespServer.builder()
                .bossAndWorkers(ofServer)
                .tls(ServerTls.open(key, null), true)
                .handler((connection, args, reply) -> reply.ok())
                .start()) {
            HostPort address = new HostPort("127.0.0.1", server.port());
            connectWithDefaults(peers, address); // The first handshake of a process has more time.

            Semaphore busy = new Semaphore(0);
            ofServer.execute(busy::acquireUninterruptibly);
            CompletableFuture<RespValue> call;
            try {
                call = new PeerCalls(peers, ofCaller.next()).send(address, new String[] {"PING"});
                assertThatThrownBy(() -> connectWithDefaults(peers, address)).hasMessageContaining("handshake in time");
            } finally {
                busy.release();
            }

            assertThat(call.get()).isEqualTo(RespValue.ok());
        }
    }

    private void connectWithDefaults(PeerConnector peers, HostPort address) {
        peers.connect(ofCaller.next(), address, RespClient.Options.DEFAULT)
                .join()
                .close();
    }
}
