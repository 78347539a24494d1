package io.raftkv.kvserver.cluster;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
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
        return RespClient.connect(loop, server.host(), server.port(), options.withTls(tls));
    }

    /** Returns a link that opens its connections with {@link #connect}. */
    public final Link link(EventLoop loop, HostPort server, RespClient.Options options, LinkPolicy policy) {
        return new Link(loop, server.toString(), () -> connect(loop, server, options), policy);
    }
}
