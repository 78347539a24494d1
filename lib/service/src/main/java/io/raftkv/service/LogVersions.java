package io.raftkv.service;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.session.SessionCommand;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the oldest version of the codecs among the commands in the log. That includes the entries before the snapshot: this member does
 * not apply them again, but it may send them to another one. They are read once after a start.
 *
 * <p>Threads: any.
 */
final class LogVersions {
    private static final Logger LOG = LoggerFactory.getLogger(LogVersions.class);

    private final int oldestAccepted;
    /** By version, the index of its last command. */
    private final NavigableMap<Integer, Long> lastIndexes = new ConcurrentSkipListMap<>();

    private volatile long lastIndexAtStart;
    /** Entries up to this index may be missing from {@link #lastIndexes}; 0 after they were read. */
    private volatile long unreadUntil;

    LogVersions(int oldestAccepted) {
        this.oldestAccepted = oldestAccepted;
    }

    void note(int version, long index) {
        lastIndexes.merge(version, index, Math::max);
    }

    void opened(RaftGroup group) {
        GroupStatus status = group.status();
        lastIndexAtStart = status.lastIndex();
        unreadUntil = status.snapshotIndex();
        read(group, status.firstIndex());
    }

    private void read(RaftGroup group, long from) {
        if (from > unreadUntil) {
            unreadUntil = 0;
            return;
        }
        group.readLog(from, Wire.PART_BYTES)
                .whenCompleteAsync(
                        (entries, failure) -> {
                            if (failure != null) {
                                LOG.info(
                                        "could not read entry {}; it counts as version {} until it is deleted: {}",
                                        from,
                                        oldestAccepted,
                                        Links.reason(failure));
                            } else if (!entries.isEmpty()) {
                                entries.forEach(this::noteCommands);
                                read(group, from + entries.size());
                            }
                        },
                        group.loop());
    }

    private void noteCommands(CommittedEntry entry) {
        for (Bytes command : entry.commands()) {
            if (SessionCommand.isInSession(command)) {
                note(
                        ServiceState.versionOf(command.slice(SessionCommand.payloadAt(command), command.length())),
                        entry.info().index());
            }
        }
    }

    /** See {@link StatusRow#oldestInLog}. */
    int oldest(GroupStatus status) {
        boolean hasUnseen = status.firstIndex() <= unreadUntil
                || status.lastApplied() < Math.min(lastIndexAtStart, status.lastIndex());
        for (Map.Entry<Integer, Long> last : lastIndexes.entrySet()) {
            if (last.getValue() >= status.firstIndex()) {
                return hasUnseen ? Math.min(oldestAccepted, last.getKey()) : last.getKey();
            }
        }
        return hasUnseen ? oldestAccepted : 0;
    }
}
