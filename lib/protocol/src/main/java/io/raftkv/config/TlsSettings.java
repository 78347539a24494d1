package io.raftkv.config;

import io.raftkv.net.tls.PeerKey;
import io.raftkv.net.tls.ServerTls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How a coordinator node or a KV server recognises other members and clients. The names for clients are those of Redis.
 *
 * <p>Threads: immutable.
 */
public record TlsSettings(
        @Setting(
                text =
                        "The file by which the members of a cluster recognise each other; `raftkv certs` makes it. With it, all"
                                + " connections between members use TLS, and programs without the file are no members. Every"
                                + " coordinator node and KV server of the cluster needs it.",
                optional = true)
        Path peerKey,

        @Setting(
                name = "tls-cert-file",
                text =
                        "The certificate of this process, followed by those of its issuers, in PEM. With it, clients can use TLS"
                                + " on the same ports.",
                optional = true)
        Path tlsCertFile,

        @Setting(
                name = "tls-key-file",
                text = "The private key of `tls-cert-file`, in PEM. Without this setting, `tls-cert-file` contains it.",
                optional = true)
        Path tlsKeyFile,

        @Setting(
                name = "tls-ca-cert-file",
                text = "The certificates that issue those of clients, in PEM. Without this setting, clients need none.",
                optional = true)
        Path tlsCaCertFile,

        @Setting(
                name = "tls-auth-clients",
                text = "Whether clients with TLS need a certificate issued by one in `tls-ca-cert-file`.",
                defaultValue = "yes")
        AuthClients tlsAuthClients,

        @Setting(
                name = "tls-auth-clients-user",
                text = "`CN`: a client with a certificate is logged in as the user whose name is the common name of the"
                        + " certificate.",
                defaultValue = "off")
        CertificateUser tlsAuthClientsUser,

        @Setting(
                name = "tls-only",
                text = "Whether clients without TLS are refused. Needs `peerKey`, so that the members use TLS too.",
                defaultValue = "false")
        boolean tlsOnly,

        @Setting(
                name = "tls-protocols",
                text =
                        "The versions of TLS for clients: TLSv1.3, or \"TLSv1.2 TLSv1.3\". Members always use version 1.3.",
                defaultValue = "TLSv1.3")
        TlsProtocols tlsProtocols) {
    private static final Path NO_FILE = Path.of("");

    /** Plain text only. */
    public static final TlsSettings NONE =
            new TlsSettings(NO_FILE, NO_FILE, NO_FILE, NO_FILE, AuthClients.YES, CertificateUser.OFF, false);

    /** Whether clients need a certificate. */
    public enum AuthClients {
        NO,
        OPTIONAL,
        YES;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** What a client's certificate says about its user. */
    public enum CertificateUser {
        OFF("off"),
        COMMON_NAME("CN");

        private final String text;

        CertificateUser(String text) {
            this.text = text;
        }

        @Override
        public String toString() {
            return text;
        }
    }

    /** Checks the settings that depend on each other. */
    public TlsSettings {
        boolean hasCertificate = isGiven(tlsCertFile);
        if (!hasCertificate && (isGiven(tlsKeyFile) || isGiven(tlsCaCertFile) || tlsOnly)) {
            throw new ConfigException("tls-cert-file", "is missing; the other settings for TLS need it");
        }
        if (tlsOnly && !isGiven(peerKey)) {
            throw new ConfigException("peerKey", "is missing; with tls-only, the members of the cluster need TLS too");
        }
        if (tlsAuthClientsUser != CertificateUser.OFF && !isGiven(tlsCaCertFile)) {
            throw new ConfigException("tls-ca-cert-file", "is missing; tls-auth-clients-user needs it");
        }
    }

    /** Accepts only version 1.3. */
    public TlsSettings(
            Path peerKey,
            Path tlsCertFile,
            Path tlsKeyFile,
            Path tlsCaCertFile,
            AuthClients tlsAuthClients,
            CertificateUser tlsAuthClientsUser,
            boolean tlsOnly) {
        this(
                peerKey,
                tlsCertFile,
                tlsKeyFile,
                tlsCaCertFile,
                tlsAuthClients,
                tlsAuthClientsUser,
                tlsOnly,
                TlsProtocols.FROM_1_3);
    }

    private static boolean isGiven(Path file) {
        return !file.equals(NO_FILE);
    }

    /** Returns whether only members can take part in the cluster. */
    public boolean hasPeerKey() {
        return isGiven(peerKey);
    }

    /**
     * Reads the peer key.
     *
     * @return null if there is none
     * @throws IOException if the file cannot be used; the message names it and the reason
     */
    public @Nullable PeerKey openPeerKey() throws IOException {
        return hasPeerKey() ? PeerKey.open(peerKey) : null;
    }

    /**
     * Reads the files for the ports of this process.
     *
     * @param members from {@link #openPeerKey}
     * @return null if the ports accept only plain text
     * @throws IOException if a file cannot be used; the message names it and the reason
     */
    public @Nullable ServerTls openPorts(@Nullable PeerKey members) throws IOException {
        if (isGiven(tlsCertFile)) {
            boolean usesIssuers = isGiven(tlsCaCertFile) && tlsAuthClients != AuthClients.NO;
            return ServerTls.open(
                    members,
                    new ServerTls.ClientCertificates(
                            tlsCertFile,
                            isGiven(tlsKeyFile) ? tlsKeyFile : tlsCertFile,
                            usesIssuers ? tlsCaCertFile : null,
                            tlsAuthClients == AuthClients.YES,
                            tlsAuthClientsUser == CertificateUser.COMMON_NAME,
                            tlsProtocols == TlsProtocols.FROM_1_2));
        }
        return members == null ? null : ServerTls.open(members, null);
    }
}
