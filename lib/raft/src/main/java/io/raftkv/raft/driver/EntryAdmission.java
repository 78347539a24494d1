package io.raftkv.raft.driver;

import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.log.SharedLog;
import java.util.List;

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
    /** The bytes of the entries that were dropped last; 0 if there was room since. */
    private long wanted;

    EntryAdmission(RaftCore core, SharedLog log, MemoryLender lender, RaftOptions options) {
        this.core = core;
        this.log = log;
        this.lender = lender;
        this.options = options;
    }

    /** Returns the message without the commands that must wait. */
    Message accepted(Message message) {
        if (!(message instanceof Message.AppendEntries append)
                || append.entries().isEmpty()) {
            return message;
        }
        List<Entry> entries = append.entries();
        long bytes = 0;
        for (Entry entry : entries) {
            bytes += entry.bytes();
        }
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
        if (wanted == 0 || !(message instanceof Message.AppendResponse response)) {
            return message;
        } else if (accepts(wanted)) {
            wanted = 0;
            return message;
        }
        return response.withUnappliedBytes(Math.max(response.unappliedBytes(), options.maxUnappliedBytes + 1));
    }
}
