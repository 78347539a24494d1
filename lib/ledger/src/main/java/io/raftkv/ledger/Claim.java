package io.raftkv.ledger;

import java.util.LongSummaryStatistics;
import java.util.concurrent.TimeUnit;

/**
 * Work that waits for memory. Meanwhile caches shrink, keys are evicted, and other work gets only its guarantees, until the pool has room for
 * the largest claim. The owner calls {@link #poll} until the claim is decided, or calls {@link #cancel}.
 *
 * <p>Threads: one at a time.
 */
public final class Claim {
    /** The time between two calls of {@link #poll}. */
    public static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Longer than clients may hold memory without progress. Two servers that wait for each other's memory continue after this time. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** Work that goes on at the speed of the network ends within this time. */
    private static final long URGENT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Work up to this part of the capacity is small. It does not wait for the large work of its account, which may last long. */
    private static final int SMALL_PART = 128;
    /** Small work leaves at least this part of the capacity in the pool, and room for unfinished work to go on. */
    private static final int LEFT_PART = 32;

    /** The result of {@link #poll}. */
    public enum Outcome {
        /** The account has the bytes. The owner must release them. */
        GRANTED,
        WAITING,
        /** The memory can never be free, or was not free in time. */
        REFUSED
    }

    private final Account account;
    private final Ledger ledger;
    private final long bytes;
    /** The size of the pool at which the claim is granted, after other passing work of its account has ended. */
    private final long poolBytes;

    private final long sinceNanos;
    private final long heldBytes;
    private volatile boolean isUrgent;
    /** What this work holds, and the work that waits for its end. These bytes do not come back meanwhile. */
    private volatile long stuckBytes;

    Claim(Account account, long bytes, long heldBytes, long nowNanos) {
        this.heldBytes = heldBytes;
        this.account = account;
        this.ledger = account.ledger();
        this.bytes = bytes;
        this.poolBytes = account.kind() == Account.Kind.LASTING
                ? account.poolFor(bytes)
                : Math.max(0, bytes - Math.max(0, account.guaranteedBytes() - heldBytes));
        this.sinceNanos = nowNanos;
    }

    public long bytes() {
        return bytes;
    }

    /** Lets work that has had no effect yet give way to this claim, see {@link Ledger#hasUrgentClaim}. */
    public void urge() {
        isUrgent = true;
    }

    boolean isUrgentAt(long nowNanos) {
        return isUrgent && nowNanos - sinceNanos >= URGENT_NANOS;
    }

    Account account() {
        return account;
    }

    long heldBytes() {
        return heldBytes;
    }

    long poolBytes() {
        return poolBytes;
    }

    /** Returns what lasting memory must leave for this claim. */
    long roomBytes() {
        return roomBeside(stuckBytes);
    }

    private long roomBeside(long usedBytes) {
        return poolBytes + Math.max(0, usedBytes - account.guaranteedBytes());
    }

    /** Takes the memory if the pool has it. */
    public Outcome poll(long nowNanos) {
        stuckBytes = heldBytes == 0 ? 0 : heldBytes + heldBehind();
        if (account.tryTake(bytes, ledger.freeBytes() + excusedBytes())) {
            cancel();
            return Outcome.GRANTED;
        } else if (nowNanos - sinceNanos > PATIENCE_NANOS
                || roomBeside(heldBytes) > Math.max(0, ledger.obtainableBytes())) {
            cancel();
            return Outcome.REFUSED;
        }
        ledger.await(this);
        return Outcome.WAITING;
    }

    /** Work that reserves in steps would wait for each other. So the one that holds most goes first. */
    private long heldBehind() {
        LongSummaryStatistics rivals = ledger.heldByRivals(this);
        return rivals.getMax() > heldBytes ? 0 : rivals.getSum() + account.unfinishedBytes();
    }

    /** Returns the borrowed bytes of the account for which the pool need not have as many again. */
    private long excusedBytes() {
        long borrowed = account.borrowedBytes();
        boolean isSmall =
                account.kind() == Account.Kind.RESERVED && bytes + heldBytes <= ledger.capacity() / SMALL_PART;
        long left = Math.max(ledger.capacity() / LEFT_PART, account.unfinishedBytes());
        return Math.max(Math.min(stuckBytes, borrowed), isSmall ? borrowed - left : 0);
    }

    public void cancel() {
        ledger.stopAwaiting(this);
    }

    /** See {@link Account#refusal}. */
    public String refusal() {
        return account.refusal(bytes);
    }
}
