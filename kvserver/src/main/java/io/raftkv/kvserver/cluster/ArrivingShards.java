package io.raftkv.kvserver.cluster;

import io.raftkv.kvserver.cluster.RoomRequest.Verdict;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.rocksdb.RocksSettings;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.ServerLoad;
import io.raftkv.protocol.ShardSize;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps room on this server for the shards that leaders will send. Reservations add up, shrink as their data arrive, and end unless the leader
 * renews them. A refused shard holds nothing, so it keeps no other shard from moving.
 *
 * <p>If a shard fits only after eviction, the shard and this server give way in proportion to what they may evict. Such shards arrive one at a
 * time, so that the keys of each one compete for the room of the next.
 *
 * <p>Threads: any.
 */
public final class ArrivingShards {
    /** Several idle rounds of a leader. */
    static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** If eviction here frees nothing for so long, the shard must shrink to the room that there is. */
    static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A server on disk keeps the received snapshot until it has loaded it. */
    private static final int DISK_COPIES = 2;

    private final ShardTable table;
    private final ServerMemory memory;
    private final @Nullable LongSupplier freeDisk;
    private final ServerMemory.Demand demand;

    /** By shard. Guarded by this object. */
    private final Map<Integer, Reservation> reservations = new TreeMap<>();

    private static final class Reservation {
        /** The first request. */
        final RoomRequest request;

        /** Space on this server, for the whole replica. */
        long bytes;

        /** Whether {@link #bytes} was agreed for a shard that does not fit without eviction. */
        boolean evicts;

        boolean hasArrived;
        long renewedNanos;

        // The most room that eviction has made, and when.
        long bestRoom = Long.MIN_VALUE;
        long bestNanos;

        Reservation(RoomRequest request) {
            this.request = request;
        }
    }

    /** @param freeDisk returns the bytes that the disk can take; null if new shards are kept in memory */
    public ArrivingShards(ShardTable table, ServerMemory memory, @Nullable LongSupplier freeDisk) {
        this.table = table;
        this.memory = memory;
        this.freeDisk = freeDisk;
        this.demand = memory.demand(0);
    }

    /** Makes or renews a reservation. May block on the disk. */
    public Verdict reserve(RoomRequest request, long nowNanos) {
        long disk = freeDisk == null ? 0 : freeDisk.getAsLong();
        synchronized (this) {
            update(nowNanos);
            Reservation before = reservations.remove(request.shard());
            Reservation reservation = before != null && before.request.incarnation() == request.incarnation()
                    ? before
                    : new Reservation(request);
            long free = freeDisk == null ? memory.dataLimit() - memory.dataBytes() : disk;
            Verdict verdict = judge(request, reservation, free - awaitedBytes() + arrivedBytes(reservation), nowNanos);
            if (verdict.isReserved()) {
                reservation.renewedNanos = nowNanos;
                reservations.put(request.shard(), reservation);
            }
            update(nowNanos);
            return verdict;
        }
    }

    /** @param room what this replica can take without eviction; may be negative */
    private Verdict judge(RoomRequest request, Reservation reservation, long room, long nowNanos) {
        ShardSize size = request.size();
        long whole = spaceOf(size);
        long kept = size.keptOf(whole);
        boolean isAgreed = reservation.evicts && kept <= reservation.bytes;
        if (request.hasBegun() || reservation.hasArrived) {
            reservation.bytes = isAgreed ? reservation.bytes : whole;
            return new Verdict(true, limit(reservation, size), "");
        }
        String lack = lackOfFiles(request.shard());
        if (lack != null) {
            return Verdict.refused(table.self() + " " + lack);
        }
        if (!isAgreed) {
            long evictable = evictableBytes();
            boolean fits = whole <= Math.max(0, room);
            reservation.evicts = !fits && kept <= room + evictable;
            reservation.bytes = whole;
            if (!reservation.evicts) {
                return fits || whole <= room + exchangedBytes(request.leader())
                        ? new Verdict(true, Long.MAX_VALUE, "")
                        : refusal(kept, room + evictable);
            }
            for (Reservation other : reservations.values()) {
                if (!other.hasArrived && other.bytes > 0) {
                    return Verdict.refused(table.self() + " receives shard " + other.request.shard() + " first");
                }
            }
            reservation.bytes -= Math.round((double) (whole - room) * (whole - kept) / (whole - kept + evictable));
        }
        if (room > reservation.bestRoom) {
            reservation.bestRoom = room;
            reservation.bestNanos = nowNanos;
        } else if (room < reservation.bytes && nowNanos - reservation.bestNanos > STALL_NANOS) {
            if (room < kept) {
                return refusal(kept, room);
            }
            reservation.bytes = room;
        }
        return new Verdict(
                true,
                limit(reservation, size),
                room >= reservation.bytes
                        ? ""
                        : table.self() + " evicts keys for the " + Ledger.text(reservation.bytes)
                                + " of the shard, and has " + Ledger.text(Math.max(0, room)));
    }

