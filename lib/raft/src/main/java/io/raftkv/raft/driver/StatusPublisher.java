package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import io.raftkv.raft.snapshot.SnapshotSender;
import io.raftkv.raft.snapshot.SnapshotTaker;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Publishes the status of one replica to other threads: with each heartbeat and change of leader, and at least every 20
 * ms while the replica is active. Threads: the group's event loop, except {@link #last} and {@link #transferBytes}.
 */
final class StatusPublisher {
    private static final long MAX_AGE_NANOS = 20_000_000;

    private final Replica replica;
    private final EventLoop loop;
    private final RaftCore core;
    private final EntryApplier applier;
    private final SnapshotSender sender;
    private final SnapshotTaker taker;
    private final MissingLeader missingLeader;
    private volatile GroupStatus last;
    private volatile long transferBytes;
    private long publishedNanos;
    private boolean hadHeartbeat;

    StatusPublisher(
            Replica replica,
            EntryApplier applier,
            SnapshotSender sender,
            SnapshotTaker taker,
            MissingLeader missingLeader) {
        this.replica = replica;
        this.loop = replica.loop();
        this.core = replica.core();
        this.applier = applier;
        this.sender = sender;
        this.taker = taker;
        this.missingLeader = missingLeader;
        this.last = now();
    }

    /** Returns the published status. Threads: any. */
    GroupStatus last() {
        return last;
    }

    /** Returns how many bytes of log this leader may keep for snapshot transfers. Threads: any. */
    long transferBytes() {
        return transferBytes;
    }

    /** The timer of the core has fired, so most values may have changed. */
    void heartbeat() {
        hadHeartbeat = true;
    }

    /** Returns whether to publish in this iteration. A new leader or term is published immediately. */
    boolean isDue() {
        return hadHeartbeat
                || core.term() != last.term()
                || core.role() != last.role()
                || !Objects.equals(core.leader(), last.leader())
                || loop.nowNanos() - publishedNanos > MAX_AGE_NANOS;
    }

    void publish() {
        hadHeartbeat = false;
        publishedNanos = loop.nowNanos();
        last = now();
        transferBytes = replica.isClosed() ? 0 : core.transferBytes();
    }

    /** Returns the present status. */
    GroupStatus now() {
        GroupFailure failure = replica.failure();
        boolean runs = failure == null && !replica.isClosed();
        return new GroupStatus(
                replica.groupId(),
                core.self(),
                runs ? core.role() : Role.LEARNER,
                core.term(),
                runs ? core.leader() : null,
                core.firstIndex(),
                core.lastIndex(),
                core.commitIndex(),
                core.knownCommitIndex(),
                applier.index(),
                core.snapshot().index(),
                core.configuration(),
                core.configurationIndex(),
                core.isRecovering(),
                runs && core.holdsLease(loop.nowNanos()),
                core.matchIndexes(),
                sender.progress(),
                unappliedBytes(),
                taker.problem(),
                failure,
                missingLeader.reason(),
                core.silentMembers());
    }

    private SortedMap<ReplicaId, Long> unappliedBytes() {
        SortedMap<ReplicaId, Long> bytes = new TreeMap<>(core.followersUnapplied());
        if (core.unappliedBytes() > 0) {
            bytes.put(core.self(), core.unappliedBytes());
        }
        return bytes;
    }
}
