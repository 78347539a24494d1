package io.raftkv.raft.sim.checks;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.Message.Envelope;
import io.raftkv.raft.sim.cluster.SimCluster;
import io.raftkv.raft.sim.world.SimNetwork;
import io.raftkv.raft.transport.BadFrameException;
import io.raftkv.raft.transport.FrameCodec;
import java.nio.ByteBuffer;

/** Decodes all frames between servers, and checks the promises in them. */
public final class FrameChecks implements SimNetwork.FrameListener {
    private final SimCluster cluster;

    public FrameChecks(SimCluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public void sent(long from, long to, ByteBuffer frame) {
        try {
            for (Envelope envelope : FrameCodec.decode(from, to, frame)) {
                cluster.world()
                        .trace(() ->
                                "  " + from + " -> " + to + " group " + envelope.groupId() + " " + envelope.message());
                check(envelope);
            }
        } catch (BadFrameException e) {
            throw cluster.world().failure("server " + from + " sent a bad frame: " + e.getMessage());
        }
    }

    private void check(Envelope envelope) {
        Invariants invariants = cluster.invariants(envelope.groupId());
        envelope.message().dispatch(envelope.from(), new Checks(invariants, envelope.to()));
    }

    private record Checks(Invariants invariants, ReplicaId to) implements Message.Handler {
        /** A candidate may request votes before its own vote is durable, but it must not lead before. */
        @Override
        public void onRequestVote(ReplicaId from, Message.RequestVote message) {
            invariants.requestsVotes(from, message.term(), message.preVote());
        }

        @Override
        public void onVoteResponse(ReplicaId from, Message.VoteResponse message) {
            if (message.preVote()) {
                return;
            }
            invariants.promisedTerm(from, message.term());
            if (message.granted()) {
                invariants.vote(from, message.term(), to);
            }
        }

        @Override
        public void onAppendEntries(ReplicaId from, Message.AppendEntries message) {
            invariants.promisedTerm(from, message.term());
            invariants.vote(from, message.term(), from);
        }

        @Override
        public void onAppendResponse(ReplicaId from, Message.AppendResponse message) {
            invariants.promisedTerm(from, message.term());
            if (message.success()) {
                invariants.promisedIndex(from, message.term(), message.index());
            }
        }

        @Override
        public void onInstallSnapshot(ReplicaId from, Message.InstallSnapshot message) {
            invariants.promisedTerm(from, message.term());
        }

        @Override
        public void onSnapshotResponse(ReplicaId from, Message.SnapshotResponse message) {}

        @Override
        public void onHibernate(ReplicaId from, Message.Hibernate message) {
            invariants.promisedTerm(from, message.term());
            invariants.vote(from, message.term(), from);
        }

        @Override
        public void onTimeoutNow(ReplicaId from, Message.TimeoutNow message) {}

        @Override
        public void onRemoved(ReplicaId from, Message.Removed message) {}

        @Override
        public void onRemovedResponse(ReplicaId from, Message.RemovedResponse message) {}

        @Override
        public void onForward(ReplicaId from, Message.Forward message) {}

        @Override
        public void onForwardResponse(ReplicaId from, Message.ForwardResponse message) {}

        @Override
        public void onReadIndex(ReplicaId from, Message.ReadIndex message) {}

        @Override
        public void onReadIndexResponse(ReplicaId from, Message.ReadIndexResponse message) {
            if (message.index() < 0) {
                invariants.promisedTerm(from, message.term());
            }
        }

        @Override
        public void onRecoveringResponse(ReplicaId from, Message.RecoveringResponse message) {
            onAppendResponse(from, message.reply());
        }

        @Override
        public void onRecovered(ReplicaId from, Message.Recovered message) {}

        /** All servers of a run have the same initial configuration, so this message is an error. */
        @Override
        public void onOtherGroup(ReplicaId from, Message.OtherGroup message) {
            throw new IllegalStateException(from + " treats " + to + " as a replica of another group");
        }
    }
}
