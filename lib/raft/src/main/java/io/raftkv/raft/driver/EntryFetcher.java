package io.raftkv.raft.driver;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Effect;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.pace.Throttle;
import io.raftkv.raft.replica.Replica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads entries from disk for followers that are behind the in-memory cache. Voters receive them at full speed. For
 * learners, the throttle of the snapshots limits the speed, so that clients are served first.
 *
 * <p>Threads: the group's event loop.
 */
final class EntryFetcher {
    private static final Logger LOG = LoggerFactory.getLogger(EntryFetcher.class);

    /**
     * Bytes that a learner receives without the throttle: as many as the group writes meanwhile. So the learner never
     * falls further behind, however slow the throttle is.
     */
    static final class LearnerCredit {
        private static final long MAX_BYTES = 4 << 20;

        private long bytes;
        private long writtenBytes;

        /** @param writtenBytes by the group so far */
        LearnerCredit(long writtenBytes) {
            this.writtenBytes = writtenBytes;
        }

        /** Takes {@code wanted} bytes from the credit. Returns how many bytes exceed it. */
        int beyond(int wanted, long writtenSoFar) {
            // The log may have been truncated while another replica led.
            bytes = Math.min(MAX_BYTES, bytes + Math.max(0, writtenSoFar - writtenBytes));
            writtenBytes = writtenSoFar;
            int free = (int) Math.min(bytes, wanted);
            bytes -= free;
            return wanted - free;
        }
    }

    private final Replica replica;
    private final RaftCore core;
    private final SharedLog log;
    private final Executor reader;
    private final Throttle throttle;
    private final Map<ReplicaId, LearnerCredit> credits = new TreeMap<>();
    private final TransitMemory transit;
    private final LoopScheduler scheduler;
    /** The memory of the fetches that the replica has not received yet. */
    private final List<TransitMemory.Reservation> pending = new ArrayList<>();

    EntryFetcher(Replica replica, NodeResources node, LoopScheduler scheduler) {
        this.replica = replica;
        this.core = replica.core();
        this.log = node.log();
        this.reader = node.options().readExecutor();
        this.throttle = node.snapshots().sendThrottle();
        this.transit = node.transit();
        this.scheduler = scheduler;
    }

    /** Without memory, the replica receives no entries, and asks again. */
    void fetch(Effect.Fetch effect) {
        TransitMemory.Reservation memory = transit.newReservation();
        pending.add(memory);
        replica.inBackground(
                reader,
                () -> log.read(replica.groupId(), effect.from(), effect.to(), effect.maxBytes(), memory::tryAdd),
                entries -> fetched(effect.peer(), entries, memory),
                failure -> {
                    if (failure instanceof LogException damage && damage.isDamage()) {
                        // The next start sets the damaged file aside and recovers.
                        replica.failNode(damage);
                        return;
                    }
                    LOG.warn(
                            "group {}: could not read the entries from index {} on for replica {}; retrying",
                            replica.groupId(),
                            effect.from(),
                            effect.peer(),
                            failure);
                    provide(effect.peer(), List.of(), memory);
                });
    }

    private void fetched(ReplicaId peer, List<Entry> entries, TransitMemory.Reservation memory) {
        int bytes = bytesToThrottle(peer, entries);
        if (entries.isEmpty() && memory.wasRefused()) {
            replica.loop().schedule(TransitMemory.RETRY_NANOS, () -> provide(peer, entries, memory));
        } else if (bytes == 0) {
            provide(peer, entries, memory);
        } else {
            throttle.run(bytes, replica.loop(), () -> provide(peer, entries, memory));
        }
    }

    private int bytesToThrottle(ReplicaId peer, List<Entry> entries) {
        SortedSet<ReplicaId> learners = core.configuration().learners();
        credits.keySet().retainAll(learners);
        if (!learners.contains(peer)) {
            return 0;
        }
        int bytes = entries.stream().mapToInt(Entry::bytes).sum();
        long written = core.appendedBytes();
        return credits.computeIfAbsent(peer, learner -> new LearnerCredit(written))
                .beyond(bytes, written);
    }

    private void provide(ReplicaId peer, List<Entry> entries, TransitMemory.Reservation memory) {
        replica.input(new Input.Fetched(peer, entries));
        if (pending.remove(memory)) {
            scheduler.afterIteration(memory::close);
        }
    }

    void close() {
        pending.forEach(TransitMemory.Reservation::close);
        pending.clear();
    }
}
