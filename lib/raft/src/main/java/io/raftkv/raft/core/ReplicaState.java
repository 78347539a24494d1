package io.raftkv.raft.core;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import org.jspecify.annotations.Nullable;

/**
 * The state that all parts of a replica share: role, term, vote, log, commit index and configuration. Does not depend
 * on these parts.
 *
 * <pre>start of the log &lt;= snapshot &lt;= lastApplied &lt;= commitIndex &lt;= last index</pre>
 *
 * Each change is recorded in {@link Durability}, and {@link Outbox#persist} writes it at the end of the step.
 *
 * <p>Threads: the group's loop.
 */
final class ReplicaState {
    final long groupId;
    final ReplicaId self;
    final RaftOptions options;
    final RaftLog log;
    final ConfigurationHistory configurations;
    final Durability durability = new Durability();
    /** What the server of this replica lacks. */
    Input.Shortage shortage = Input.Shortage.NONE;

    /** The first entry that the embedding program still needs; {@code Long.MAX_VALUE} for none. */
    long keptFrom = Long.MAX_VALUE;

    private long now;
    private Role role = Role.LEARNER;
    private @Nullable ReplicaId leader;
    private HardState hardState;
    private SnapshotMeta snapshot;
    private long commitIndex;
    /** The highest commit index that a leader has reported. */
    private long leaderCommitIndex;

    private long lastApplied;
    /** Bytes of the entries in (lastApplied, commitIndex]. */
    private long unappliedBytes;

    private long lastTimeMs;
    private long lastClusterTimeMs;

    ReplicaState(
            long groupId,
            ReplicaId self,
            RaftOptions options,
            HardState hardState,
            StoredLog storedLog,
            SnapshotMeta snapshot,
            long nowNanos) {
        this.groupId = groupId;
        this.self = self;
        this.options = options;
        this.now = nowNanos;
        this.hardState = hardState;
        this.snapshot = snapshot;
        if (snapshot.term() > hardState.term()) {
            // The replica stopped when the snapshot was durable and its term was not.
            enterTerm(snapshot.term());
        }
        this.log = new RaftLog(storedLog, options.lagBytes);
        this.configurations = new ConfigurationHistory(snapshot.configurationIndex(), snapshot.configuration());
        this.lastTimeMs = snapshot.timeMs();
        this.lastClusterTimeMs = snapshot.clusterTimeMs();
        joinLogAndSnapshot(storedLog);
        this.commitIndex = snapshot.index();
        this.lastApplied = snapshot.index();
        durability.begin(log.lastIndex());
    }

    /**
     * Replaces the log if the replica stopped after it had stored a received snapshot and before it replaced the log.
     */
    private void joinLogAndSnapshot(StoredLog stored) {
        if (snapshot.index() < log.start().index()) {
            throw new IllegalStateException("the log of group " + groupId + " starts after " + log.start()
                    + ", but the newest snapshot covers only " + snapshot.index()
                    + "; restore the snapshot or let this server join again as a new one");
        }
        if (log.termAt(snapshot.index()) != snapshot.term()) {
            log.resetTo(new LogPosition(snapshot.index(), snapshot.term()));
            durability.logStartChanged();
            return;
        }
        for (Entry entry : stored.configurations()) {
            if (entry.index() > snapshot.configurationIndex()) {
                configurations.appended(entry);
            }
        }
        lastTimeMs = Math.max(lastTimeMs, stored.lastTimeMs());
        lastClusterTimeMs = Math.max(lastClusterTimeMs, stored.lastClusterTimeMs());
    }

    /** Returns the time at which the step began, in monotonic nanoseconds. */
    long now() {
        return now;
    }

    void setNow(long nanos) {
        now = Math.max(now, nanos);
    }

    // Role, term and vote.

    Role role() {
        return role;
    }

    /** Returns the leader of the present term; null if it is unknown. */
    @Nullable
    ReplicaId leader() {
        return leader;
    }

    void setRole(Role newRole, @Nullable ReplicaId newLeader) {
        role = newRole;
        leader = newLeader;
    }

    /** Returns whether this replica leads and an entry of its own term is committed, so that it may serve reads. */
    boolean isReady() {
        return role == Role.LEADER && log.termAt(commitIndex) == term();
    }

    HardState hardState() {
        return hardState;
    }

    long term() {
        return hardState.term();
    }

    @Nullable
    ReplicaId votedFor() {
        return hardState.votedFor();
    }

    /** Begins {@code term}, which must be later than the present one. The replica has not voted in it. */
    void enterTerm(long term) {
        hardState = new HardState(term, null);
        durability.hardStateChanged();
    }

    void vote(long term, ReplicaId candidate) {
        if (term < hardState.term()
                || (term == hardState.term()
                        && hardState.votedFor() != null
                        && !candidate.equals(hardState.votedFor()))) {
            throw new IllegalStateException(
                    "cannot vote for " + candidate + " in term " + term + " after " + hardState);
        }
        HardState voted = new HardState(term, candidate);
        if (!voted.equals(hardState)) {
            hardState = voted;
            durability.hardStateChanged();
        }
    }

