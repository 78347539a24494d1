package io.raftkv.raft;

import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Describes a group as one of its replicas sees it.
 *
 * <p>{@code snapshotIndex <= lastApplied <= commitIndex <= lastIndex}, and the log holds the entries
 * {@code [firstIndex, lastIndex]}.
 *
 * @param knownCommitIndex the highest commit index that this replica knows of, which is that of a leader while the replica is behind:
 *     {@code commitIndex <= knownCommitIndex}
 * @param leader the leader of {@code term}; null if this replica has not received a message from it
 * @param configurationIndex log index of the entry that contains {@code configuration}, 0 for the initial one. The configuration is
 *     committed if {@code configurationIndex <= commitIndex}
 * @param isRecovering whether the disk of this replica has lost acknowledged data. Until the replica has received that data again,
 *     it neither votes nor counts for a majority
 * @param holdsLease whether this replica leads and can serve {@link ReadMode#LEASE} reads without asking its followers
 * @param matchIndex on a leader: for each member, the highest index up to which its log is known to match; empty on other replicas
 * @param outgoingSnapshots the snapshots that this leader is sending, by receiver
 * @param unappliedBytes bytes of committed entries that are not applied yet, by member: this replica's, and on a leader also those that
 *     the other members have reported. Members with nothing or little to apply are omitted
 * @param snapshotProblem why this replica's last attempt to take a snapshot failed; null if it succeeded or there was none
 * @param failure why this replica stopped by itself; null if it runs. A stopped replica is shown as a learner, with the values of the
 *     moment when it stopped
 * @param whyNoLeader why {@code leader} is null, for people, such as "no address for server 2"; null if there is a leader
 * @param silent on a leader: the members without a reply within the longest election time-out; empty on other replicas
 */
public record GroupStatus(
        long groupId,
        ReplicaId self,
        Role role,
        long term,
        @Nullable ReplicaId leader,
        long firstIndex,
        long lastIndex,
        long commitIndex,
        long knownCommitIndex,
        long lastApplied,
        long snapshotIndex,
        Configuration configuration,
        long configurationIndex,
        boolean isRecovering,
        boolean holdsLease,
        SortedMap<ReplicaId, Long> matchIndex,
        SortedMap<ReplicaId, SnapshotProgress> outgoingSnapshots,
        SortedMap<ReplicaId, Long> unappliedBytes,
        @Nullable String snapshotProblem,
        @Nullable GroupFailure failure,
        @Nullable String whyNoLeader,
        SortedSet<ReplicaId> silent) {
    /** Creates a status without {@link #whyNoLeader} and {@link #silent}. */
    public GroupStatus(
            long groupId,
            ReplicaId self,
            Role role,
            long term,
            @Nullable ReplicaId leader,
            long firstIndex,
            long lastIndex,
            long commitIndex,
            long knownCommitIndex,
            long lastApplied,
            long snapshotIndex,
            Configuration configuration,
            long configurationIndex,
            boolean isRecovering,
            boolean holdsLease,
            SortedMap<ReplicaId, Long> matchIndex,
            SortedMap<ReplicaId, SnapshotProgress> outgoingSnapshots,
            SortedMap<ReplicaId, Long> unappliedBytes,
            @Nullable String snapshotProblem,
            @Nullable GroupFailure failure) {
        this(
                groupId,
                self,
                role,
                term,
                leader,
                firstIndex,
                lastIndex,
                commitIndex,
                knownCommitIndex,
                lastApplied,
                snapshotIndex,
                configuration,
                configurationIndex,
                isRecovering,
                holdsLease,
                matchIndex,
                outgoingSnapshots,
                unappliedBytes,
                snapshotProblem,
                failure,
                null,
                Collections.emptySortedSet());
    }

    /** The roles of a replica (Raft §3.3, §4.2.1, §9.6). */
    public enum Role {
        /** Receives entries from a leader, and votes. */
        FOLLOWER,
        /** Asks the voters whether it would win an election, without starting a term. */
        PRE_CANDIDATE,
        /** Has started a term and asks for votes. */
        CANDIDATE,
        /** Accepts proposals and reads. */
        LEADER,
        /** Receives entries, but neither votes nor counts for a majority. */
        LEARNER
    }

    /** @deprecated call {@link #outgoingSnapshots} */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public SortedMap<ReplicaId, SnapshotProgress> sending() {
        return outgoingSnapshots;
    }
}
