package io.raftkv.kvserver.resources;

import io.raftkv.kvserver.apply.Allowance;
import io.raftkv.kvserver.engine.CacheMemory;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Account.Kind;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.resp.RequestHeap;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The accounts of a KV server in the ledger of its process, and the decisions that follow from them (docs/adr/0033). Lasting memory decides
 * whether writes are refused, and keys are evicted. Passing memory only lets work wait.
 *
 * <pre>
 * lasting memory leaves less than         then
 *   a tenth of the limit of the data      a cache evicts
 *   the room for work                     writes that need memory are refused: FULL
 *   half of that room                     all writes that would add data are refused: EXHAUSTED
 *   two thirds of the collector's room    the replica that grows is closed
 *   half of the collector's room          no entry is received, or read from the disk
 * </pre>
 *
 * <p>Threads: any. All methods are cheap.
 */
public final class ServerMemory {
    /** The heap of a server without data and clients: tables, the buffers of the log, Netty and JMX. */
    private static final long BASE_BYTES = 11_000_000;
    /** The heap of each further event loop: its statistics by hash slot, and the caches of Netty. */
    private static final long LOOP_BYTES = 512 << 10;
    /** The event loops for which every server has room. */
    private static final int FIRST_LOOPS = 7;
    /** Allows a further loop, which also keeps about 3 MiB of buffers outside the heap. A small container may count all cores of its host. */
    private static final long HEAP_BYTES_PER_LOOP = 128 << 20;
    /** Data leave this much for requests and replies, so that the largest value can be read; or a 32nd of the heap. */
    private static final long WORK_BYTES = 10 << 20;

    private static final int WORK_PART = 32;
    private static final long GUARANTEED_BYTES = 256 << 10;
    /** See {@link #hold}. */
    private static final long MOST_HELD_BYTES = 4 << 10;
    /** Eviction keeps the data at this percentage of their limit, so that writes rarely wait for it. */
    private static final int TARGET_PERCENT = 90;
    /** The part of {@code maxmemory} for frequently used pages of shards on disk. */
    private static final int PAGES_PART = 3;
    /** With fewer pages in memory, a command would wait for the disk at each step. */
    private static final long LEAST_PAGES_BYTES = 2 << 20;
    /** The results in the sessions of a shard always get this part of the heap, as the largest reply to a read does. */
    private static final int SESSIONS_PART = 16;
    /** See {@link #pressure}. */
    private static final int ELASTIC_PART = 2;

    private static final long LEAST_ELASTIC_BYTES = 64 << 20;
    /** The leaders of this server get so long to make room, before the other servers are asked. */
    private static final long OWN_EVICTION_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    final Account base;
    /** Keys, sessions and scripts. */
    final Account data;

    final SharedScripts sharedScripts;
    final CommitRoom commits = new CommitRoom();
    /** The part of {@link #longWrites} that compilers of scripts have. */
    final AtomicLong compilingBytes = new AtomicLong();

    /** The records of the change feed. */
    final Account feed;

    final Account freeSlots;
    /** The pages that only frozen states hold, and the free slots that a compaction can return. */
    final Account oldPages;
    /** The states of closed or replaced replicas, while the replica, a snapshot, a backup or a long read still refers to them. */
    final Account droppedStates;
    /** What a long write has outside the engine, such as the values of a script. */
    final Account longWrites;
    /** The large results of forwarded writes, while they arrive. */
    public final Account results;
    /** Requests that wait for a leader or for room, and the copies of transactions that are executed. */
    public final Account heldRequests;

    public final Account blockedClients;
    /** Queued commands and watched keys. */
    public final Account transactions;

    public final Account subscriptions;
    /** Published messages on their way to other servers, and lines of MONITOR on their way to other loops. */
    public final Account messages;
    /** The keys that clients with caches have read. */
    public final Account tracking;
    /** The parts and log entries that wait for a backup's client. */
    public final Account backups;

