package io.raftkv.raft.repair;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.CommandBatch;
import io.raftkv.raft.core.ConfigurationCodec;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.log.LogInspection;
import io.raftkv.raft.log.RecoveredGroup;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.snapshot.SnapshotStore;
import io.raftkv.raft.snapshot.StoredSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Lets groups continue that have lost a majority of their voters for good. Acknowledged writes may be lost. All
 * surviving servers must be stopped, with their data folders available.
 *
 * <p>The survivor with the best log, by term and index as in an election, becomes the only voter of its group, under
 * its next incarnation. For this, a configuration is appended to its log, in a much later term. All former ids are
 * retired. The other survivors start again as empty learners, and become voters by an ordinary membership change. If
 * they were voters at once, survivors with fewer entries could decide without the best log.
 *
 * <p>The decision is one record in one log. The other steps follow from that configuration, so a second run completes a
 * recovery that was interrupted.
 *
 * <p>Threads: one at a time; waits for the disks.
 */
public final class UnsafeRecovery {
    /**
     * The number of terms that the new term is ahead, so that the lost servers cannot reach it if they ever run again.
     */
    private static final long TERMS_AHEAD = 1L << 20;

    private static final String LOG = "log";

    /**
     * A replica in one of the folders.
     *
     * @param isRecovering whether the replica has lost votes or entries
     */
    public record Survivor(
            Disk folder,
            ReplicaId id,
            long term,
            long lastTerm,
            long lastIndex,
            long snapshotIndex,
            boolean isRecovering) {}

    /**
     * The recovery of one group.
     *
     * @param before the last configuration of the source
     * @param after the new configuration; equal to {@code before} if an earlier run has written it
     * @param term term of the entry with the new configuration
     * @param lost the members without a data folder
     * @param survivors the members with a data folder
     * @param source the survivor with the best log, which the group keeps
     * @param knownCommitted the entries up to this index were certainly committed, and are kept
     * @param beginAnew data folders in which an empty learner replaces the old replica
     */
    public record Plan(
            long groupId,
            Configuration before,
            Configuration after,
            long term,
            SortedSet<ReplicaId> lost,
            List<Survivor> survivors,
            Survivor source,
            long knownCommitted,
            SortedMap<ReplicaId, Disk> beginAnew) {
        /** Returns whether the new configuration must still be written. */
        public boolean isUndecided() {
            return !after.equals(before);
        }
    }

    /**
     * Provides the command that a recovered group applies before any other command. With it, a state machine can make
     * sure that ids and epochs are not given out again which lost commands may have given out.
     */
    public interface FirstCommand {
        /** Returns null if the group needs no such command. */
        @Nullable
        Bytes after(Plan plan) throws IOException;
    }

    private record Folder(Disk disk, LogInspection log, SnapshotStore snapshots, RecoveryMarks marks) {}

    private record Found(Survivor survivor, RaftCore core, RecoveredGroup log, SnapshotMeta snapshot) {}

    private final List<Folder> folders = new ArrayList<>();
    private final SortedMap<Long, List<Found>> found = new TreeMap<>();

    /**
     * Reads the folders and changes nothing.
     *
     * @throws LogException if one of them is in use, damaged, of another cluster than the first, or of the same server
     *     as another; the message says what to do
     */
    public UnsafeRecovery(List<Disk> disks) throws IOException {
        for (Disk disk : disks) {
            Folder folder = new Folder(
                    disk, LogInspection.of(disk, LOG), new SnapshotStore(disk, "snapshots"), new RecoveryMarks(disk));
            check(folder);
            folders.add(folder);
            for (RecoveredGroup log : folder.log().groups().values()) {
                read(folder, log);
            }
        }
    }

    private void check(Folder folder) throws LogException {
        if (!folder.log().damages().isEmpty()) {
            throw new LogException(
                    folder.disk().toString(),
                    -1,
                    "the log is damaged: " + folder.log().damages().get(0).text(),
                    "start and stop this server once, so that it sets aside what is damaged, or leave its folder out");
        }
        for (Folder other : folders) {
            if (other.log().serverId() == folder.log().serverId()
                    || other.log().cluster() != folder.log().cluster()) {
                throw new LogException(
                        folder.disk().toString(),
                        -1,
                        "the folder belongs to the same server as " + other.disk() + ", or of another cluster",
                        "name each folder of one cluster once");
            }
        }
    }

