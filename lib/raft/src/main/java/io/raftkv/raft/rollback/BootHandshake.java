package io.raftkv.raft.rollback;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.rollback.BootHistory.Seen;
import io.raftkv.raft.transport.BadFrameException;
import io.raftkv.raft.transport.BootMessage;
import io.raftkv.raft.transport.BootMessage.BootEpoch;
import io.raftkv.raft.transport.FrameCodec;
import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ignores messages from a server until the handshake has shown that its data folder was not rolled back. Located
 * between the node and its transport.
 *
 * <pre>
 * A: HELLO epoch, previous ->     B has not seen A before, or saw it last in one of the two: stores the epoch, then ACCEPT
 *                                 B saw A in another epoch:                                  REJECT with that epoch
 * A's history has that epoch:     HELLO epoch, that epoch -> ...
 * A's history lacks that epoch:   A's folder is an older copy, or another folder
 * </pre>
 *
 * <p>In the last case the replicas of A have forgotten votes and entries, and must recover from their peers before they
 * vote and count again. If the folder does not belong to this server at all, the server stops, unless the folder was
 * opened as the replacement of a lost one.
 *
 * <p>A copy that was made in the present epoch cannot be detected. So a new epoch starts from time to time, see
 * {@link BootEpochTimer}.
 *
 * <p>Each frame has a tag of the epoch in which it was sent. Frames of an epoch that was not accepted are dropped,
 * which Raft tolerates.
 *
 * <p>Threads: the first event loop of the node, unless stated otherwise.
 */
public final class BootHandshake implements Transport, Transport.Receiver {
    private static final Logger LOG = LoggerFactory.getLogger(BootHandshake.class);
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** Frames of one peer that are kept while its epoch is being stored. */
    private static final int MAX_DELAYED = 64;

    /** Reacts to a data folder that has forgotten votes and entries. */
    public interface DataLossHandler {
        /**
         * Excludes all replicas from votes and commits until they have recovered. Then stores that, and runs
         * {@code stored} on the first event loop.
         */
        void dataLost(String why, Runnable stored);

        /** Returns whether the folder already has a mark that it lacks votes and entries of this server. */
        boolean isDataLossKnown();
    }

    private static final class Peer {
        /** The last epoch of this server that the peer has accepted. */
        volatile BootEpoch accepted = BootEpoch.NONE;

        /** Whether that is the present epoch. */
        volatile boolean isAccepted;

        /** The last stored epoch of the peer, and the epoch before it, of which frames may be in flight. */
        volatile @Nullable Seen seen;

        volatile BootEpoch seenBefore = BootEpoch.NONE;

        /** The epoch of this server that the peer saw last, according to the peer. */
        BootEpoch lastSeenByPeer = BootEpoch.NONE;

        boolean isContacted;
        long nextHelloNanos;
        long pauseNanos;
        long nextRejectNanos;
        boolean isStoring;
        final ArrayDeque<ByteBuffer> delayed = new ArrayDeque<>();

        /** The last HELLO that arrived during the storing. The peer repeats it only when it has something to send. */
        @Nullable
        BootMessage delayedHello;

        Peer(long nowNanos) {
            nextHelloNanos = nowNanos;
            nextRejectNanos = nowNanos;
        }

        boolean accepts(int tag) {
            Seen last = seen;
            return last != null
                    && (tag == last.epoch().tag()
                            || (seenBefore.boot() == last.epoch().boot() && tag == seenBefore.tag()));
        }
    }

    private final long serverId;
    private final Transport transport;
    private final EventLoop loop;
    private final BootHistoryWriter writer;
    private final SplittableRandom random;
    private final RaftMetrics metrics;
    private final DataLossHandler dataLoss;
    private final Consumer<Throwable> onFailure;
    private final Map<Long, Peer> peers = new ConcurrentHashMap<>();
    private volatile @Nullable Receiver receiver;
    /** The history on the disk, or the one that is being written. */
    private BootHistory history;
    /** The present epoch, which is on the disk. */
    private volatile BootEpoch epoch;

    private boolean isHandlingLoss;
    private boolean closed;

    /**
     * Starts a boot epoch, which is durable on return.
     *
     * @param found the history in the data folder, {@link BootHistory#empty} for a new folder
     * @param onFailure receives a failure of the disk, or that the folder belongs to another server
     */
    public BootHandshake(
            long serverId,
            Transport transport,
            EventLoop loop,
            BootHistory found,
            BootHistoryWriter writer,
            SplittableRandom random,
            RaftMetrics metrics,
            DataLossHandler dataLoss,
            Consumer<Throwable> onFailure)
            throws IOException {
        this.serverId = serverId;
        this.transport = transport;
        this.loop = loop;
        this.writer = writer;
        this.random = random;
        this.metrics = metrics;
        this.dataLoss = dataLoss;
        this.onFailure = onFailure;
        this.history = found.startBoot(random.nextInt());
        writer.writeNow(history);
        this.epoch = history.current();
        history.peers().forEach((server, seen) -> peer(server).seen = seen);
    }

