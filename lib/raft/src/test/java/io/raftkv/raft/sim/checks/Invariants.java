package io.raftkv.raft.sim.checks;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.sim.RunCounters;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Checks the safety properties of Raft (figure 3.2) for one group, over all restarts of its replicas. The cost of a
 * check is proportional to the reported change. Only the log of a new leader is read completely.
 *
 * <p>The hash maps are never iterated, so their order does not affect the run.
 */
public final class Invariants {
    private final SimWorld world;
    private final long groupId;
    private final RunCounters counters;
    private final Map<Long, ReplicaId> leaders = new HashMap<>();
    private final Map<Ballot, ReplicaId> votes = new HashMap<>();
    /** All votes that were ever sent. A vote counts even if the voter loses it later. */
    private final Set<Vote> sentVotes = new HashSet<>();

    private final Map<LogPosition, Content> contents = new HashMap<>();
    private final Map<LogPosition, Long> states = new HashMap<>();
    private final Map<LogPosition, Object> results = new HashMap<>();
    private final Map<ReplicaId, Replica> replicas = new HashMap<>();
    private final LogSummary committed = new LogSummary();
    private final ConfigurationChecks configurations;
    private final LogTimeChecks times;
    private final ClusterTimeChecks clusterTimes;
    /** The latest term whose leader has committed new entries. */
    private long ownerTerm;

    private record Ballot(ReplicaId voter, long term) {}

    private record Vote(Ballot ballot, ReplicaId candidate) {}

    /** The checksum of an entry, and the term of the entry before it. */
    private record Content(int crc, long previousTerm) {}

    private static final class Replica {
        private final LogSummary log = new LogSummary();
        private long commitIndex;
        /** The term in which the replica leads; 0 if it does not lead. */
        private long leads;
        /** The last applied index; -1 during the start, because any snapshot may be loaded then. */
        private long lastApplied = -1;
        /** The index up to which the replica has reported durable entries. They must survive each crash. */
        private long promisedIndex;

        private long promisedTerm;
        /** The highest index that the replica has acknowledged to the leader of each term. */
        private final Map<Long, Long> agreed = new HashMap<>();
        /** Whether the replica has learned of its removal since its last start. */
        private boolean left;

        private long leftNanos;
        /** The last term in which the replica has voted for itself: now, and when it learned of its removal. */
        private long campaignTerm;

        private long campaignTermAtRemoval;

        /** Notes an acknowledgement to the leader of {@code term}. */
        void agree(long term, long index) {
            agreed.merge(term, index, Math::max);
        }

        long agreedIndex(long term) {
            return agreed.getOrDefault(term, 0L);
        }
    }

    /** The commit index that the leader of each term has reached. */
    private final TreeMap<Long, Long> committedIn = new TreeMap<>();

    public Invariants(SimWorld world, long groupId, Configuration genesis, RunCounters counters) {
        this.configurations = new ConfigurationChecks(world, genesis, committed, counters);
        this.times = new LogTimeChecks(world);
        this.clusterTimes = new ClusterTimeChecks(world);
        this.world = world;
        this.groupId = groupId;
        this.counters = counters;
    }

    public long committedIndex() {
        return committed.lastIndex();
    }

    /** Returns the last index in the log of a replica, durable or not. */
    public long lastIndex(ReplicaId id) {
        return replica(id).log.lastIndex();
    }

    private Replica replica(ReplicaId id) {
        return replicas.computeIfAbsent(id, unused -> new Replica());
    }

    /** The message is a supplier, because building it costs more than the check. */
    private void require(boolean holds, ReplicaId id, String property, Supplier<String> found) {
        if (!holds) {
            throw world.failure(property + ": group " + groupId + ", replica " + id + ": " + found.get());
        }
    }

