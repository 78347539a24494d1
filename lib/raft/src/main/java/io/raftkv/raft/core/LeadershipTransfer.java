package io.raftkv.raft.core;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Effect.TransferStarted.Trigger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a leader should transfer its leadership, and does so (Raft §3.10). Meanwhile the leader refuses
 * proposals. When the target has the whole log, the leader sends it {@link Message.TimeoutNow}, and repeats this
 * message after each reply. The leader gives up after an election time-out, or if the target is silent. There is only
 * one transfer at a time, because two candidates would split the votes.
 *
 * <p>There are five reasons:
 * <ul>
 *   <li>Another replica is {@linkplain LeaderPreference preferred}. The leader waits until that replica could serve
 *       clients at once, and no membership change is in progress. It also waits for a while after its own election,
 *       longer after a transfer to it, so that leaders with different preferences do not send the leadership back and
 *       forth, and after a failed transfer. The driver lets one group of its node do this at a time, see {@link
 *       Effect.TransferDue}.
 *   <li>The leader leaves the group, see {@link MembershipChange}.
 *   <li>The leader stands aside because its server is about to stop.
 *   <li>Its disk has stalled. The group commits without that disk, but the leader must keep in memory what it cannot
 *       write, and the group has one copy less than it seems. So when a majority of other voters has more durable
 *       entries than the leader, the leader transfers its leadership to one of them. It steps down if no transfer
 *       succeeds for long. If the others are not a majority, it continues to lead, and at least serves reads.
 *   <li>Its server lacks disk space or memory, so it refuses commands. The leader transfers its leadership if other voters
 *       with room are a majority. Otherwise the next leader would refuse these commands too.
 * </ul>
 *
 * <p>Threads: the group's loop.
 */
final class LeadershipTransfer {
    /** Unit of these constants: longest election time-outs. */
    private static final int MIN_LEAD_TIME_AFTER_TRANSFER = 20;

    private static final int PAUSE_AFTER_FAILURE = 10;
    private static final int PAUSE_IN_SHORTAGE = 3;

    private final ReplicaState state;
    private final Outbox outbox;
    private final LeaderPreference preference;
    private final Replication replication;
    private final Lease lease;

    private @Nullable ReplicaId target;
    private long deadline;
    private @Nullable ReplicaId lastTarget;
    private long lastBeganNanos;
    /** The last target that was chosen here, because the leader stands aside, lacks room, or its disk has stalled. */
    private @Nullable ReplicaId lastChosen;

    private final long electedNanos;
    /** Until this time, this replica leads although another one is preferred. */
    private long notBefore;
    /** Until this time, this replica leads although its server lacks room. */
    private long enduresUntil;
    /** The last index at the previous heartbeat. A follower that has this entry is at most one heartbeat behind. */
    private long lastIndexAtHeartbeat;

    /** @param byTransfer whether the previous leader transferred its leadership to this replica */
    LeadershipTransfer(
            ReplicaState state,
            Outbox outbox,
            LeaderPreference preference,
            Replication replication,
            Lease lease,
            boolean byTransfer) {
        this.state = state;
        this.outbox = outbox;
        this.preference = preference;
        this.replication = replication;
        this.lease = lease;
        this.electedNanos = state.now();
        this.notBefore = after(electedNanos, byTransfer ? MIN_LEAD_TIME_AFTER_TRANSFER : preference.minLeadTime());
        this.enduresUntil = electedNanos;
        this.lastIndexAtHeartbeat = state.log.lastIndex();
    }

    private long after(long nanos, int electionTimeouts) {
        return nanos + electionTimeouts * state.options.electionMaxNanos();
    }

    boolean isUnderWay() {
        return target != null;
    }

    /** Begins the transfer that {@link Input.TransferLeadership} requests. */
    void begin(ReplicaId to) {
        begin(to, isLeaving() ? Trigger.LEAVES : to.equals(preference.preferred()) ? Trigger.PREFERRED : Trigger.ASKED);
    }

    private boolean isLeaving() {
        Configuration current = state.configuration();
        return current.isJoint() && !current.voters().contains(state.self);
    }

    /** Does nothing if a transfer is in progress, or if {@code to} is not a voter or leaves the group. */
    private void begin(ReplicaId to, Trigger trigger) {
        Progress progress = replication.of(to);
        if (target != null
                || progress == null
                || !progress.barrier.isOpen()
                || !state.configuration().voters().contains(to)) {
            return;
        }
        target = to;
        deadline = after(state.now(), 1);
        lastTarget = to;
        lastBeganNanos = state.now();
        outbox.emit(new Effect.TransferStarted(to, trigger));
        lease.giveUp();
        matched(to, progress.matchIndex);
    }

    /** Continues the transfer, because the log of {@code follower} agrees up to {@code matchIndex}. */
    void matched(ReplicaId follower, long matchIndex) {
        if (follower.equals(target) && matchIndex == state.log.lastIndex()) {
            outbox.send(follower, new Message.TimeoutNow(state.term()));
        }
    }

    /** Gives up a transfer that has failed. */
    void tick() {
        if (target != null && (state.now() >= deadline || replication.isSilent(target))) {
            target = null;
            notBefore = after(state.now(), PAUSE_AFTER_FAILURE);
        }
    }

    /** Ends a transfer to {@code follower}, whose disk has lost data. */
    void cancel(ReplicaId follower) {
        if (follower.equals(target)) {
            target = null;
        }
    }

    void preferenceChanged() {
        notBefore = after(electedNanos, LeaderPreference.MIN_LEAD_TIME);
    }

