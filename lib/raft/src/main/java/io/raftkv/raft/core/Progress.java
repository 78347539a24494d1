package io.raftkv.raft.core;

import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftOptions;
import java.util.ArrayDeque;

/**
 * The progress of one follower, from the replies that its leader has received (Raft §3.5, §10.2.1).
 *
 * <pre>matchIndex &lt; nextIndex</pre>
 *
 * <p>Threads: the group's loop.
 */
final class Progress {
    /** How entries are sent. */
    enum Mode {
        /** The last index at which the logs agree is unknown. The leader sends one message at a time. */
        PROBE,
        /** The logs agree up to a known index. The leader sends entries without waiting for replies. */
        REPLICATE,
        /** The follower needs entries that were compacted, so it receives a snapshot. */
        SNAPSHOT
    }

    /** An append without a reply. */
    private record Inflight(long lastIndex, long bytes) {}

    private final ArrayDeque<Inflight> inflight = new ArrayDeque<>();
    private long inflightBytes;

    Mode mode = Mode.PROBE;
    long nextIndex;
    long matchIndex;
    /**
     * A probe or a fetch is in progress. No entries are sent until it ends or, for a probe, until a heartbeat is due.
     */
    boolean waiting;

    /** In mode SNAPSHOT, the index of the snapshot that is being sent; 0 before the driver has reported it. */
    long snapshotIndex;

    /** The last snapshot that this leader has sent, also after the transfer; 0 for none. The log of the follower begins behind it. */
    long sentSnapshotIndex;
    /** The size of the last snapshot that was sent; 0 once the follower has received the entries after it. */
    long snapshotBytes;

    /** Whether the follower has replied to this leader, which shows that it belongs to the same group. */
    boolean isOfThisGroup;

    long lastReplyNanos;
    /** When the follower last stored new entries, or had all of them. */
    long advancedNanos;
    /**
     * When the link to the follower last broke. The link counts as broken while {@code lastReplyNanos <=
     * linkBrokeNanos}.
     */
    long linkBrokeNanos = Long.MIN_VALUE;

    /** The highest read round that the follower has echoed; roundEchoed &lt;= roundSent. */
    long roundEchoed;

    long roundSent;
    /**
     * Not 0 after a refusal below matchIndex. Only a refusal that echoes this round or a later one proves that the
     * follower has lost entries.
     */
    long doubtRound;

    /** Bytes of the entries that the follower has committed and not applied, from its last reply; 0 if they are few. */
    long unappliedBytes;

    DiskState disk = DiskState.FREE;
    private boolean lacksMemory;

    final CatchUp catchUp = new CatchUp();
    final RejoinBarrier barrier = new RejoinBarrier();

    Progress(long nextIndex, long nowNanos) {
        this.nextIndex = nextIndex;
        this.lastReplyNanos = nowNanos;
        this.advancedNanos = nowNanos;
    }

    /** Records the backlog, disk and memory that the follower has reported. */
    void reported(Message.AppendResponse response) {
        long backlog = response.unappliedBytes();
        disk = disk.after(backlog);
        unappliedBytes = backlog == disk.asBacklog() ? 0 : backlog;
        lacksMemory = response.memory() != MemoryState.FREE;
    }

    /** Returns whether the server of the follower has disk space and memory. */
    boolean hasRoom() {
        return disk == DiskState.FREE && !lacksMemory;
    }

    boolean windowFull(RaftOptions options) {
        return inflight.size() >= options.maxInflightMessages || inflightBytes >= options.maxInflightBytes;
    }

    /** Records that entries up to {@code lastIndex} were sent. */
    void sent(long lastIndex, long bytes) {
        if (mode == Mode.PROBE) {
            waiting = true;
        } else {
            nextIndex = lastIndex + 1;
            inflight.add(new Inflight(lastIndex, bytes));
            inflightBytes += bytes;
        }
    }

    /**
     * Records that the log of the follower agrees and is durable up to {@code index}. Returns whether matchIndex has
     * changed.
     */
    boolean matched(long index) {
        while (!inflight.isEmpty() && inflight.getFirst().lastIndex() <= index) {
            inflightBytes -= inflight.removeFirst().bytes();
        }
        boolean isNew = index > matchIndex;
        matchIndex = Math.max(matchIndex, index);
        nextIndex = Math.max(nextIndex, matchIndex + 1);
        return isNew;
    }

    /** Resets the match index, because the follower has lost entries that it had acknowledged. */
    void resetMatch() {
        matchIndex = 0;
        roundEchoed = 0;
        doubtRound = 0;
        if (mode == Mode.REPLICATE) {
            become(Mode.PROBE, nextIndex);
        }
    }

    void become(Mode newMode, long next) {
        mode = newMode;
        nextIndex = next;
        snapshotIndex = 0;
        waiting = false;
        inflight.clear();
        inflightBytes = 0;
    }
}