    private final Account pages;
    private final Ledger ledger;
    private final long workBytes;
    private final CacheBudget cache = new CacheBudget();
    /** The part of {@link #heldRequests} that {@link #hold} has counted. */
    private final AtomicLong waitingBytes = new AtomicLong();
    /** The sum of all demands, and of those among them that count against {@code maxmemory}. */
    private final AtomicLong demanded = new AtomicLong();

    private final AtomicLong demandedAsData = new AtomicLong();
    /** {@link #dataBytes} when a demand for data was last set. */
    private volatile long dataAtDemand;
    /** When {@link #reportedState} last found room for all claims and demands. */
    private volatile long satisfiedNanos = System.nanoTime();

    private final AtomicLong shrunkBytes = new AtomicLong();

    /** See {@link #countAbsent}. */
    private final Set<LongSupplier> absent = new CopyOnWriteArraySet<>();

    private volatile long maxWriteSteps = 1_000_000_000;
    private volatile long maxWriteBytes = Long.MAX_VALUE;
    private volatile long maxBytes;

    /** Creates a server with a ledger of its own, for a heap of this size. */
    public ServerMemory(long maxBytes, long heapBytes) {
        this(maxBytes, new Ledger(heapBytes));
    }

    /** @param maxBytes {@code maxmemory} */
    public ServerMemory(long maxBytes, Ledger ledger) {
        this.ledger = ledger;
        long heapBytes = ledger.heapBytes();
        workBytes = Math.max(Math.min(WORK_BYTES, heapBytes / 8), heapBytes / WORK_PART);
        base = ledger.open("base", Kind.LASTING, 0);
        base.add(Math.min(BASE_BYTES, heapBytes / 4));
        data = ledger.open("data", Kind.LASTING, 0);
        sharedScripts = new SharedScripts(data.tab());
        feed = ledger.open("feed", Kind.LASTING, 0);
        freeSlots = ledger.open("free-slots", Kind.LASTING, 0);
        oldPages = ledger.open("old-pages", Kind.PASSING, 0);
        droppedStates = ledger.open("dropped-states", Kind.PASSING, 0);
        pages = ledger.open("page-cache", Kind.CACHE, 0);
        longWrites = ledger.open("long-writes", Kind.PASSING, 0);
        results = ledger.open("results", Kind.PASSING, 0);
        heldRequests = ledger.open("held-requests", Kind.RESERVED, GUARANTEED_BYTES);
        blockedClients = ledger.open("blocked-clients", Kind.LASTING, GUARANTEED_BYTES);
        transactions = ledger.open("transactions", Kind.LASTING, GUARANTEED_BYTES);
        subscriptions = ledger.open("subscriptions", Kind.LASTING, GUARANTEED_BYTES);
        messages = ledger.open("messages", Kind.PASSING, 0);
        tracking = ledger.open("tracking", Kind.CACHE, 0);
        backups = ledger.open("backups", Kind.PASSING, 0);
        ledger.evictBy(() -> cache.canFreeMemory() ? Math.max(0, dataBytes() - workBytes) : 0);
        setMaxBytes(maxBytes);
    }

    public Ledger ledger() {
        return ledger;
    }

    public CacheBudget cache() {
        return cache;
    }

    /** Returns the memory for the pages of all shards on disk. */
    public CacheMemory newPageCache() {
        return new CacheMemory(
                () -> Math.min(maxBytes / PAGES_PART, Math.max(LEAST_PAGES_BYTES, pages.allowedBytes())),
                pages::add,
                System::nanoTime);
    }

    /** Returns the number of event loops for which the memory has room. */
    public int mostLoops() {
        return (int) Math.min(Integer.MAX_VALUE, FIRST_LOOPS + heapBytes() / HEAP_BYTES_PER_LOOP);
    }

    /** Counts the heap of the server's event loops. Must be called once. */
    public void countLoops(int loops) {
        base.add((loops - 1) * LOOP_BYTES);
    }