    /** Waits for new reports of the followers, because the group may have hibernated. */
    void shortageChanged() {
        enduresUntil = Math.max(enduresUntil, state.now() + state.options.heartbeatNanos());
    }

    /** Returns whether the preferred leader is another replica and could take over. */
    boolean isDue() {
        return preferredTarget() != null;
    }

    private @Nullable ReplicaId preferredTarget() {
        ReplicaId preferred = preference.preferred();
        return preferred != null && preference.prefersAnother() && replication.isAlive(preferred) ? preferred : null;
    }

    /**
     * Begins a transfer if there is a reason. Called with every heartbeat.
     *
     * @param isSettled whether no membership change is in progress
     * @return whether the leader has to step down, because its disk has stalled and no replica has taken over
     */
    boolean heartbeat(boolean isSettled) {
        boolean stepsDown = false;
        ReplicaId preferred = preferredTarget();
        if (preference.standsAside()) {
            transferToBest(others(), Trigger.STANDS_ASIDE);
        } else if (preference.isDiskStalled()) {
            stepsDown = diskStalled();
        } else if (state.shortage.exists() && state.configuration().hasQuorum(this::isCaughtUp)) {
            leaveShortage();
        } else if (preferred != null
                && state.now() >= notBefore
                && state.isReady()
                && !isUnderWay()
                && isSettled
                && isCaughtUp(preferred)) {
            outbox.emit(new Effect.TransferDue(preferred));
        }
        lastIndexAtHeartbeat = state.log.lastIndex();
        return stepsDown;
    }

    /**
     * Returns whether {@code follower} has replied recently, has room, has nearly the whole log, and has applied it. A
     * restarted replica has its log long before it has applied it, and could serve no client until then.
     */
    private boolean isCaughtUp(ReplicaId follower) {
        return replication.isResponsive(follower)
                && replication.hasRoom(follower)
                && replication.matchIndex(follower) >= lastIndexAtHeartbeat
                && replication.hasApplied(follower);
    }

    private void leaveShortage() {
        if (state.now() >= enduresUntil) {
            enduresUntil = after(state.now(), PAUSE_IN_SHORTAGE);
            transferToBest(others().stream().filter(this::isCaughtUp).toList(), Trigger.SHORTAGE);
        }
    }

    private boolean diskStalled() {
        List<ReplicaId> able = new ArrayList<>();
        for (ReplicaId other : others()) {
            if (replication.matchIndex(other) > state.persistedIndex() && replication.isAlive(other)) {
                able.add(other);
            }
        }
        if (!state.configuration().hasQuorum(able::contains)) {
            return false;
        }
        if (preference.isDiskStalledFor(state.options.diskDeadMs) && lastChosen != null && !isUnderWay()) {
            return true;
        }
        transferToBest(able, Trigger.DISK_STALLED);
        return false;
    }

    /** Updates the transfer after {@link Input.StandAside}. */
    void standAside() {
        lastChosen = null;
        if (preference.standsAside()) {
            transferToBest(others(), Trigger.STANDS_ASIDE);
        }
    }

    private void transferToBest(Collection<ReplicaId> candidates, Trigger trigger) {
        if (!isUnderWay()) {
            ReplicaId chosen = choose(candidates, lastChosen);
            if (chosen != null) {
                lastChosen = chosen;
                begin(chosen, trigger);
            }
        }
    }

    /**
     * Requests a transfer to one of {@code voters}, because this leader leaves the group. Waits for a while after the
     * last transfer, because no proposals are accepted during a transfer.
     */
    void leave(SortedSet<ReplicaId> voters) {
        long pause = state.options.electionMaxNanos() + state.options.electionMinNanos();
        if (lastTarget == null || state.now() >= lastBeganNanos + pause) {
            ReplicaId chosen = choose(voters, lastTarget);
            if (chosen != null) {
                outbox.emit(new Effect.TransferDue(chosen));
            }
        }
    }

    /** Returns the preferred leader if it is a candidate, else the best candidate. Avoids {@code last} if possible. */
    private @Nullable ReplicaId choose(Collection<ReplicaId> candidates, @Nullable ReplicaId last) {
        ReplicaId preferred = preference.preferred();
        return preferred != null && candidates.contains(preferred) && !preferred.equals(last) && isCaughtUp(preferred)
                ? preferred
                : best(candidates, last);
    }

    /**
     * Returns the best of the candidates that have replied recently: one that has caught up, else the one with the
     * longest log. Avoids {@code last} if possible. Among equal candidates the choice depends on the group, so that the
     * groups of a server are spread.
     */
    private @Nullable ReplicaId best(Collection<ReplicaId> candidates, @Nullable ReplicaId last) {
        List<ReplicaId> order = new ArrayList<>(candidates);
        Collections.rotate(order, Math.floorMod(state.groupId, Math.max(1, order.size())));
        Comparator<ReplicaId> byProgress =
                Comparator.comparing(this::isCaughtUp).thenComparing(replication::matchIndex);
        ReplicaId best = null;
        for (ReplicaId candidate : order) {
            boolean better = best == null
                    || best.equals(last)
                    || (!candidate.equals(last) && byProgress.compare(candidate, best) > 0);
            if (better && replication.isAlive(candidate)) {
                best = candidate;
            }
        }
        return best;
    }

    /** Returns whether another voter has replied recently, so that a transfer is possible. */
    boolean isPossible() {
        return others().stream().anyMatch(replication::isAlive);
    }

    private SortedSet<ReplicaId> others() {
        SortedSet<ReplicaId> others = new TreeSet<>(state.configuration().voters());
        others.remove(state.self);
        return others;
    }
}