    private void read(Folder folder, RecoveredGroup log) throws IOException {
        Optional<StoredSnapshot> newest = folder.snapshots().newest(log.groupId());
        Configuration first = log.genesis() == null ? Configuration.EMPTY : log.genesis();
        SnapshotMeta snapshot = newest.map(StoredSnapshot::meta).orElse(SnapshotMeta.beginning(first));
        ReplicaId id = new ReplicaId(folder.log().serverId(), log.incarnation());
        // The same state as after a start of the server.
        RaftCore core = new RaftCore(
                log.groupId(),
                id,
                new RaftOptions(),
                new SplittableRandom(0),
                new RaftCore.Recovered(log.hardState(), log.log(), snapshot),
                0);
        Survivor survivor = new Survivor(
                folder.disk(),
                id,
                core.term(),
                core.termAt(core.lastIndex()),
                core.lastIndex(),
                snapshot.index(),
                folder.marks().isMarked(log.groupId()));
        found.computeIfAbsent(log.groupId(), group -> new ArrayList<>()).add(new Found(survivor, core, log, snapshot));
    }

    /** Returns a number that each recovery of a group raises. Otherwise it changes once in a million elections. */
    public static long generationOf(long term) {
        return term / TERMS_AHEAD;
    }

    /** Returns all groups in the folders. */
    public SortedSet<Long> groups() {
        return new TreeSet<>(found.keySet());
    }

    /**
     * Plans the recovery of a group. Returns null if the folders contain a majority of its voters, or no usable
     * replica.
     */
    public @Nullable Plan plan(long groupId) {
        List<Found> all = found.getOrDefault(groupId, List.of());
        Found source = source(all);
        if (source == null) {
            return null;
        }
        Configuration before = source.core().configuration();
        List<Survivor> survivors = all.stream()
                .map(Found::survivor)
                .filter(survivor -> before.members().contains(survivor.id()))
                .toList();
        Set<ReplicaId> sound = new TreeSet<>();
        SortedSet<ReplicaId> lost = new TreeSet<>(before.members());
        survivors.forEach(survivor -> lost.remove(survivor.id()));
        survivors.stream().filter(survivor -> !survivor.isRecovering()).forEach(survivor -> sound.add(survivor.id()));
        Configuration after = before.hasQuorum(sound::contains) ? before : next(before, source.survivor(), survivors);
        SortedMap<ReplicaId, Disk> beginAnew = beginAnew(groupId, after);
        if (after.equals(before) && (beginAnew.isEmpty() || !isAlone(after, source.survivor()))) {
            return null;
        }
        // The new learners are members without data.
        lost.removeAll(beginAnew.keySet());
        long term = all.stream().mapToLong(one -> one.survivor().term()).max().orElseThrow() + TERMS_AHEAD;
        long committed = all.stream()
                .mapToLong(one -> one.survivor().snapshotIndex())
                .max()
                .orElseThrow();
        return new Plan(groupId, before, after, term, lost, survivors, source.survivor(), committed, beginAnew);
    }

    /** Returns whether an earlier run may have made {@code source} the only voter. */
    private static boolean isAlone(Configuration configuration, Survivor source) {
        return !configuration.isJoint() && configuration.voters().equals(new TreeSet<>(List.of(source.id())));
    }

    /** Returns the member with the best log (Raft §3.6.1). Prefers replicas that have not lost data. */
    private static @Nullable Found source(List<Found> all) {
        return all.stream()
                .filter(one -> one.core()
                        .configuration()
                        .members()
                        .contains(one.survivor().id()))
                .filter(one -> all.stream().noneMatch(other -> other.core()
                        .configuration()
                        .hasRetired(one.survivor().id())))
                .max(Comparator.comparing((Found one) -> !one.survivor().isRecovering())
                        .thenComparing(one -> one.survivor().lastTerm())
                        .thenComparing(one -> one.survivor().lastIndex())
                        .thenComparing(one -> one.survivor().id(), Comparator.reverseOrder()))
                .orElse(null);
    }

    private static Configuration next(Configuration before, Survivor source, List<Survivor> survivors) {
        SortedSet<ReplicaId> voters = new TreeSet<>();
        SortedSet<ReplicaId> learners = new TreeSet<>();
        for (Survivor survivor : survivors) {
            boolean isSource = survivor.id().equals(source.id());
            (isSource ? voters : learners).add(successor(before, survivor.id().server()));
        }
        return before.next(voters, new TreeSet<>(), learners, before.mapVersion());
    }

    private static ReplicaId successor(Configuration before, long server) {
        long highest = before.retired().getOrDefault(server, 0L);
        for (ReplicaId member : before.members()) {
            highest = member.server() == server ? Math.max(highest, member.incarnation()) : highest;
        }
        return new ReplicaId(server, highest + 1);
    }

    /** Returns the learners of the configuration whose folders do not contain them yet. */
    private SortedMap<ReplicaId, Disk> beginAnew(long groupId, Configuration after) {
        SortedMap<ReplicaId, Disk> missing = new TreeMap<>();
        for (ReplicaId learner : after.learners()) {
            for (Folder folder : folders) {
                RecoveredGroup there = folder.log().groups().get(groupId);
                if (folder.log().serverId() == learner.server()
                        && (there == null || there.incarnation() < learner.incarnation())) {
                    missing.put(learner, folder.disk());
                }
            }
        }
        return missing;
    }

