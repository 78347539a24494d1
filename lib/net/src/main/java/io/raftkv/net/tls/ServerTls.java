package io.raftkv.net.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SniHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * How a port accepts TLS connections. Members of the cluster name {@link PeerKey#SERVER_NAME} as the server, and then both sides check
 * the peer key. All others see the certificate for clients.
 *
 * <p>Threads: any.
 */
public final class ServerTls {
    /** The first byte of each TLS connection. No other protocol of a shared port begins with it. */
    public static final byte FIRST_BYTE = 0x16;

    private static final int HANDSHAKE_MS = 10_000;
    private static final int MAX_HELLO_BYTES = 16 * 1024;
    // Of channels. They count only after the handshake.
    private static final AttributeKey<Boolean> IS_MEMBER = AttributeKey.valueOf(ServerTls.class, "member");
    private static final AttributeKey<Boolean> NAMES_USER = AttributeKey.valueOf(ServerTls.class, "names user");

    private final @Nullable PeerKey peerKey;
    private final @Nullable WatchedFiles<SslContext> clients;
    private final boolean namesUser;

    private ServerTls(@Nullable PeerKey peerKey, @Nullable WatchedFiles<SslContext> clients, boolean namesUser) {
        this.peerKey = peerKey;
        this.clients = clients;
        this.namesUser = namesUser;
    }

    /**
     * The files for the TLS connections of clients.
     *
     * @param certificate the server's certificate, followed by those of the issuers
     * @param key the private key of the certificate; may be the same file
     * @param issuers those whose certificates identify clients; null for none
     * @param isRequired whether each client needs a certificate
     * @param namesUser whether the common name of a client's certificate is the name of its user
     * @param acceptsTls12 whether clients may use version 1.2
     */
    public record ClientCertificates(
            Path certificate,
            Path key,
            @Nullable Path issuers,
            boolean isRequired,
            boolean namesUser,
            boolean acceptsTls12) {
        /** Accepts only version 1.3. */
        public ClientCertificates(
                Path certificate, Path key, @Nullable Path issuers, boolean isRequired, boolean namesUser) {
            this(certificate, key, issuers, isRequired, namesUser, false);
        }
    }

    /**
     * Reads the certificate for clients. It is read again when it changes.
     *
     * @param peerKey null if the members of the cluster do not use TLS
     * @param forClients null if clients cannot use TLS
     * @throws IOException if a file cannot be used; the message names it and the reason
     */
    public static ServerTls open(@Nullable PeerKey peerKey, @Nullable ClientCertificates forClients)
            throws IOException {
        if (forClients == null) {
            return new ServerTls(peerKey, null, false);
        }
        List<Path> paths = new ArrayList<>(List.of(forClients.certificate(), forClients.key()));
        if (forClients.issuers() != null) {
            paths.add(forClients.issuers());
        }
        WatchedFiles<SslContext> files = WatchedFiles.open(paths, pems -> {
            Identity own = Identity.of(pems.get(0), pems.get(1));
            SslContextBuilder builder = SslContextBuilder.forServer(own.keyManagers());
            if (pems.size() > 2) {
                builder.trustManager(Trust.inAll(pems.get(2)))
                        .clientAuth(forClients.isRequired() ? ClientAuth.REQUIRE : ClientAuth.OPTIONAL);
            }
            return forClients.acceptsTls12() ? Tls13.buildWithOldVersion(builder) : Tls13.build(builder);
        });
        return new ServerTls(peerKey, files, forClients.namesUser());
    }

    /** Returns the state of all certificates that are in use. */
    public List<CertificateStatus> certificates() {
        Stream.Builder<Stream<CertificateStatus>> all = Stream.builder();
        if (peerKey != null) {
            all.add(peerKey.certificates());
        }
        if (clients != null) {
            List<PemFile> used = clients.files();
            List<X509Certificate> chain = Identity.chain(used.get(0).certificates());
            all.add(CertificateStatus.of("server", chain.subList(0, 1), clients));
            all.add(CertificateStatus.of("ca", chain.subList(1, chain.size()), clients));
            all.add(CertificateStatus.of(
                    "client-ca", used.size() > 2 ? used.get(2).certificates() : List.of(), clients));
        }
        return all.build().flatMap(part -> part).toList();
    }

    /**
     * Begins the handshake on a channel whose first byte is {@link #FIRST_BYTE}. That byte must not be consumed yet. The handlers of the
     * channel then exchange plain text. The channel is closed if the handshake fails or takes more than 10 s.
     */
    public void accept(Channel channel) {
        channel.pipeline().addFirst(new ServerName(), new PacedEncryption(channel), new HandshakeWatch());
    }

    /** Closes a connection at once if its handshake has not ended. Returns whether it did. Threads: any. */
    public static boolean abortHandshake(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        if (first == null || channel.pipeline().get(HandshakeWatch.class) == null) {
            return false;
        }
        first.close(); // Passes by the handler of TLS, which would first complete the handshake.
        return true;
    }

    /** Returns whether the other side of a connection has proved that it has the peer key. Valid after the first decrypted byte. */
    public static boolean isMember(Channel channel) {
        return Boolean.TRUE.equals(channel.attr(IS_MEMBER).get());
    }

    /**
     * Returns how many bytes of the unfinished writes with a promise have been encrypted. Their buffers are still kept, but the channel counts
     * only what is left of them. Returns 0 without TLS. Threads: the channel's loop.
     */
    public static long encryptedOfUnfinished(Channel channel) {
        PacedEncryption encryption = channel.pipeline().get(PacedEncryption.class);
        return encryption == null ? 0 : encryption.encryptedOfUnfinished();
    }

    /** Returns whether a connection of a server uses TLS. */
    public static boolean isEncrypted(Channel channel) {
        return channel.pipeline().get(PacedEncryption.class) != null;
    }

    /** Returns the user whom the client's certificate names; null for none. */
    public static @Nullable String userOf(Channel channel) {
        SslHandler handler = channel.pipeline().get(SslHandler.class);
        if (handler == null || !Boolean.TRUE.equals(channel.attr(NAMES_USER).get())) {
            return null;
        }
        try {
            X509Certificate certificate =
                    (X509Certificate) handler.engine().getSession().getPeerCertificates()[0];
            return commonName(certificate.getSubjectX500Principal().getName());
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            return null;
        }
    }

    static @Nullable String commonName(String subject) {
        try {
            for (Rdn part : new LdapName(subject).getRdns()) {
                if (part.getType().equalsIgnoreCase("CN") && part.getValue() instanceof String name) {
                    return name;
                }
            }
            return null;
        } catch (InvalidNameException e) {
            throw new IllegalStateException("the JDK returned an invalid name", e);
        }
    }

    /** Selects the certificate by the server name in the first message, and replaces itself by the handler of TLS. */
    private final class ServerName extends SniHandler {
        ServerName() {
            super(
                    (String name, io.netty.util.concurrent.Promise<SslContext> found) -> {
                        SslContext context = contextFor(name);
                        return context == null
                                ? found.setFailure(new SSLException(
                                        "it does not use the peer key, and this port has no certificate for clients"))
                                : found.setSuccess(context);
                    },
                    MAX_HELLO_BYTES,
                    HANDSHAKE_MS);
        }

        @Override
        protected void replaceHandler(ChannelHandlerContext context, String name, SslContext selected)
                throws Exception {
            context.channel().attr(IS_MEMBER).set(isPeerName(name));
            context.channel().attr(NAMES_USER).set(namesUser && !isPeerName(name));
            super.replaceHandler(context, name, selected);
        }

        @Override
        protected SslHandler newSslHandler(SslContext selected, ByteBufAllocator allocator) {
            return Tls13.newHandler(selected, allocator, null, 0, HANDSHAKE_MS);
        }
    }

    private boolean isPeerName(@Nullable String name) {
        return peerKey != null && PeerKey.SERVER_NAME.equals(name);
    }

    private @Nullable SslContext contextFor(@Nullable String name) {
        if (peerKey != null && isPeerName(name)) {
            return peerKey.server();
        }
        return clients == null ? null : clients.value();
    }
}
