package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.config.ServerConfig;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.net.tls.IssuedCertificate;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster that uses TLS for everything. */
@Timeout(180)
@Tag("full")
class PeerKeyTest {
    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));

    @TempDir
    Path folder;

    private Path members;
    private Path authority;
    private Path certificate;
    private TestCluster cluster;

    @BeforeEach
    void start() throws IOException {
        IssuedCertificate issuer = CertificateBuilder.named("CA").authority().selfSigned();
        authority = Files.writeString(folder.resolve("ca.pem"), issuer.certificatePem());
        members = write("members.pem", CertificateBuilder.named("members").selfSigned());
        certificate = write(
                "server.pem",
                CertificateBuilder.named("kv").hosts(List.of("127.0.0.1")).issuedBy(issuer));
        cluster = FixedShards.cluster(folder, 3, 4);
        for (int i = 0; i < 3; i++) {
            cluster.start(i, secured(i, members));
        }
    }

    private ServerConfig secured(int server, Path peerKey) {
        return cluster.config(server).toBuilder()
                .set("peerKey", peerKey)
                .set("tls-cert-file", certificate)
                .set("tls-only", true)
                .build();
    }

    @AfterEach
    void stop() {
        cluster.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    private Path write(String name, IssuedCertificate identity) throws IOException {
        return Files.writeString(folder.resolve(name), identity.pem());
    }

    /** Returns the reply at the port for clients without cluster support, which passes each command to a leader. */
    private @Nullable String ask(int server, String... command) {
        HostPort address = cluster.plain(server);
        try {
            ClientTls tls = ClientTls.open(authority, null, null);
            RespClient client = Patience.get(
                    RespClient.connect(loops, address.host(), address.port(), RespClient.Options.DEFAULT.withTls(tls)));
            try (client) {
                RespValue reply = Patience.get(client.send(command));
                return reply.isError() ? reply.errorMessage() : reply.asText();
            }
        } catch (Exception e) {
            return e.toString();
        }
    }

    private void awaitReply(String expected, int server, String... command) {
        Awaitility.await().untilAsserted(() -> assertThat(ask(server, command)).isEqualTo(expected));
    }

    @Test
    @Tag("soak")
    void writesSurviveTheLossOfAServer() throws IOException {
        for (String key : List.of("a", "b", "c", "d", "e")) {
            awaitReply("OK", 0, "SET", key, "1" + key);
        }
        cluster.stop(0);
        for (String key : List.of("a", "b", "c", "d", "e")) {
            awaitReply("1" + key, 1, "GET", key);
        }
        cluster.start(0, secured(0, members));
        cluster.stop(1);
        awaitReply("OK", 2, "SET", "a", "2");
        awaitReply("2", 0, "GET", "a");
    }

    @Test
    void aServerWithAnotherKeyTakesNoPart() throws IOException {
        awaitReply("OK", 0, "SET", "a", "1");
        cluster.stop(2);
        cluster.start(
                2,
                secured(
                        2,
                        write("other.pem", CertificateBuilder.named("members").selfSigned())));
        cluster.stop(1);
        assertThat(ask(0, "SET", "a", "2")).isNotEqualTo("OK");
        cluster.start(1, secured(1, members));
        awaitReply("OK", 0, "SET", "a", "3");
    }

    /** The handshake between servers is well known, and a stranger may have recorded it before the cluster got its key. */
    @Test
    void aRecordedHandshakeIsRefused() throws IOException {
        byte[] cluster = "test-cluster".getBytes(StandardCharsets.UTF_8);
        ByteBuffer hello = ByteBuffer.allocate(20 + cluster.length);
        hello.put((byte) 0xF7).put((byte) 1).put((byte) 0).putLong(1).putLong(2);
        hello.put((byte) cluster.length).put(cluster);
        HostPort address = this.cluster.address(0);
        try (Socket socket = new Socket(address.host(), address.port())) {
            socket.getOutputStream().write(hello.array());
            InputStream reply = socket.getInputStream();
            assertThat(reply.readAllBytes()).containsExactly(4); // Handshake.Reply.NO_PEER_KEY
        }
    }
}
