package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.replica.Replica;
import java.util.List;
import java.util.OptionalLong;

/**
 * Drops the entries for which a follower has no memory, as a network may. The follower then reports a backlog, so that the leader waits, and sends
 * them again later.
 *
 * <p>A follower waits only for memory that becomes free by itself. The command that frees any other memory may be among the entries.
 *
 * <p>Threads: the group's event loop.
 */
final class EntryAdmission {
    private final RaftCore core;
    private final SharedLog log;
    private final MemoryLender lender;
    private final RaftOptions options;
    private final EventLoop loop;
    private final TransitMemory transit;
    /** The bytes of the entries that were dropped last; 0 if there was room since. */
    private long wanted;
    /** Until then, the leader must not repeat the entries that {@link #transit} may have refused. */
    private OptionalLong retryNanos = OptionalLong.empty();

    EntryAdmission(Replica replica, NodeResources node) {
        this.core = replica.core();
        this.loop = replica.loop();
        this.log = node.log();
        this.lender = node.options().lender();
        this.options = node.raft();
        this.transit = node.transit();
    }

    /** Returns the message without the commands that must wait. */
    Message accepted(Message message) {
        if (!(message instanceof Message.AppendEntries append)
                || append.entries().isEmpty()) {
            return message;
        }
        List<Entry> entries = append.entries();
        long bytes = append.entryBytes();
        if (accepts(bytes)) {
            return message;
        }
        int count = 0;
        while (count < entries.size()
                && entries.get(count).isReadable()
                && entries.get(count).type() != Entry.Type.COMMANDS) {
            count++;
        }
        wanted = bytes;
        return append.withFirstEntries(count);
    }

    private boolean accepts(long bytes) {
        return !lender.isPaused() && (lender.hasRoomForEntries(bytes) || !hasBacklog(bytes));
    }

    /** Large entries of all groups take turns. */
    private boolean hasBacklog(long bytes) {
        return core.unappliedBytes() > 0
                || core.persistedIndex() < core.lastIndex()
                || bytes > options.maxAppendBytes && log.queuedBytes() > options.maxAppendBytes;
    }

    /** Adds the backlog to a reply, while the dropped entries would be dropped again. */
    Message withBacklog(Message message) {
        if (!(message instanceof Message.AppendResponse response)) {
            return message;
        }
        if (!response.success()) {
            retryNanos = transit.retryNanos();
        }
        if (retryNanos.isPresent() && loop.nowNanos() - retryNanos.getAsLong() >= 0) {
            retryNanos = OptionalLong.empty();
        }
        if (wanted > 0 && accepts(wanted)) {
            wanted = 0;
        }
        return wanted == 0 && retryNanos.isEmpty()
                ? message
                : response.withUnappliedBytes(Math.max(response.unappliedBytes(), options.maxUnappliedBytes + 1));
    }
}
