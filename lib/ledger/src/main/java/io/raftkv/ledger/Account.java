package io.raftkv.ledger;

import java.util.Comparator;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory of one kind of user, such as all subscriptions.
 *
 * <p>An account has no limit of its own. It may borrow at most as much as it leaves in the pool. So one account takes half of the pool, two
 * take a third each, and the next one still finds memory (Choudhury and Hahne, <i>Dynamic Queue Length Thresholds for Shared-Memory Packet
 * Switches</i>, 1998).
 *
 * <p>Threads: any. Several threads may pass a check at the same time; each then overdraws the pool by one reservation at most.
 */
public final class Account {
    /** How the memory of an account comes back. */
    public enum Kind {
        /** It stays until a client deletes something, or a key is evicted. */
        LASTING,
        /** It belongs to work that ends by itself. */
        PASSING,
        /** The same, for work that reserves more than it has allocated yet. Lasting memory must not grow into it. */
        RESERVED,
        /** It can be made again. The owner drops it while {@link Account#mustShrink}. */
        CACHE
    }

    private final Ledger ledger;
    private final String name;
    private final Kind kind;
    private final long guaranteed;
    private final boolean isCounted;
    private final AtomicLong used = new AtomicLong();
    private final AtomicLong unfinished = new AtomicLong();

    Account(Ledger ledger, String name, Kind kind, long guaranteed, boolean isCounted) {
        this.ledger = ledger;
        this.name = name;
        this.kind = kind;
        this.guaranteed = guaranteed;
        this.isCounted = isCounted;
    }

    public Ledger ledger() {
        return ledger;
    }

    public String name() {
        return name;
    }

    public Kind kind() {
        return kind;
    }

    public long guaranteedBytes() {
        return guaranteed;
    }

    public long usedBytes() {
        return used.get();
    }

    long borrowedBytes() {
        return borrowed(used.get());
    }

    private long borrowed(long bytes) {
        return Math.max(0, bytes - guaranteed);
    }

    /** Counts memory that cannot be refused, or that was freed if {@code bytes} is negative. */
    public void add(long bytes) {
        if (isCounted) {
            long after = used.addAndGet(bytes);
            long more = borrowed(after) - borrowed(after - bytes);
            if (more != 0) {
                ledger.borrow(kind, more);
            }
        }
    }

    /** Notes that so many of its bytes belong to small work that may still need more; negative when that ends. */
    public void addUnfinished(long bytes) {
        unfinished.addAndGet(bytes);
    }

    long unfinishedBytes() {
        return unfinished.get();
    }

    /** Returns whether {@link #tryTake} would succeed now. */
    public boolean hasRoomFor(long bytes) {
        return fits(bytes, ledger.spareBytes());
    }

    /** Like {@link #hasRoomFor}, after all passing work has ended. For a little memory that cannot wait, and that load should not refuse. */
    public boolean hasLastingRoomFor(long bytes) {
        return fits(bytes, ledger.lastingFreeBytes() - ledger.unknown().usedBytes());
    }

    /** Reserves memory before it is allocated. If this returns true, the caller must {@link #release} the bytes. */
    public boolean tryTake(long bytes) {
        return tryTake(bytes, ledger.spareBytes());
    }

    boolean tryTake(long bytes, long poolBytes) {
        boolean fits = fits(bytes, poolBytes);
        if (fits) {
            add(bytes);
        }
        return fits;
    }

    private boolean fits(long bytes, long poolBytes) {
        return used.get() + bytes <= guaranteed || poolFor(bytes) <= poolBytes;
    }

    /** Returns how large the pool must be for a reservation. Passing work may take all of it at once, if its account has nothing else. */
    long poolFor(long bytes) {
        long before = borrowedBytes();
        long after = borrowed(used.get() + bytes);
        return after - before + (kind == Kind.LASTING ? after : before);
    }

    public void release(long bytes) {
        add(-bytes);
    }

    /** Begins to wait for memory that {@link #tryTake} has refused. */
    public Claim claim(long bytes, long nowNanos) {
        return claim(bytes, 0, nowNanos);
    }

    /** The same, for work that has {@code heldBytes} already. These do not stand in its way. */
    public Claim claim(long bytes, long heldBytes, long nowNanos) {
        return new Claim(this, bytes, heldBytes, nowNanos);
    }

    /** Returns how much a cache may keep now. */
    public long allowedBytes() {
        return guaranteed + Math.max(0, (borrowedBytes() + ledger.spareBytes()) / 2);
    }

    /** Returns whether a cache has more than it leaves in the pool. */
    public boolean mustShrink() {
        return borrowedBytes() > ledger.spareBytes();
    }

    /** Returns a tab for one holder. */
    public Tab tab() {
        return new Tab(this);
    }

    /** Returns why so many bytes were refused, and what to do. The caller adds the code of the error. */
    public String refusal(long bytes) {
        Account largest = ledger.accounts().stream()
                .max(Comparator.comparingLong(Account::usedBytes))
                .orElse(this);
        return "the account '" + name + "' needs " + (bytes < 1 << 17 ? bytes + " bytes" : Ledger.text(bytes))
                + " more, and has " + Ledger.text(usedBytes())
                + "; "
                + Ledger.text(Math.max(0, ledger.freeBytes())) + " of the heap are free"
                + (largest.name.equals(name)
                        ? ""
                        : ", and '" + largest.name + "' has " + Ledger.text(largest.usedBytes()))
                + "; raise -Xmx, or lower maxmemory";
    }

    @Override
    public String toString() {
        return name + " " + Ledger.text(usedBytes());
    }
}
