package io.raftkv.net.tls;

import io.netty.channel.Channel;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.raftkv.net.TlsReasons;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * How a program connects with TLS: which servers it trusts, and the certificate that it shows.
 *
 * <p>Threads: any.
 */
public final class ClientTls {
    /** The first handshake of a process takes up to a second, because it loads hundreds of classes. */
    private static final int FIRST_HANDSHAKE_MS = 5_000;
    /** A busy host accepts a connection at once, but needs time for a TLS handshake. Each repetition would cost it the same again. */
    private static final int MIN_HANDSHAKE_MS = 2_000;

    private static volatile boolean isFirst = true;

    private final Supplier<SslContext> context;

    ClientTls(Supplier<SslContext> context) {
        this.context = context;
    }

    /**
     * Reads the files of a client. They are read again when they change.
     *
     * @param trusted the certificates that issue those of servers; null for those that Java trusts
     * @param certificate the client's own certificate; null for none
     * @param key the private key of {@code certificate}; null if the same file contains it
     * @throws IOException if a file cannot be used; the message names it and the reason
     */
    public static ClientTls open(@Nullable Path trusted, @Nullable Path certificate, @Nullable Path key)
            throws IOException {
        return open(trusted, certificate, key, Tls13.VERSION);
    }

    /** As {@link #open}, for a server of another product, which may have only TLS 1.2. */
    public static ClientTls openForOthers(@Nullable Path trusted, @Nullable Path certificate, @Nullable Path key)
            throws IOException {
        return open(trusted, certificate, key, Tls13.VERSION, Tls13.OLD_VERSION);
    }

    private static ClientTls open(
            @Nullable Path trusted, @Nullable Path certificate, @Nullable Path key, String... versions)
            throws IOException {
        List<Path> paths = new ArrayList<>();
        if (trusted != null) {
            paths.add(trusted);
        }
        if (certificate != null) {
            paths.add(certificate);
            paths.add(key == null ? certificate : key);
        }
        WatchedFiles<SslContext> files = WatchedFiles.open(paths, pems -> {
            SslContextBuilder builder = SslContextBuilder.forClient();
            if (trusted != null) {
                builder.trustManager(Trust.inAll(pems.get(0)));
            }
            if (certificate != null) {
                int own = pems.size() - 2;
                Identity identity = Identity.of(pems.get(own), pems.get(own + 1));
                builder.keyManager(identity.keyManagers());
            }
            return Tls13.build(builder, versions);
        });
        return new ClientTls(files::value);
    }

    /**
     * Begins the handshake on a channel, or begins it as soon as the channel is connected. The handlers of the channel exchange plain
     * text. What they send before the end of the handshake waits for it. Must be called on the channel's loop.
     *
     * @param host the name or address for which the server's certificate must be valid
     * @param timeoutMs for the handshake, which has at least 2 s, and the first one of a process 5 s
     * @return completes on the channel's loop. Fails with an {@link SSLException} that gives the reason; the channel is then
     *     closed
     */
    public CompletableFuture<Void> start(Channel channel, String host, int port, int timeoutMs) {
        int limitMs = Math.max(isFirst ? FIRST_HANDSHAKE_MS : MIN_HANDSHAKE_MS, timeoutMs);
        SslHandler handler = Tls13.newHandler(context.get(), channel.alloc(), host, port, limitMs);
        CompletableFuture<Void> result = new CompletableFuture<>();
        handler.handshakeFuture().addListener(done -> {
            if (done.isSuccess()) {
                isFirst = false;
                result.complete(null);
            } else {
                SSLException failure = new SSLException(TlsReasons.of(done.cause()));
                failure.initCause(done.cause());
                result.completeExceptionally(failure);
            }
        });
        channel.pipeline().addFirst(handler);
        return result;
    }

    /** Makes the handshake on a socket that blocks. The certificate of the server must be valid for {@code host}. */
    public Socket start(Socket socket, String host, int port) throws IOException {
        JdkSslContext jdk = (JdkSslContext) context.get();
        SSLSocket encrypted = (SSLSocket) jdk.context().getSocketFactory().createSocket(socket, host, port, true);
        SSLParameters parameters = encrypted.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm(
                "HTTPS"); // Otherwise the name in the certificate would not matter.
        encrypted.setSSLParameters(parameters);
        encrypted.startHandshake();
        return encrypted;
    }
}
