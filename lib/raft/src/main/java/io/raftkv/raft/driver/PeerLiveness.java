package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.transport.FrameCodec;
import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.Transport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges heartbeats between servers, in place of those of all hibernating groups. A server is reported as lost if it
 * is silent for an election time-out, or if it has restarted. The groups that relied on it then wake.
 *
 * <p>Threads: the first event loop, unless stated otherwise.
 */
final class PeerLiveness {
    private static final class Peer {
        /** Number of hibernating groups that rely on this server. */
        int groups;

        long heartbeatNanos;
        long bootId;
    }

    private final EventLoop loop;
    private final Transport transport;
    private final long bootId;
    private final long intervalNanos;
    private final long timeoutNanos;
    private final LongConsumer lost;
    private final AtomicInteger hibernating = new AtomicInteger();
    private final SortedMap<Long, Peer> peers = new TreeMap<>();
    private EventLoop.@Nullable Scheduled timer;
    private long timerAt;
    private boolean closed;

    /** @param lost receives the ids of lost servers; called on the event loop */
    PeerLiveness(RaftNodeOptions options, Transport transport, LongConsumer lost) {
        this.loop = options.loops().get(0);
        this.transport = transport;
        // 0 stands for none.
        this.bootId = options.seed() | 1;
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(options.raft().heartbeatMs);
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(options.raft().electionMinMs);
        this.lost = lost;
    }

    /** A replica of this node hibernates and relies on {@code servers}. Threads: any event loop. */
    void hibernates(Collection<Long> servers) {
        hibernating.incrementAndGet();
        loop.runInLoop(() -> watch(servers));
    }

    /** A replica that relied on {@code servers} wakes. Threads: any event loop. */
    void wakes(Collection<Long> servers) {
        hibernating.decrementAndGet();
        loop.runInLoop(() -> unwatch(servers));
    }

    /** Returns the number of hibernating replicas of this node. Threads: any. */
    int hibernating() {
        return hibernating.get();
    }

    private void watch(Collection<Long> servers) {
        for (long server : servers) {
            peers.computeIfAbsent(server, id -> aliveNow(new Peer())).groups++;
        }
        if (timer == null && !closed && !peers.isEmpty()) {
            schedule();
        }
    }

    private void unwatch(Collection<Long> servers) {
        for (long server : servers) {
            Peer peer = peers.get(server);
            if (peer != null && --peer.groups == 0) {
                peers.remove(server);
            }
        }
    }

    private Peer aliveNow(Peer peer) {
        peer.heartbeatNanos = loop.nowNanos();
        return peer;
    }

    /** Receives a heartbeat. Threads: any. */
    void receive(long server, long itsBootId) {
        loop.runInLoop(() -> {
            Peer peer = peers.get(server);
            if (peer == null) {
                return;
            }
            boolean isRestarted = peer.bootId != 0 && peer.bootId != itsBootId;
            peer.bootId = itsBootId;
            aliveNow(peer);
            if (isRestarted) {
                lost.accept(server);
            }
        });
    }

    private void schedule() {
        timerAt = loop.nowNanos() + intervalNanos;
        timer = loop.schedule(intervalNanos, this::exchange);
    }

    private void exchange() {
        timer = null;
        if (closed || peers.isEmpty()) {
            return;
        }
        long now = loop.nowNanos();
        if (now - timerAt > timeoutNanos / 2) {
            // This loop stalled. Heartbeats that arrived meanwhile are still in the sockets.
            peers.values().forEach(this::aliveNow);
        }
        List<Long> silent = new ArrayList<>();
        peers.forEach((server, peer) -> {
            transport.send(server, Lane.CONTROL, FrameCodec.encodeServerHeartbeat(loop.wallClockMs(), bootId));
            if (now - peer.heartbeatNanos > timeoutNanos) {
                // Reported again after another time-out, if a group still relies on it.
                aliveNow(peer);
                silent.add(server);
            }
        });
        schedule();
        silent.forEach(lost::accept);
    }

    void close() {
        closed = true;
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }
}
