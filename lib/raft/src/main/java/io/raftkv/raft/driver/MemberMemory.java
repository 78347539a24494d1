package io.raftkv.raft.driver;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.replica.UserCode;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Tracks which members of a group have free memory. Members report it to the leader with each acknowledgement.
 *
 * <p>A member with exhausted memory receives no entries while the others are a majority. Later it receives a snapshot,
 * and so returns when the state has become smaller.
 *
 * <p>Threads: the group's event loop, except {@link #isLacking} and {@link #hasFullMember}.
 */
final class MemberMemory {
    private record Report(MemoryState memory, long nanos) {}

    /** Reported to the core as unapplied bytes of a member, so that the leader sends it no entries. */
    private static final long NO_MORE_ENTRIES = Long.MAX_VALUE;

    private final Replica replica;
    private final RaftCore core;
    private final Supplier<MemoryState> ownMemory;
    private final UserCode.Frequent guard;
    private final long timeoutNanos;
    /** Empty while all members have free memory. */
    private final Map<ReplicaId, Report> reports = new HashMap<>();

    private long lastReportNanos;
    private volatile boolean isLacking;
    private volatile boolean hasFullMember;

    /** @param electionMaxMs a member without a report for this long does not count */
    MemberMemory(Replica replica, Supplier<MemoryState> ownMemory, int electionMaxMs) {
        this.replica = replica;
        this.core = replica.core();
        this.ownMemory = ownMemory;
        this.guard = new UserCode.Frequent(ownMemory);
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(electionMaxMs);
    }

    /** Returns whether no majority can be formed without members that lack memory. Threads: any. */
    boolean isLacking() {
        return isLacking;
    }

    /** Threads: any. */
    boolean hasFullMember() {
        return hasFullMember;
    }

    /** Adds the memory state of this server to an acknowledgement. */
    Message withOwnMemory(Message message) {
        MemoryState own = message instanceof Message.AppendResponse
                ? guard.get(ownMemory::get, MemoryState.FREE)
                : MemoryState.FREE;
        return own == MemoryState.FREE ? message : ((Message.AppendResponse) message).withMemory(own);
    }

    /** Records the report of a member. Returns the input for the core. */
    Input receive(Input.Receive input) {
        if (!(input.message() instanceof Message.AppendResponse response)
                || response.memory() == MemoryState.FREE && reports.isEmpty()) {
            return input;
        }
        long now = replica.loop().nowNanos();
        Configuration configuration = core.configuration();
        if (reports.isEmpty()) {
            // Members that do not report count for one election time-out.
            configuration.members().forEach(member -> reports.put(member, new Report(MemoryState.FREE, now)));
        } else if (now - lastReportNanos >= timeoutNanos) {
            // The group hibernated, or another replica led. So the age of the reports is not known.
            reports.replaceAll((member, report) -> new Report(report.memory(), now));
        }
        lastReportNanos = now;
        reports.put(input.from(), new Report(response.memory(), now));
        isLacking = !hasMajority(configuration, MemoryState.FREE, now);
        hasFullMember = reports.values().stream()
                .anyMatch(report -> report.memory() == MemoryState.FULL && now - report.nanos() < timeoutNanos);
        boolean isNeeded = !hasMajority(configuration, MemoryState.FULL, now);
        if (reports.values().stream().allMatch(report -> report.memory() == MemoryState.FREE)) {
            reports.clear();
            isLacking = false;
        }
        return response.memory() == MemoryState.EXHAUSTED && !isNeeded
                ? new Input.Receive(input.from(), response.withUnappliedBytes(NO_MORE_ENTRIES))
                : input;
    }

    /** Drops the reports of removed members. */
    void configurationChanged() {
        Configuration configuration = core.configuration();
        reports.keySet().retainAll(configuration.members());
        hasFullMember = false;
        isLacking = isLacking
                && !hasMajority(configuration, MemoryState.FREE, replica.loop().nowNanos());
    }

    /** Returns whether the members with a recent report that is not worse than {@code worst} form a majority. */
    private boolean hasMajority(Configuration configuration, MemoryState worst, long now) {
        return hasMajority(configuration.voters(), worst, now)
                && (!configuration.isJoint() || hasMajority(configuration.oldVoters(), worst, now));
    }

    private boolean hasMajority(Collection<ReplicaId> voters, MemoryState worst, long now) {
        long able = voters.stream()
                .filter(voter -> {
                    Report report = reports.get(voter);
                    return voter.equals(replica.self())
                            || report != null
                                    && report.memory().compareTo(worst) <= 0
                                    && now - report.nanos() < timeoutNanos;
                })
                .count();
        return able > voters.size() / 2;
    }
}
