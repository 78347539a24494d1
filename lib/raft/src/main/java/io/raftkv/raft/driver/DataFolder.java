package io.raftkv.raft.driver;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.core.StoredLog;
import io.raftkv.raft.log.DamagedLog;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.log.RecoveredGroup;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.repair.RecoveryMarks;
import io.raftkv.raft.rollback.BootHistory;
import io.raftkv.raft.rollback.RollbackGuard;
import io.raftkv.raft.snapshot.SnapshotException;
import io.raftkv.raft.snapshot.SnapshotStore;
import io.raftkv.raft.snapshot.StoredSnapshot;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the data folder of a node at its start.
 *
 * <p>Damaged files are set aside, never deleted. Before that, each affected replica gets a durable mark. Such a replica
 * starts in recovery: it neither votes nor counts until it has received all committed entries again (see
 * {@link RaftCore.Recovered#isIncomplete}).
 *
 * <p>Threads: any that may wait for the disk.
 */
final class DataFolder implements RollbackGuard.Folder {
    private static final Logger LOG = LoggerFactory.getLogger(DataFolder.class);

    private final RaftNodeOptions options;
    private final SharedLog log;
    private final SnapshotStore snapshots;
    private final RecoveryMarks marks;
    private final Map<Long, RecoveredGroup> recovered;

    private DataFolder(RaftNodeOptions options, SharedLog log, SnapshotStore snapshots, RecoveryMarks marks) {
        this.options = options;
        this.log = log;
        this.snapshots = snapshots;
        this.marks = marks;
        this.recovered = new ConcurrentHashMap<>(log.recovered());
        // The replicas take this memory over when they are opened.
        log.recovered().clear();
    }

    static DataFolder open(RaftNodeOptions options) throws IOException {
        SnapshotStore snapshots = new SnapshotStore(
                options.disk(), "snapshots", options.raft().snapshotChunkBytes, options.raft().reserveBytes);
        RecoveryMarks marks = new RecoveryMarks(options.disk());
        try {
            return new DataFolder(options, openLog(options), snapshots, marks);
        } catch (LogException e) {
            if (!e.isDamage() || options.onDamage() == RaftNodeOptions.OnDamage.REFUSE) {
                throw e;
            }
            LOG.error("the log is damaged; its groups will recover from their peers: {}", e.getMessage());
            DamagedLog.setAside(options.disk(), "log", inLog -> {
                marks.mark(incarnations(options, inLog, snapshots), String.valueOf(e.getMessage()));
                keepGenesis(snapshots, inLog);
            });
            return new DataFolder(options, openLog(options), snapshots, marks);
        }
    }

    /**
     * Returns the incarnation of this server's replica by group: from the log, else from the configuration of the
     * group. 0 if both are lost.
     */
    private static SortedMap<Long, Long> incarnations(
            RaftNodeOptions options, SortedMap<Long, DamagedLog.Group> inLog, SnapshotStore snapshots)
            throws IOException {
        SortedMap<Long, Long> incarnations = new TreeMap<>();
        for (long group : snapshots.named()) {
            incarnations.put(group, 0L);
        }
        inLog.forEach((group, found) -> incarnations.put(
                group,
                found.incarnation() > 0 ? found.incarnation() : found.members().getOrDefault(options.serverId(), 0L)));
        for (Map.Entry<Long, Long> group : incarnations.entrySet()) {
            if (group.getValue() == 0) {
                group.setValue(incarnationInSnapshot(options.serverId(), group.getKey(), snapshots));
            }
        }
        return incarnations;
    }

    private static long incarnationInSnapshot(long server, long group, SnapshotStore snapshots) throws IOException {
        try {
            return snapshots
                    .newest(group)
                    .flatMap(snapshot -> snapshot.meta().configuration().members().stream()
                            .filter(member -> member.server() == server)
                            .map(ReplicaId::incarnation)
                            .max(Comparator.naturalOrder()))
                    .orElse(0L);
        } catch (SnapshotException e) {
            LOG.warn("group {}: both the log and the newest snapshot are damaged", group, e);
            return 0;
        }
    }

    /** Saves first configurations that only the log had, each as the snapshot of an empty state. */
    private static void keepGenesis(SnapshotStore snapshots, SortedMap<Long, DamagedLog.Group> inLog)
            throws IOException {
        SortedSet<Long> withSnapshot = snapshots.groups();
        for (Map.Entry<Long, DamagedLog.Group> group : inLog.entrySet()) {
            Configuration first = group.getValue().genesis();
            if (first != null && !withSnapshot.contains(group.getKey())) {
                snapshots.write(group.getKey(), SnapshotMeta.beginning(first), out -> {});
            }
        }
    }

    private static SharedLog openLog(RaftNodeOptions options) throws IOException {
        SharedLog log = SharedLog.open(
                options.disk(), "log", options.raft(), options.clusterId(), options.serverId(), options.logExecutor());
        log.setMetrics(options.metrics());
        return log;
    }

    /**
     * Deletes the snapshots of replicas that the log has dropped. The process may have ended between those two steps. Must be
     * called before any group is opened.
     */
    void finishDrops() throws IOException {
        for (long groupId : snapshots.named()) {
            // After damage, only a recovery mark may show a later replica.
            if (log.dropped(groupId) > 0 && !recovered.containsKey(groupId) && incarnation(groupId) == 0) {
                snapshots.dropGroup(groupId);
            }
        }
    }

    SharedLog log() {
        return log;
    }

    /** Returns the recovered groups that were not {@link #opened} yet. */
    Map<Long, RecoveredGroup> recovered() {
        return recovered;
    }

    /**
     * Returns the incarnation of this server's replica of a group that is not {@link #opened} yet; 0 for any other
     * group. If the log was damaged, the incarnation comes from the recovery mark.
     */
    long incarnation(long groupId) {
        RecoveredGroup found = recovered.get(groupId);
        if (found != null && found.incarnation() != 0) {
            return found.incarnation();
        }
        long marked = marks.incarnation(groupId);
        return marked > log.dropped(groupId) ? marked : 0;
    }

    /** Writes the incarnation of this server's replica to the log, unless the log has one. */
    void createReplica(long groupId, long incarnation) {
        RecoveredGroup found = fromLog(groupId);
        if (found.incarnation() == 0) {
            log.createReplica(groupId, incarnation);
            recovered.put(groupId, found.withIncarnation(incarnation));
        }
    }

    private RecoveredGroup fromLog(long groupId) {
        return recovered.getOrDefault(groupId, RecoveredGroup.none(groupId));
    }

    /**
     * A leader will add the replica. If the replica was opened with a first configuration by mistake, and has no votes
     * and entries yet, that configuration is deleted. With it, the replica would refuse its group.
     */
    void joins(long groupId) throws IOException {
        RecoveredGroup found = fromLog(groupId);
        if (found.genesis() != null
                && isBlank(found)
                && snapshots.newest(groupId).isEmpty()) {
            LOG.warn("group {}: joins an existing group; deleted the first configuration {}", groupId, found.genesis());
            log.restartGroup(groupId);
            recovered.put(groupId, found.withGenesis(null));
        }
    }

    /** The replica is open, and owns its recovered state. */
    void opened(long groupId) {
        recovered.remove(groupId);
    }

    SnapshotStore snapshots() {
        return snapshots;
    }

    /** Returns the groups with any trace in the folder, even if only a recovery mark is left. */
    @Override
    public Set<Long> groups() throws IOException {
        Set<Long> ids = new TreeSet<>(recovered.keySet());
        ids.addAll(snapshots.groups());
        marks.groups().stream().filter(group -> incarnation(group) > 0).forEach(ids::add);
        return ids;
    }

    /**
     * Returns the boot history of the server.
     *
     * @param newFolder the identity of the folder if it is new
     */
    BootHistory bootHistory(long newFolder) throws IOException {
        try {
            Optional<BootHistory> found = BootHistory.read(options.disk());
            if (found.isEmpty() && options.replacesLostFolder()) {
                markLost(groups(), "this folder replaces a lost one");
            }
            return found.orElse(BootHistory.empty(newFolder));
        } catch (LogException e) {
            if (options.onDamage() == RaftNodeOptions.OnDamage.REFUSE) {
                throw e;
            }
            LOG.error("{}", e.getMessage());
            markLost(groups(), String.valueOf(e.getMessage()));
            options.disk().rename(BootHistory.FILE, BootHistory.FILE + ".damaged");
            options.disk().forceDirectory("");
            return BootHistory.empty(newFolder);
        }
    }

    @Override
    public void markLost(Set<Long> groups, String why) throws IOException {
        marks.forget(groups, why);
    }

    /** Stores that the replica of one group is about to lose its entries. */
    void markLost(long groupId, String why) throws IOException {
        marks.mark(List.of(groupId), "group " + groupId + ": " + why);
    }

    @Override
    public boolean isDataLossKnown() {
        return marks.hasForgotten();
    }

    /**
     * Recovers a group, and brings {@code machine} to its newest state on disk. A call that failed can be repeated:
     * {@link #recovered} keeps the votes and entries until the group is {@link #opened}.
     *
     * @param incarnation that of the replica
     */
    Start recover(long groupId, long incarnation, @Nullable Configuration genesis, StateMachine machine)
            throws IOException {
        RecoveredGroup fromLog = recovered.get(groupId);
        snapshots.deleteLeftovers(groupId);
        LogPosition start = (fromLog == null ? StoredLog.EMPTY : fromLog.log()).start();
        Optional<StoredSnapshot> snapshot = newestSnapshot(groupId);
        Configuration first = fromLog == null ? null : fromLog.genesis();
        if (first == null
                && snapshot.isEmpty()
                && isBlank(fromLog)
                && genesis != null
                && marks.hasForgotten()
                && !marks.isMarked(groupId)) {
            marks.mark(List.of(groupId), "group " + groupId + " may have been in the lost folder");
        }
        if (genesis != null && snapshot.isEmpty() && start.index() == 0 && mayBeginWith(genesis, fromLog)) {
            first = genesis;
            // Creates the folder of the group. It shows that the group exists, even if the log gets damaged. Folder and
            // configuration are durable before the first vote of the replica, which is written later.
            snapshots.name(groupId);
            log.keepGenesis(groupId, genesis, snapshots::syncNames);
            recovered.put(groupId, fromLog(groupId).withGenesis(genesis));
        } else if (first == null
                && snapshot.isEmpty()
                && isBlank(fromLog)
                && marks.wasDamaged()
                && !marks.isMarked(groupId)) {
            // A leader may have added the replica before the damage. Only the damaged log would have shown it.
            marks.mark(List.of(groupId), "group " + groupId + " may have been in the damaged log");
        }
        StateRecovery state = new StateRecovery(
                snapshots,
                groupId,
                incarnation,
                machine,
                snapshot.orElse(null),
                kept -> kept.incarnation() > log.dropped(groupId)
                        || fromLog(groupId)
                                .log()
                                .contains(kept.meta().index(), kept.meta().term()));
        SnapshotMeta meta = state.found();
        if (meta == null) {
            meta = SnapshotMeta.beginning(first == null ? Configuration.EMPTY : first);
        }
        if (fromLog != null && meta.index() < start.index()) {
            fromLog = dropLog(fromLog, meta.index());
        }
        if (meta.index() > start.index() && snapshot.isPresent()) {
            snapshots.syncFound(groupId);
        }
        GroupFailure notLoaded = state.load(meta);
        boolean isIncomplete = marks.isMarked(groupId);
        if (isIncomplete) {
            LOG.warn(
                    "group {}: this replica has lost votes or entries; it neither votes nor counts for a majority until it has"
                            + " recovered from a majority of the other voters. Without such a majority the group has no leader",
                    groupId);
        }
        RecoveredGroup stored = fromLog == null ? RecoveredGroup.none(groupId) : fromLog;
        return new Start(new RaftCore.Recovered(stored.hardState(), stored.log(), meta, isIncomplete), notLoaded);
    }

    /** @param notLoaded why the state machine lacks the state of the snapshot, or null */
    record Start(RaftCore.Recovered recovered, @Nullable GroupFailure notLoaded) {}

    /**
     * Returns whether the group starts here with {@code genesis}. That is not the case for a replica that a leader has
     * added. A wrong first configuration can be replaced as long as the replica has no votes and entries.
     */
    private boolean mayBeginWith(Configuration genesis, @Nullable RecoveredGroup fromLog) {
        if (fromLog == null || fromLog.incarnation() == 0) {
            return fromLog == null || fromLog.genesis() == null;
        }
        return fromLog.genesis() == null
                ? marks.isMarked(fromLog.groupId())
                : isBlank(fromLog) && !genesis.equals(fromLog.genesis());
    }

    private Optional<StoredSnapshot> newestSnapshot(long groupId) throws IOException {
        while (true) {
            try {
                return snapshots.newest(groupId);
            } catch (SnapshotException e) {
                if (options.onDamage() == RaftNodeOptions.OnDamage.REFUSE) {
                    throw e;
                }
                LOG.error("group {}: {}", groupId, e.getMessage());
                snapshots.setAside(groupId, e);
            }
        }
    }

    /** Drops the log of a group, because the state before its first entry is lost. */
    private RecoveredGroup dropLog(RecoveredGroup group, long snapshotIndex) throws IOException {
        String why = "group " + group.groupId() + ": the log starts after "
                + group.log().start() + ", but the newest undamaged snapshot covers only " + snapshotIndex;
        if (options.onDamage() == RaftNodeOptions.OnDamage.REFUSE) {
            throw new LogException(
                    "snapshots",
                    -1,
                    why,
                    "restore the folder from a copy, or remove this server from the group and add it again");
        }
        LOG.error("{}", why);
        marks.mark(List.of(group.groupId()), why);
        log.restartGroup(group.groupId());
        RecoveredGroup restarted =
                new RecoveredGroup(group.groupId(), group.incarnation(), null, group.hardState(), StoredLog.EMPTY);
        recovered.put(group.groupId(), restarted);
        return restarted;
    }

    private static boolean isBlank(@Nullable RecoveredGroup group) {
        return group == null
                || (group.hardState().equals(HardState.INITIAL)
                        && group.log().start().index() == 0
                        && group.log().isEmpty());
    }

    /** Returns a number that identifies the last data loss of the group, see {@link #recovered(long, long)}. */
    long loss(long groupId) {
        return marks.number(groupId);
    }

    /**
     * The replica has recovered. Deletes its mark unless it has lost data again since.
     *
     * @param loss the value of {@link #loss} at the end of the recovery
     */
    void recovered(long groupId, long loss) throws IOException {
        marks.clear(groupId, loss);
    }
}
