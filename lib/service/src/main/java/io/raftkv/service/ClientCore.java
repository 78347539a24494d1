package io.raftkv.service;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.client.Backoff;
import io.raftkv.client.RequestEngine;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.PeerKey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The thread, the connections and the open requests of a client. Threads: any. */
final class ClientCore {
    /** Leaves room on a connection, which takes 1,024 requests. */
    static final int MAX_OPEN = 1_000;

    private static final int CLOSE_MS = 500;

    private final EventLoopGroup loops;
    private final RequestEngine engine;
    private final List<HostPort> seeds;
    private final LeaderSearch search;
    private final @Nullable Path peerKey;
    private final int timeoutMs;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    /** @param service null for any */
    ClientCore(List<HostPort> seeds, @Nullable String service, @Nullable Path peerKey, int timeoutMs)
            throws IOException {
        PeerKey key = peerKey == null ? null : PeerKey.open(peerKey);
        this.peerKey = peerKey;
        this.loops = SocketIo.newLoops(1, new DefaultThreadFactory("raftkv-service-client", true));
        this.engine =
                new RequestEngine(loops.next(), MAX_OPEN, MAX_OPEN + " calls have stayed open", new Backoff(10, 200));
        this.seeds = seeds;
        this.timeoutMs = timeoutMs;
        // On the loop, because the search begins at once.
        this.search = loops.submit(() -> new LeaderSearch(engine, seeds, service, key))
                .syncUninterruptibly()
                .getNow();
    }

    /** Returns a client with its own connection to one member, for a long request that would delay the others. */
    ClientCore apart(HostPort member) throws IOException {
        return new ClientCore(List.of(member), null, peerKey, timeoutMs);
    }

    static int checkedMs(Duration timeout) {
        if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(Duration.ofDays(1)) > 0) {
            throw new IllegalArgumentException("a time limit is 1 ms to one day, not " + timeout);
        }
        return (int) timeout.toMillis();
    }

    RequestEngine engine() {
        return engine;
    }

    List<HostPort> seeds() {
        return seeds;
    }

    LeaderSearch search() {
        return search;
    }

    int timeoutMs() {
        return timeoutMs;
    }

    /**
     * Fails the open requests, and ends the thread.
     *
     * @param last sends a last request, on the loop
     */
    void close(Supplier<CompletableFuture<?>> last) {
        if (isClosed.compareAndSet(false, true)) {
            engine.run(() -> {
                engine.close();
                Runnable end = () -> loops.shutdownGracefully(0, CLOSE_MS, TimeUnit.MILLISECONDS);
                loops.schedule(end, CLOSE_MS, TimeUnit.MILLISECONDS);
                last.get().whenComplete((reply, failure) -> end.run());
            });
        }
        loops.terminationFuture().awaitUninterruptibly(10, TimeUnit.SECONDS);
    }
}
