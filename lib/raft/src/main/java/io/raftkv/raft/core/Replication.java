package io.raftkv.raft.core;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Progress.Mode;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends entries and heartbeats to the followers of a leader, and tracks their progress (Raft §3.5, §10.2.1). Entries
 * come from memory or from the disk, as many as the window of a follower allows. A follower that needs compacted
 * entries receives a snapshot.
 *
 * <p>Threads: the group's loop.
 */
final class Replication {
    private static final int MESSAGES_PER_FETCH = 4;

    private final ReplicaState state;
    private final Outbox outbox;
    private final ReadRounds rounds;
    private final SortedMap<ReplicaId, Progress> followers = new TreeMap<>();
    private Set<Long> congested = Set.of();

    /** @param rounds the read rounds; each message contains the newest one */
    Replication(ReplicaState state, Outbox outbox, ReadRounds rounds) {
        this.state = state;
        this.outbox = outbox;
        this.rounds = rounds;
        for (ReplicaId member : state.configuration().members()) {
            if (!member.equals(state.self)) {
                followers.put(member, new Progress(state.log.lastIndex() + 1, state.now()));
            }
        }
    }

    /** Updates the list of followers from the configuration in force, as soon as it is appended. */
    void configurationChanged() {
        SortedSet<ReplicaId> members = state.configuration().members();
        followers.forEach((peer, progress) -> {
            if (!members.contains(peer)) {
                // The former leader may wait for this commit index to complete its proposals, and receives no later
                // message.
                sendHeartbeat(peer, progress);
            }
        });
        followers.keySet().retainAll(members);
        for (ReplicaId member : members) {
            if (!member.equals(state.self) && !followers.containsKey(member)) {
                // The entry that adds the member is sent at once. The reply shows which other entries it needs.
                followers.put(member, new Progress(state.log.lastIndex(), state.now()));
            }
        }
    }

    // Progress of the followers.

    /** Returns the progress of a follower; null if {@code follower} is not a member. */
    @Nullable
    Progress of(ReplicaId follower) {
        return followers.get(follower);
    }

    Collection<Progress> followers() {
        return followers.values();
    }

    boolean isSendingSnapshotTo(ReplicaId peer) {
        Progress progress = followers.get(peer);
        return progress != null && progress.mode == Mode.SNAPSHOT;
    }

    void snapshotSending(Input.SnapshotSending input) {
        Progress progress = followers.get(input.peer());
        if (progress != null && progress.mode == Mode.SNAPSHOT) {
            progress.snapshotIndex = input.index();
            progress.sentSnapshotIndex = input.index();
            progress.snapshotBytes = input.bytes();
        }
    }

    void snapshotFailed(ReplicaId peer) {
        Progress progress = followers.get(peer);
        if (progress != null && progress.mode == Mode.SNAPSHOT) {
            progress.become(Mode.PROBE, progress.nextIndex);
            progress.waiting = true;
        }
    }

    long matchIndex(ReplicaId id) {
        Progress progress = followers.get(id);
        return progress == null ? 0 : progress.matchIndex;
    }

    /** Returns whether {@code id} has replied within the longest election time-out. */
    boolean isAlive(ReplicaId id) {
        return id.equals(state.self) || lastReply(id) > state.now() - state.options.electionMaxNanos();
    }

    /** Returns whether {@code follower} has applied what it has committed, except for a small part. */
    boolean hasApplied(ReplicaId follower) {
        Progress progress = followers.get(follower);
        return progress != null && progress.unappliedBytes == 0;
    }

    /** Returns whether the server of {@code follower} has reported no lack of disk space or memory. */
    boolean hasRoom(ReplicaId follower) {
        Progress progress = followers.get(follower);
        return progress != null && progress.hasRoom();
    }

    /** Returns whether no member has a nearly full disk. */
    boolean haveAllDiskSpace() {
        for (Progress progress : followers.values()) {
            if (progress.disk != DiskState.FREE) {
                return false;
            }
        }
        return state.shortage.disk() == DiskState.FREE;
    }

    /** Returns the best state that the disks of a majority have. Silent members do not count. */
    DiskState diskOfMajority() {
        if (haveAllDiskSpace() || hasMajorityWith(DiskState.FREE)) {
            return DiskState.FREE;
        }
        return hasMajorityWith(DiskState.LOW) ? DiskState.LOW : DiskState.FULL;
    }