    /** Counts the other replicas that are reserved and not open yet. */
    private @Nullable String lackOfFiles(int shard) {
        long awaited = reservations.keySet().stream()
                .filter(other -> table.group(other) == null)
                .count();
        return freeDisk == null || table.group(shard) != null ? null : RocksSettings.lackOfFiles(1 + (int) awaited);
    }

    private Verdict refusal(long needed, long room) {
        boolean isOnDisk = freeDisk != null;
        return Verdict.refused(
                "the shard needs " + Ledger.text(needed) + " of " + (isOnDisk ? "disk" : "memory") + ", and "
                        + table.self() + " has " + Ledger.text(Math.max(0, room)) + "; " + ServerLoad.remedy(isOnDisk));
    }

    /** Returns the logical bytes that fit into a reservation. */
    private long limit(Reservation reservation, ShardSize size) {
        return reservation.evicts && size.evictableBytes() > 0
                ? Math.round((double) size.bytes() * reservation.bytes / Math.max(1, spaceOf(size)))
                : Long.MAX_VALUE;
    }

    private long spaceOf(ShardSize size) {
        if (freeDisk != null) {
            return DISK_COPIES * size.bytes();
        }
        long logical = table.sum(group -> group.engine().bytes());
        return size.spaceOn(
                false,
                logical < ServerLoad.LEAST_DATA_BYTES ? 1 : (double) table.sum(ArrivingShards::heapOf) / logical);
    }

    private static long heapOf(ShardGroup group) {
        return group.size().heapBytes();
    }

    /** Returns the heap that eviction can free here. */
    private long evictableBytes() {
        return freeDisk != null
                ? 0
                : table.sum(group -> {
                    ShardSize size = group.size();
                    return size.heapBytes() - size.keptOf(size.heapBytes());
                });
    }

    /**
     * Returns how far the data may pass {@code maxmemory} for a shard of this leader. Two groups that exchange shards would otherwise wait for
     * each other. The shards that go to the leader's group leave next, and half of the heap that is left above the limit stays free.
     */
    private long exchangedBytes(long leader) {
        if (freeDisk != null) {
            return 0;
        }
        ClusterState known = table.state();
        long leaving = table.sum(group -> {
            Set<Long> wanted = known.wanted(group.shard()).servers();
            return wanted.contains(leader) && !wanted.contains(table.serverId()) ? heapOf(group) : 0;
        });
        long aboveLimit = memory.ledger().lastingFreeBytes() - (memory.dataLimit() - memory.dataBytes());
        return memory.dataLimit() < memory.maxBytes() ? 0 : Math.min(leaving, Math.max(0, aboveLimit / 2));
    }

    /** Returns the part of a reservation that is in the replica by now. */
    private long arrivedBytes(Reservation reservation) {
        ShardGroup replica = replicaOf(reservation);
        return replica == null
                ? 0
                : freeDisk == null ? heapOf(replica) : replica.engine().bytes();
    }

    private @Nullable ShardGroup replicaOf(Reservation reservation) {
        ShardGroup replica = table.group(reservation.request.shard());
        return replica != null && replica.group().self().incarnation() == reservation.request.incarnation()
                ? replica
                : null;
    }

    /** Returns the reserved bytes that have not arrived yet. */
    private long awaitedBytes() {
        long awaited = 0;
        long loading = 0;
        for (Reservation reservation : reservations.values()) {
            long rest = reservation.hasArrived ? 0 : Math.max(0, reservation.bytes - arrivedBytes(reservation));
            ShardGroup replica = replicaOf(reservation);
            awaited += rest;
            loading += replica != null && replica.isLoading() ? rest : 0;
        }
        // The ledger counts a snapshot while it is loaded, but its replica shows the data only at the end.
        long loaded = freeDisk == null ? memory.dataBytes() - table.sum(ArrivingShards::heapOf) : 0;
        return awaited - Math.min(loading, Math.max(0, loaded));
    }

    /** Ends the reservation for a shard, if there is one. */
    public synchronized void release(int shard, long nowNanos) {
        reservations.remove(shard);
        update(nowNanos);
    }

    /** Follows the arrivals, and ends old reservations. Returns whether any is left; then another call must follow soon. */
    public synchronized boolean update(long nowNanos) {
        reservations.values().removeIf(reservation -> nowNanos - reservation.renewedNanos > LEASE_NANOS);
        for (Reservation reservation : reservations.values()) {
            ShardGroup replica = replicaOf(reservation);
            reservation.hasArrived |= replica != null
                    && !replica.isLoading()
                    && replica.group().status().lastApplied() >= reservation.request.index();
        }
        demand.resize(freeDisk == null ? awaitedBytes() : 0);
        return !reservations.isEmpty();
    }
}