    /**
     * Checks election safety and leader completeness: the log of the new leader contains all entries that leaders of
     * earlier terms have committed. A leader of a later term may have committed more, because a paused server may learn
     * late that it was elected.
     */
    public void becameLeader(ReplicaId id, long term, Configuration inForce) {
        ReplicaId other = leaders.putIfAbsent(term, id);
        if (other == null) {
            counters.leaderChanges++;
        }
        require(other == null || other.equals(id), id, "election safety", () -> other + " was leader of term " + term);
        vote(id, term, id);
        require(
                ConfigurationChecks.decide(inForce, voter -> sentVotes.contains(new Vote(new Ballot(voter, term), id))),
                id,
                "election safety",
                () -> "leads term " + term + " without the votes of a majority of " + inForce);
        replica(id).leads = term;
        LogSummary log = replica(id).log;
        configurations.leads(id, inForce, log);
        long from = log.startIndex();
        require(from <= committed.lastIndex(), id, "leader completeness", () -> "its log starts after " + from);
        Map.Entry<Long, Long> earlier = committedIn.lowerEntry(term);
        long before = earlier == null ? 0 : earlier.getValue();
        require(
                log.lastIndex() >= before,
                id,
                "leader completeness",
                () -> "leads term " + term + " with a log to " + log.lastIndex() + ", committed is " + before);
        for (long at = Math.max(from, 1); at <= before; at++) {
            long index = at;
            require(
                    log.termAt(index) == committed.termAt(index),
                    id,
                    "leader completeness",
                    () -> "leads term " + term + " with " + log.describe(index) + ", committed is "
                            + committed.describe(index));
        }
    }

    public void steppedDown(ReplicaId id) {
        replica(id).leads = 0;
    }

    /**
     * Checks that a replica votes once per term, also across restarts. Called when the vote is sent, because a vote
     * that was not sent may be lost.
     */
    void vote(ReplicaId voter, long term, ReplicaId candidate) {
        Ballot ballot = new Ballot(voter, term);
        sentVotes.add(new Vote(ballot, candidate));
        ReplicaId other = votes.putIfAbsent(ballot, candidate);
        require(
                other == null || other.equals(candidate),
                voter,
                "one vote",
                () -> "voted for " + candidate + " in term " + term + " after " + other);
    }

    /** Called when the replica has sent a message with its term. */
    void promisedTerm(ReplicaId id, long term) {
        Replica replica = replica(id);
        require(
                term >= replica.promisedTerm,
                id,
                "term",
                () -> "sends term " + term + " after " + replica.promisedTerm);
        replica.promisedTerm = term;
    }

    /**
     * Called when the replica has acknowledged to the leader of {@code term} that its log is durable and equal up to
     * {@code index}.
     */
    void promisedIndex(ReplicaId id, long term, long index) {
        Replica replica = replica(id);
        if (replica.log.termAt(replica.log.lastIndex()) > term) {
            // The response was created before the entries of a later leader arrived. Messages leave at the end of a
            // loop iteration.
            replica.agree(term, index);
            return;
        }
        require(index <= replica.log.lastIndex(), id, "promise", () -> "acknowledged " + index + " of " + replica.log);
        ReplicaId leader = leaders.get(term);
        if (leader != null
                && replica(leader).leads == term
                && index >= replica(leader).log.startIndex()) {
            LogSummary leaders = replica(leader).log;
            require(
                    index < replica.log.startIndex() || replica.log.termAt(index) == leaders.termAt(index),
                    id,
                    "promise",
                    () -> "acknowledged " + replica.log.describe(index) + " to a leader that has "
                            + leaders.describe(index));
        }
        replica.promisedIndex = Math.max(replica.promisedIndex, index);
        replica.agree(term, index);
    }

    /** Checks that a leader counts only acknowledgements of its own term. */
    public void leaderCounts(ReplicaId id, long term, Map<ReplicaId, Long> matchIndexes) {
        matchIndexes.forEach((follower, index) -> {
            Replica replica = replica(follower);
            require(
                    index <= replica.agreedIndex(term),
                    id,
                    "commit",
                    () -> "counts " + index + " for " + follower + " in term " + term + ", which has acknowledged "
                            + replica.agreedIndex(term));
        });
    }

    /** Checks that all members have acknowledged the whole log when a leader lets its group hibernate. */
    public void hibernates(ReplicaId id, long term, Set<ReplicaId> members) {
        long last = lastIndex(id);
        for (ReplicaId member : members) {
            require(
                    member.equals(id) || last <= replica(member).agreedIndex(term),
                    id,
                    "hibernation",
                    () -> "hibernates its group with a log up to " + last + ", but " + member + " has acknowledged "
                            + replica(member).agreedIndex(term));
        }
    }