    private boolean hasMajorityWith(DiskState worst) {
        return state.configuration().hasQuorum(voter -> {
            Progress progress = followers.get(voter);
            DiskState disk = progress == null ? state.shortage.disk() : progress.disk;
            return isAlive(voter) && disk.compareTo(worst) <= 0;
        });
    }

    void linkDown(ReplicaId follower) {
        Progress progress = followers.get(follower);
        if (progress != null) {
            progress.linkBrokeNanos = state.now();
        }
    }

    /**
     * Returns whether {@code id} counts in the check of the quorum: it has replied recently, and since its link last
     * broke.
     */
    boolean countsForQuorum(ReplicaId id) {
        Progress progress = followers.get(id);
        boolean isLost = progress != null && hasBrokenLink(progress) && state.now() >= verdictAt(progress);
        return isAlive(id) && !isLost;
    }

    private static boolean hasBrokenLink(Progress progress) {
        return progress.lastReplyNanos <= progress.linkBrokeNanos;
    }

    /**
     * Returns when a follower with a broken link counts as lost. A live follower has opened another link and replied to
     * a heartbeat by then.
     */
    private long verdictAt(Progress progress) {
        return progress.linkBrokeNanos + state.options.electionMinNanos() / 2;
    }

    /** Returns when the next follower with a broken link counts as lost; {@link Long#MAX_VALUE} if there is none. */
    long nextVerdict() {
        long next = Long.MAX_VALUE;
        for (Progress progress : followers.values()) {
            if (hasBrokenLink(progress) && verdictAt(progress) > state.now()) {
                next = Math.min(next, verdictAt(progress));
            }
        }
        return next;
    }

    /** Returns whether {@code follower} has replied to one of the last two heartbeats. */
    boolean isResponsive(ReplicaId follower) {
        return lastReply(follower) > state.now() - 2 * state.options.heartbeatNanos();
    }

    /** Returns whether {@code id} has replied to no heartbeat within the shortest election time-out. */
    boolean isSilent(ReplicaId id) {
        return lastReply(id) < state.now() - state.options.electionMinNanos();
    }

    private long lastReply(ReplicaId id) {
        Progress progress = followers.get(id);
        return progress == null || !progress.barrier.isOpen() ? Long.MIN_VALUE : progress.lastReplyNanos;
    }

    /** Returns the highest round that {@code id} has echoed; -1 if it does not count. */
    long roundEchoed(ReplicaId id) {
        Progress progress = followers.get(id);
        return progress == null || !progress.barrier.isOpen() ? -1 : progress.roundEchoed;
    }

    void replied(ReplicaId from) {
        Progress progress = followers.get(from);
        if (progress != null) {
            progress.lastReplyNanos = state.now();
        }
    }

    /** See {@link Progress#sentSnapshotIndex}. */
    long sentSnapshotIndex(ReplicaId follower) {
        Progress progress = followers.get(follower);
        return progress == null ? 0 : progress.sentSnapshotIndex;
    }

    boolean keepsUp(ReplicaId learner) {
        Progress progress = followers.get(learner);
        return progress != null && progress.catchUp.keepsUp();
    }

    /** Returns whether all followers have the whole log, up to {@code last}, and have replied recently. */
    boolean isComplete(long last) {
        return followers.values().stream()
                .allMatch(follower -> follower.matchIndex == last
                        && follower.barrier.isOpen()
                        && follower.mode == Mode.REPLICATE
                        && state.now() - follower.lastReplyNanos < state.options.electionMinNanos());
    }

    /** Returns whether a follower has reported a backlog that will shrink. */
    boolean isAnyApplying() {
        return followers.values().stream()
                .anyMatch(follower -> follower.unappliedBytes > 0 && follower.unappliedBytes < Long.MAX_VALUE);
    }

    /** Returns the followers that have not replied to this leader, or not within the longest election time-out. */
    SortedSet<ReplicaId> silent() {
        long sinceNanos = state.now() - TimeUnit.MILLISECONDS.toNanos(state.options.electionMaxMs);
        SortedSet<ReplicaId> silent = new TreeSet<>();
        followers.forEach((peer, progress) -> {
            if (!progress.isOfThisGroup || progress.lastReplyNanos < sinceNanos) {
                silent.add(peer);
            }
        });
        return silent;
    }

    /** Restarts the time-outs of all followers. */
    void resetSilence() {
        followers.values().forEach(follower -> follower.lastReplyNanos = state.now());
    }

