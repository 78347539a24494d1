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
    /** More messages to one peer are split into several frames. */
    private static final int MAX_FRAME_BYTES = 4 << 20;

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
        if (frame.bytes > 0 && frame.bytes + bytes > MAX_FRAME_BYTES) {
            send(to.server(), frame);
        }
        frame.envelopes.add(new Envelope(groupId, from, to, message));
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