    public void appended(ReplicaId id, Entry entry) {
        LogSummary log = replica(id).log;
        require(entry.index() == log.lastIndex() + 1, id, "log", () -> "appended " + entry + " to " + log);
        long previousTerm = log.termAt(entry.index() - 1);
        require(previousTerm <= entry.term(), id, "log", () -> "appended " + entry + " to " + log);
        log.append(entry.term(), entry.crc());
        match(id, entry, previousTerm);
        configurations.appended(id, entry, log);
        if (replica(id).leads == entry.term()) {
            times.stamped(id, entry);
            clusterTimes.stamped(id, entry);
        }
    }

    /** Checks the cluster time at which a leader has served a read. */
    public void clusterTimeOfRead(ReplicaId leader, long ms) {
        clusterTimes.checkNotAhead(leader, ms);
    }

    /** Checks the cluster time that the leader of an idle group reports, when all servers are connected. */
    public void clusterTime(ReplicaId leader, long ms) {
        clusterTimes.estimated(leader, ms);
    }

    /** Checks log matching: entries with the same index and term are equal, and so are the entries before them. */
    private void match(ReplicaId id, Entry entry, long previousTerm) {
        Content content = new Content(entry.crc(), previousTerm);
        Content first = contents.putIfAbsent(new LogPosition(entry.index(), entry.term()), content);
        require(
                first == null || first.equals(content),
                id,
                "log matching",
                () -> "holds " + entry + " as " + content + ", others as " + first);
    }

    /**
     * Checks that a replica in {@code term} keeps what was committed up to this term. A later leader may have committed an old entry
     * without this replica, whose own leader need not have that entry (Raft §3.6.3).
     */
    public void truncated(ReplicaId id, long term, long from) {
        Replica replica = replica(id);
        require(
                from > replica.commitIndex,
                id,
                "truncation",
                () -> "truncated from " + from + ", committed " + replica.commitIndex);
        boolean isCommitted = committedIn.headMap(term, true).values().stream().anyMatch(index -> index >= from);
        if (isCommitted && from <= replica.log.lastIndex() && from > replica.log.startIndex()) {
            require(
                    replica.log.termAt(from) != committed.termAt(from),
                    id,
                    "truncation",
                    () -> "truncated the committed " + committed.describe(from));
        }
        if (from <= replica.log.lastIndex()) {
            counters.truncations++;
        }
        replica.log.cutFrom(from);
        replica.promisedIndex = Math.min(replica.promisedIndex, from - 1);
    }

    /** Checks state machine safety: all replicas commit the same entry at an index. */
    public void committed(ReplicaId id, long commitIndex) {
        Replica replica = replica(id);
        LogSummary log = replica.log;
        require(
                commitIndex >= replica.commitIndex,
                id,
                "commit",
                () -> "decreased from " + replica.commitIndex + " to " + commitIndex);
        require(commitIndex <= log.lastIndex(), id, "commit", () -> commitIndex + " of " + log);
        if (replica.leads != 0 && commitIndex > committed.lastIndex()) {
            checkOwner(id, replica.leads);
        }
        for (long index = replica.commitIndex + 1; index <= commitIndex; index++) {
            if (index > log.startIndex()) {
                agree(id, index, log.termAt(index), log.crcAt(index), "committed");
            }
        }
        // Raft §3.6.2, figure 3.7: a leader commits only entries of its own term by counting.
        require(
                replica.leads == 0 || commitIndex == replica.commitIndex || log.termAt(commitIndex) == replica.leads,
                id,
                "commit",
                () -> "the leader of term " + replica.leads + " commits " + log.describe(commitIndex));
        if (replica.leads != 0 && commitIndex > replica.commitIndex) {
            committedIn.put(replica.leads, commitIndex);
            countedByLeader(id, replica, commitIndex);
        }
        replica.commitIndex = commitIndex;
    }

    /**
     * Checks that a group has one owner at a time. After the leader of a term has committed a new entry, no leader of
     * an earlier term does, wherever the group has moved. A former leader may still learn that its own entries are
     * committed, if the later leader has committed them.
     */
    private void checkOwner(ReplicaId id, long term) {
        require(
                term >= ownerTerm,
                id,
                "one owner",
                () -> "commits in term " + term + " new entries, after a leader of term " + ownerTerm + " did");
        ownerTerm = term;
    }

