package io.raftkv.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.net.tls.CertificateStatus;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.net.tls.IssuedCertificate;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.net.tls.ServerTls;
import io.raftkv.net.tls.ServerTls.ClientCertificates;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Connects with right and wrong certificates to a port that also serves plain text. */
@Timeout(180)
class TlsTest {
    private final IssuedCertificate authority =
            CertificateBuilder.named("CA").authority().selfSigned();
    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("tls-test"));
    private final List<AutoCloseable> open = new ArrayList<>();

    @TempDir
    Path folder;

    private Path trusted;
    private Path members;
    private PeerKey peerKey;

    @BeforeEach
    void makeFiles() throws IOException {
        trusted = Files.writeString(folder.resolve("ca.pem"), authority.certificatePem());
        members = write("members.pem", CertificateBuilder.named("members").selfSigned());
        peerKey = PeerKey.open(members);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable one : open) {
            one.close();
        }
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }

    private Path write(String name, IssuedCertificate identity) throws IOException {
        return Files.writeString(folder.resolve(name), identity.pem());
    }

    /** Replies to each command with "member" or with the user in the certificate. */
    private static final class WhoAmI implements RespHandler {
        @Override
        public void command(RespConnection from, byte[][] args, Reply reply) {
            reply.simple(from.isMember() ? "member" : "user " + from.certificateUser());
        }
    }

    /** Lets only clients that have sent LOGIN keep their places. */
    private static final class WithLogin implements RespHandler {
        @Override
        public void connected(RespConnection client) {
            if (!client.isMember()) {
                client.setUser(null);
            }
        }

        @Override
        public void command(RespConnection client, byte[][] args, Reply reply) {
            if (args[0].length == "LOGIN".length()) {
                client.setUser(() -> "user");
            }
            reply.ok();
        }
    }

    private RespServer server(IssuedCertificate own, boolean isRequired, boolean onlyTls) throws IOException {
        Path file = write("server.pem", own);
        ClientCertificates forClients = new ClientCertificates(file, file, trusted, isRequired, true);
        RespServer server = RespServer.builder()
                .handler(new WhoAmI())
                .tls(ServerTls.open(peerKey, forClients), onlyTls)
                .start();
        open.add(server);
        return server;
    }

    private IssuedCertificate local() {
        return CertificateBuilder.named("server").hosts(List.of("127.0.0.1")).issuedBy(authority);
    }

    private RespClient connect(RespServer server, @Nullable ClientTls tls) throws Exception {
        // The first handshake in a process can take seconds.
        RespClient.Options options = RespClient.Options.DEFAULT.withTls(tls).withConnectTimeoutMs(30_000);
        RespClient client = Patience.get(RespClient.connect(loops, "127.0.0.1", server.port(), options));
        open.add(client);
        return client;
    }

    private String ask(RespServer server, @Nullable ClientTls tls) throws Exception {
        RespValue reply = Patience.get(connect(server, tls).send("PING"));
        return reply.isError() ? reply.errorMessage() : reply.asText();
    }

    @Test
    void onePortServesPlainTextClientsWithTlsAndMembers() throws Exception {
        RespServer server = server(local(), false, false);
        assertThat(ask(server, null)).isEqualTo("user null");
        assertThat(ask(server, ClientTls.open(trusted, null, null))).isEqualTo("user null");
        Path alice = write(
                "alice.pem", CertificateBuilder.named("alice").onlyForClients().issuedBy(authority));
        assertThat(ask(server, ClientTls.open(trusted, alice, null))).isEqualTo("user alice");
        assertThat(ask(server, peerKey.client())).isEqualTo("member");
    }

    @Test
    void othersAreNoMembers() throws Exception {
        RespServer server = server(local(), false, false);
        Path foreign = write("foreign.pem", CertificateBuilder.named("members").selfSigned());
        assertThatThrownBy(() -> ask(server, PeerKey.open(foreign).client()))
                .hasMessageContaining("its certificate was not issued by a trusted one");
        // A client that trusts everybody reaches the server's own check.
        assertThatThrownBy(() -> ask(server, stranger(foreign))).hasMessageContaining("it refused the TLS handshake");
        Path expired = write(
                "expired.pem", expired(CertificateBuilder.named("members")).selfSigned());
        assertThatThrownBy(() -> PeerKey.open(expired)).hasMessageContaining("its certificate has expired");
    }

    /** Returns a member of a cluster that also trusts this one. */
    private ClientTls stranger(Path key) throws IOException {
        Path both = folder.resolve("both.pem");
        String ours = Files.readString(members).replaceFirst("(?s).*END PRIVATE KEY-----\n", "");
        Files.writeString(both, Files.readString(key) + ours);
        return PeerKey.open(both).client();
    }

    private static CertificateBuilder expired(CertificateBuilder builder) {
        Instant now = Instant.now();
        return builder.valid(now.minus(Duration.ofDays(9)), now.minus(Duration.ofDays(1)));
    }

    @Test
    void wrongServersAreRefused() throws Exception {
        ClientTls client = ClientTls.open(trusted, null, null);
        RespServer other =
                server(CertificateBuilder.named("x").hosts(List.of("10.0.0.1")).issuedBy(authority), false, false);
        assertThatThrownBy(() -> ask(other, client)).hasMessageContaining("127.0.0.1");
        RespServer late = server(
                expired(CertificateBuilder.named("x").hosts(List.of("127.0.0.1")))
                        .issuedBy(authority),
                false,
                false);
        assertThatThrownBy(() -> ask(late, client)).hasMessageContaining("its certificate has expired");
        RespServer selfSigned =
                server(CertificateBuilder.named("x").hosts(List.of("127.0.0.1")).selfSigned(), false, false);
        assertThatThrownBy(() -> ask(selfSigned, client)).hasMessageContaining("not issued by a trusted one");
        RespServer user = server(
                CertificateBuilder.named("x")
                        .hosts(List.of("127.0.0.1"))
                        .onlyForClients()
                        .issuedBy(authority),
                false,
                false);
        assertThatThrownBy(() -> ask(user, client)).hasMessageContaining("does not permit use for TLS server");
    }

    @Test
    void requiredCertificatesAreChecked() throws Exception {
        RespServer server = server(local(), true, false);
        assertThatThrownBy(() -> ask(server, ClientTls.open(trusted, null, null)))
                .hasMessageContaining("it refused the TLS handshake");
        Path bob = write("bob.pem", CertificateBuilder.named("bob").selfSigned());
        assertThatThrownBy(() -> ask(server, ClientTls.open(trusted, bob, null)))
                .hasMessageContaining("it refused the TLS handshake");
    }

    @Test
    void plainTextGetsAReadableReplyAtAPortForTlsOnly() throws Exception {
        RespServer server = server(local(), false, true);
        assertThat(ask(server, null)).contains("this port accepts only TLS connections");
        assertThat(ask(server, ClientTls.open(trusted, null, null))).isEqualTo("user null");
    }

    @Test
    @Tag("full")
    void newConnectionsUseANewCertificate() throws Exception {
        RespServer server = server(local(), false, false);
        IssuedCertificate next = CertificateBuilder.named("next CA").authority().selfSigned();
        Path onlyNext = Files.writeString(folder.resolve("next.pem"), next.certificatePem());
        ClientTls client = ClientTls.open(onlyNext, null, null);
        assertThatThrownBy(() -> ask(server, client)).hasMessageContaining("not issued by a trusted one");
        write(
                "server.pem",
                CertificateBuilder.named("x").hosts(List.of("127.0.0.1")).issuedBy(next));
        Awaitility.await().ignoreExceptions().until(() -> ask(server, client).equals("user null"));
    }

    @Test
    void halfHandshakesDoNotKeepOthersOut() throws Exception {
        Path file = write("server.pem", local());
        RespServer server = RespServer.builder()
                .bossAndWorkers(loops) // One loop, which accepts the connections in their order.
                .handler(new WhoAmI())
                .maxConnections(4)
                .tls(ServerTls.open(peerKey, new ClientCertificates(file, file, null, false, false)), false)
                .start();
        open.add(server);
        List<Socket> half = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            Socket socket = new Socket("127.0.0.1", server.port());
            socket.getOutputStream().write(new byte[] {0x16, 3, 1, 1, 0, 1});
            half.add(socket);
            open.add(socket);
        }
        assertThat(ask(server, ClientTls.open(trusted, null, null))).isEqualTo("user null");
        InputStream oldest = half.get(0).getInputStream();
        assertThat(new String(oldest.readAllBytes(), StandardCharsets.US_ASCII)).isEmpty();
    }

    @Test
    void strangersDoNotTakeThePlacesOfOthers() throws Exception {
        RespServer server = RespServer.builder()
                .handler(new WithLogin())
                .maxConnections(2)
                .tls(ServerTls.open(peerKey, null), false)
                .start();
        open.add(server);
        List<RespClient> strangers = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            strangers.add(connect(server, null));
            assertThat(Patience.get(strangers.get(i).send("PING"))).isEqualTo(RespValue.ok());
        }
        Awaitility.await().until(() -> !strangers.get(0).isOpen());
        assertThat(strangers.get(2).isOpen()).isTrue();
        for (int i = 0; i < 2; i++) {
            assertThat(Patience.get(connect(server, null).send("LOGIN"))).isEqualTo(RespValue.ok());
        }
        Awaitility.await().until(() -> server.connectionCount() == 2);
        assertThat(ask(server, null)).isEqualTo("ERR max number of clients reached");
        assertThat(ask(server, peerKey.client())).isEqualTo("OK");
    }

    /** A copy of the message for each of them would exceed the memory for unread output. */
    @Test
    @Tag("full")
    void slowSubscribersShareALargeMessage() throws Exception {
        List<Broadcaster.Receiver> receivers = new CopyOnWriteArrayList<>();
        Path file = write("server.pem", local());
        RespServer server = RespServer.builder()
                .ledger(new Ledger(Ledger.LEAST_HEAP_BYTES))
                .handler((from, args, reply) -> {
                    receivers.add(() -> from);
                    reply.ok();
                })
                .tls(ServerTls.open(null, new ClientCertificates(file, file, null, false, false)), false)
                .start();
        open.add(server);
        JdkSslContext client = (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(authority.certificate())
                .build();
        List<InputStream> subscribers = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            Socket socket = client.context().getSocketFactory().createSocket("127.0.0.1", server.port());
            open.add(socket);
            socket.getOutputStream().write("subscribe\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(socket.getInputStream().readNBytes(5)).asString().isEqualTo("+OK\r\n");
            subscribers.add(socket.getInputStream());
        }
        byte[] message = new byte[7_000_000];
        new Random(1).nextBytes(message);

        assertThat(new Broadcaster().send(receivers.toArray(Broadcaster.Receiver[]::new), null, message))
                .isTrue();

        for (InputStream subscriber : subscribers) {
            assertThat(subscriber.readNBytes(14)).asString().isEqualTo("*1\r\n$7000000\r\n");
            assertThat(Arrays.mismatch(subscriber.readNBytes(message.length), message))
                    .isEqualTo(-1);
        }
    }

    @Test
    void reportsWhenEachCertificateExpires() throws Exception {
        Instant soon = Instant.now().plus(Duration.ofDays(1)).truncatedTo(ChronoUnit.SECONDS);
        IssuedCertificate own =
                CertificateBuilder.named("server").valid(Instant.EPOCH, soon).issuedBy(authority);
        Path file = Files.writeString(folder.resolve("server.pem"), own.pem() + authority.certificatePem());

        List<CertificateStatus> all = ServerTls.open(peerKey, new ClientCertificates(file, file, trusted, true, false))
                .certificates();
        assertThat(all).extracting(CertificateStatus::purpose).containsExactly("peer", "server", "ca", "client-ca");
        assertThat(all)
                .contains(
                        new CertificateStatus("server", soon, false),
                        new CertificateStatus(
                                "ca", authority.certificate().getNotAfter().toInstant(), false));
    }
}