    /** Returns the bytes that followers have to apply. Omits followers with a small backlog. */
    SortedMap<ReplicaId, Long> unappliedBytes() {
        SortedMap<ReplicaId, Long> behind = new TreeMap<>();
        followers.forEach((peer, progress) -> {
            if (progress.unappliedBytes > 0) {
                behind.put(peer, progress.unappliedBytes);
            }
        });
        return behind;
    }

    SortedMap<ReplicaId, Long> matchIndexes() {
        SortedMap<ReplicaId, Long> indexes = new TreeMap<>();
        followers.forEach((peer, progress) -> indexes.put(peer, progress.matchIndex));
        return indexes;
    }

    // Replies.

    /**
     * Records that the log of a follower agrees and is durable up to {@code index}. Returns whether its match index has
     * changed.
     */
    boolean matched(Progress progress, long index) {
        boolean isNew = progress.matched(index);
        progress.doubtRound = 0;
        if (isNew || index == state.log.lastIndex()) {
            progress.advancedNanos = state.now();
        }
        // In mode SNAPSHOT, a new match index means that the snapshot is installed. If the log was compacted beyond it
        // meanwhile, the next check of nextIndex requests another snapshot.
        if (progress.mode == Mode.SNAPSHOT
                ? isNew || progress.matchIndex >= state.log.start().index()
                : progress.mode == Mode.PROBE && index >= progress.nextIndex - 1) {
            progress.become(Mode.REPLICATE, progress.matchIndex + 1);
        }
        if (progress.mode == Mode.REPLICATE && progress.nextIndex >= state.log.firstCached()) {
            progress.snapshotBytes = 0;
        }
        return isNew;
    }

    /** Searches for an index at which the logs agree, because they do not agree at the index of the refused message. */
    void mismatched(ReplicaId from, Progress progress, Message.AppendResponse message) {
        boolean current = progress.mode == Mode.REPLICATE
                ? message.index() > progress.matchIndex
                : progress.mode == Mode.PROBE && message.index() == progress.nextIndex - 1;
        if (!current) {
            return;
        }
        boolean perhapsLate = progress.doubtRound == 0 || message.round() < progress.doubtRound;
        if (message.hintIndex() < progress.matchIndex && (message.index() > progress.matchIndex || perhapsLate)) {
            // An acknowledgement may have overtaken this refusal. So the acknowledged index is probed again.
            progress.doubtRound = progress.doubtRound == 0 ? rounds.begin() : progress.doubtRound;
            progress.become(Mode.PROBE, progress.matchIndex + 1);
            return;
        }
        if (message.hintIndex() < progress.matchIndex) {
            progress.doubtRound = 0;
            outbox.alarm(from + " acknowledged entry " + progress.matchIndex + " and now ends at " + message.hintIndex()
                    + ": " + Effect.Alarm.DATA_LOSS);
            // The lost entries no longer count, and are sent again.
            progress.matchIndex = 0;
        }
        long next = Math.min(message.hintIndex(), state.log.lastIndex());
        while (next > progress.matchIndex
                && next > state.log.start().index()
                && state.log.termAt(next) > message.hintTerm()) {
            next = state.log.firstIndexOfTermAt(next) - 1;
        }
        if (next > progress.matchIndex
                && next == state.log.start().index()
                && state.log.termAt(next) > message.hintTerm()) {
            // The logs differ at the start of this log, so the follower needs compacted entries. At this index it would
            // refuse forever.
            next--;
        }
        progress.become(Mode.PROBE, next + 1);
    }

    // Messages to the followers.

    /** @param congestedServers servers whose links are too full for entries */
    void flush(Set<Long> congestedServers) {
        congested = congestedServers;
        flush();
    }

    void flush() {
        for (Map.Entry<ReplicaId, Progress> follower : followers.entrySet()) {
            replicate(follower.getKey(), follower.getValue(), false);
        }
    }

    void sendHeartbeats() {
        followers.forEach((peer, progress) -> {
            if (progress.mode == Mode.PROBE) {
                progress.waiting = false;
            }
            replicate(peer, progress, true);
        });
    }

    void sendHibernate() {
        Message hibernate = new Message.Hibernate(state.term(), state.log.lastIndex(), state.log.lastTerm());
        followers.keySet().forEach(peer -> outbox.send(peer, hibernate));
    }

