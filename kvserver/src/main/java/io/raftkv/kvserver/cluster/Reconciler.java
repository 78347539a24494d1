package io.raftkv.kvserver.cluster;

import io.raftkv.callback.CoordinatorException;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Placement;
import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.MembershipGoal;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.SnapshotProgress;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the shards that this server leads to the servers that the shard map names, and reports their placement to the
 * coordinator. A move changes the members of the shard's Raft group. So all data of the shard moves with it, and the shard has one
 * leader at all times.
 *
 * <p>A round compares the map with the configuration of each group, and asks the group for the next step. Only the group stores
 * the progress of a move. So a round may be repeated at any time and by any leader, and a move survives the loss of servers.
 * A move begins when its targets have room for the shard ({@link MoveGate}).
 *
 * <p>Threads: the control thread.
 */
public final class Reconciler {
    private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

    private final ShardTable table;
    private final MoveGate gate;
    private final Runnable roundSoon;
    private final Runnable roundLater;
    /** The voters of the requested changes that are still pending, by shard. The loops of the groups change this, too. */
    private final SortedMap<Integer, SortedSet<ReplicaId>> requested =
            Collections.synchronizedSortedMap(new TreeMap<>());

    /**
     * Creates a reconciler, which calls both tasks on any thread.
     *
     * @param roundSoon starts another round
     * @param roundLater starts another round after a pause
     */
    Reconciler(ShardTable table, MoveGate.Peers peers, Runnable roundSoon, Runnable roundLater) {
        this.gate = new MoveGate(table, peers, roundSoon);
        this.table = table;
        this.roundSoon = roundSoon;
        this.roundLater = roundLater;
    }

