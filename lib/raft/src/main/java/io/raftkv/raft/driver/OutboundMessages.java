package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.Message.Envelope;
import io.raftkv.raft.transport.FrameCodec;
import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.Transport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Collects what the replicas of one event loop send in an iteration, and sends one frame per peer and lane. Threads:
 * the event loop.
 */
final class OutboundMessages {
    /**
     * The largest frame with several messages. A receiver without memory skips a larger frame. G1 would give whole regions to an array
     * of 512 KiB.
     */
    static final int SHARED_FRAME_BYTES = 500 << 10;

    private static final int SHARED_MESSAGE_BYTES = SHARED_FRAME_BYTES - FrameCodec.HEADER_BYTES;

    private static final class Frame {
        final Lane lane;
        List<Envelope> envelopes = new ArrayList<>();
        int bytes;

        Frame(Lane lane) {
            this.lane = lane;
        }
    }

    private final EventLoop loop;
    private final Transport transport;
    private final long maxPeerQueueBytes;
    private final Map<Long, Frame> control = new TreeMap<>();
    private final Map<Long, Frame> bulk = new TreeMap<>();
    private Set<Long> congested = Set.of();

    /** @param maxPeerQueueBytes a peer with more queued bytes is congested */
    OutboundMessages(EventLoop loop, Transport transport, long maxPeerQueueBytes) {
        this.loop = loop;
        this.transport = transport;
        this.maxPeerQueueBytes = maxPeerQueueBytes;
    }

    /** Updates {@link #congested}. Called once per iteration. */
    void findCongested() {
        congested = Set.of();
        for (long server : control.keySet()) {
            if (transport.queuedBytes(server) > maxPeerQueueBytes) {
                if (congested.isEmpty()) {
                    congested = new TreeSet<>();
                }
                congested.add(server);
            }
        }
    }

    /** Returns the servers that receive no new entries, because too many bytes are queued for them. */
    Set<Long> congested() {
        return congested;
    }

    void add(long groupId, ReplicaId from, ReplicaId to, Message message) {
        Lane lane = message instanceof Message.InstallSnapshot ? Lane.BULK : Lane.CONTROL;
        Frame frame = (lane == Lane.BULK ? bulk : control).computeIfAbsent(to.server(), server -> new Frame(lane));
        int bytes = FrameCodec.bytes(message);
        Envelope envelope = new Envelope(groupId, from, to, message);
        if (bytes > SHARED_MESSAGE_BYTES && message instanceof Message.AppendEntries append) {
            // An append is also a heartbeat. That heartbeat must arrive even if the follower skips the entries.
            add(groupId, from, to, append.withFirstEntries(0));
            send(to.server(), frame);
            FrameCodec.Pieces alone = FrameCodec.encodeAppend(loop.wallClockMs(), envelope);
            transport.send(to.server(), lane, alone.head(), alone.tail());
            return;
        }
        if (frame.bytes > 0 && frame.bytes + bytes > SHARED_MESSAGE_BYTES) {
            send(to.server(), frame);
        }
        frame.envelopes.add(envelope);
        frame.bytes += bytes;
    }

    /** Sends the collected messages. */
    void flush() {
        control.forEach(this::sendUnlessEmpty);
        bulk.forEach(this::sendUnlessEmpty);
    }

    private void sendUnlessEmpty(long server, Frame frame) {
        if (frame.bytes > 0) {
            send(server, frame);
        }
    }

    private void send(long server, Frame frame) {
        transport.send(server, frame.lane, FrameCodec.encode(loop.wallClockMs(), frame.envelopes));
        frame.envelopes = new ArrayList<>();
        frame.bytes = 0;
    }
}
