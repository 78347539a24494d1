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

    /** For requests that are not retried at another server. Leaves enough time for a TLS handshake on a busy machine. */
    public static final RespClient.Options PATIENT = RespClient.Options.DEFAULT.withConnectTimeoutMs(5_000);

    /** The end of each message about a connection for which a server has no file. */
    public static final String TOO_FEW_FILES = "can open too few files; raise its limit (ulimit -n)";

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
        loop.execute(() -> refused.completeExceptionally(new IOException("this server " + TOO_FEW_FILES)));
        return refused;
    }

    /** Returns whether this process has files for further connections of {@link #linkOfClient}, at either end. */
    public static boolean hasRoomForClients() {
        return !ConnectionCount.OF_PROCESS.isScarce();
    }

    /**
     * Returns whether a connection between two servers has failed because one of them is at its limit of open files or of clients. Such a failure
     * lasts until clients disconnect, or an operator raises the limit.
     */
    public static boolean isAboutRoom(String message) {
        return message.endsWith(TOO_FEW_FILES) || message.endsWith("max number of clients reached");
    }

    /** Like {@link #link}, for a lasting connection that serves a single client. It leaves the last files to the others. */
    public final Link linkOfClient(EventLoop loop, HostPort server, RespClient.Options options, LinkPolicy policy) {
        return new Link(
                loop,
                server.toString(),
                () -> !hasRoomForClients() ? refusal(loop) : connect(loop, server, options),
                policy);
    }

    /** Returns a link that opens its connections with {@link #connect}. */
    public final Link link(EventLoop loop, HostPort server, RespClient.Options options, LinkPolicy policy) {
        return new Link(loop, server.toString(), () -> connect(loop, server, options), policy);
    }
}
