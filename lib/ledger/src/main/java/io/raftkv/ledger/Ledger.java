package io.raftkv.ledger;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;

/**
 * The memory of one process, in named accounts. An account has a small guaranteed part, and borrows the rest from one pool. So the limits of
 * all users of memory add up to the {@linkplain #capacity capacity}, whatever their mix is.
 *
 * <pre>
 * heap = room for the collector + capacity
 * capacity = guarantees + borrowed + free
 * </pre>
 *
 * <p>Threads: any.
 */
public final class Ledger {
    /** With a smaller heap, the guarantees and one request of the largest size may not fit. */
    public static final long LEAST_HEAP_BYTES = 128 << 20;

    /** The system property by which tests name an account that counts nothing. */
    private static final String UNCOUNTED = "raftkv.uncounted";
    /** The system property by which {@code bin/raftkv} leaves the size of the heap to the ledger. */
    private static final boolean IS_ELASTIC = Boolean.getBoolean("raftkv.heap.elastic");
    /** G1 keeps this part of the heap free, to copy objects into. */
    private static final int COLLECTOR_PART = 10;

    private final long heapBytes;
    private final List<Account> accounts = new CopyOnWriteArrayList<>();
    private final AtomicLong guaranteed = new AtomicLong();
    /** By kind. */
    private final AtomicLongArray borrowed = new AtomicLongArray(Account.Kind.values().length);
    /** The highest value of {@link #committed()} since {@link #takePeak}. */
    private final AtomicLong peak = new AtomicLong();

    /** Guarded by this object. */
    private final Set<Claim> claims = new HashSet<>();

    private final Account unknown;
    private final List<LongSupplier> evictable = new CopyOnWriteArrayList<>();
    private volatile long wanted;
    private volatile long wantedRoom;
    private volatile long capacity;

    /** @param heapBytes the largest size of the heap */
    public Ledger(long heapBytes) {
        this.heapBytes = heapBytes;
        this.capacity = heapBytes - heapBytes / COLLECTOR_PART;
        this.unknown = open("unknown", Account.Kind.PASSING, 0);
    }

    /** Returns a ledger for the heap of this process. */
    public static Ledger ofHeap() {
        return new Ledger(Runtime.getRuntime().maxMemory());
    }

    /** Adds an account. Its name appears in errors and metrics. */
    public Account open(String name, Account.Kind kind, long guaranteedBytes) {
        Account account = new Account(this, name, kind, guaranteedBytes, !name.equals(System.getProperty(UNCOUNTED)));
        accounts.add(account);
        guaranteed.addAndGet(guaranteedBytes);
        return account;
    }

    /** Returns all accounts, in the order in which they were opened. */
    public List<Account> accounts() {
        return List.copyOf(accounts);
    }

    /** Returns the bytes of each account by its name. Servers that share a process have accounts with equal names. */
    public Map<String, Long> usedByName() {
        Map<String, Long> used = new LinkedHashMap<>();
        accounts.forEach(account -> used.merge(account.name(), account.usedBytes(), Long::sum));
        return used;
    }

    /** Returns the account for the memory that only the {@link Backstop} has noticed. */
    public Account unknown() {
        return unknown;
    }

    public long heapBytes() {
        return heapBytes;
    }

    /** Returns whether the heap grows and shrinks with the accounts. Then their memory is taken from other programs. */
    public boolean isElastic() {
        return IS_ELASTIC;
    }

    /** Returns the part of the heap that the accounts may use together. */
    public long capacity() {
        return capacity;
    }

    /** Returns the rest of the heap. */
    public long collectorBytes() {
        return heapBytes - capacity;
    }

    /** Leaves less room for the collector if the operator wants so many bytes for data: half of the rest. */
    public void fit(long dataBytes) {
        capacity = heapBytes - Math.min(heapBytes / COLLECTOR_PART, Math.max(0, heapBytes - dataBytes) / 2);
    }

    /** Adds a source of lasting bytes that the process can free when a {@link Claim} waits. */
    public void evictBy(LongSupplier bytes) {
        evictable.add(bytes);
    }

    /** Returns the size of the pool. It is negative if memory that cannot be refused has overdrawn it. */
    public long freeBytes() {
        return capacity - committed();
    }

    /** Returns how large the pool must be for the largest {@link Claim} that waits, or 0. */
    public long wantedBytes() {
        return wanted;
    }

    /** Returns how large {@link #lastingFreeBytes} must be for each {@link Claim} that waits, or 0. */
    public long wantedRoomBytes() {
        return wantedRoom;
    }

    /** Returns whether an {@linkplain Claim#urge urged} claim has waited for so long that other work should be refused. */
    public synchronized boolean hasUrgentClaim(long nowNanos) {
        return claims.stream().anyMatch(claim -> claim.isUrgentAt(nowNanos));
    }

    /** Returns the part of the pool that no {@link Claim} waits for. May be negative. */
    public long spareBytes() {
        return freeBytes() - wanted;
    }

    /** Returns the bytes of all accounts. */
    public long usedBytes() {
        return accounts.stream().mapToLong(Account::usedBytes).sum();
    }

    /** Returns the size of the pool after all work has ended and all caches were dropped. */
    public long lastingFreeBytes() {
        return capacity - guaranteed.get() - borrowedBytes(Account.Kind.LASTING);
    }

    /** Returns what the accounts of one kind have beyond their guarantees. */
    public long borrowedBytes(Account.Kind kind) {
        return borrowed.get(kind.ordinal());
    }

    private long committed() {
        long bytes = guaranteed.get();
        for (int kind = 0; kind < borrowed.length(); kind++) {
            bytes += borrowed.get(kind);
        }
        return bytes;
    }

    /** Returns the most that a claim can get, however long it waits. */
    long obtainableBytes() {
        return lastingFreeBytes()
                + evictable.stream().mapToLong(LongSupplier::getAsLong).sum();
    }

    void borrow(Account.Kind kind, long bytes) {
        borrowed.addAndGet(kind.ordinal(), bytes);
        if (bytes > 0 && committed() > peak.get()) {
            peak.accumulateAndGet(committed(), Math::max);
        }
    }

    /** Returns the most that the known accounts have had since the last call. */
    long takePeak() {
        return peak.getAndSet(committed()) - unknown.usedBytes();
    }

    synchronized void await(Claim claim) {
        claims.add(claim);
        wanted = Math.max(wanted, claim.poolBytes());
        wantedRoom = Math.max(wantedRoom, claim.roomBytes());
    }

    /** Returns what the other claims on the account of this one hold. */
    synchronized LongSummaryStatistics heldByRivals(Claim claim) {
        return claims.stream()
                .filter(other -> other != claim && other.account() == claim.account())
                .mapToLong(Claim::heldBytes)
                .summaryStatistics();
    }

    synchronized void stopAwaiting(Claim claim) {
        if (claims.remove(claim)) {
            wanted = claims.stream().mapToLong(Claim::poolBytes).max().orElse(0);
            wantedRoom = claims.stream().mapToLong(Claim::roomBytes).max().orElse(0);
        }
    }

    /** Returns a size for messages, such as "1.5 MiB". */
    public static String text(long bytes) {
        return String.format(Locale.ROOT, "%.1f MiB", bytes / (double) (1 << 20));
    }
}
