package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.Message.Envelope;
import io.raftkv.raft.replica.UserCode;
import io.raftkv.raft.transport.BadFrameException;
import io.raftkv.raft.transport.FrameCodec;
import io.raftkv.raft.transport.FrameContents;
import io.raftkv.raft.transport.Transport;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the frames of other servers and passes the messages to the replicas. A message to a replica that is not open
 * here can be an invitation, or may need a reply nevertheless.
 *
 * <p>Threads: any. Replicas receive their messages on their event loops.
 */
final class InboundMessages implements Transport.Receiver {
    /** Smaller entries need no reservation. So a server without memory still takes part in elections and changes of members. */
    private static final int SMALL_BYTES = 4 << 10;

    private final NodeResources node;
    private final RaftNodeOptions options;
    private final OpenReplicas replicas;
    private final List<LoopScheduler> schedulers;
    private final UserCode.Frequent invitations;

    InboundMessages(NodeResources node, OpenReplicas replicas, List<LoopScheduler> schedulers) {
        this.node = node;
        this.options = node.options();
        this.replicas = replicas;
        this.schedulers = schedulers;
        this.invitations = new UserCode.Frequent(options.onInvited());
    }

    @Override
    public boolean reserve(int frameBytes) {
        return frameBytes <= OutboundMessages.SHARED_FRAME_BYTES
                || node.transit().tryTake(frameBytes);
    }

    @Override
    public void release(int frameBytes) {
        if (frameBytes > OutboundMessages.SHARED_FRAME_BYTES) {
            node.transit().release(frameBytes);
        }
    }

    @Override
    public void received(long server, ByteBuffer frame) {
        if (node.isStopped().getAsBoolean()) {
            return;
        }
        List<Envelope> envelopes = new ArrayList<>();
        try {
            FrameCodec.decode(server, options.serverId(), frame, new FrameContents() {
                @Override
                public void wallClock(long ms) {
                    node.clocks().received(server, ms);
                }

                @Override
                public void message(Envelope envelope) {
                    envelopes.add(envelope);
                }

                @Override
                public void serverHeartbeat(long bootId) {
                    node.liveness().receive(server, bootId);
                }
            });
        } catch (BadFrameException e) {
            dropped("frame from " + Long.toHexString(server) + ": " + e.getMessage());
            return;
        }
        envelopes.replaceAll(this::reserved);
        if (schedulers.size() == 1) {
            schedulers.get(0).loop().runInLoop(() -> envelopes.forEach(this::deliver));
            return;
        }
        Map<EventLoop, List<Envelope>> byLoop = new LinkedHashMap<>();
        for (Envelope envelope : envelopes) {
            byLoop.computeIfAbsent(
                            LoopScheduler.of(envelope.groupId(), schedulers).loop(), loop -> new ArrayList<>())
                    .add(envelope);
        }
        byLoop.forEach((loop, messages) -> loop.runInLoop(() -> messages.forEach(this::deliver)));
    }

    /** Reserves the memory of the entries for their way to the replica. Without room, returns the message without them. */
    private Envelope reserved(Envelope envelope) {
        long bytes = bytesToReserve(envelope);
        if (bytes == 0 || node.transit().tryTake(bytes)) {
            return envelope;
        }
        Message heartbeat = ((Message.AppendEntries) envelope.message()).withFirstEntries(0);
        return new Envelope(envelope.groupId(), envelope.from(), envelope.to(), heartbeat);
    }

    private static long bytesToReserve(Envelope envelope) {
        long bytes = envelope.message() instanceof Message.AppendEntries append ? append.entryBytes() : 0;
        return bytes > SMALL_BYTES ? bytes : 0;
    }

    private void dropped(String why) {
        options.metrics().dropped(why);
        options.observer().dropped(why);
    }

    private void deliver(Envelope envelope) {
        long reserved = bytesToReserve(envelope);
        if (reserved > 0) {
            LoopScheduler.of(envelope.groupId(), schedulers)
                    .afterIteration(() -> node.transit().release(reserved));
        }
        ReplicaDriver replica = replicas.get(envelope.groupId());
        if (replica != null && envelope.to().equals(replica.replica().self())) {
            replica.receive(envelope.from(), envelope.message());
            return;
        }
        if (envelope.to().incarnation() <= node.log().dropped(envelope.groupId())
                && deliverForDropped(envelope, replica)) {
            return;
        }
        invite(envelope, replica);
        dropped("message for " + envelope.to() + " of group " + envelope.groupId());
    }

    /**
     * Reports a replica that a leader has added and that is not open here. The leader sends its messages again later.
     */
    private void invite(Envelope envelope, @Nullable ReplicaDriver open) {
        boolean fromLeader = envelope.message() instanceof Message.AppendEntries
                || envelope.message() instanceof Message.InstallSnapshot;
        long known = open == null
                ? node.log().dropped(envelope.groupId())
                : open.replica().self().incarnation();
        if (fromLeader && envelope.to().incarnation() > known) {
            invitations.run(() -> options.onInvited().invited(envelope.groupId(), envelope.to()));
        }
    }

    /** Handles a message to a dropped replica. Returns false if nothing was to be done. */
    private boolean deliverForDropped(Envelope envelope, @Nullable ReplicaDriver open) {
        if (envelope.message() instanceof Message.Removed removed) {
            // The sender reports this removal itself. Replying with another Removed would loop.
            Message response = new Message.RemovedResponse(removed.term(), removed.configurationIndex());
            LoopScheduler.of(envelope.groupId(), schedulers)
                    .send(envelope.groupId(), envelope.to(), envelope.from(), response);
            return true;
        }
        if (open != null) {
            // The sender has an old configuration. It may have been removed as well.
            open.receiveForDropped(envelope.from());
            return true;
        }
        return false;
    }

    @Override
    public void linkChanged(long server, boolean up) {
        if (!up) {
            replicas.forEachInLoop(replica -> replica.linkDown(server));
        }
    }
}
