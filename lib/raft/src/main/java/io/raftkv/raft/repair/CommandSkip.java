package io.raftkv.raft.repair;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.CommandBatch;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.log.LogInspection;
import io.raftkv.raft.log.RecoveredGroup;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.snapshot.SnapshotStore;
import io.raftkv.raft.snapshot.StoredSnapshot;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Removes a command that no replica can apply from the log of a stopped server, see
 * {@link io.raftkv.raft.GroupFailure}. The entry keeps its index, its term and its other commands.
 *
 * <p>Raft does not compare the content of entries. So an operator must do this on every server that has the entry,
 * before any of them starts. Otherwise a replica that applied the command would differ from the others. Servers that
 * receive the entry or a snapshot later receive it without the command.
 *
 * <p>Threads: any; waits for the disk.
 */
public final class CommandSkip {
    private static final String LOG = "log";

    /** The state of the command in one data folder. */
    public enum State {
        /** The command is in the log and can be removed. */
        DUE,
        /** The command was removed before. */
        DONE,
        /** The log ends before the entry. The leader will send the entry without the command. */
        NOT_HELD
    }

    /**
     * The removal of one command from one data folder.
     *
     * @param term term of the entry; 0 if the log does not have it
     * @param command position in the entry, from 0
     * @param commands number of commands in the entry
     * @param bytes size of the command; 0 unless the state is {@link State#DUE}
     * @param checksum CRC32C of the command, the same on all servers; 0 unless the state is {@link State#DUE}
     */
    public record Plan(
            long groupId,
            ReplicaId replica,
            long index,
            long term,
            int command,
            int commands,
            int bytes,
            int checksum,
            State state) {}

    private CommandSkip() {}

    /**
     * Reads the folder and changes nothing.
     *
     * @param command position in the entry, from 0; -1 if the entry has only one command
     * @throws LogException if a server uses the folder or its log is damaged; the message says what to do
     * @throws IllegalArgumentException if there is no such command, or if the snapshot of this server contains its
     *     effect; the message says what to do
     */
    public static Plan plan(Disk folder, long groupId, long index, int command) throws IOException {
        LogInspection log = LogInspection.of(folder, LOG);
        if (!log.damages().isEmpty()) {
            throw new LogException(
                    folder.toString(),
                    -1,
                    "the log is damaged: " + log.damages().get(0).text(),
                    "start and stop this server once, so that it sets aside what is damaged");
        }
        RecoveredGroup group = log.groups().get(groupId);
        if (group == null) {
            throw new IllegalArgumentException("the folder " + folder + " holds nothing of group " + groupId
                    + "; its groups are " + log.groups().keySet());
        }
        requireNotApplied(folder, groupId, index);
        ReplicaId replica = new ReplicaId(log.serverId(), group.incarnation());
        Entry entry = entryAt(log.entries(folder, groupId, index, index), index);
        if (entry == null) {
            return new Plan(groupId, replica, index, 0, Math.max(0, command), 0, 0, 0, State.NOT_HELD);
        }
        if (!entry.isReadable() || entry.type() != Entry.Type.COMMANDS) {
            throw new IllegalArgumentException("entry " + entry + " of group " + groupId
                    + " contains no commands; see the log output of the server for the entry that failed");
        }
        List<@Nullable Bytes> commands = CommandBatch.commands(entry.payload());
        int position = command < 0 && commands.size() == 1 ? 0 : command;
        if (position < 0 || position >= commands.size()) {
            throw new IllegalArgumentException("entry " + index + " of group " + groupId + " has " + commands.size()
                    + " commands, counted from 0; name the one that failed, see the log output of the server");
        }
        Bytes found = commands.get(position);
        return new Plan(
                groupId,
                replica,
                index,
                entry.term(),
                position,
                commands.size(),
                found == null ? 0 : found.length(),
                found == null ? 0 : Entry.crcOf(found),
                found == null ? State.DONE : State.DUE);
    }

    private static void requireNotApplied(Disk folder, long groupId, long index) throws IOException {
        long snapshot = new SnapshotStore(folder, "snapshots")
                .newest(groupId)
                .map(StoredSnapshot::meta)
                .map(meta -> meta.index())
                .orElse(0L);
        if (index <= snapshot) {
            throw new IllegalArgumentException("this server has applied entry " + index + " of group " + groupId
                    + ": its snapshot covers everything up to " + snapshot
                    + "; do not skip the entry, but let the failed servers receive the state of this server");
        }
    }

    private static @Nullable Entry entryAt(List<Entry> entries, long index) {
        return entries.stream()
                .filter(entry -> entry.index() == index)
                .findFirst()
                .orElse(null);
    }

    /**
     * Removes the command if the state is {@link State#DUE}. The change is durable on return. After a failure the entry
     * is unchanged or without the command.
     *
     * @throws LogException if a server uses the folder, or the log changed since {@code plan} was made
     */
    public static void execute(Disk folder, Plan plan) throws IOException {
        if (plan.state() != State.DUE) {
            return;
        }
        LogInspection survey = LogInspection.of(folder, LOG);
        try (SharedLog log =
                SharedLog.reopen(folder, LOG, new RaftOptions(), survey.cluster(), survey.serverId(), Runnable::run)) {
            Entry entry = entryAt(log.read(plan.groupId(), plan.index(), plan.index(), Long.MAX_VALUE), plan.index());
            Bytes command = entry == null || entry.term() != plan.term()
                    ? null
                    : CommandBatch.commands(entry.payload()).get(plan.command());
            if (entry == null || command == null || Entry.crcOf(command) != plan.checksum()) {
                throw new LogException(folder.toString(), -1, "the log changed since it was read", "make a new plan");
            }
            log.replace(
                    plan.groupId(),
                    Entry.of(entry.index(), entry.term(), CommandBatch.bodyWithout(entry, plan.command())));
            IOException failure = log.failure();
            if (failure != null) {
                throw failure;
            }
        }
    }
}
