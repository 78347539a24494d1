package io.raftkv.admin;

import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.raft.MemoryLender;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Lends memory of the ledger to the Raft server of a process.
 *
 * <p>Threads: any.
 */
public final class LedgerLender implements MemoryLender {
    private static final int GUARANTEED_BYTES = 512 << 10;
    /** An entry, the arguments of its commands, and the data that they add. */
    private static final int COPIES_OF_ENTRY = 3;

    private final Account proposals;
    private final Account entries;
    private final BooleanSupplier isPaused;
    private final DoubleSupplier pressure;
    private final LongSupplier roomForEntries;

    public LedgerLender(Ledger ledger) {
        this(ledger, () -> false, () -> 0, () -> Long.MAX_VALUE);
    }

    /**
     * @param isPaused see {@link #isPaused}
     * @param pressure see {@link #pressure}
     * @param roomForEntries the most bytes for which {@link #canHoldEntries} is true
     */
    public LedgerLender(Ledger ledger, BooleanSupplier isPaused, DoubleSupplier pressure, LongSupplier roomForEntries) {
        this.entries = ledger.open("log-entries", Account.Kind.CACHE, GUARANTEED_BYTES);
        this.proposals = ledger.open("proposals", Account.Kind.PASSING, GUARANTEED_BYTES);
        this.isPaused = isPaused;
        this.pressure = pressure;
        this.roomForEntries = roomForEntries;
    }

    /** The command exists already, and its client has reserved its copies. So one command may pass the guarantee, whatever its size is. */
    @Override
    public boolean tryBorrow(long bytes) {
        if (proposals.usedBytes() < GUARANTEED_BYTES) {
            proposals.add(bytes);
            return true;
        }
        return proposals.tryTake(bytes);
    }

    @Override
    public void giveBack(long bytes) {
        proposals.release(bytes);
    }

    @Override
    public void countEntries(long bytes) {
        entries.add(bytes);
    }

    @Override
    public long excessEntryBytes() {
        return entries.usedBytes() - entries.allowedBytes();
    }

    @Override
    public boolean hasRoomForEntries(long bytes) {
        return entries.usedBytes() + bytes <= GUARANTEED_BYTES
                || COPIES_OF_ENTRY * bytes <= entries.ledger().freeBytes() / 2;
    }

    @Override
    public boolean canHoldEntries(long bytes) {
        return bytes <= roomForEntries.getAsLong();
    }

    @Override
    public boolean isPaused() {
        return isPaused.getAsBoolean();
    }

    @Override
    public double pressure() {
        return pressure.getAsDouble();
    }
}