    /** Sends the entries that {@code peer} needs, as far as its window allows, or a heartbeat if one is due. */
    private void replicate(ReplicaId peer, Progress progress, boolean heartbeatDue) {
        boolean sent = false;
        if (progress.mode == Mode.REPLICATE && isCompacted(progress)) {
            // Checked before the window: the entries in flight are compacted, and a heartbeat would not detect that.
            sendSnapshot(peer, progress);
        }
        while (mayStream(progress) && !congested.contains(peer.server())) {
            if (isCompacted(progress)) {
                sendSnapshot(peer, progress);
            } else if (!state.log.isCached(progress.nextIndex)) {
                fetch(peer, progress);
            } else {
                sendEntries(peer, progress, state.log.entries(progress.nextIndex, state.options.maxAppendBytes));
                sent = true;
            }
        }
        if (!sent && (heartbeatDue || (progress.roundSent < rounds.lastRound() && !rounds.isEmpty()))) {
            sendHeartbeat(peer, progress);
        }
    }

    private boolean isCompacted(Progress progress) {
        return state.log.termAt(progress.nextIndex - 1) < 0;
    }

    private void sendSnapshot(ReplicaId peer, Progress progress) {
        progress.become(Mode.SNAPSHOT, progress.nextIndex);
        outbox.emit(new Effect.SendSnapshot(peer, state.term()));
    }

    private boolean mayStream(Progress progress) {
        return progress.mode != Mode.SNAPSHOT
                && !progress.waiting
                && progress.nextIndex <= state.log.lastIndex()
                && progress.unappliedBytes <= state.options.maxUnappliedBytes
                && !progress.windowFull(state.options);
    }

    /** Requests more than one message from the disk, because each request waits for other threads. */
    private void fetch(ReplicaId peer, Progress progress) {
        progress.waiting = true;
        if (progress.mode == Mode.PROBE) {
            // A probe has no entries. They are read from disk when the index at which the logs agree is known.
            sendAppend(peer, progress, progress.nextIndex - 1, List.of());
        } else {
            outbox.emit(new Effect.Fetch(
                    peer,
                    progress.nextIndex,
                    state.log.firstCached() - 1,
                    (long) MESSAGES_PER_FETCH * state.options.maxAppendBytes));
        }
    }

    private void sendEntries(ReplicaId peer, Progress progress, List<Entry> entries) {
        long prev = progress.nextIndex - 1;
        long bytes = 0;
        for (Entry entry : entries) {
            bytes += entry.bytes();
        }
        sendAppend(peer, progress, prev, entries);
        progress.sent(prev + entries.size(), bytes);
    }

    /** Sends an append without entries. The reply shows whether earlier entries were lost. */
    private void sendHeartbeat(ReplicaId peer, Progress progress) {
        long prev = progress.nextIndex - 1;
        boolean known = progress.mode != Mode.SNAPSHOT && state.log.termAt(prev) >= 0;
        sendAppend(peer, progress, known ? prev : 0, List.of());
    }

    private void sendAppend(ReplicaId peer, Progress progress, long prev, List<Entry> entries) {
        progress.roundSent = rounds.lastRound();
        long prevTerm = prev == 0 ? 0 : state.log.termAt(prev);
        long origin = progress.isOfThisGroup ? 0 : state.configuration().origin();
        outbox.send(
                peer,
                new Message.AppendEntries(
                        state.term(), prev, prevTerm, state.commitIndex(), rounds.lastRound(), origin, entries));
    }

    /** Sends entries that were read from the disk. */
    void fetched(ReplicaId peer, List<Entry> entries) {
        Progress progress = followers.get(peer);
        if (progress == null || progress.mode != Mode.REPLICATE || !progress.waiting) {
            return;
        }
        progress.waiting = false;
        Entry last = entries.isEmpty() ? null : entries.get(entries.size() - 1);
        if (last == null
                || entries.get(0).index() != progress.nextIndex
                || state.log.termAt(progress.nextIndex - 1) < 0
                || state.log.termAt(last.index()) != last.term()) {
            progress.become(Mode.PROBE, progress.nextIndex);
            progress.waiting = true;
            return;
        }
        int from = 0;
        long bytes = 0;
        for (int i = 0; i < entries.size(); i++) {
            if (i > from && bytes + entries.get(i).bytes() > state.options.maxAppendBytes) {
                sendEntries(peer, progress, entries.subList(from, i));
                from = i;
                bytes = 0;
            }
            bytes += entries.get(i).bytes();
        }
        sendEntries(peer, progress, entries.subList(from, entries.size()));
    }
}
