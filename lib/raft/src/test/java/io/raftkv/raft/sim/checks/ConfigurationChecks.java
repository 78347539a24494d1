package io.raftkv.raft.sim.checks;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.ConfigurationCodec;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.GroupWrite.LogPosition;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.sim.RunCounters;
import io.raftkv.raft.sim.world.SimWorld;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Checks the configurations of a group. A log has at most one uncommitted configuration, and majorities of consecutive
 * configurations overlap. Both are checked when a leader appends a configuration. A new leader must use the newest
 * configuration of its log.
 */
final class ConfigurationChecks {
    private final SimWorld world;
    private final LogSummary committed;
    private final RunCounters counters;
    private final SortedMap<LogPosition, Configuration> known =
            new TreeMap<>(Comparator.comparingLong(LogPosition::index).thenComparingLong(LogPosition::term));

    ConfigurationChecks(SimWorld world, Configuration genesis, LogSummary committed, RunCounters counters) {
        this.world = world;
        this.committed = committed;
        this.counters = counters;
        known.put(new LogPosition(0, 0), genesis);
    }

    /** Called when a replica has appended {@code entry}, the last entry of {@code log}. */
    void appended(ReplicaId id, Entry entry, LogSummary log) {
        LogPosition position = new LogPosition(entry.index(), entry.term());
        if (entry.type() != Entry.Type.CONFIGURATION || known.containsKey(position)) {
            return;
        }
        Configuration next = ConfigurationCodec.decode(entry.payload().asByteBuffer());
        LogPosition previous = newest(log, entry.index() - 1);
        if (next.equals(known.get(previous))) {
            // The same configuration again, for a replica that has lost it. No majority changes.
            known.put(position, next);
            return;
        }
        // In the same step, the leader reports committed entries only after appended ones.
        world.after(0, () -> {
            if (previous.index() > committed.lastIndex()) {
                throw world.failure(id + " appended " + next + " at " + entry + " while the configuration at "
                        + previous + " was not committed");
            }
            if (committed.termAt(committed.lastIndex()) < entry.term()) {
                throw world.failure(
                        id + " appended " + next + " at " + entry + " before anything of its term was committed");
            }
        });
        requireNewIds(id, entry, log, next);
        if (next.mapVersion() < known.get(previous).mapVersion()) {
            throw world.failure(id + " appended " + next + " at " + entry + " after " + known.get(previous)
                    + ": an older plan reverts a newer one");
        }
        if (canBeDisjoint(known.get(previous), next)) {
            throw world.failure(id + " appended " + next + " at " + entry + " after " + known.get(previous)
                    + ": majorities may be disjoint");
        }
        if (!next.isVoter(id)) {
            throw world.failure(id + " appended " + next + " at " + entry
                    + " and is not a voter in it: it had to transfer its leadership");
        }
        known.put(position, next);
        counters.configurations++;
        counters.jointConfigurations += next.isJoint() ? 1 : 0;
    }

    /** Checks that no removed replica id is used again, because the data of the replica may have been deleted. */
    private void requireNewIds(ReplicaId id, Entry entry, LogSummary log, Configuration next) {
        Set<ReplicaId> before = new TreeSet<>();
        Set<ReplicaId> left = new TreeSet<>();
        for (Map.Entry<LogPosition, Configuration> earlier : known.entrySet()) {
            LogPosition position = earlier.getKey();
            if (position.index() < entry.index() && isIn(log, position)) {
                left.addAll(before);
                before = earlier.getValue().members();
                left.removeAll(before);
            }
        }
        for (ReplicaId member : next.members()) {
            if (left.contains(member)) {
                throw world.failure(id + " appended " + next + " at " + entry + ": " + member + " was removed before");
            }
        }
    }

    /** Returns whether a committed configuration has removed the replica permanently. */
    boolean hasRetired(ReplicaId id) {
        return known.entrySet().stream()
                .anyMatch(entry -> entry.getKey().index() <= committed.lastIndex()
                        && committed.termAt(entry.getKey().index())
                                == entry.getKey().term()
                        && entry.getValue().hasRetired(id));
    }

    private boolean isIn(LogSummary log, LogPosition position) {
        LogSummary truth = position.index() > log.startIndex() ? log : committed;
        return truth.termAt(position.index()) == position.term();
    }

    /** Checks that a new leader uses the newest configuration of its log. */
    void leads(ReplicaId id, Configuration inForce, LogSummary log) {
        Configuration expected = known.get(newest(log, log.lastIndex()));
        if (!inForce.equals(expected)) {
            throw world.failure(id + " leads with " + inForce + ", its log says " + expected);
        }
    }

    /**
     * Returns whether the replicas for which {@code holds} is true are a majority in the configuration at {@code index}
     * or in a later one of the log.
     */
    boolean mayDecide(long index, LogSummary log, Predicate<ReplicaId> holds) {
        LogPosition inForce = newest(log, index);
        for (Map.Entry<LogPosition, Configuration> later :
                known.tailMap(inForce).entrySet()) {
            LogPosition position = later.getKey();
            boolean isInLog = position.equals(inForce) || log.termAt(position.index()) == position.term();
            if (isInLog && decide(later.getValue(), holds)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the position of the newest configuration at or before {@code index}. */
    private LogPosition newest(LogSummary log, long index) {
        LogPosition newest = new LogPosition(0, 0);
        for (LogPosition position : known.keySet()) {
            if (position.index() <= index && isIn(log, position)) {
                newest = position;
            }
        }
        return newest;
    }

    /** Returns whether two disjoint sets of replicas could decide, each by one of the configurations. */
    private static boolean canBeDisjoint(Configuration one, Configuration other) {
        TreeSet<ReplicaId> all = new TreeSet<>(one.members());
        all.addAll(other.members());
        List<ReplicaId> replicas = new ArrayList<>(all);
        for (int bits = 0; bits < 1 << replicas.size(); bits++) {
            Set<ReplicaId> some = new TreeSet<>();
            Set<ReplicaId> others = new TreeSet<>();
            for (int i = 0; i < replicas.size(); i++) {
                ((bits >> i & 1) == 1 ? some : others).add(replicas.get(i));
            }
            if (decides(one, some) && decides(other, others)) {
                return true;
            }
        }
        return false;
    }

    static boolean decide(Configuration configuration, Predicate<ReplicaId> agree) {
        return decides(
                configuration, configuration.members().stream().filter(agree).collect(Collectors.toSet()));
    }

    void snapshot(ReplicaId id, SnapshotMeta meta) {
        LogPosition position = newest(committed, meta.index());
        if (meta.configurationIndex() != position.index()
                || !meta.configuration().equals(known.get(position))) {
            throw world.failure(
                    "snapshot: " + id + " has " + meta + ", in force was " + known.get(position) + " at " + position);
        }
    }

    /**
     * Returns whether the set contains a majority. The product's code is not used here, because it may contain the bug.
     */
    private static boolean decides(Configuration configuration, Set<ReplicaId> set) {
        return isMajority(configuration.voters(), set)
                && (configuration.oldVoters().isEmpty() || isMajority(configuration.oldVoters(), set));
    }

    private static boolean isMajority(Set<ReplicaId> voters, Set<ReplicaId> set) {
        return 2 * voters.stream().filter(set::contains).count() > voters.size();
    }
}
