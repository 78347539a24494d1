package io.raftkv.raft.core;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.ReplicaId;
import org.jspecify.annotations.Nullable;

/** An instruction of a {@link RaftCore} to its driver. The driver executes the effects in the given order. */
public sealed interface Effect {
    void dispatch(Handler handler);

    /** One method per kind of effect. */
    interface Handler {
        void onSend(Send effect);

        void onPersist(Persist effect);

        void onTruncated(Truncated effect);

        void onAppended(Appended effect);

        void onProposalRefused(ProposalRefused effect);

        void onReadReady(ReadReady effect);

        void onReadFailed(ReadFailed effect);

        void onRoleChanged(RoleChanged effect);

        void onSendSnapshot(SendSnapshot effect);

        void onTakeChunk(TakeChunk effect);

        void onInstall(Install effect);

        void onFetch(Fetch effect);

        void onTransferDue(TransferDue effect);

        void onTransferStarted(TransferStarted effect);

        void onConfigurationChanged(ConfigurationChanged effect);

        void onChangeEnded(ChangeEnded effect);

        void onRemoved(Removed effect);

        void onRecoveryEnded(RecoveryEnded effect);

        void onAlarm(Alarm effect);
    }

    /** Sends a message now. A message that must wait for the disk becomes an effect when the disk has finished. */
    record Send(ReplicaId to, Message message) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onSend(this);
        }
    }

    /** Writes to the log, in the order of the sequences. {@link Input.Persisted} reports the end. */
    record Persist(long sequence, GroupWrite write) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onPersist(this);
        }
    }

    /** The log was truncated from {@code fromIndex} on. Proposals in these entries may be lost. */
    record Truncated(long fromIndex) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onTruncated(this);
        }
    }

    /** The proposal {@code token} is the entry at {@code index}. */
    record Appended(long token, long index, long term) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onAppended(this);
        }
    }

    /** The proposal {@code token} was not appended. */
    record ProposalRefused(
            long token, Reason reason, @Nullable ReplicaId leader) implements Effect {
        /** Why nothing was appended. */
        public enum Reason {
            NOT_LEADER,
            TOO_MANY_UNCOMMITTED,
            TOO_MANY_UNAPPLIED,
            TRANSFERRING
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onProposalRefused(this);
        }
    }

    /** The reads with {@code token} may be served when {@code index} is applied. */
    record ReadReady(long token, long index) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onReadReady(this);
        }
    }

    /** The reads with {@code token} cannot be served here. */
    record ReadFailed(long token, Cause cause, @Nullable ReplicaId leader) implements Effect {
        /** Why not. */
        public enum Cause {
            NOT_LEADER,
            /** The leader did not reply in time, or this replica is far behind the leader. */
            NO_ANSWER,
            TOO_MANY
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onReadFailed(this);
        }
    }

    /** Role, term or known leader changed. */
    record RoleChanged(Role role, long term, @Nullable ReplicaId leader, String why) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onRoleChanged(this);
        }
    }

    /** Sends the newest snapshot to {@code to}, which needs compacted entries. */
    record SendSnapshot(ReplicaId to, long term) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onSendSnapshot(this);
        }
    }

    /** Stores a piece of a snapshot, and replies to {@code from} with a {@link Message.SnapshotResponse}. */
    record TakeChunk(ReplicaId from, Message.InstallSnapshot message) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onTakeChunk(this);
        }
    }

    /** Replaces the state machine's state by the received snapshot. The log is replaced already. */
    record Install(SnapshotMeta meta) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onInstall(this);
        }
    }

    /** Reads the entries {@code [from, to]} from disk for a follower, and returns them by {@link Input.Fetched}. */
    record Fetch(ReplicaId peer, long from, long to, long maxBytes) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onFetch(this);
        }
    }

    /**
     * Requests an {@link Input.TransferLeadership} to {@code to}, because that replica is preferred or this leader
     * leaves the group. The driver delays the input while another group of its node transfers leadership. Repeated with
     * every heartbeat.
     */
    record TransferDue(ReplicaId to) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onTransferDue(this);
        }
    }

    /** This leader begins to transfer its leadership to {@code to}. */
    record TransferStarted(ReplicaId to, Trigger trigger) implements Effect {
        /** The reason of a transfer, with its text for the log. */
        public enum Trigger {
            /** By {@link Input.TransferLeadership}. */
            ASKED("requested by a caller"),
            PREFERRED("the target is the preferred leader"),
            LEAVES("this replica leaves the group"),
            /** By {@link Input.StandAside}. */
            STANDS_ASIDE("this server gives up its leaderships"),
            DISK_STALLED("the disk of this server does not finish a write"),
            /** By {@link Input.Shortage}. */
            SHORTAGE("this server lacks disk space or memory");

            public final String text;

            Trigger(String text) {
                this.text = text;
            }
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onTransferStarted(this);
        }
    }

    /** {@code configuration} is in force now. The entry or snapshot at {@code index} contains it. */
    record ConfigurationChanged(long index, Configuration configuration) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onConfigurationChanged(this);
        }
    }

    /** The result of {@link Input.ChangeMembers} or {@link Input.AbortChange}. */
    record ChangeEnded(
            long token, Outcome outcome, @Nullable ReplicaId leader) implements Effect {
        /** How it ended. */
        public enum Outcome {
            /** The requested configuration is committed. */
            DONE,
            /** Nothing was changed: this replica does not lead. */
            NOT_LEADER,
            /** Nothing was changed: another change is in progress. */
            UNDER_WAY,
            /** Nothing was changed: the group already follows a newer plan. */
            STALE_VERSION,
            /** Nothing was changed: one of the new replicas was removed before, and ids are never reused. */
            RETIRED_REPLICA,
            /** Nothing was changed: one of the read-only replicas is a voter. */
            VOTER_AS_READ_ONLY,
            /** The change ends at its present step. If that is the first one, the voters are the same as before. */
            ABORTED,
            /** The abort came after the joint configuration of the last step, so the change continues. */
            TOO_LATE,
            /** This replica has lost its leadership; the next leader finishes the step if it is joint. */
            LEADERSHIP_LOST
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onChangeEnded(this);
        }
    }

    /** This replica was removed: the committed configuration at {@code index} does not contain it. */
    record Removed(long index) implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onRemoved(this);
        }
    }

    /** The replica has recovered from a loss of acknowledged data: it votes and counts again. */
    record RecoveryEnded() implements Effect {
        @Override
        public void dispatch(Handler handler) {
            handler.onRecoveryEnded(this);
        }
    }

    /** Something impossible was observed: a disk has lost acknowledged data, or a message is malformed. */
    record Alarm(String what) implements Effect {
        /** Part of the text after a loss of data. The simulator treats each such alarm as an error. */
        public static final String DATA_LOSS = "its disk has lost acknowledged data";

        @Override
        public void dispatch(Handler handler) {
            handler.onAlarm(this);
        }
    }
}
