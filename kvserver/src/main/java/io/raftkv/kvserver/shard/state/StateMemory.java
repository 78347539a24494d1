package io.raftkv.kvserver.shard.state;

import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.resources.ReplicaRoom;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.loop.ShardLoop;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the ledger informed of one replica: of its present state, of a state that it loads, and of the data that it lacks.
 *
 * <p>Threads: the loop of the shard, unless stated otherwise.
 */
final class StateMemory {
    private static final int REST_GRAIN_BYTES = 16 << 10;

    private final ServerMemory memory;
    private final BooleanSupplier mayWait;
    private final boolean isOnDisk;

    private volatile ReplicaRoom room;
    private volatile @Nullable ReplicaRoom loadingRoom;
    private volatile boolean isReleased;

    private final LongSupplier absentBytes = this::absentBytes;
    /** The size of the engine before it was dropped. */
    private volatile long formerBytes;

    private boolean isLeaving;

    private LongSupplier besideEngine = () -> 0;
    private LongSupplier frozenBesideEngine = () -> 0;
    private long countedRest;
    private long countedFrozen;
    /** {@link #countedRest} before the last command. */
    private long checkedRest;

    private long countedFeed;
    private long countedGrowth;
    private long countedPeak;

    StateMemory(ServerMemory memory, @Nullable ShardLoop loop, boolean isOnDisk) {
        this.memory = memory;
        this.mayWait = () -> loop != null && loop.isAway() && loop.inLoop();
        this.isOnDisk = isOnDisk;
        this.room = new ReplicaRoom(memory, mayWait);
    }

    /** Returns the room of the present state. Threads: any. */
    ReplicaRoom room() {
        return room;
    }

    void countAlso(LongSupplier bytes, LongSupplier frozenBytes) {
        frozenBesideEngine = frozenBytes;
        besideEngine = bytes;
    }

    /** Counts the bytes outside the engine, and returns them. */
    long countRest(CommandLog log) {
        countCommits(log);
        return countRest(log, 0);
    }

    /**
     * The same, but cheaper and less exact.
     *
     * @throws io.raftkv.kvserver.engine.NoRoomException if a leader with a larger heap has allowed more results and scripts than fit here
     */
    void checkRest(CommandLog log) {
        countRest(log, REST_GRAIN_BYTES);
        boolean hasGrown = countedRest > checkedRest;
        checkedRest = countedRest;
        if (hasGrown) {
            room.grew();
        }
    }

    private long countRest(CommandLog log, int grainBytes) {
        long bytes = besideEngine.getAsLong()
                + log.scripts().heapBytes()
                + log.transactions().heapBytes()
                + log.feed().historyBytes();
        room.countShared(log.scripts().sharedCode());
        long frozen = frozenBesideEngine.getAsLong();
        if (Math.abs(bytes - countedRest) + Math.abs(frozen - countedFrozen) > grainBytes) {
            countedRest = bytes;
            countedFrozen = frozen;
            room.countRest(bytes, frozen);
        }
        log.scripts().compiler().handOver();
        return bytes;
    }

    /** Keeps room for the commits of the locked transactions. Cheap if little has changed. */
    void countCommits(CommandLog log) {
        long growth = log.transactions().growthBytes() / REST_GRAIN_BYTES * REST_GRAIN_BYTES;
        long peak = log.transactions().peakBytes();
        if (growth != countedGrowth || peak != countedPeak) {
            countedGrowth = growth;
            countedPeak = peak;
            room.countCommits(growth, peak);
        }
    }

    /** Moves the records of the feed from the account of the data to their own. */
    void countFeed(CommandLog log) {
        long bytes = isOnDisk ? 0 : log.feed().bytes();
        if (bytes != countedFeed) {
            countedFeed = bytes;
            room.countFeed(bytes);
        }
    }

    /** Returns the room for a state that is loaded next. Threads: any. */
    ReplicaRoom beginLoad() {
        ReplicaRoom next = new ReplicaRoom(memory, mayWait);
        loadingRoom = next;
        if (isReleased) {
            next.close();
        }
        return next;
    }

    /** The loaded state replaces the present one. */
    void endLoad(ReplicaRoom next) {
        room.close();
        room.setReferenced(false);
        room = next;
        countedRest = 0;
        countedFrozen = 0;
        countedFeed = 0;
        countedGrowth = 0;
        countedPeak = 0;
        setAbsent(0);
        if (isReleased) {
            release();
        }
    }

    /** The other replicas have at least so many bytes that this one lacks. */
    void lacks(long bytes) {
        setAbsent(Math.max(formerBytes, bytes));
    }

    private synchronized void setAbsent(long bytes) {
        formerBytes = bytes;
        memory.countAbsent(absentBytes, bytes > 0 && !isOnDisk && !isLeaving);
    }

    private long absentBytes() {
        ReplicaRoom loading = loadingRoom;
        return Math.max(0, formerBytes - (loading == null ? 0 : loading.engineBytes()));
    }

    /** Returns the memory to the ledger. Threads: any. */
    void release() {
        isReleased = true;
        room.close();
        ReplicaRoom loading = loadingRoom;
        if (loading != null) {
            loading.close();
        }
    }

    /** Like {@link #release}, and keeps no room for the data that the replica lacks. Threads: any. */
    void leave() {
        synchronized (this) {
            isLeaving = true;
            setAbsent(0);
        }
        release();
    }
}
