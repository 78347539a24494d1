package io.raftkv.kvserver.pubsub;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tells another server that this one has started, until its {@link PeerMessages} arrive here. That server may not know this one yet, or may
 * pause after a failed connection.
 *
 * <p>Threads: {@link #sendToAll} any; the rest one event loop.
 */
public final class Greeting {
    /** The subcommand of RKV.PUBSUB. */
    public static final String WORD = "STARTED";

    private static final RespValue NOT_YET = RespValue.integer(0);
    private static final int RETRY_MS = 50;
    /** A server that is cut off from the coordinator does not learn of a new one. */
    private static final int PATIENCE_MS = 3_000;

    private final HostPort self;
    private final EventLoop loop;
    private final Link link;
    private final long beginNanos = System.nanoTime();
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

    private Greeting(ShardTable table, EventLoop loop, HostPort server) {
        this.self = table.self();
        this.loop = loop;
        this.link = table.peers().link(loop, server, RespClient.Options.DEFAULT, LinkPolicy.NONE);
    }

    /** Greets all other servers. Never fails: those that are down, silent or of an earlier release are left out. */
    public static CompletableFuture<?> sendToAll(ShardTable table, EventLoop loop) {
        return CompletableFuture.allOf(table.topology().nodes().stream()
                .filter(node -> !node.self())
                .map(node -> new Greeting(table, loop, node.address()).start())
                .toArray(CompletableFuture[]::new));
    }

    private CompletableFuture<?> start() {
        loop.execute(this::send);
        return ended;
    }

    private void send() {
        link.ask(PeerLink.PATIENCE_MS, "RKV.PUBSUB", WORD, self.toString()).whenComplete((reply, failure) -> {
            if (NOT_YET.equals(reply) && System.nanoTime() - beginNanos < TimeUnit.MILLISECONDS.toNanos(PATIENCE_MS)) {
                loop.schedule(this::send, RETRY_MS, TimeUnit.MILLISECONDS);
            } else {
                link.close();
                ended.complete(null);
            }
        });
    }
}
