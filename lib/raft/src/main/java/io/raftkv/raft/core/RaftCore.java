package io.raftkv.raft.core;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the Raft algorithm for one replica of one group, without I/O. {@link #step} takes an input and returns the
 * effects that the driver has to execute. This class has no clock, thread or disk, and its source of random numbers is
 * a parameter: the same inputs give the same effects.
 *
 * <p>{@link ReplicaState} holds term, vote, log and commit index, and {@link Outbox} the effects. {@link Roles} gives
 * each input to {@link Follower}, {@link Elections} or {@link Leader}.
 *
 * <p>Threads: one at a time (the group's loop).
 */
public final class RaftCore {
    private static final int ENTRY_OBJECT_BYTES = 96;

    /**
     * The durable state with which a replica starts.
     *
     * @param isIncomplete whether the disk may have lost acknowledged data, see {@link DiskLossRecovery}
     */
    public record Recovered(HardState hardState, StoredLog log, SnapshotMeta snapshot, boolean isIncomplete) {
        /** Creates the state of a replica that has lost nothing. */
        public Recovered(HardState hardState, StoredLog log, SnapshotMeta snapshot) {
            this(hardState, log, snapshot, false);
        }

        /** Returns the state of a new replica. */
        public static Recovered fresh(Configuration genesis) {
            return new Recovered(HardState.INITIAL, StoredLog.EMPTY, SnapshotMeta.beginning(genesis));
        }
    }

    private final ReplicaState state;
    private final DiskLossRecovery recovery;
    private final Outbox outbox;
    private final Roles roles;
    private final Invariants invariants = new Invariants();
    private final long runId;

    public RaftCore(
            long groupId,
            ReplicaId self,
            RaftOptions options,
            RandomGenerator random,
            Recovered recovered,
            long nowNanos) {
        this.state = new ReplicaState(
                groupId, self, options, recovered.hardState(), recovered.log(), recovered.snapshot(), nowNanos);
        this.recovery = new DiskLossRecovery(state, random);
        this.outbox = new Outbox(state, recovery);
        this.runId = random.nextLong();
        if (recovered.isIncomplete()) {
            recovery.begin();
            if (state.term() > 0) {
                // The log may be new and lack the term.
                state.durability.hardStateChanged();
            }
        }
        this.roles = new Roles(state, outbox, recovery, random, runId);
    }

    /**
     * Processes one input.
     *
     * @param nowNanos monotonic, never less than in the previous call
     * @return the effects, to be executed in this order; owned by the caller
     */
    public List<Effect> step(long nowNanos, Input input) {
        state.setNow(nowNanos);
        roles.on(input);
        outbox.persist();
        if (recovery.isEndNew()) {
            outbox.emit(new Effect.RecoveryEnded());
        }
        outbox.release();
        invariants.check(state);
        return outbox.takeEffects();
    }

    /** Returns whether this replica hibernates, so that it needs no {@link Input.Tick} before another input. */
    public boolean isHibernating() {
        return roles.isHibernating();
    }

    /** Returns when the next {@link Input.Tick} is due, unless the replica {@linkplain #isHibernating hibernates}. */
    public long nextDeadlineNanos() {
        return roles.nextDeadline();
    }

    /**
     * Returns the delay above which an {@link Input.Tick} needs an {@link Input.Paused} before it. This is half of the
     * time on which followers and leases rely.
     */
    public long longestDelayNanos() {
        int electionMs = state.options.electionMinMs;
        int leaseMs = configuration().leaseMs();
        return TimeUnit.MILLISECONDS.toNanos(leaseMs == 0 ? electionMs : Math.min(leaseMs, electionMs)) / 2;
    }

    /** Records up to which entry the state machine has applied the log. Frees the memory of older entries. */
    public void appliedTo(long index) {
        state.appliedTo(index);
        evict(state.log.cachedBytes() - state.options.cacheBytes);
    }

    /** Returns the bytes of all entries in memory. */
    public long cachedBytes() {
        return state.log.cachedBytes();
    }

    /** Like {@link #cachedBytes}, with the objects of the entries. */
    public long cachedHeapBytes() {
        return cachedBytes() + ENTRY_OBJECT_BYTES * (state.log.lastIndex() + 1 - state.log.firstCached());
    }

    /**
     * Frees up to {@code bytes} of memory. Evicts the oldest entries first, and only entries that are applied and
     * durable.
     */
    public void evict(long bytes) {
        state.evict(bytes);
    }

    /** Frees the memory of all entries, because the replica has stopped. No input may follow. */
    public void dropEntries() {
        state.log.evictTo(state.log.lastIndex());
    }

    public ReplicaId self() {
        return state.self;
    }

    public Role role() {
        return state.role();
    }

    public long term() {
        return state.term();
    }

    public @Nullable ReplicaId votedFor() {
        return state.votedFor();
    }

    /** Returns the leader of the present term, null if it is not known. */
    public @Nullable ReplicaId leader() {
        return state.leader();
    }

    public long commitIndex() {
        return state.commitIndex();
    }

    /** Returns the highest commit index that this replica knows of: its own, or that of a leader. */
    public long knownCommitIndex() {
        return state.knownCommitIndex();
    }

    public long lastIndex() {
        return state.log.lastIndex();
    }

    /** Returns the bytes of all entries that were ever appended and not truncated. */
    public long appendedBytes() {
        return state.log.appendedBytes();
    }

    /** Returns whether this replica has lost acknowledged data, so that it neither votes nor counts yet. */
    public boolean isRecovering() {
        return recovery.isOn();
    }

    /** Returns a random number, different for each run of this replica. */
    public long runId() {
        return runId;
    }

    /** Returns the last index up to which the log is durable here. */
    public long persistedIndex() {
        return state.persistedIndex();
    }

    /** Returns the bytes of the entries that are committed and not applied. */
    public long unappliedBytes() {
        return state.unappliedBytes();
    }

    /** Returns, on a leader, {@link #unappliedBytes} of each other member with a large backlog. */
    public SortedMap<ReplicaId, Long> followersUnapplied() {
        Leader leader = roles.leader();
        return leader == null ? Collections.emptySortedMap() : leader.replication.unappliedBytes();
    }

    /** Returns the members from which this leader misses replies. A leader hibernates only while it misses none. */
    public SortedSet<ReplicaId> silentMembers() {
        Leader leader = roles.leader();
        return leader == null || isHibernating() ? Collections.emptySortedSet() : leader.replication.silent();
    }

    /** Returns, on a leader, the best state that the disks of a majority have. Other replicas return {@code FREE}. */
    public DiskState diskOfMajority() {
        Leader leader = roles.leader();
        return leader == null ? DiskState.FREE : leader.replication.diskOfMajority();
    }

    /** Returns how many bytes of the log a leader keeps at most for followers that need a snapshot. */
    public long transferBytes() {
        return roles.transferBytes();
    }

    /** See {@link io.raftkv.raft.RaftGroup#keepLog}. */
    public void keepLog(long from) {
        state.keptFrom = from;
    }

    /** Returns whether {@link #keepLog} leaves nothing that a snapshot could replace. */
    public boolean keepsWholeLog() {
        return state.keptFrom <= firstIndex();
    }

    /** Returns the index of the first entry in the log. */
    public long firstIndex() {
        return state.log.start().index() + 1;
    }

    public SnapshotMeta snapshot() {
        return state.snapshot();
    }

    /** Returns the configuration in force: the newest one in the log, committed or not (Raft §4.1). */
    public Configuration configuration() {
        return state.configuration();
    }

    /** Returns the index of the entry that contains {@link #configuration}, 0 for the first one. */
    public long configurationIndex() {
        return state.configurationIndex();
    }

    /** Returns whether this replica leads and an entry of its own term is committed, so that it may serve reads. */
    public boolean isReady() {
        return state.isReady();
    }

    /**
     * Returns whether no other replica can lead at {@code nowNanos}, so that reads need no round; see {@link Lease}.
     */
    public boolean holdsLease(long nowNanos) {
        Leader leader = roles.leader();
        return leader != null && leader.lease.holds(nowNanos);
    }

    /** Returns whether {@link #entry} has the entry. Entries that were on disk at the start are not in memory. */
    public boolean isInMemory(long index) {
        return state.log.isCached(index);
    }

    /** Returns the entry at {@code index}; throws if it is not in memory. */
    public Entry entry(long index) {
        return state.log.entry(index);
    }

    /** Returns the term of the entry at {@code index}, or -1 if the log does not contain it. */
    public long termAt(long index) {
        return state.log.termAt(index);
    }

    /** Returns whether this replica leads and {@code peer} needs a snapshot. */
    public boolean isSendingSnapshotTo(ReplicaId peer) {
        Leader leader = roles.leader();
        return leader != null && leader.replication.isSendingSnapshotTo(peer);
    }

    /** Returns whether this replica leads and {@code peer} has replied within the last minute. */
    public boolean hasRepliedLately(ReplicaId peer) {
        return roles.hasRepliedLately(peer);
    }

    /** Returns why this replica must stop after {@code refusal}, or null; see {@link GroupOrigin}. Changes nothing. */
    public @Nullable String splitShownBy(ReplicaId from, Message.OtherGroup refusal) {
        return roles.splitShownBy(from, refusal);
    }

    /** Returns whether {@code message} proves that this replica was removed from its group. Changes nothing. */
    public boolean isRemovedBy(Message.Removed message) {
        return roles.isRemovedBy(message);
    }

    /** Returns whether this replica leads and transfers its leadership at present. */
    public boolean isTransferring() {
        Leader leader = roles.leader();
        return leader != null && leader.transfer.isUnderWay();
    }

    /** Returns whether this replica leads and another voter has replied recently, so that it could take over. */
    public boolean canTransfer() {
        Leader leader = roles.leader();
        return leader != null && leader.transfer.isPossible();
    }

    /** Returns, on a leader, the highest index up to which the log of each other member is known to agree. */
    public SortedMap<ReplicaId, Long> matchIndexes() {
        Leader leader = roles.leader();
        return leader == null ? Collections.emptySortedMap() : leader.replication.matchIndexes();
    }

    /**
     * Returns whether the configuration in force at {@code index} is known. A replica that joined later lacks the
     * configurations before the entry that added it, so it must not offer a snapshot of an earlier index.
     */
    public boolean hasConfigurationAt(long index) {
        return !state.configurations.at(index).configuration().voters().isEmpty();
    }

    /** Returns a cluster time that is not less than the time of any entry in the log. */
    public long lastClusterTimeMs() {
        return state.lastClusterTimeMs();
    }

    /** Describes a snapshot of the state after {@code last}, which is applied. */
    public SnapshotMeta snapshotAt(EntryInfo last) {
        ConfigurationHistory.Indexed configuration = state.configurations.at(last.index());
        return new SnapshotMeta(
                last.index(),
                state.log.termAt(last.index()),
                configuration.configuration(),
                configuration.index(),
                last.logTimeMs(),
                last.clusterTimeMs());
    }
}
