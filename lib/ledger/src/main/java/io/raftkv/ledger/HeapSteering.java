package io.raftkv.ledger;

/**
 * Keeps the heap of G1 close to the size of the {@link Ledger}.
 *
 * <p>G1 sizes its heap at the end of a concurrent cycle, and this class sets how much of it is free then. Under load, G1 begins a cycle when
 * garbage has taken part of that room. A quiet process begins none, so this class lets cycles run for as long as they return memory. A deletion takes no
 * room either, so a large one gets some cycles under any load.
 *
 * <p>Threads: one at a time.
 */
final class HeapSteering {
    /** The collector of a process. */
    interface Collector {
        long committedBytes();

        /** Returns the bytes that the present threads have allocated until now. */
        long allocatedBytes();

        /** Sets the part of the heap that is free after a cycle. */
        void leaveFree(int percent);

        /** Begins or ends collections that no allocation has caused. */
        void keepCollecting(boolean isOn);
    }

    /** A process is quiet if it allocates less in each of {@link #QUIET_STEPS}. */
    private static final long QUIET_BYTES = 2 << 20;
    /** A shorter pause of the load changes nothing, because new memory costs page faults. */
    private static final int QUIET_STEPS = 5;
    /** Enough for a cycle and its mixed collections, and for the next cycle, which returns their regions. */
    private static final int PATIENT_STEPS = 4;

    private static final long LEAST_YOUNG_BYTES = 40 << 20;
    /** The launcher's {@code MaxNewSize}. */
    private static final long MOST_YOUNG_BYTES = 200 << 20;

    private static final int COLLECTIONS_PER_STEP = 2;

    private static final long LEAST_QUIET_ROOM = 8 << 20;
    private static final int QUIET_ROOM_PART = 50;
    /** For the reserve of G1, beside the young generation. */
    private static final int RESERVE_PART = 12;
    /** More than the launcher's {@code InitiatingHeapOccupancyPercent} leaves, or one cycle would follow the other. */
    private static final int BUSY_ROOM_PART = 5;

    /** A deletion is large if the ledger has lost half of its peak, and so much. */
    private static final long LARGE_DELETION_BYTES = 128 << 20;

    private final Ledger ledger;
    private final Collector collector;

    private long allocatedBytes;
    private int quietSteps;
    private long youngBytes = LEAST_YOUNG_BYTES;
    /** The least that the heap has had beyond the ledger, since the last attempt began. */
    private long leastExcess;
    /** The steps for which an attempt goes on without success; 0 between attempts. */
    private int patience;
    /** The most that the ledger has had since the last large deletion. */
    private long peakBytes;
    /** The steps for which cycles still run after that deletion. */
    private int stepsAfterDeletion;

    HeapSteering(Ledger ledger, Collector collector) {
        this.ledger = ledger;
        this.collector = collector;
    }

    /** To be called each second. */
    void step() {
        long rate = collector.allocatedBytes() - allocatedBytes;
        allocatedBytes += rate;
        quietSteps = rate > QUIET_BYTES ? 0 : Math.min(quietSteps + 1, QUIET_STEPS);
        youngBytes = Math.max(youngBytes - youngBytes / 8, rate / COLLECTIONS_PER_STEP);
        youngBytes = Math.max(LEAST_YOUNG_BYTES, Math.min(youngBytes, MOST_YOUNG_BYTES));
        long live = ledger.usedBytes();
        long room = quietSteps == QUIET_STEPS ? shrink(live) : followLoad(live);
        collector.leaveFree((int) (100 * room / (live + room)) + 1);
        noticeDeletion(live);
        collector.keepCollecting(patience > 0 || stepsAfterDeletion > 0);
    }

    private void noticeDeletion(long live) {
        boolean isLarge = peakBytes - live > Math.max(live, LARGE_DELETION_BYTES);
        peakBytes = isLarge ? live : Math.max(peakBytes, live);
        stepsAfterDeletion = isLarge ? PATIENT_STEPS : Math.max(0, stepsAfterDeletion - 1);
    }

    /** Returns the room for a busy process. */
    private long followLoad(long live) {
        if (patience > 0) {
            patience = 0;
            leastExcess = 0; // The next quiet time repeats the attempt.
        }
        return Math.max(youngBytes + live / RESERVE_PART, live / BUSY_ROOM_PART);
    }

    /** Returns the room for a quiet process. An attempt to reach it ends without success if the heap has memory that no account counts. */
    private long shrink(long live) {
        long room = Math.max(LEAST_QUIET_ROOM, live / QUIET_ROOM_PART);
        long excess = collector.committedBytes() - live;
        if (patience > 0 ? excess < leastExcess - room / 2 : excess > leastExcess + 2 * room) {
            patience = PATIENT_STEPS;
            leastExcess = excess;
        } else {
            patience = Math.max(0, patience - 1);
            leastExcess = Math.min(leastExcess, excess);
        }
        return room;
    }
}
