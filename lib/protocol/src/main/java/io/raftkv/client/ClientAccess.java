package io.raftkv.client;

import io.raftkv.config.ConfigException;
import io.raftkv.config.Secret;
import io.raftkv.config.Setting;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.resp.Credentials;
import io.raftkv.resp.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * How a client logs in, and how it recognises the servers.
 *
 * <pre>{@code
 * ClientAccess.NONE.withLogin("alice", Secret.of(password)).withTls(Path.of("ca.pem"))
 * }</pre>
 *
 * <p>Threads: immutable.
 */
public record ClientAccess(
        @Setting(text = "The user to log in as. It has no effect without a password.", defaultValue = "default")
        String user,

        @Setting(text = "The password of `user`.", optional = true)
        Secret password,

        @Setting(name = "password-file", text = "The file whose first line is the password of `user`.", optional = true)
        Path passwordFile,

        @Setting(text = "Whether to connect with TLS. `tls-ca` and `tls-cert` imply it.", defaultValue = "false")
        boolean tls,

        @Setting(
                name = "tls-ca",
                text = "The certificates that issue those of the servers, in PEM. Default: those that Java trusts.",
                optional = true)
        Path tlsCa,

        @Setting(name = "tls-cert", text = "The certificate of this client, in PEM.", optional = true)
        Path tlsCert,

        @Setting(
                name = "tls-key",
                text = "The private key of `tls-cert`, in PEM. Without this setting, `tls-cert` contains it.",
                optional = true)
        Path tlsKey,

        @Setting(
                text = "The peer key of the cluster. With it, the client connects as a member, which has all rights.",
                optional = true)
        Path peerKey) {
    private static final Path NO_FILE = Path.of("");

    /** Plain text without a password. */
    public static final ClientAccess NONE =
            new ClientAccess(Credentials.DEFAULT_USER, Secret.NONE, NO_FILE, false, NO_FILE, NO_FILE, NO_FILE, NO_FILE);

    /** Returns a copy that logs in as this user. */
    public ClientAccess withLogin(String name, Secret secret) {
        return new ClientAccess(name, secret, NO_FILE, tls, tlsCa, tlsCert, tlsKey, peerKey);
    }

    /** Returns a copy that uses TLS, and accepts servers with a certificate issued by one in this file. */
    public ClientAccess withTls(Path issuers) {
        return new ClientAccess(user, password, passwordFile, true, issuers, tlsCert, tlsKey, peerKey);
    }

    /** Returns a copy that shows a certificate to the servers. */
    public ClientAccess withCertificate(Path certificate, Path key) {
        return new ClientAccess(user, password, passwordFile, true, tlsCa, certificate, key, peerKey);
    }

    /** Returns a copy that connects as a member of the cluster. An empty path changes nothing. */
    public ClientAccess withPeerKey(Path file) {
        return new ClientAccess(user, password, passwordFile, tls, tlsCa, tlsCert, tlsKey, file);
    }

    /**
     * Returns options for connections with this access. Reads the files, and reads those for TLS again when they change.
     *
     * @throws ConfigException if a file cannot be used; the message names it and the reason
     */
    public RespClient.Options applyTo(RespClient.Options options) {
        Secret secret = Secret.find("password", password, passwordFile, null);
        return options.withTls(openTls())
                .withCredentials(secret.isEmpty() ? null : new Credentials(user, secret.reveal()));
    }

    private @Nullable ClientTls openTls() {
        try {
            if (given(peerKey) != null) {
                return PeerKey.open(peerKey).client();
            }
            return tls || given(tlsCa) != null || given(tlsCert) != null
                    ? ClientTls.open(given(tlsCa), given(tlsCert), given(tlsKey))
                    : null;
        } catch (IOException e) {
            throw new ConfigException("tls", String.valueOf(e.getMessage()));
        }
    }

    private static @Nullable Path given(Path file) {
        return file.equals(NO_FILE) ? null : file;
    }
}