    /** As {@link #execute(List, FirstCommand)}, without first commands. */
    public void execute(List<Plan> plans) throws IOException {
        execute(plans, plan -> null);
    }

    /**
     * Executes the plans. When this returns, all of them are durable. If it throws, or the machine stops, a new
     * recovery over the same folders completes them.
     *
     * @throws LogException if a folder is in use, or changed since it was read
     */
    public void execute(List<Plan> plans, FirstCommand firstCommand) throws IOException {
        SortedMap<Long, SharedLog> logs = new TreeMap<>();
        IOException failure = null;
        try {
            for (Folder folder : folders) {
                logs.put(folder.log().serverId(), reopen(folder));
            }
            for (Plan plan : plans) {
                if (plan.isUndecided()) {
                    decide(
                            plan,
                            firstCommand.after(plan),
                            log(logs, plan.source().id()));
                }
                for (ReplicaId learner : plan.beginAnew().keySet()) {
                    beginAnew(plan.groupId(), learner, log(logs, learner));
                }
            }
        } catch (IOException e) {
            failure = e;
        }
        for (SharedLog log : logs.values()) {
            try {
                log.close();
            } catch (IOException e) {
                if (failure == null) {
                    failure = e;
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private static SharedLog reopen(Folder folder) throws IOException {
        SharedLog log = SharedLog.reopen(
                folder.disk(),
                LOG,
                new RaftOptions(),
                folder.log().cluster(),
                folder.log().serverId(),
                Runnable::run);
        if (!log.recovered().equals(folder.log().groups())) {
            log.close();
            throw new LogException(
                    folder.disk().toString(), -1, "the log changed since it was read", "make a new plan");
        }
        return log;
    }

    private static SharedLog log(SortedMap<Long, SharedLog> logs, ReplicaId replica) {
        return Objects.requireNonNull(logs.get(replica.server()));
    }

    private Folder folder(ReplicaId replica) {
        return folders.stream()
                .filter(folder -> folder.log().serverId() == replica.server())
                .findFirst()
                .orElseThrow();
    }

    private void decide(Plan plan, @Nullable Bytes firstCommand, SharedLog log) throws IOException {
        Found source = found.getOrDefault(plan.groupId(), List.of()).stream()
                .filter(one -> one.survivor().equals(plan.source()))
                .findFirst()
                .orElseThrow();
        long timeMs = Math.max(source.snapshot().timeMs(), source.log().log().lastTimeMs());
        long clusterTimeMs =
                Math.max(source.snapshot().clusterTimeMs(), source.log().log().lastClusterTimeMs());
        long index = source.core().lastIndex() + 1;
        List<Entry> entries = new ArrayList<>();
        entries.add(Entry.of(
                index,
                plan.term(),
                Entry.encodeBody(
                        Entry.Type.CONFIGURATION, timeMs, clusterTimeMs, ConfigurationCodec.encode(plan.after()))));
        if (firstCommand != null) {
            entries.add(Entry.of(
                    index + 1, plan.term(), CommandBatch.encodeBody(timeMs, clusterTimeMs, List.of(firstCommand))));
        }
        // If the snapshot is newer than the log, the log starts behind the snapshot, as after a start of the server.
        long before = source.core().firstIndex() - 1;
        LogPosition start = new LogPosition(before, source.core().termAt(before));
        ReplicaId successor = plan.after().voters().first();
        log.continueAs(
                successor.incarnation(),
                new GroupWrite(
                        plan.groupId(),
                        new HardState(plan.term(), null),
                        start.equals(source.log().log().start()) ? null : start,
                        entries),
                () -> {});
        requireDurable(log);
        RecoveryMarks marks = folder(successor).marks();
        if (marks.isMarked(plan.groupId())) {
            // The lost data is given up, so there is nothing to recover.
            marks.clear(plan.groupId());
        }
    }

    private void beginAnew(long groupId, ReplicaId learner, SharedLog log) throws IOException {
        Folder folder = folder(learner);
        log.dropGroup(groupId, () -> {});
        requireDurable(log);
        folder.snapshots().dropGroup(groupId);
        if (folder.marks().isMarked(groupId)) {
            folder.marks().clear(groupId);
        }
        log.createReplica(groupId, learner.incarnation());
        requireDurable(log);
    }

    /** The log has finished its writes, because it runs on this thread. */
    private static void requireDurable(SharedLog log) throws IOException {
        IOException failure = log.failure();
        if (failure != null) {
            throw failure;
        }
    }
}
