package io.raftkv.kvserver.cluster;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Sends the requests of a {@link MoveGate} over one connection to each server. A connection is closed after a failure, and when it is idle.
 *
 * <p>Threads: any. The connections belong to one event loop.
 */
public final class PeerCalls implements MoveGate.Peers {
    /** Enough for a TLS handshake on a busy machine. */
    private static final int PATIENCE_MS = 5_000;

    private static final int IDLE_MS = 10_000;

    /** Each shard has at most one request for a server. */
    private static final RespClient.Options OPTIONS = RespClient.Options.DEFAULT.withMaxInFlight(1 << 15);

    private final PeerConnector connector;
    private final EventLoop loop;
    private final Map<HostPort, Link> links = new HashMap<>();

    private static final class Link {
        final CompletableFuture<RespClient> client;
        long requests;

        Link(CompletableFuture<RespClient> client) {
            this.client = client;
        }
    }

    public PeerCalls(PeerConnector connector, EventLoop loop) {
        this.connector = connector;
        this.loop = loop;
    }

    @Override
    public CompletableFuture<RespValue> send(HostPort server, String[] command) {
        return CompletableFuture.completedFuture(command).thenComposeAsync(same -> sendInLoop(server, same), loop);
    }

    private CompletableFuture<RespValue> sendInLoop(HostPort server, String[] command) {
        Link link = links.get(server);
        if (link == null) {
            link = new Link(connector.connect(loop, server, OPTIONS));
            links.put(server, link);
            closeWhenIdle(server, link);
        }
        Link used = link;
        used.requests++;
        return used.client
                .thenCompose(client -> client.send(command))
                .orTimeout(PATIENCE_MS, TimeUnit.MILLISECONDS)
                .whenCompleteAsync(
                        (reply, failure) -> {
                            if (failure != null) {
                                close(server, used);
                            }
                        },
                        loop);
    }

    private void closeWhenIdle(HostPort server, Link link) {
        long before = link.requests;
        loop.schedule(
                () -> {
                    if (link.requests == before) {
                        close(server, link);
                    } else {
                        closeWhenIdle(server, link);
                    }
                },
                IDLE_MS,
                TimeUnit.MILLISECONDS);
    }

    private void close(HostPort server, Link link) {
        links.remove(server, link);
        link.client.thenAccept(RespClient::close);
    }
}