    /**
     * Takes the next step for each shard that this server leads. Returns whether no shard needs another round.
     *
     * @param isMapFresh whether the map was just read. Otherwise moves only continue: a later map may have taken this one back, and its
     *     targets may have been told that they can stop
     */
    boolean round(boolean isMapFresh) {
        boolean settled = true;
        ClusterState known = table.state();
        gate.forgetOthers();
        // The largest shard asks for room first. A smaller one can still use what is left.
        for (ShardGroup group : table.led().stream()
                .map(led -> Map.entry(led, -led.engine().bytes()))
                .sorted(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .toList()) {
            settled &= reconcile(known, group, isMapFresh);
        }
        return settled;
    }

    private boolean reconcile(ClusterState known, ShardGroup group, boolean isMapFresh) {
        GroupStatus status = group.group().status();
        Configuration current = status.configuration();
        ClusterState.Wanted wanted = known.wanted(group.shard());
        if (!wanted.missing().isEmpty()) {
            return false;
        }
        if (status.role() != GroupStatus.Role.LEADER) {
            return !current.isJoint();
        }
        MembershipGoal goal = known.goal(group.shard());
        switch (goal.next(current, requested.get(group.shard()))) {
            case NOTHING -> {
                gate.renew(group, goal.voters(current));
                return true;
            }
            case WAIT -> {
                return false;
            }
            case CHANGE -> {
                boolean hasBegun = goal.version() == current.mapVersion();
                if (!isMapFresh && !hasBegun || waitsForBatch(group) || !gate.admits(group, goal.voters(current))) {
                    return false;
                }
                ask(group, goal.voters(current), goal.version());
            }
            case ABORT -> abort(group);
        }
        return true;
    }

    /**
     * A batch of slots arrives only while its two shards share servers. So neither moves before, unless the other one has begun to, or cannot
     * take its next step.
     */
    private boolean waitsForBatch(ShardGroup group) {
        for (ShardGroup source : table.groups()) {
            Ownership.Batch batch = source.ownership().outgoing();
            ShardGroup target = batch == null ? null : table.group(batch.slots().shard());
            if (target != null && (group == source || group == target)) {
                return stays(group == source ? target : source);
            }
        }
        return false;
    }

    private static boolean stays(ShardGroup group) {
        Configuration current = group.group().status().configuration();
        return group.view().leader() != null && current.learners().isEmpty() && !current.isJoint();
    }

    private void ask(ShardGroup group, SortedSet<ReplicaId> voters, long version) {
        int shard = group.shard();
        LOG.info("shard {}: moving to {} (map version {})", shard, table.namesOf(voters), version);
        requested.put(shard, voters);
        group.group().changeMembers(voters, version, new Completion() {
            @Override
            public void succeeded(@Nullable Object nothing) {
                LOG.info("shard {}: moved to {}", shard, table.namesOf(voters));
                requested.remove(shard, voters);
                roundSoon.run();
            }

            @Override
            public void failed(RaftException failure) {
                if (failure instanceof RaftException.OutcomeUnknown) {
                    LOG.info("shard {}: lost the leadership; the next leader continues the move", shard);
                } else {
                    LOG.info("shard {}: could not continue the move ({}); retrying", shard, failure.getMessage());
                }
                // After a pause: a group that is not ready would refuse at once again.
                requested.remove(shard, voters);
                roundLater.run();
            }
        });
    }

    /** Aborts a move because the map has changed. A move whose new replicas already vote is completed first. */
    private void abort(ShardGroup group) {
        LOG.info("shard {}: the map changed during a move; aborting the move", group.shard());
        group.group().abortChange(new Completion() {
            @Override
            public void succeeded(@Nullable Object nothing) {
                roundLater.run();
            }

            @Override
            public void failed(RaftException failure) {
                LOG.debug("shard {}: could not abort the move ({})", group.shard(), failure.getMessage());
            }
        });
    }

    /** Reports new placements of the shards that this server leads. Returns whether the coordinator has accepted all. */
    boolean reportPlacements(Consumer<Placement> coordinator) {
        boolean all = true;
        for (ShardGroup group : table.groups()) {
            Placement now = group.view().ready() ? placement(group) : null;
            if (now == null || !isNew(now)) {
                continue;
            }
            try {
                coordinator.accept(now);
                table.update(known -> known.withPlacement(now));
            } catch (CoordinatorException e) {
                LOG.warn(
                        "shard {}: could not report its placement to the coordinator ({}); retrying",
                        now.shard(),
                        e.getMessage());
                all = false;
            }
        }
        return all;
    }

    private boolean isNew(Placement now) {
        Placement reported = table.state().placements().get(now.shard());
        return reported == null || reported.generation() < now.generation() || reported.index() < now.index();
    }

    /** Returns the committed placement of a shard; null during a move and before the first one. */
    private static @Nullable Placement placement(ShardGroup group) {
        GroupStatus status = group.group().status();
        Configuration current = status.configuration();
        if (status.configurationIndex() == 0
                || status.configurationIndex() > status.commitIndex()
                || current.isJoint()) {
            return null;
        }
        SortedMap<Long, Long> voters = new TreeMap<>();
        current.voters().forEach(voter -> voters.put(voter.server(), voter.incarnation()));
        return new Placement(
                group.shard(),
                group.generation(),
                status.configurationIndex(),
                current.mapVersion(),
                voters,
                current.retired());
    }

    /** Describes what a move of a shard waits for; empty if the shard is on the servers that the map names. */
    public static String waitsFor(ShardTable table, ShardGroup group) {
        GroupStatus status = group.group().status();
        Configuration current = status.configuration();
        ClusterState known = table.state();
        ClusterState.Wanted wanted = known.wanted(group.shard());
        MembershipGoal goal = known.goal(group.shard());
        if (current.isJoint()) {
            return "moving: in joint consensus, old and new servers both vote; waiting for a majority of "
                    + table.namesOf(current.voters());
        }
        if (!wanted.missing().isEmpty()) {
            return "waiting for " + String.join(", ", wanted.missing()) + ", not started yet";
        }
        if (!current.learners().isEmpty()) {
            return "moving: "
                    + current.learners().stream()
                            .map(learner -> filling(table, status, learner))
                            .collect(Collectors.joining(", "))
                    + followedBy(goal.voters(current), current);
        }
        if (wanted.servers().isEmpty() || goal.isReached(current)) {
            return "";
        }
        String note = group.moveNote();
        return note.isEmpty() ? "moving: starts soon" : note;
    }

    private static String followedBy(SortedSet<ReplicaId> wanted, Configuration current) {
        SortedSet<ReplicaId> later = new TreeSet<>(wanted);
        later.removeAll(current.members());
        return later.isEmpty() ? "" : "; then " + later.size() + " more";
    }

    private static String filling(ShardTable table, GroupStatus status, ReplicaId learner) {
        long held = status.matchIndex().getOrDefault(learner, 0L);
        String name = table.nameOf(learner);
        SnapshotProgress sending = status.outgoingSnapshots().get(learner);
        if (sending != null && held == 0) {
            return String.format(
                    Locale.ROOT,
                    "%s has %.1f of %.1f MB",
                    name,
                    sending.receivedBytes() / 1e6,
                    sending.totalBytes() / 1e6);
        }
        if (held == 0) {
            return name + " has nothing yet";
        }
        long behind = status.lastIndex() - held;
        return name + (behind <= 0 ? " has caught up" : " is " + behind + " entries behind");
    }

    /**
     * Lets replicas ask the current members of their groups whether they were removed, if a placement says so. The members
     * in the replica's own configuration may all be gone. The placement alone is no proof, because any client of the coordinator can
     * write one.
     */
    void askWhetherRemoved() {
        for (ShardGroup group : table.groups()) {
            Placement known = table.state().placements().get(group.shard());
            ReplicaId self = group.group().self();
            if (known != null
                    && known.generation() == group.generation()
                    && known.hasRetired(self.server(), self.incarnation())) {
                Set<ReplicaId> members = new TreeSet<>();
                known.voters().forEach((server, incarnation) -> members.add(new ReplicaId(server, incarnation)));
                group.group().askWhetherRemoved(members);
            }
        }
    }
}
