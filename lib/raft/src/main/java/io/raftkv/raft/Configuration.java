package io.raftkv.raft;

import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The members of a group (Raft §4.3). A configuration with {@link #oldVoters} is <em>joint</em>: every decision needs a
 * majority of the voters and a majority of the old voters.
 *
 * @param voters the voters; in a joint configuration the new ones (C_new)
 * @param oldVoters the voters that are being replaced (C_old); empty unless the configuration is joint
 * @param learners replicas that receive the log, but neither vote nor count for a majority
 * @param mapVersion version of the plan that requested this configuration, 0 for the initial one. A request for the
 *     present members may raise it: see {@link RaftGroup#changeMembers(SortedSet, long, Completion)}
 * @param retired by server, the highest incarnation that has left the group. That incarnation and all lower ones never
 *     return, because their data, and with it their votes, may be deleted
 * @param leaseMs milliseconds for which a voter elects no other leader after a message from the present one, so that
 *     the leader can serve reads by a lease ({@link ReadMode#LEASE}); 0 for no leases. Set in the initial configuration
 *     and never changed. It is not a setting of a server, because the leader relies on the same value at all voters
 * @param origin hash of the initial configuration, kept by all later ones; 0 only in {@link #EMPTY}. Replicas with
 *     different values belong to two groups that were created with the same id, and refuse each other
 */
public record Configuration(
        SortedSet<ReplicaId> voters,
        SortedSet<ReplicaId> oldVoters,
        SortedSet<ReplicaId> learners,
        long mapVersion,
        SortedMap<Long, Long> retired,
        int leaseMs,
        long origin) {
    /** Milliseconds, about 4.6 hours. */
    public static final int MAX_LEASE_MS = (1 << 24) - 1;

    public Configuration {
        if (leaseMs < 0 || leaseMs > MAX_LEASE_MS) {
            throw new IllegalArgumentException("leaseMs is " + leaseMs + ", allowed is [0, " + MAX_LEASE_MS + "]");
        }
        voters = Collections.unmodifiableSortedSet(sorted(voters));
        oldVoters = Collections.unmodifiableSortedSet(sorted(oldVoters));
        learners = Collections.unmodifiableSortedSet(sorted(learners));
        retired = Collections.unmodifiableSortedMap(new TreeMap<>(Map.copyOf(retired)));
    }

    /** Returns a copy in the natural order. The constructor of TreeSet for sorted sets would keep the order of the caller. */
    private static SortedSet<ReplicaId> sorted(Collection<ReplicaId> replicas) {
        return new TreeSet<>(replicas);
    }

    /** Creates the initial configuration of a group, without leases. */
    public Configuration(
            SortedSet<ReplicaId> voters,
            SortedSet<ReplicaId> oldVoters,
            SortedSet<ReplicaId> learners,
            long mapVersion) {
        this(voters, oldVoters, learners, mapVersion, new TreeMap<>(), 0, hash(sorted(voters), 0));
    }

    public static final Configuration EMPTY = new Configuration(new TreeSet<>(), new TreeSet<>(), new TreeSet<>(), 0);

    public static Configuration of(Collection<ReplicaId> voters) {
        return new Configuration(new TreeSet<>(voters), new TreeSet<>(), new TreeSet<>(), 0);
    }

    /**
     * Returns this initial configuration with leases.
     *
     * @param ms see {@link #leaseMs}; recommended is the shortest election time-out of the servers (600 ms by default),
     *     and at least several heartbeats
     */
    public Configuration withLease(int ms) {
        return new Configuration(voters, oldVoters, learners, mapVersion, retired, ms, hash(voters, ms));
    }

    /** Must return the same value on all servers and in all releases. */
    private static long hash(SortedSet<ReplicaId> voters, int leaseMs) {
        if (voters.isEmpty()) {
            return 0;
        }
        long hash = leaseMs;
        for (ReplicaId voter : voters) {
            hash = mixed(mixed(hash ^ voter.server()) ^ voter.incarnation());
        }
        return hash == 0 ? 1 : hash;
    }

    private static long mixed(long value) {
        long spread = (value ^ (value >>> 32)) * 0x9E3779B97F4A7C15L;
        return spread ^ (spread >>> 29);
    }

    /** Returns whether the leader may serve reads by a lease. */
    public boolean hasLeases() {
        return leaseMs > 0;
    }

    /** Returns the configuration that follows this one. Members that it leaves out are retired. */
    public Configuration next(
            SortedSet<ReplicaId> newVoters,
            SortedSet<ReplicaId> newOldVoters,
            SortedSet<ReplicaId> newLearners,
            long newMapVersion) {
        SortedMap<Long, Long> left = new TreeMap<>(retired);
        Configuration next = new Configuration(newVoters, newOldVoters, newLearners, newMapVersion);
        SortedSet<ReplicaId> stay = next.members();
        for (ReplicaId member : members()) {
            if (!stay.contains(member)) {
                left.merge(member.server(), member.incarnation(), Math::max);
            }
        }
        return new Configuration(newVoters, newOldVoters, newLearners, newMapVersion, left, leaseMs, origin);
    }

    /**
     * Returns whether {@code id}, or a later incarnation of its server, has left the group. Such an id never returns.
     */
    public boolean hasRetired(ReplicaId id) {
        return id.incarnation() <= retired.getOrDefault(id.server(), 0L)
                && !members().contains(id);
    }

    /**
     * Returns whether a later configuration may contain {@code id}: it is a member now, or its server never had this or
     * a later incarnation in the group.
     */
    public boolean permits(ReplicaId id) {
        if (members().contains(id)) {
            return true;
        }
        long highest = retired.getOrDefault(id.server(), 0L);
        for (ReplicaId member : members()) {
            highest = member.server() == id.server() ? Math.max(highest, member.incarnation()) : highest;
        }
        return id.incarnation() > highest;
    }

    public boolean isJoint() {
        return !oldVoters.isEmpty();
    }

    public boolean isVoter(ReplicaId id) {
        return voters.contains(id) || oldVoters.contains(id);
    }

    /** Returns voters, old voters and learners. */
    public SortedSet<ReplicaId> members() {
        SortedSet<ReplicaId> all = new TreeSet<>(voters);
        all.addAll(oldVoters);
        all.addAll(learners);
        return all;
    }

    /**
     * Returns whether the replicas for which {@code agrees} is true are a majority of the voters, and also of the old
     * voters if the configuration is joint.
     */
    public boolean hasQuorum(Predicate<ReplicaId> agrees) {
        return isMajority(voters, agrees) && (oldVoters.isEmpty() || isMajority(oldVoters, agrees));
    }

    /**
     * Returns the highest value that a majority of the voters has reached, and also a majority of the old voters if the
     * configuration is joint. Returns 0 if there are no voters.
     */
    public long reachedByQuorum(ToLongFunction<ReplicaId> value) {
        long reached = reachedByMajority(voters, value);
        return oldVoters.isEmpty() ? reached : Math.min(reached, reachedByMajority(oldVoters, value));
    }

    private static long reachedByMajority(SortedSet<ReplicaId> set, ToLongFunction<ReplicaId> value) {
        long[] values = new long[set.size()];
        int i = 0;
        for (ReplicaId id : set) {
            values[i++] = value.applyAsLong(id);
        }
        Arrays.sort(values);
        return values.length == 0 ? 0 : values[(values.length - 1) / 2];
    }

    private static boolean isMajority(SortedSet<ReplicaId> set, Predicate<ReplicaId> agrees) {
        int yes = 0;
        for (ReplicaId id : set) {
            if (agrees.test(id)) {
                yes++;
            }
        }
        return yes > set.size() / 2;
    }

    /** @deprecated call {@link #withLease} with 600 */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public Configuration withLeaseReads() {
        return withLease(600);
    }

    /** @deprecated call {@link #hasLeases} */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public boolean leaseReads() {
        return hasLeases();
    }

    /** @deprecated call {@link #permits} */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public boolean mayName(ReplicaId id) {
        return permits(id);
    }
}