    // Configuration.

    /** Returns the configuration in force: the newest one in the log, committed or not (Raft §4.1). */
    Configuration configuration() {
        return configurations.current();
    }

    /** Returns the index of the entry that contains {@link #configuration}, 0 for the first one. */
    long configurationIndex() {
        return configurations.currentIndex();
    }

    /** Returns whether {@link #configuration} is known to be committed, so that no truncation reverts it. */
    boolean isConfigurationCommitted() {
        return configurations.currentIndex() <= commitIndex;
    }

    // Log.

    long commitIndex() {
        return commitIndex;
    }

    /** Returns the highest commit index that this replica knows of: its own, or that of a leader. */
    long knownCommitIndex() {
        return Math.max(commitIndex, leaderCommitIndex);
    }

    void leaderHasCommitted(long index) {
        leaderCommitIndex = Math.max(leaderCommitIndex, index);
    }

    long lastApplied() {
        return lastApplied;
    }

    long unappliedBytes() {
        return unappliedBytes;
    }

    /** Returns whether so much is committed and not applied that a leader refuses proposals. */
    boolean hasTooMuchToApply() {
        return unappliedBytes > options.maxUnappliedBytes;
    }

    /** Returns the last index up to which the log is durable here. */
    long persistedIndex() {
        return durability.persistedIndex();
    }

    /** Returns the log time, which is not less than the time of any entry. */
    long lastTimeMs() {
        return lastTimeMs;
    }

    /** Returns a cluster time that is not less than the time of any entry. */
    long lastClusterTimeMs() {
        return lastClusterTimeMs;
    }

    /** Appends an entry. Returns whether another configuration is in force now. */
    boolean append(Entry entry) {
        log.append(entry);
        durability.appended(entry);
        lastTimeMs = Math.max(lastTimeMs, entry.timeMs());
        lastClusterTimeMs = Math.max(lastClusterTimeMs, entry.clusterTimeMs());
        return configurations.appended(entry);
    }

    /** Truncates uncommitted entries (Raft §3.6). Returns whether another configuration is in force now. */
    boolean truncateFrom(long index) {
        if (index <= commitIndex) {
            throw new IllegalStateException(
                    "group " + groupId + ": cannot truncate at " + index + ", because entries up to " + commitIndex
                            + " are committed, in term " + term()
                            + "; two histories exist: stop all servers of the group and keep their disks");
        }
        log.truncateFrom(index);
        durability.truncatedFrom(index);
        return configurations.truncatedFrom(index);
    }

    void commitTo(long index) {
        if (index <= commitIndex) {
            return;
        }
        if (index > log.lastIndex()) {
            throw new IllegalStateException("commit " + index + " beyond the last entry " + log.lastIndex());
        }
        unappliedBytes += log.bytesOf(commitIndex + 1, index);
        commitIndex = index;
    }

    void appliedTo(long index) {
        if (lastApplied < index) {
            unappliedBytes -= log.bytesOf(lastApplied + 1, index);
            lastApplied = index;
        }
    }

    /**
     * Frees up to {@code bytes} of memory. Evicts the oldest entries first, and only entries that are applied and
     * durable.
     */
    void evict(long bytes) {
        long target = log.cachedBytes() - bytes;
        long evictable = Math.min(lastApplied, persistedIndex());
        while (log.cachedBytes() > target && log.firstCached() <= evictable) {
            log.evictTo(log.firstCached());
        }
    }

    // Snapshots.

    /** The newest durable snapshot. */
    SnapshotMeta snapshot() {
        return snapshot;
    }

    void setSnapshot(SnapshotMeta meta) {
        snapshot = meta;
    }

    /** Removes the entries up to and including {@code index}, which a durable snapshot covers. */
    void compactTo(long index) {
        if (index > log.start().index()) {
            log.compactTo(index);
            configurations.compactTo(index);
            durability.logStartChanged();
        }
    }

    /**
     * Installs a received snapshot that is newer than the commit index. Keeps the later entries if the log agrees with
     * the snapshot. Returns whether another configuration is in force now.
     */
    boolean install(SnapshotMeta meta) {
        Configuration before = configuration();
        if (log.termAt(meta.index()) == meta.term()) {
            log.compactTo(meta.index());
            configurations.compactTo(meta.index());
        } else {
            log.resetTo(new LogPosition(meta.index(), meta.term()));
            configurations.resetTo(meta);
            durability.logReplaced(meta.index());
        }
        durability.snapshotReceived(meta.index(), log.lastIndex());
        snapshot = meta;
        commitIndex = meta.index();
        lastApplied = meta.index();
        unappliedBytes = 0;
        lastTimeMs = Math.max(lastTimeMs, meta.timeMs());
        lastClusterTimeMs = Math.max(lastClusterTimeMs, meta.clusterTimeMs());
        return !configuration().equals(before);
    }
}