    private Peer peer(long server) {
        return peers.computeIfAbsent(server, id -> new Peer(loop.nowNanos()));
    }

    /** Returns whether {@code server} accepts messages of this server. Threads: any. */
    boolean isAcceptedBy(long server) {
        Peer peer = peers.get(server);
        return peer != null && peer.accepted.boot() == epoch.boot();
    }

    // Transport: any thread.

    @Override
    public void start(Receiver newReceiver) {
        receiver = newReceiver;
        transport.start(this);
    }

    @Override
    public void send(long server, Lane lane, ByteBuffer frame) {
        transport.send(server, lane, tagged(server, frame));
    }

    @Override
    public void send(long server, Lane lane, ByteBuffer head, Bytes tail) {
        transport.send(server, lane, tagged(server, head), tail);
    }

    private ByteBuffer tagged(long server, ByteBuffer frame) {
        Peer peer = peer(server);
        if (!peer.isAccepted) {
            greet(server);
        }
        BootEpoch accepted = peer.accepted;
        BootEpoch present = epoch;
        FrameCodec.tag(frame, (accepted.boot() == present.boot() ? accepted : present).tag());
        return frame;
    }

    @Override
    public long queuedBytes(long server) {
        return transport.queuedBytes(server);
    }

    @Override
    public @Nullable String whyUnreachable(long server) {
        return transport.whyUnreachable(server);
    }

    /** Closes the transport. Waits for a write in progress; nothing is written afterwards. */
    @Override
    public void close() {
        writer.close();
        transport.close();
    }

    @Override
    public void linkChanged(long server, boolean up) {
        if (up) {
            loop.execute(() -> {
                Peer peer = peer(server);
                if (!peer.isAccepted) {
                    greetNow(server, peer);
                }
            });
        }
        receiver().linkChanged(server, up);
    }

    @Override
    public void received(long server, ByteBuffer frame) {
        BootMessage message;
        try {
            message = FrameCodec.bootMessage(frame);
        } catch (BadFrameException e) {
            // The receiver reports it.
            receiver().received(server, frame);
            return;
        }
        Peer peer = peer(server);
        if (message != null) {
            loop.execute(() -> receive(server, peer, message));
        } else if (peer.accepts(FrameCodec.tag(frame))) {
            receiver().received(server, frame);
        } else {
            loop.execute(() -> receiveUnknown(server, peer, frame));
        }
    }

    @Override
    public boolean reserve(int frameBytes) {
        return receiver().reserve(frameBytes);
    }

    @Override
    public void release(int frameBytes) {
        receiver().release(frameBytes);
    }

    private Receiver receiver() {
        Receiver to = receiver;
        if (to == null) {
            throw new IllegalStateException("not started");
        }
        return to;
    }

    // This server introduces itself.

    /** Sends HELLO to {@code server} unless it accepts this server, with growing pauses. Threads: any. */
    public void greet(long server) {
        loop.execute(() -> {
            Peer peer = peer(server);
            if (!peer.isAccepted && loop.nowNanos() - peer.nextHelloNanos >= 0) {
                peer.pauseNanos = Math.min(LONGEST_PAUSE_NANOS, Math.max(FIRST_PAUSE_NANOS, 2 * peer.pauseNanos));
                sendHello(server, peer);
            }
        });
    }

    private void greetNow(long server, Peer peer) {
        peer.pauseNanos = FIRST_PAUSE_NANOS;
        sendHello(server, peer);
    }

    private void sendHello(long server, Peer peer) {
        if (closed || isHandlingLoss) {
            return;
        }
        peer.isContacted = true;
        peer.nextHelloNanos = loop.nowNanos() + peer.pauseNanos;
        BootEpoch previous = peer.lastSeenByPeer.equals(BootEpoch.NONE) ? history.previous() : peer.lastSeenByPeer;
        send(server, BootMessage.hello(history.folder(), epoch, previous));
    }

    private void send(long server, BootMessage message) {
        transport.send(server, Lane.CONTROL, FrameCodec.encode(loop.wallClockMs(), message));
    }

    /** Starts the next epoch. Copies of the folder that were made before can be detected afterwards. */
    void startEpoch() {
        if (closed || isHandlingLoss) {
            return;
        }
        history = history.startEpoch();
        BootEpoch next = history.current();
        write(() -> enter(next));
    }

    private void enter(BootEpoch next) {
        epoch = next;
        peers.forEach((server, peer) -> {
            peer.isAccepted = false;
            if (peer.isContacted) {
                greetNow(server, peer);
            }
        });
    }

    private void write(Runnable done) {
        writer.write(history, () -> {
            if (!closed) {
                done.run();
            }
        });
    }

    // Peers introduce themselves.

    private void receive(long server, Peer peer, BootMessage message) {
        if (closed) {
            return;
        }
        switch (message.kind()) {
            case HELLO -> onHello(server, peer, message);
            case ACCEPT -> onAccept(peer, message.epoch());
            case REJECT -> onReject(server, peer, message);
        }
    }