    /** Returns the bytes of results that the sessions of a shard may keep also in a full server. */
    public long leastResultBytes() {
        return heapBytes() / SESSIONS_PART;
    }

    /** Returns the limits that a new session sets for its shard. */
    public SessionLimits sessionLimits() {
        SessionLimits most = SessionLimits.DEFAULT;
        return new SessionLimits(
                most.maxSessions(),
                most.maxResults(),
                most.maxResultBytes(),
                Math.max(leastResultBytes(), Math.min(most.maxTotalBytes(), ledger.lastingFreeBytes() / 2)));
    }

    /** Returns the largest size of the heap. */
    public long heapBytes() {
        return ledger.heapBytes();
    }

    /** Returns {@code maxmemory} in bytes. */
    public long maxBytes() {
        return maxBytes;
    }

    /** Sets {@code maxmemory}. It must be below the size of the heap. */
    public void setMaxBytes(long bytes) {
        maxBytes = bytes;
        ledger.fit(Math.min(bytes, heapBytes() / 10 * 9));
    }

    /** Sets {@code maxWriteSteps} and {@code maxWriteBytes}. */
    public void limitWrites(long steps, long bytes) {
        maxWriteSteps = steps;
        maxWriteBytes = bytes;
    }

    /** Returns {@code used_memory}: the data, and the requests that the shards have. */
    public long usedBytes() {
        return dataBytes()
                + pages.usedBytes()
                + heldRequests.usedBytes()
                + blockedClients.usedBytes()
                + transactions.usedBytes();
    }

    /** Returns the heap of the present data of all replicas. */
    public long dataBytes() {
        return data.usedBytes();
    }

    /** Changes and returns the heap that a restart needs beyond {@link #dataBytes}, because shards have shrunk since their snapshots. */
    public long addShrunk(long bytes) {
        return shrunkBytes.addAndGet(bytes);
    }

    /** Returns the most that {@link #dataBytes} may be now: {@code maxmemory}, or less if the heap lacks room. */
    public long dataLimit() {
        // Without the peak of a commit. It passes, so a cache evicts no margin for it.
        return Math.min(maxBytes, dataBytes() + ledger.lastingFreeBytes() - commits.growthBytes() - alwaysFreeBytes());
    }

    /** Returns by how much lasting memory can grow, whatever {@code maxmemory} is. May be negative. */
    private long roomBytes() {
        return ledger.lastingFreeBytes() - commits.growthBytes() - keptFreeBytes();
    }

    /** A restart compiles the stored scripts again, perhaps after all other shards have loaded their data. */
    private long alwaysFreeBytes() {
        return Math.max(workBytes, sharedScripts.compilerBytes());
    }

    private long keptFreeBytes() {
        return Math.max(alwaysFreeBytes(), commits.peakBytes());
    }

    /** Like {@link #roomBytes}, beside the requests that have reserved more than the room for work. */
    private long unreservedBytes() {
        return ledger.lastingFreeBytes()
                - commits.growthBytes()
                - Math.max(keptFreeBytes(), ledger.borrowedBytes(Kind.RESERVED) - workBytes / 2);
    }

    /** Returns the heap that eviction should free now; negative if none. Neither old pages nor unknown memory raise it. */
    public long excessBytes() {
        long awaited = demandedAsData.get() - arrivedBytes();
        long belowLimit = dataBytes() - Math.max(0, dataLimit() - awaited) / 100 * TARGET_PERCENT;
        return Math.max(belowLimit, missingBytes());
    }

    /** Returns the part of the demands that may be data by now. Their owners lower them only later, and no key is evicted twice for it. */
    private long arrivedBytes() {
        long asData = demandedAsData.get();
        return asData == 0 ? 0 : Math.min(asData, Math.max(0, dataBytes() - dataAtDemand));
    }

    /** Returns what the claims and demands lack; negative if nothing. */
    private long missingBytes() {
        return demanded.get() - arrivedBytes() + Math.max(ledger.wantedRoomBytes() - roomBytes(), -unreservedBytes());
    }

