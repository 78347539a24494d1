package io.raftkv.raft.core;

import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import java.util.List;

/**
 * Appends and commits the entries from the leader (Raft §3.5), and replies up to which index the logs agree. {@link
 * Roles} has checked that the sender leads the present term.
 *
 * <p>Threads: the group's loop.
 */
final class Follower {
    /**
     * A follower reports its backlog only if it is larger than {@link RaftOptions#maxUnappliedBytes} divided by this
     * number.
     */
    private static final int SMALL_PART = 8;

    private final ReplicaState state;
    private final Outbox outbox;
    private final Elections elections;
    private long roundEchoed;
    private long roundEchoedTerm;
    /** The last entry that was committed before this replica received it, or before it started; -1 until a leader has sent entries. */
    private long missedIndex = -1;

    Follower(ReplicaState state, Outbox outbox, Elections elections) {
        this.state = state;
        this.outbox = outbox;
        this.elections = elections;
    }

    void onAppendEntries(ReplicaId from, Message.AppendEntries message) {
        if (!isWellFormed(message)) {
            outbox.alarm("refused malformed entries from " + from + ": " + message);
            return;
        }
        state.leaderHasCommitted(message.leaderCommit());
        long prev = message.prevLogIndex();
        List<Entry> entries = message.entries();
        if (prev < state.commitIndex()) {
            // Committed entries are the same on all replicas, so only later entries are compared.
            if (message.lastIndex() <= state.commitIndex()) {
                acknowledge(from, state.commitIndex(), message.round());
                return;
            }
            entries = entries.subList((int) (state.commitIndex() - prev), entries.size());
        } else if (state.log.termAt(prev) != message.prevLogTerm()) {
            refuse(from, message);
            return;
        }
        long committed = Math.min(message.leaderCommit(), message.lastIndex());
        if (missedIndex < 0 || committed > state.log.lastIndex()) {
            missedIndex = committed;
        }
        appendMissing(entries);
        state.commitTo(committed);
        if (entries.isEmpty()) {
            echo(from, message.lastIndex(), message.round());
        }
        acknowledge(from, message.lastIndex(), message.round());
    }

    private static boolean isWellFormed(Message.AppendEntries message) {
        long index = message.prevLogIndex();
        long term = message.prevLogTerm();
        for (Entry entry : message.entries()) {
            if (entry.index() != ++index
                    || entry.term() < term
                    || entry.term() > message.term()
                    || !isReadable(entry)) {
                return false;
            }
            term = entry.term();
        }
        return true;
    }

    /**
     * Returns whether the content can be decoded. This is checked first, because a configuration is in force as soon as
     * it is appended.
     */
    private static boolean isReadable(Entry entry) {
        return entry.isReadable()
                && (entry.type() != Entry.Type.CONFIGURATION || ConfigurationCodec.isValid(entry.payload()));
    }

    /**
     * Appends the new entries. Truncates the log only where terms differ, because a late message may repeat old
     * entries.
     */
    private void appendMissing(List<Entry> entries) {
        for (Entry entry : entries) {
            if (entry.index() <= state.log.lastIndex()) {
                if (state.log.termAt(entry.index()) == entry.term()) {
                    continue;
                }
                truncateFrom(entry.index());
            }
            if (state.append(entry)) {
                elections.configurationChanged();
            }
        }
    }

    private void truncateFrom(long index) {
        boolean configurationChanged = state.truncateFrom(index);
        outbox.emit(new Effect.Truncated(index));
        if (configurationChanged) {
            elections.configurationChanged();
        }
    }

    /**
     * Refuses the entries, and names an index at which the logs may agree: the last one whose term is not later than
     * the term in the message.
     */
    private void refuse(ReplicaId from, Message.AppendEntries message) {
        long hint = Math.min(message.prevLogIndex(), state.log.lastIndex());
        while (hint > state.commitIndex() && state.log.termAt(hint) > message.prevLogTerm()) {
            hint = state.log.firstIndexOfTermAt(hint) - 1;
        }
        outbox.sendWhenDurable(
                from,
                new Message.AppendResponse(
                        state.term(),
                        false,
                        message.prevLogIndex(),
                        hint,
                        state.log.termAt(hint),
                        message.round(),
                        reportedBacklog()));
    }

    /**
     * Acknowledges the log up to {@code index} as soon as it is durable. A read round only needs a durable term. So if
     * the acknowledgement has to wait, the round is echoed at once.
     */
    void acknowledge(ReplicaId to, long index, long round) {
        if (state.term() != roundEchoedTerm) {
            roundEchoedTerm = state.term();
            roundEchoed = 0;
        }
        if (round > roundEchoed) {
            echo(to, index, round);
            roundEchoed = round;
        }
        outbox.sendWhenDurable(to, agreed(index, round));
    }

    private Message agreed(long index, long round) {
        return new Message.AppendResponse(state.term(), true, index, 0, 0, round, reportedBacklog());
    }

    /**
     * Returns the bytes that wait to be applied, or the {@link DiskState} for a small backlog, which is normal under load. Missed entries count
     * however small they are: a short command can take long, and a new leader would serve no client until it has ended.
     */
    private long reportedBacklog() {
        long bytes = state.unappliedBytes();
        long ofDisk = state.shortage.disk().asBacklog();
        boolean isLarge = bytes > 0 && bytes >= state.options.maxUnappliedBytes / SMALL_PART;
        return isLarge || ofDisk == 0 && state.lastApplied() < missedIndex ? bytes : ofDisk;
    }

    /** Acknowledges at once what is already durable, so that a slow disk does not look like a dead replica. */
    private void echo(ReplicaId to, long index, long round) {
        if (state.durability.isTermDurable() && state.persistedIndex() < index) {
            outbox.send(to, agreed(state.persistedIndex(), round));
        }
    }

    void onInstallSnapshot(ReplicaId from, Message.InstallSnapshot message) {
        if (!isWellFormed(message)) {
            outbox.alarm("refused a malformed piece of a snapshot from " + from + ": " + message);
        } else if (message.meta().index() <= state.commitIndex()) {
            acknowledge(from, state.commitIndex(), 0);
        } else {
            outbox.emit(new Effect.TakeChunk(from, message));
        }
    }

    private static boolean isWellFormed(Message.InstallSnapshot message) {
        SnapshotMeta meta = message.meta();
        return meta.index() > 0
                && meta.term() > 0
                && meta.term() <= message.term()
                && meta.configurationIndex() >= 0
                && meta.configurationIndex() <= meta.index()
                && !meta.configuration().voters().isEmpty()
                && message.totalBytes() > 0
                && message.offset() >= 0
                && message.offset() <= message.totalBytes() - message.chunk().length();
    }

    /** Returns whether the log ends at {@code index}, and all of it is committed and durable. */
    boolean isComplete(long index) {
        return state.commitIndex() == index && state.log.lastIndex() == index && state.persistedIndex() == index;
    }
}
