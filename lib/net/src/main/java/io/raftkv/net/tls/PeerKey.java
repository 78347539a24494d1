package io.raftkv.net.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file by which the members of a cluster recognise each other: a private key, its certificates, and the self-signed
 * certificates that the member trusts. Another member is accepted if its certificates lead to one of them. Normally all members
 * share one file with one self-signed certificate. A file with two of them allows to change the key without a stop.
 *
 * <p>The file is read again when it changes. Open connections stay open.
 *
 * <p>Threads: any.
 */
public final class PeerKey {
    /** The server name with which members connect. The accepting side then uses the peer key, and not a certificate for clients. */
    static final String SERVER_NAME = "member.raftkv";

    private static final Logger LOG = LoggerFactory.getLogger(PeerKey.class);
    private static final int HANDSHAKE_MS = 5_000;

    private final WatchedFiles<Contexts> file;

    private record Contexts(SslContext server, SslContext client) {}

    private PeerKey(Path path) throws IOException {
        file = WatchedFiles.open(List.of(path), files -> contexts(files.get(0)));
    }

    /**
     * Reads a file.
     *
     * @throws IOException if the file cannot be used; the message names it and the reason
     */
    public static PeerKey open(Path file) throws IOException {
        return new PeerKey(file);
    }

    private static Contexts contexts(PemFile file) throws IOException {
        Identity own = Identity.of(file, file);
        Trust trust = Trust.in(file);
        trust.checkAccepts(own, file.path());
        SslContext server = Tls13.build(SslContextBuilder.forServer(own.keyManagers())
                .trustManager(trust)
                .clientAuth(ClientAuth.REQUIRE));
        SslContext client = Tls13.build(SslContextBuilder.forClient()
                .keyManager(own.keyManagers())
                .trustManager(trust)
                .serverName(new SNIHostName(SERVER_NAME))
                .endpointIdentificationAlgorithm(null)); // All members may share one certificate.
        return new Contexts(server, client);
    }

    Stream<CertificateStatus> certificates() {
        return CertificateStatus.of("peer", Identity.chain(file.files().get(0).certificates()), file);
    }

    SslContext server() {
        return file.value().server();
    }

    /** Returns how a member connects to other members. */
    public ClientTls client() {
        return new ClientTls(() -> file.value().client());
    }

    /** Returns a socket that is not connected. When it connects, both sides check the peer key. */
    public Socket newSocket() throws IOException {
        SSLSocket socket = (SSLSocket) sockets().createSocket();
        socket.setEnabledProtocols(new String[] {Tls13.VERSION});
        // A server that hangs must not block the handshake. Afterwards the time between two messages has no limit.
        socket.setSoTimeout(HANDSHAKE_MS);
        socket.addHandshakeCompletedListener(done -> {
            try {
                socket.setSoTimeout(0);
            } catch (SocketException closed) {
                LOG.debug("a connection between members was closed early", closed);
            }
        });
        return socket;
    }

    /** Returns a socket that is not bound. It accepts only connections of members. */
    public ServerSocket newServerSocket() throws IOException {
        return new MemberServerSocket(this);
    }

    /** Puts TLS over an accepted connection, and requires the peer key. */
    SSLSocket secure(Socket accepted) throws IOException {
        SSLSocket socket = (SSLSocket) sockets().createSocket(accepted, null, true);
        socket.setEnabledProtocols(new String[] {Tls13.VERSION});
        socket.setNeedClientAuth(true);
        return socket;
    }

    private SSLSocketFactory sockets() {
        return ((JdkSslContext) file.value().server()).context().getSocketFactory();
    }
}