    /** Returns whether writes that need memory are allowed. */
    public MemoryState state() {
        return stateWith(ledger.unknown().usedBytes());
    }

    private MemoryState stateWith(long unknownBytes) {
        if (bytesUntilExhausted(unknownBytes) < 0) {
            return MemoryState.EXHAUSTED;
        }
        return unreservedBytes() < unknownBytes || isAboveMaxmemory() ? MemoryState.FULL : MemoryState.FREE;
    }

    /** A cache is not emptied for a transaction, and no write is refused for deleted values. Both end soon. */
    private boolean isAboveMaxmemory() {
        if (cache.isOn()) {
            return dataBytes() > maxBytes && dataBytes() - cache.passingBytes() > maxBytes;
        }
        long excess = dataBytes() + transactions.usedBytes() + blockedClients.usedBytes() - maxBytes;
        return excess > 0 && excess > cache.deletedBytes();
    }

    /** Returns the state for the leaders on other servers. They evict for a full member, so unknown memory does not make it full. */
    public MemoryState reportedState() {
        MemoryState state = state();
        if (state == MemoryState.FULL) {
            state = stateWith(0);
        }
        if (state != MemoryState.FREE || demanded.get() + ledger.wantedBytes() == 0) {
            return state;
        }
        long now = System.nanoTime();
        if (isSatisfied() && missingBytes() <= 0 || !cache.canFreeMemory()) {
            satisfiedNanos = now;
        }
        return now - satisfiedNanos > OWN_EVICTION_NANOS ? MemoryState.FULL : MemoryState.FREE;
    }

    /** Returns whether all demands have their room. */
    boolean isSatisfied() {
        long arrived = arrivedBytes();
        return demanded.get() - arrived <= roomBytes() && dataBytes() + demandedAsData.get() - arrived <= maxBytes;
    }

    /** Returns whether the pool is nearly used up, or a claim waits. Whoever holds passing memory should then give it back soon. */
    public boolean isShort() {
        return ledger.spareBytes() < workBytes;
    }

    /** Returns whether all writes must wait, until frozen states, compactions and long writes have returned their memory. */
    public boolean pausesWrites() {
        return ledger.freeBytes() < workBytes / 4 && passingBytes() > workBytes / 4;
    }

    /** Returns by how much old pages can grow before {@link #pausesWrites}. May be negative. */
    public long bytesUntilPause() {
        return ledger.freeBytes() - workBytes / 4;
    }

    /** Returns the memory that only frozen states keep. */
    public long oldPageBytes() {
        return oldPages.usedBytes();
    }

    /**
     * Returns how urgently frozen states should end: from 0, to 1 when the passing memory is half of the free memory. An elastic heap counts only
     * as much as free as a part of its data takes.
     */
    public double pressure() {
        long free = ledger.freeBytes();
        if (ledger.isElastic()) {
            free = Math.min(free, Math.max(LEAST_ELASTIC_BYTES, dataBytes() / ELASTIC_PART));
        }
        return isShort() ? 1 : Math.min(1, 2.0 * passingBytes() / Math.max(1, free));
    }

    private long passingBytes() {
        return oldPages.usedBytes() + droppedStates.usedBytes() + longWrites.usedBytes() + results.usedBytes();
    }

    /** Returns whether readers still keep the state of a replica that is gone. */
    public boolean hasDroppedStates() {
        return droppedStates.usedBytes() > 0;
    }

    /**
     * Returns by how much the replicas can grow before one is closed. Caches count, because entries that are not applied cannot be dropped.
     * So does the used part of reservations, because a long write may have got its allowance before they were made. A dropped state
     * leaves soon, so it gives a little more room: otherwise all growing replicas would be closed with the first one.
     */
    public long bytesUntilClosing() {
        return unusedBytes()
                + ledger.collectorBytes() / 3
                + Math.min(droppedStates.usedBytes(), ledger.collectorBytes() / 8);
    }

