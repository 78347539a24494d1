package io.raftkv.raft.core;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A message between two replicas of a group. Immutable. */
public sealed interface Message {
    /**
     * Returns the term of the sender. In a pre-vote, returns the term in which the sender would campaign (Raft §9.6).
     */
    long term();

    /** Calls the method of {@code handler} for this kind of message. */
    void dispatch(ReplicaId from, Handler handler);

    /** One method per kind of message, so that a forgotten kind does not compile. */
    interface Handler {
        void onRequestVote(ReplicaId from, RequestVote message);

        void onVoteResponse(ReplicaId from, VoteResponse message);

        void onAppendEntries(ReplicaId from, AppendEntries message);

        void onAppendResponse(ReplicaId from, AppendResponse message);

        void onInstallSnapshot(ReplicaId from, InstallSnapshot message);

        void onSnapshotResponse(ReplicaId from, SnapshotResponse message);

        void onHibernate(ReplicaId from, Hibernate message);

        void onTimeoutNow(ReplicaId from, TimeoutNow message);

        void onRemoved(ReplicaId from, Removed message);

        void onRemovedResponse(ReplicaId from, RemovedResponse message);

        void onReadIndex(ReplicaId from, ReadIndex message);

        void onReadIndexResponse(ReplicaId from, ReadIndexResponse message);

        void onForward(ReplicaId from, Forward message);

        void onForwardResponse(ReplicaId from, ForwardResponse message);

        void onRecoveringResponse(ReplicaId from, RecoveringResponse message);

        void onRecovered(ReplicaId from, Recovered message);

        void onOtherGroup(ReplicaId from, OtherGroup message);
    }

