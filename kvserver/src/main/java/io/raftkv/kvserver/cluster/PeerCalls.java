package io.raftkv.kvserver.cluster;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Sends requests, such as those of a {@link MoveGate}, over one connection to each server. A connection is closed after a failure, and when it is idle.
 *
 * <p>Threads: any. The connections belong to one event loop.
 */
public final class PeerCalls implements MoveGate.Peers {
    /** Includes the time to connect. */
    private static final int PATIENCE_MS = PeerConnector.PATIENT.connectTimeoutMs();

    private static final int PAUSE_MS = 500;

    private static final LinkPolicy POLICY = LinkPolicy.untilIdle(10_000);

    /** Each shard has at most one request for a server. */
    private static final RespClient.Options OPTIONS = PeerConnector.PATIENT.withMaxInFlight(1 << 15);

    private final PeerConnector connector;
    private final EventLoop loop;
    private final Map<HostPort, Link> links = new HashMap<>();

    public PeerCalls(PeerConnector connector, EventLoop loop) {
        this.connector = connector;
        this.loop = loop;
    }

    @Override
    public CompletableFuture<RespValue> send(HostPort server, String[] command) {
        return CompletableFuture.completedFuture(command)
                .thenComposeAsync(same -> linkTo(server).ask(PATIENCE_MS, same), loop);
    }

    /** Like {@link #send}, after a pause. Never completes if the loop ends meanwhile. */
    public CompletableFuture<RespValue> sendLater(HostPort server, String[] command) {
        return CompletableFuture.supplyAsync(
                        () -> command, task -> loop.schedule(task, PAUSE_MS, TimeUnit.MILLISECONDS))
                .thenCompose(same -> send(server, same));
    }

    private Link linkTo(HostPort server) {
        return links.computeIfAbsent(server, added -> connector.link(loop, added, OPTIONS, POLICY));
    }
}