    /** Called when the replica has learned of its removal. */
    public void left(ReplicaId id) {
        Replica replica = replica(id);
        replica.left = true;
        replica.leftNanos = world.nowNanos();
        replica.campaignTermAtRemoval = replica.campaignTerm;
    }

    /** Called when the replica has voted for itself. */
    public void campaigns(ReplicaId id, long term) {
        replica(id).campaignTerm = term;
    }

    /**
     * Checks that a replica that has learned of its removal requests no votes, because each request would wake the
     * group. A request of an earlier election may have waited for the disk until then.
     * Messages are sent at the end of a loop iteration. So a pre-vote that asks whether the replica was removed can be
     * sent at the moment of the notice.
     */
    void requestsVotes(ReplicaId id, long term, boolean preVote) {
        Replica replica = replica(id);
        require(
                !replica.left
                        || world.nowNanos() == replica.leftNanos
                        || (!preVote && term <= replica.campaignTermAtRemoval),
                id,
                "left",
                () -> "requests votes after it has learned of its removal");
    }

    /** Checks that a committed configuration has removed the replica before its data is deleted. */
    public void dropped(ReplicaId id) {
        require(
                configurations.hasRetired(id),
                id,
                "drop",
                () -> "its data is deleted, but no committed configuration has removed it");
    }

    /**
     * Checks that a majority has promised to keep the entry. If the followers alone are no majority, the leader counts
     * itself and thereby promises too.
     */
    private void countedByLeader(ReplicaId id, Replica leader, long index) {
        long term = leader.log.termAt(index);
        Predicate<ReplicaId> promised = voter -> {
            LogSummary log = replica(voter).log;
            boolean holds =
                    replica(voter).promisedIndex >= index && (log.termAt(index) == term || index < log.startIndex());
            // An entry that was lost after it was counted still counts: docs/operate/recovery.md explains why that is
            // safe.
            return holds || index <= replica(voter).agreedIndex(leader.leads);
        };
        if (!configurations.mayDecide(index, leader.log, promised)) {
            require(
                    configurations.mayDecide(index, leader.log, promised.or(id::equals)),
                    id,
                    "commit",
                    () -> "the leader commits " + leader.log.describe(index) + ", which no majority has acknowledged");
            leader.promisedIndex = Math.max(leader.promisedIndex, index);
        }
    }

    /** Checks the state of a replica that serves a read. The commit index was {@code index} when the read was sent. */
    public void read(ReplicaId id, long index) {
        long applied = replica(id).lastApplied;
        require(
                applied >= index,
                id,
                "stale read",
                () -> "served at " + applied + ", but " + index + " was committed when it was sent");
    }

    /** Checks that a snapshot contains committed entries only, and the configuration at its index. */
    public void snapshotTaken(ReplicaId id, SnapshotMeta meta) {
        counters.snapshotsTaken++;
        require(
                meta.index() <= committed.lastIndex() && meta.term() == committed.termAt(meta.index()),
                id,
                "snapshot",
                () -> meta + " contains entries that were never committed");
        configurations.snapshot(id, meta);
    }

    private void agree(ReplicaId id, long index, long term, int crc, String what) {
        if (index == committed.lastIndex() + 1) {
            committed.append(term, crc);
        }
        require(
                index <= committed.lastIndex() && committed.termAt(index) == term && committed.crcAt(index) == crc,
                id,
                "state machine safety",
                () -> what + " " + index + " of term " + term + ", others " + committed.describe(index));
    }

    public void applied(ReplicaId id, Entry entry) {
        Replica replica = replica(id);
        require(entry.index() <= replica.commitIndex, id, "apply", () -> entry + " with commit " + replica.commitIndex);
        require(
                replica.lastApplied < 0 || entry.index() == replica.lastApplied + 1,
                id,
                "apply",
                () -> entry + " after " + replica.lastApplied);
        agree(id, entry.index(), entry.term(), entry.crc(), "applied");
        replica.lastApplied = entry.index();
    }

    /** Checks that a command has the same result on all replicas. */
    public void result(ReplicaId id, long index, int ordinal, Object result) {
        Object first = results.putIfAbsent(new LogPosition(index, ordinal), result == null ? "null" : result);
        require(
                first == null || first.equals(result == null ? "null" : result),
                id,
                "state machine safety",
                () -> "command " + ordinal + " of entry " + index + " gives " + result + ", on others " + first);
    }