    /**
     * Asks for a vote (Raft §3.4), or for a pre-vote (§9.6).
     *
     * @param transfer whether the leader asked for this election (§3.10), so that the voters do not refuse their votes
     *     because of that leader
     * @param origin see {@link GroupOrigin}
     */
    record RequestVote(long term, boolean preVote, boolean transfer, long lastLogIndex, long lastLogTerm, long origin)
            implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onRequestVote(from, this);
        }
    }

    /**
     * Grants or refuses a vote. A granted pre-vote has the term of the request, any other response that of the voter.
     */
    record VoteResponse(long term, boolean preVote, boolean granted) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onVoteResponse(from, this);
        }
    }

    /**
     * Sends entries to a follower (Raft §3.5). Without entries it is a heartbeat.
     *
     * @param round the newest read round (§6.4), which the response confirms, see {@link ReadRounds}
     * @param origin see {@link GroupOrigin}; 0 when the receiver has replied to this leader
     */
    record AppendEntries(
            long term,
            long prevLogIndex,
            long prevLogTerm,
            long leaderCommit,
            long round,
            long origin,
            List<Entry> entries)
            implements Message {
        public AppendEntries {
            entries = List.copyOf(entries);
        }

        /** Creates a message to a follower that has replied to this leader. */
        public AppendEntries(
                long term, long prevLogIndex, long prevLogTerm, long leaderCommit, long round, List<Entry> entries) {
            this(term, prevLogIndex, prevLogTerm, leaderCommit, round, 0, entries);
        }

        /** Returns the size of the bodies of all entries. */
        public long entryBytes() {
            long bytes = 0;
            for (Entry entry : entries) {
                bytes += entry.bytes();
            }
            return bytes;
        }

        /** Returns this message with only the first {@code count} entries. */
        public AppendEntries withFirstEntries(int count) {
            return new AppendEntries(
                    term, prevLogIndex, prevLogTerm, leaderCommit, round, origin, entries.subList(0, count));
        }

        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onAppendEntries(from, this);
        }

        /** Returns the last index at which the logs agree after a follower has accepted this message. */
        public long lastIndex() {
            return prevLogIndex + entries.size();
        }
    }

    /**
     * The response to {@link AppendEntries} and to a completed snapshot.
     *
     * @param success whether the log agreed at {@code prevLogIndex}
     * @param index on success the index up to which the log agrees with the leader's <em>and is durable</em>; else the
     *     refused prevLogIndex
     * @param hintIndex on refusal the index at which the leader should try next
     * @param hintTerm the term of the follower's entry at {@code hintIndex}
     * @param round the round of the message to which this is the response
     * @param unappliedBytes of committed entries that the follower has not applied, 0 if they are few and new, see
     *     {@link RaftOptions#maxUnappliedBytes}. 1 and 2 stand for a {@link DiskState}
     * @param memory of the follower's server
     */
    record AppendResponse(
            long term,
            boolean success,
            long index,
            long hintIndex,
            long hintTerm,
            long round,
            long unappliedBytes,
            MemoryState memory)
            implements Message {
        public AppendResponse {
            if (unappliedBytes < 0) {
                throw new IllegalArgumentException(unappliedBytes + " bytes to apply");
            }
        }

        /** Creates the response of a server with enough memory. */
        public AppendResponse(
                long term, boolean success, long index, long hintIndex, long hintTerm, long round, long unapplied) {
            this(term, success, index, hintIndex, hintTerm, round, unapplied, MemoryState.FREE);
        }

        /** Returns this response with another state of the memory. */
        public AppendResponse withMemory(MemoryState state) {
            return new AppendResponse(term, success, index, hintIndex, hintTerm, round, unappliedBytes, state);
        }

        /** Returns this response with another backlog. */
        public AppendResponse withUnappliedBytes(long bytes) {
            return new AppendResponse(term, success, index, hintIndex, hintTerm, round, bytes, memory);
        }

        /** Creates the response of a replica without a backlog. */
        public AppendResponse(long term, boolean success, long index, long hintIndex, long hintTerm, long round) {
            this(term, success, index, hintIndex, hintTerm, round, 0);
        }

        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onAppendResponse(from, this);
        }
    }

    /**
     * Sends a piece of a snapshot file (Raft §5.3).
     *
     * @param totalBytes the size of the whole file
     * @param checksum of the whole file: two servers may write different files of the same state
     * @param offset of {@code chunk} in the file; an empty chunk asks how much was received
     */
    record InstallSnapshot(long term, SnapshotMeta meta, long totalBytes, int checksum, long offset, Bytes chunk)
            implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onInstallSnapshot(from, this);
        }
    }

    /**
     * The response to a piece of the snapshot at {@code snapshotIndex}.
     *
     * @param receivedBytes how much of the file the follower has, not yet durable; -1 if it cannot take the snapshot
     * @param windowBytes how many bytes after these may be sent now; 0 if the follower's server takes other snapshots
     *     first
     */
    record SnapshotResponse(long term, long snapshotIndex, long receivedBytes, long windowBytes) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onSnapshotResponse(from, this);
        }
    }

    /**
     * The last heartbeat of a leader that hibernates, see {@link Hibernation}. All entries are committed, and the
     * receiver has them.
     */
    record Hibernate(long term, long lastLogIndex, long lastLogTerm) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onHibernate(from, this);
        }
    }

    /** Makes the receiver campaign at once (Raft §3.10). */
    record TimeoutNow(long term) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onTimeoutNow(from, this);
        }
    }

    /**
     * Notifies the receiver of its removal: the committed configuration at {@code configurationIndex} does not contain
     * it. A receiver with a later configuration ignores the notice, because the sender may be behind. A leader accepts
     * the notice only from a later term.
     *
     * @param origin see {@link GroupOrigin}: the receiver may delete its data, which must not be that of another group
     */
    record Removed(long term, long configurationIndex, long origin) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onRemoved(from, this);
        }
    }

    /** Acknowledges {@link Removed}. */
    record RemovedResponse(long term, long configurationIndex) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onRemovedResponse(from, this);
        }
    }

    /**
     * The response of a replica whose disk has lost acknowledged data, so that no leader counts it, see {@link
     * DiskLossRecovery}.
     *
     * @param nonce a random number for this loss, not 0
     */
    record RecoveringResponse(long nonce, AppendResponse reply) implements Message {
        public RecoveringResponse {
            if (nonce == 0) {
                throw new IllegalArgumentException("a nonce of 0");
            }
        }

        @Override
        public long term() {
            return reply.term();
        }

        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onRecoveringResponse(from, this);
        }
    }

    /** Ends a recovery: the entry at {@code index} is durable on the receiver and on a majority of the other voters. */
    record Recovered(long term, long nonce, long index) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onRecovered(from, this);
        }
    }

    /**
     * Refuses a message of another group with the same id, see {@link GroupOrigin}. Receivers ignore the term.
     *
     * @param origin of the group of the sender
     */
    record OtherGroup(long term, long origin) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onOtherGroup(from, this);
        }
    }

    /**
     * Asks the leader for the index from which earlier reads may be served (Raft §6.4). Receivers ignore the term.
     *
     * @param runId a random number, drawn at the start of the sender
     * @param id not used twice with the same runId
     */
    record ReadIndex(long term, long runId, long id) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onReadIndex(from, this);
        }
    }

    /** Returns the index, or -1 if the sender does not lead. Receivers ignore the term. */
    record ReadIndexResponse(long term, long runId, long id, long index) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onReadIndexResponse(from, this);
        }
    }

    /**
     * Forwards a command to the leader of exactly this term. Only the drivers use this message.
     *
     * @param runId a random number, drawn at the start of the sender
     * @param id not used twice with the same runId
     */
    record Forward(long term, long runId, long id, Bytes command) implements Message {
        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onForward(from, this);
        }
    }

    /**
     * The response to {@link Forward}.
     *
     * @param retryAfterMs if the outcome is BUSY
     * @param result of the state machine, if the outcome is APPLIED
     */
    record ForwardResponse(long term, long runId, long id, Outcome outcome, int retryAfterMs, Bytes result)
            implements Message {
        /** Frames contain the ordinal number. */
        public enum Outcome {
            APPLIED,
            APPLIED_NULL,
            /** The command was not appended, and never will be. */
            NOT_LEADER,
            /** As NOT_LEADER. If the result is not empty, it says why the leader cannot apply the command. */
            BUSY,
            /** The result may name the cause. */
            UNKNOWN
        }

        @Override
        public void dispatch(ReplicaId from, Handler handler) {
            handler.onForwardResponse(from, this);
        }
    }

    /** A message with its addresses. */
    record Envelope(long groupId, ReplicaId from, ReplicaId to, Message message) {}

    /** Returns the id as text, or {@code none}. */
    static String name(@Nullable ReplicaId id) {
        return id == null ? "none" : id.toString();
    }
}
