package io.raftkv.raft.core;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An event that a {@link RaftCore} processes. */
public sealed interface Input {
    void dispatch(Handler handler);

    /** One method per kind of input. */
    interface Handler {
        void onTick();

        void onReceive(Receive input);

        void onPropose(Propose input);

        void onRead(Read input);

        void onPersisted(Persisted input);

        void onSnapshotStored(SnapshotStored input);

        void onTrimLog(TrimLog input);

        void onMessageToRemoved(MessageToRemoved input);

        void onAskWhetherRemoved(AskWhetherRemoved input);

        void onSnapshotReceived(SnapshotReceived input);

        void onSnapshotSending(SnapshotSending input);

        void onSnapshotFailed(SnapshotFailed input);

        void onFetched(Fetched input);

        void onLinkDown(LinkDown input);

        void onPaused();

        void onDataLossFound();

        void onTransferLeadership(TransferLeadership input);

        void onPreferLeader(PreferLeader input);

        void onStandAside(StandAside input);

        void onShortage(Shortage input);

        void onChangeMembers(ChangeMembers input);

        void onAbortChange(AbortChange input);

        void onFlush(Flush input);
    }

    /** Fires the timers that are due. Passed after the messages of a loop iteration, never before them. */
    record Tick() implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onTick();
        }
    }

    /** A message has arrived. The core refuses malformed content. */
    record Receive(ReplicaId from, Message message) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onReceive(this);
        }
    }

    /**
     * Proposes a batch of commands, which become one entry.
     *
     * @param token returned in {@link Effect.Appended} or {@link Effect.ProposalRefused}
     * @param wallClockMs the clock of this server, from which the log time of the entry is computed, see {@link LogClock}
     * @param clusterTimeMs the cluster time as this server estimates it
     */
    record Propose(long token, long wallClockMs, long clusterTimeMs, List<Bytes> commands) implements Input {
        public Propose {
            commands = List.copyOf(commands);
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onPropose(this);
        }
    }

    /** Asks for an index from which a batch of reads is linearizable. */
    record Read(long token, ReadMode mode) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onRead(this);
        }
    }

    /** All {@link Effect.Persist} up to {@code sequence} are durable. */
    record Persisted(long sequence) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onPersisted(this);
        }
    }

    /** A snapshot is durable, so the log before it may be compacted. */
    record SnapshotStored(SnapshotMeta meta) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onSnapshotStored(this);
        }
    }

    /**
     * Deletes the log before the newest snapshot, without a tail.
     *
     * @param sparesFollowers whether a leader keeps the entries that followers are about to store
     * @param sparesKept whether the entries of {@link RaftCore#keepLog} stay
     */
    record TrimLog(boolean sparesFollowers, boolean sparesKept) implements Input {
        public TrimLog(boolean sparesFollowers) {
            this(sparesFollowers, false);
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onTrimLog(this);
        }
    }

    /**
     * {@code from} has sent a message to an earlier replica of this server, which was removed. The message is ignored.
     * If {@code from} was removed too, it receives a notice.
     */
    record MessageToRemoved(ReplicaId from) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onMessageToRemoved(this);
        }
    }

    /** Asks {@code members} whether this replica was removed from the group, see {@link RemovalNotice}. */
    record AskWhetherRemoved(Set<ReplicaId> members) implements Input {
        public AskWhetherRemoved {
            members = Collections.unmodifiableSortedSet(new TreeSet<>(members));
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onAskWhetherRemoved(this);
        }
    }

    /** A snapshot of the leader is stored, checked and loaded. */
    record SnapshotReceived(ReplicaId from, SnapshotMeta meta) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onSnapshotReceived(this);
        }
    }

    /**
     * The driver is sending the snapshot at {@code index} to {@code peer}, which will need the entries after it.
     *
     * @param bytes the size of the file
     */
    record SnapshotSending(ReplicaId peer, long index, long bytes) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onSnapshotSending(this);
        }
    }

    /** The snapshot could not be sent to {@code peer}. */
    record SnapshotFailed(ReplicaId peer) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onSnapshotFailed(this);
        }
    }

    /** The result of {@link Effect.Fetch}; no entries if they could not be read. */
    record Fetched(ReplicaId peer, List<Entry> entries) implements Input {
        public Fetched {
            entries = List.copyOf(entries);
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onFetched(this);
        }
    }

    /** The link to {@code peer} broke. This is a hint, which only shortens the wait for an election. */
    record LinkDown(ReplicaId peer) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onLinkDown(this);
        }
    }

    /**
     * This process was paused, so its timers are late. Passed before the messages of the loop iteration. Messages that
     * arrived during the pause are still unread, so no time-out of this period proves a failure.
     */
    record Paused() implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onPaused();
        }
    }

    /** The disk is an older copy and lacks acknowledged data, see {@link DiskLossRecovery}. */
    record DataLossFound() implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onDataLossFound();
        }
    }

    /** Transfers leadership to {@code target} (Raft §3.10). */
    record TransferLeadership(ReplicaId target) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onTransferLeadership(this);
        }
    }

    /** Sets the preferred leader; null if there is none. See {@link LeaderPreference}. */
    record PreferLeader(@Nullable ReplicaId replica) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onPreferLeader(this);
        }
    }

    /**
     * Makes this replica transfer its leadership and refrain from campaigns, or ends that. See {@link
     * LeaderPreference}.
     */
    record StandAside(boolean aside) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onStandAside(this);
        }
    }

    /** Reports what the server of this replica lacks from now on. See {@link LeadershipTransfer}. */
    record Shortage(DiskState disk, boolean lacksMemory) implements Input {
        public static final Shortage NONE = new Shortage(DiskState.FREE, false);

        /** Returns whether the server lacks disk space or memory. */
        boolean exists() {
            return disk != DiskState.FREE || lacksMemory;
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onShortage(this);
        }
    }

    /**
     * Makes {@code voters} the voters of the group, see {@link MembershipChange}.
     *
     * @param token returned in {@link Effect.ChangeEnded}
     * @param voters not empty
     * @param readOnly the learners that stay
     * @param mapVersion of the plan that contains the change
     * @param replaces whether an open request with a smaller version is aborted
     */
    record ChangeMembers(
            long token, SortedSet<ReplicaId> voters, SortedSet<ReplicaId> readOnly, long mapVersion, boolean replaces)
            implements Input {
        /** Creates a request that keeps no learners. */
        public ChangeMembers(long token, SortedSet<ReplicaId> voters, long mapVersion) {
            this(token, voters, new TreeSet<>(), mapVersion, false);
        }

        public ChangeMembers {
            if (voters.isEmpty()) {
                throw new IllegalArgumentException("a group cannot be without voters");
            }
            long servers =
                    voters.stream().mapToLong(ReplicaId::server).distinct().count();
            if (servers < voters.size()) {
                throw new IllegalArgumentException("a server would have two votes: " + voters);
            }
            // By way of a list, which drops the order of the caller.
            voters = Collections.unmodifiableSortedSet(new TreeSet<>(List.copyOf(voters)));
            readOnly = Collections.unmodifiableSortedSet(new TreeSet<>(List.copyOf(readOnly)));
            long all = Stream.concat(voters.stream(), readOnly.stream())
                    .mapToLong(ReplicaId::server)
                    .distinct()
                    .count();
            if (all < voters.size() + readOnly.size()) {
                throw new IllegalArgumentException("a server would have two replicas: " + voters + " and " + readOnly);
            }
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onChangeMembers(this);
        }
    }

    /** Reverts a change whose new replicas are still learners. */
    record AbortChange(long token) implements Input {
        @Override
        public void dispatch(Handler handler) {
            handler.onAbortChange(this);
        }
    }

    /**
     * Sends entries to the followers, in as few messages as possible. Passed at the end of a loop iteration.
     *
     * @param congested servers whose links are too full: their replicas receive no entries now, but all other messages
     */
    record Flush(Set<Long> congested) implements Input {
        public Flush {
            congested = Set.copyOf(congested);
        }

        @Override
        public void dispatch(Handler handler) {
            handler.onFlush(this);
        }
    }
}
