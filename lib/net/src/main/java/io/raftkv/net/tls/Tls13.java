package io.raftkv.net.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.TlsReasons;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** What all TLS connections have in common: the version, the provider, and the threads for handshakes. */
final class Tls13 {
    /** The version that members and the clients of RaftKV use. */
    static final String VERSION = "TLSv1.3";

    /** For other programs, if the operator allows it. */
    static final String OLD_VERSION = "TLSv1.2";

    /** The ciphers of version 1.3, and those of 1.2 that are as good: with forward secrecy and authenticated encryption. */
    private static final List<String> CIPHERS = List.of(
            "TLS_AES_128_GCM_SHA256",
            "TLS_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384");

    /** How long the closing of a connection may wait for the other side to read the end of the data. */
    private static final int FAREWELL_MS = 200;

    /** How many handshakes compute at a time. A quarter of the cores leaves the rest to established connections. */
    static final int COMPUTING = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);

    /** Cryptographic steps that wait for a thread. Further ones close their connection. */
    private static final int MAX_WAITING = 10_000;

    /**
     * Executes the cryptographic steps of handshakes, which take some milliseconds, so that event loops are not blocked. The newest step is
     * first: under overload some handshakes then end in time, while all would be late if they advanced together.
     */
    static final Executor HANDSHAKES = handshakes();

    private Tls13() {}

    private static final class NewestFirst extends LinkedBlockingDeque<Runnable> {
        private static final long serialVersionUID = 1L;

        NewestFirst() {
            super(MAX_WAITING);
        }

        @Override
        public boolean offer(Runnable step) {
            return offerFirst(step);
        }
    }

    private static Executor handshakes() {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                COMPUTING,
                COMPUTING,
                10,
                TimeUnit.SECONDS,
                new NewestFirst(),
                new DefaultThreadFactory("raftkv-tls", true));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** The server's side of a connection. */
    private static final class ServerSide extends SslHandler {
        private static final int MAX_SPARE_BYTES = 1024;

        ServerSide(SSLEngine engine) {
            super(engine, false, HANDSHAKES);
        }

        /** Moves an unfinished record into a buffer of its size. Netty would keep up to 128 KiB for it, also while the connection is paused. */
        @Override
        public void channelReadComplete(ChannelHandlerContext context) throws Exception {
            ByteBuf unfinished = internalBuffer();
            int bytes = unfinished.readableBytes();
            if (bytes > 0 && unfinished.capacity() - bytes > MAX_SPARE_BYTES) {
                // A read replaces a buffer whose content was consumed.
                channelRead(context, context.alloc().ioBuffer(bytes).writeBytes(unfinished));
            }
            super.channelReadComplete(context);
        }

        /**
         * Drops a failure that a step of the handshake finds after the connection was closed: its handlers are gone, so Netty would log it with
         * all details, and strangers could fill the disk.
         */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) throws Exception {
            if (!context.isRemoved()) {
                super.exceptionCaught(context, cause);
            }
        }
    }

    /** @param host the name or address of the server, for a client; null for a server */
    static SslHandler newHandler(
            SslContext context, ByteBufAllocator memory, @Nullable String host, int port, int timeoutMs) {
        SslHandler handler = host == null
                ? new ServerSide(context.newEngine(memory))
                : context.newHandler(memory, host, port, HANDSHAKES);
        handler.setHandshakeTimeoutMillis(timeoutMs);
        handler.setCloseNotifyFlushTimeoutMillis(FAREWELL_MS);
        return handler;
    }

    static SslContext build(SslContextBuilder builder) throws IOException {
        return build(builder, VERSION);
    }

    /** Builds the context of a server that also accepts version 1.2. */
    static SslContext buildWithOldVersion(SslContextBuilder builder) throws IOException {
        return build(builder.ciphers(CIPHERS), VERSION, OLD_VERSION);
    }

    static SslContext build(SslContextBuilder builder, String... versions) throws IOException {
        try {
            return builder.sslProvider(SslProvider.JDK).protocols(versions).build();

        } catch (SSLException | IllegalArgumentException e) {
            throw new IOException("a certificate cannot be used: " + TlsReasons.of(e), e);
        }
    }
}
