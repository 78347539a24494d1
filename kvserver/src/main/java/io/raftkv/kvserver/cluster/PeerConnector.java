package io.raftkv.kvserver.cluster;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.net.ConnectionCount;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Connects to other KV servers. With a peer key, both sides check it.
 *
 * <p>Threads: any. A simulation overrides {@link #connect}.
 */
public class PeerConnector {
    /** Connects without a peer key. */
    public static final PeerConnector PLAIN = new PeerConnector(null);

    private final @Nullable ClientTls tls;

    /** @param tls from the peer key; null without one */
    public PeerConnector(@Nullable ClientTls tls) {
        this.tls = tls;
    }

    /** Opens a connection, see {@link RespClient#connect}. */
    public CompletableFuture<RespClient> connect(EventLoop loop, HostPort server, RespClient.Options options) {
        Runnable release = ConnectionCount.OF_PROCESS.tryOpen();
        if (release == null) {
            return refusal(loop);
        }
        RespClient.Options counted = options.withTls(tls).withOnClose(() -> {
            release.run();
            options.onClose().run();
        });
        CompletableFuture<RespClient> client = RespClient.connect(loop, server.host(), server.port(), counted);
        client.whenComplete((open, failure) -> {
            if (failure != null) {
                release.run();
            }
        });
        return client;
    }

    /** Fails later, as each attempt to connect does. */
    private static CompletableFuture<RespClient> refusal(EventLoop loop) {
        CompletableFuture<RespClient> refused = new CompletableFuture<>();
        loop.execute(() -> refused.completeExceptionally(
                new IOException("this server can open too few files to connect; raise its limit (ulimit -n)")));
        return refused;
    }

    /** Like {@link #link}, for a lasting connection that serves a single client. It leaves the last files to the others. */
    public final Link linkOfClient(EventLoop loop, HostPort server, RespClient.Options options, LinkPolicy policy) {
        return new Link(
                loop,
                server.toString(),
                () -> ConnectionCount.OF_PROCESS.isScarce() ? refusal(loop) : connect(loop, server, options),
                policy);
    }

    /** Returns a link that opens its connections with {@link #connect}. */
    public final Link link(EventLoop loop, HostPort server, RespClient.Options options, LinkPolicy policy) {
        return new Link(loop, server.toString(), () -> connect(loop, server, options), policy);
    }
}