    /** Checks that all replicas have the same state after a command. */
    public void state(ReplicaId id, long index, int ordinal, long hash) {
        Long first = states.putIfAbsent(new LogPosition(index, ordinal), hash);
        require(
                first == null || first == hash,
                id,
                "state machine safety",
                () -> "state after command " + ordinal + " of entry " + index + " is " + hash + ", on others " + first);
    }

    /** Called when the state of a snapshot has replaced the previous state. The log may be unchanged. */
    public void loaded(ReplicaId id, long index) {
        require(
                index > replica(id).lastApplied,
                id,
                "snapshot",
                () -> "loaded the state at " + index + " after it had applied " + replica(id).lastApplied);
        replica(id).lastApplied = index;
    }

    public void snapshotInstalled(ReplicaId id, SnapshotMeta meta) {
        Replica replica = replica(id);
        counters.snapshotInstalls++;
        require(
                meta.index() >= replica.commitIndex,
                id,
                "snapshot",
                () -> meta + " with commit " + replica.commitIndex);
        require(
                meta.index() <= committed.lastIndex() && meta.term() == committed.termAt(meta.index()),
                id,
                "snapshot",
                () -> meta + " contains entries that were never committed");
        if (replica.log.termAt(meta.index()) != meta.term()) {
            replica.log.reset(meta.index(), meta.term());
            replica.promisedIndex = Math.min(replica.promisedIndex, meta.index());
        }
        replica.commitIndex = meta.index();
        replica.lastApplied = meta.index();
    }

    /** Checks that a replica does not start in an earlier term than that of its snapshot. */
    public void opened(ReplicaId id, GroupStatus status) {
        replica(id).lastApplied = status.lastApplied();
        replica(id).left = false;
        long index = status.snapshotIndex();
        require(
                index > committed.lastIndex() || status.term() >= committed.termAt(index),
                id,
                "term",
                () -> "starts in term " + status.term() + " with a snapshot up to " + committed.describe(index));
    }

    /**
     * Called when a replica has detected that its disk has lost acknowledged data. The other checks show that no
     * replica counts it.
     */
    public void dataLost(ReplicaId id) {
        Replica replica = replica(id);
        replica.promisedTerm = 0;
        replica.promisedIndex = 0;
        votes.keySet().removeIf(ballot -> ballot.voter().equals(id));
    }

    /** Called when an older copy of a disk is restored. A replica that was dropped since the copy returns. */
    public void dataLost(int server) {
        replicas.keySet().stream().filter(id -> id.server() == server).forEach(this::dataLost);
    }

    /** Checks that a replica still has everything that it had acknowledged before a crash. */
    public void recovered(ReplicaId id, HardState state, LogPosition start, List<Entry> entries) {
        Replica replica = replica(id);
        require(
                state.term() >= replica.promisedTerm,
                id,
                "durability",
                () -> "restarted in term " + state.term() + ", but had sent term " + replica.promisedTerm);
        ReplicaId sent = votes.get(new Ballot(id, state.term()));
        require(sent == null || sent.equals(state.votedFor()), id, "durability", () -> "lost its vote for " + sent);
        if (start.index() > replica.log.startIndex()
                && start.index() <= committed.lastIndex()
                && start.term() == committed.termAt(start.index())
                && start.term() != replica.log.termAt(start.index())) {
            // The crash came after a received snapshot was durable. It replaces a log that contradicts it.
            replica.promisedIndex = Math.min(replica.promisedIndex, start.index());
        }
        long last = start.index() + entries.size();
        require(
                last >= replica.promisedIndex,
                id,
                "durability",
                () -> "restarted with a log up to " + last + ", but had acknowledged " + replica.promisedIndex);
        LogSummary before = replica.log;
        for (Entry entry : entries) {
            if (entry.index() <= replica.promisedIndex && entry.index() > before.startIndex()) {
                require(
                        entry.term() == before.termAt(entry.index()),
                        id,
                        "durability",
                        () -> "restarted with " + entry + " instead of " + before.describe(entry.index()));
            }
        }
        replica.leads = 0;
        before.reset(start.index(), start.term());
        replica.commitIndex = start.index();
        replica.lastApplied = -1;
        for (Entry entry : entries) {
            appended(id, entry);
        }
    }
}