    private void onHello(long server, Peer peer, BootMessage hello) {
        if (!peer.isAccepted) {
            // The peer may have forgotten this server, or has never seen it.
            greet(server);
        }
        if (peer.isStoring) {
            peer.delayedHello = hello;
            return;
        }
        Seen seen = peer.seen;
        if (seen == null
                || hello.epoch().includes(seen.epoch())
                || hello.previous().includes(seen.epoch())) {
            Seen next = new Seen(hello.folder(), hello.epoch());
            if (next.equals(seen)) {
                send(server, BootMessage.accept(hello.epoch()));
            } else {
                store(server, peer, next);
            }
        } else {
            send(server, BootMessage.reject(seen.folder(), seen.epoch()));
        }
    }

    private void store(long server, Peer peer, Seen next) {
        peer.isStoring = true;
        history = history.see(server, next);
        write(() -> {
            peer.seenBefore = peer.seen == null ? BootEpoch.NONE : peer.seen.epoch();
            peer.seen = next;
            peer.isStoring = false;
            send(server, BootMessage.accept(next.epoch()));
            ByteBuffer frame;
            while ((frame = peer.delayed.poll()) != null) {
                if (peer.accepts(FrameCodec.tag(frame))) {
                    receiver().received(server, frame);
                }
            }
            BootMessage hello = peer.delayedHello;
            if (hello != null) {
                peer.delayedHello = null;
                onHello(server, peer, hello);
            }
        });
    }

    /** Handles a frame of an epoch that was not stored when the frame arrived. */
    private void receiveUnknown(long server, Peer peer, ByteBuffer frame) {
        if (closed) {
            return;
        }
        Seen seen = peer.seen;
        if (peer.accepts(FrameCodec.tag(frame))) {
            receiver().received(server, frame);
        } else if (peer.isStoring) {
            if (peer.delayed.size() < MAX_DELAYED) {
                peer.delayed.add(frame);
            }
        } else {
            metrics.dropped("frame of an unknown boot epoch of a server");
            if (loop.nowNanos() - peer.nextRejectNanos >= 0) {
                peer.nextRejectNanos = loop.nowNanos() + FIRST_PAUSE_NANOS;
                send(
                        server,
                        seen == null
                                ? BootMessage.reject(0, BootEpoch.NONE)
                                : BootMessage.reject(seen.folder(), seen.epoch()));
            }
        }
    }

    private void onAccept(Peer peer, BootEpoch accepted) {
        if (!accepted.includes(peer.accepted) && peer.accepted.boot() == epoch.boot()) {
            return;
        }
        if (epoch.includes(accepted)) {
            peer.accepted = accepted;
            peer.isAccepted = accepted.equals(epoch);
            peer.pauseNanos = 0;
        }
    }

    private void onReject(long server, Peer peer, BootMessage reject) {
        if (isHandlingLoss) {
            return;
        }
        BootEpoch lastSeen = reject.epoch();
        if (lastSeen.equals(BootEpoch.NONE) || history.contains(lastSeen)) {
            boolean isNew = !lastSeen.equals(peer.lastSeenByPeer);
            peer.lastSeenByPeer = lastSeen;
            peer.isAccepted = false;
            if (isNew) {
                greetNow(server, peer);
            } else {
                greet(server);
            }
        } else if (reject.folder() == history.folder() || dataLoss.isDataLossKnown()) {
            handleLoss(server, reject);
        } else {
            onFailure.accept(foreignFolder(server, reject));
        }
    }

    private void handleLoss(long server, BootMessage reject) {
        BootEpoch lastSeen = reject.epoch();
        String why = "server " + Long.toHexString(server) + " saw this server in boot epoch " + lastSeen
                + ", which the data folder does not contain: "
                + (reject.folder() == history.folder()
                        ? "the folder is an older copy, restored or cloned"
                        : "the folder replaces a lost one");
        LOG.error(
                "{}. Later votes and entries of this server are lost. Its replicas neither vote nor count for a majority until"
                        + " they have recovered from a majority of the other voters. That starts automatically. If another"
                        + " process runs with the same server id, stop one of the two for good",
                why);
        isHandlingLoss = true;
        dataLoss.dataLost(why, () -> {
            history = history.forget(lastSeen).startBoot(random.nextInt());
            BootEpoch next = history.current();
            write(() -> {
                isHandlingLoss = false;
                peer(server).lastSeenByPeer = lastSeen;
                enter(next);
            });
        });
    }

    private LogException foreignFolder(long server, BootMessage reject) {
        return new LogException(
                writer.folder(),
                -1,
                "server " + Long.toHexString(server) + " knows server " + Long.toHexString(serverId)
                        + " with another data folder, " + String.format("%016x", reject.folder()) + "; this one is "
                        + String.format("%016x", history.folder())
                        + ". A server that comes back without its votes and entries could lose acknowledged writes",
                "start the server with that folder. If the folder is lost for good, either give this server a new id and let its"
                        + " groups replace the old one, or start it once with the option to replace a lost folder; it then"
                        + " recovers from its peers");
    }

    /** Stops the handshake. Later messages have no effect. */
    public void stop() {
        closed = true;
    }
}
