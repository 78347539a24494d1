package io.raftkv.kvserver.reopen;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.GroupStatus;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the closed replicas of a server again, one at a time. Has a thread of its own from the first closing on, because a snapshot takes
 * long to load.
 *
 * <p>Threads: any.
 */
public final class ClosedReplicas {
    private static final Logger LOG = LoggerFactory.getLogger(ClosedReplicas.class);

    private static final long ROUND_MS = 1_000;

    /** Replaces a closed replica in the table by one that is opened anew. May block. */
    @FunctionalInterface
    public interface Opener {
        /**
         * Opens the replica, unless it is being deleted.
         *
         * @param discard why the replica gives up its state; null to keep it
         */
        void reopen(ShardGroup closed, @Nullable String discard) throws IOException;
    }

    private final ShardTable table;
    private final ServerMemory memory;
    private final EventLoopGroup loops;
    private final Opener opener;
    private final Consumer<Throwable> onFailure;
    private final ScheduledExecutorService thread =
            new ScheduledThreadPoolExecutor(1, new DefaultThreadFactory("raftkv-kvserver-reopen", true));
    private final AtomicBoolean isStarted = new AtomicBoolean();
    /** By shard. */
    private final Map<Integer, ClosedReplica> replicas = new TreeMap<>();

    private final ServerMemory.Demand demand;
    /** See {@link ClosedReplica#keptBytes}. */
    private final ServerMemory.Demand keptRoom;
    /** What the opened replicas have yet to load. Their peers have these data, so no write that this server leads may take the room. */
    private final AtomicLong expectedBytes = new AtomicLong();

    /** @param onFailure called if the files of a replica cannot be read */
    public ClosedReplicas(
            ShardTable table, ServerMemory memory, EventLoopGroup loops, Opener opener, Consumer<Throwable> onFailure) {
        this.table = table;
        this.memory = memory;
        this.loops = loops;
        this.opener = opener;
        this.onFailure = onFailure;
        this.demand = memory.demand(0);
        this.keptRoom = memory.demandHeap(0);
    }

    /** Notes that a replica was closed. */
    public void closed() {
        try {
            if (isStarted.compareAndSet(false, true)) {
                memory.countAbsent(expectedBytes::get, true);
                thread.scheduleWithFixedDelay(this::roundOrFail, 0, ROUND_MS, TimeUnit.MILLISECONDS);
            }
        } catch (RejectedExecutionException closing) {
            LOG.debug("no replica is opened again, because this server stops");
        }
    }

    private void roundOrFail() {
        try {
            round(System.nanoTime());
            keepRoom();
        } catch (IOException | Error e) {
            onFailure.accept(e);
        } catch (RuntimeException e) {
            LOG.error("could not open a closed replica; retrying", e);
        }
    }

    private void round(long nowNanos) throws IOException {
        PeerStatus peers = new PeerStatus(table, loops);
        table.setLeaderless(table.groups().stream()
                .filter(group -> group.isClosedForMemory() && !peers.hasLeader(group))
                .map(ShardGroup::shard)
                .collect(Collectors.toSet()));
        ClosedReplica.Room room = survey(nowNanos);
        if (memory.hasDroppedStates()) {
            return;
        }
        long demanded = 0;
        for (Map.Entry<Integer, ClosedReplica> entry : replicas.entrySet()) {
            ClosedReplica replica = entry.getValue();
            ShardGroup group = table.group(entry.getKey());
            if (group == null || replica.isOpen() || !group.isClosedForMemory()) {
                continue;
            }
            switch (replica.next(room, () -> peers.copyOf(group), nowNanos)) {
                case WAIT -> {}
                case EVICT -> demanded = demanded == 0 ? replica.wantedBytes() : demanded;
                case ASK_FOR_SNAPSHOT -> {
                    LeaderCopy copy = peers.copyOf(group);
                    if (copy != null) {
                        peers.askForSnapshot(copy);
                    }
                }
                case OPEN -> {
                    LOG.info(
                            "shard {}: opening the replica again; {} are free",
                            group.shard(),
                            Ledger.text(room.freeBytes()));
                    open(replica, group, null);
                    return;
                }
                case DISCARD -> {
                    String why =
                            "its own state does not fit the heap, and a majority of the other voters has a smaller one";
                    LOG.warn("shard {}: the replica takes the state of its leader: {}", group.shard(), why);
                    open(replica, group, why);
                    return;
                }
            }
        }
        demand.resize(demanded);
    }

    /** Brings {@link #replicas} up to date, and returns the room that the replicas opened before leave. */
    private ClosedReplica.Room survey(long nowNanos) {
        replicas.entrySet()
                .removeIf(entry ->
                        table.group(entry.getKey()) == null || entry.getValue().isStable(nowNanos));
        long expected = 0;
        for (ShardGroup group : table.groups()) {
            ClosedReplica known = replicas.get(group.shard());
            if (group.isClosedForMemory() && (known == null || known.isOpen())) {
                replicas.computeIfAbsent(group.shard(), shard -> new ClosedReplica())
                        .closed(group.neededBytes(), group.group().status().commitIndex(), nowNanos);
            } else if (known != null) {
                expected += known.expectedBytes(group.heapBytes(), nowNanos);
            }
        }
        expectedBytes.set(expected);
        long lastResort = memory.bytesUntilClosing() - expected;
        if (!memory.cache().canFreeMemory()) {
            // No further room will come. So maxmemory does not keep a replica closed, as it does not at a start.
            long free = memory.bytesUntilExhausted() - expected;
            return new ClosedReplica.Room(free, free, lastResort);
        }
        long limit = memory.dataLimit() - expected;
        return new ClosedReplica.Room(limit - memory.dataBytes(), limit, lastResort);
    }

    private void keepRoom() {
        long kept = 0;
        for (ShardGroup group : table.groups()) {
            ClosedReplica replica = replicas.get(group.shard());
            if (replica != null) {
                GroupStatus status = group.group().status();
                kept += replica.keptBytes(
                        group.dataBytes(), status.lastApplied(), status.commitIndex(), System.nanoTime());
            }
        }
        keptRoom.resize(kept);
        memory.cache().setUrgent(kept > 0);
    }

    private void open(ClosedReplica replica, ShardGroup group, @Nullable String discard) throws IOException {
        keepRoom();
        // The data count while they are loaded. With this demand, they would count twice against maxmemory.
        demand.resize(0);
        expectedBytes.addAndGet(replica.wantedBytes());
        try {
            opener.reopen(group, discard);
        } finally {
            replica.opened(System.nanoTime());
        }
    }

    /** Opens no more replicas. Waits for one that is being loaded. */
    public void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(10, TimeUnit.SECONDS)) {
                LOG.warn("a replica was not loaded within 10 s; the server stops without it");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