    /** Returns the room for further log entries. Without a backup, it exceeds {@link #bytesUntilClosing}, so a {@code DEL} reaches each open replica. */
    public long bytesForEntries() {
        return unusedBytes() - backups.usedBytes() + ledger.collectorBytes() / 2;
    }

    private long unusedBytes() {
        // A compiler uses what its request has reserved.
        long inCompilers = Math.min(compilingBytes.get(), heldRequests.usedBytes());
        long requests = RequestHeap.ofReceiver(Math.max(0, ledger.borrowedBytes(Kind.RESERVED) - inCompilers));
        long others = passingBytes() + ledger.borrowedBytes(Kind.CACHE) + requests;
        return ledger.lastingFreeBytes() - others;
    }

    /** Returns by how much the data can grow before the server is {@link MemoryState#EXHAUSTED}. May be negative. */
    public long bytesUntilExhausted() {
        return bytesUntilExhausted(0);
    }

    private long bytesUntilExhausted(long unknownBytes) {
        return Math.min(roomBytes() - unknownBytes + workBytes / 2, (maxBytes + heapBytes()) / 2 - dataBytes());
    }

    /**
     * Returns what the next write of a shard may take.
     *
     * @param addedBytes see {@link io.raftkv.kvserver.apply.CommandLog#addedBytes}
     * @param reservedBytes the memory that the request has reserved for its execution
     */
    public Allowance allowance(MemoryState state, long addedBytes, long reservedBytes) {
        // A little is always allowed, so that a write can free memory.
        long free = ledger.freeBytes() + reservedBytes - commits.growthBytes();
        for (LongSupplier replica : absent) {
            free -= replica.getAsLong();
        }
        long bytes = Math.max(Math.max(heapBytes() / WORK_PART, reservedBytes), free);
        return Allowance.of(state, maxWriteSteps, Math.min(maxWriteBytes, bytes), addedBytes);
    }

    /**
     * Begins or ends to count the data of a replica that is closed or being loaded. The other servers have these data. So a write that took
     * their room here would close all of its followers.
     */
    public void countAbsent(LongSupplier bytes, boolean isAbsent) {
        if (isAbsent) {
            absent.add(bytes);
        } else {
            absent.remove(bytes);
        }
    }

    /**
     * Counts a request that must wait, until {@link #release}. The pool is often used up then, so the room for work is enough. A large request
     * has reserved its memory before.
     */
    public boolean hold(long bytes) {
        long counted = Math.min(bytes, MOST_HELD_BYTES);
        boolean fits = waitingBytes.get() < workBytes / 2 || heldRequests.hasRoomFor(counted);
        if (fits) {
            waitingBytes.addAndGet(counted);
            heldRequests.add(counted);
        }
        return fits;
    }

    public void release(long bytes) {
        long counted = Math.min(bytes, MOST_HELD_BYTES);
        waitingBytes.addAndGet(-counted);
        heldRequests.release(counted);
    }

    /** Asks eviction to make room for data that will arrive. */
    public Demand demand(long bytes) {
        return new Demand(true, bytes);
    }

    /** Like {@link #demand}, for memory that does not count against {@code maxmemory}. */
    public Demand demandHeap(long bytes) {
        return new Demand(false, bytes);
    }

    /** Room that eviction makes and keeps, until {@link #close}. Demands add up. Threads: any. */
    public final class Demand implements AutoCloseable {
        private final boolean isData;
        private long bytes;

        private Demand(boolean isData, long bytes) {
            this.isData = isData;
            resize(bytes);
        }

        public synchronized void resize(long next) {
            if (demanded.getAndAdd(next - bytes) == 0) {
                satisfiedNanos = System.nanoTime();
            }
            if (isData) {
                demandedAsData.addAndGet(next - bytes);
                dataAtDemand = dataBytes();
            }
            bytes = next;
        }

        /** Returns whether this demand and all others have their room. */
        public boolean isMet() {
            return isSatisfied();
        }

        @Override
        public void close() {
            resize(0);
        }
    }
}
