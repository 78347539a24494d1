package io.raftkv.net;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts the connections whose number clients decide: the accepted ones, and those that a server opens to its peers.
 *
 * <p>Threads: any.
 */
public final class ConnectionCount {
    public static final ConnectionCount OF_PROCESS = new ConnectionCount(OpenFiles::maxAccepted);

    /** So many are among the {@linkplain OpenFiles own files} of the process. */
    static final int OWN_OUTGOING = 32;

    private final IntSupplier limit;
    private final AtomicInteger accepted = new AtomicInteger();
    private final AtomicInteger outgoing = new AtomicInteger();

    ConnectionCount(IntSupplier limit) {
        this.limit = limit;
    }

    /** Counts an accepted connection until the result runs. */
    Runnable accept() {
        return add(accepted);
    }

    /** Counts an outgoing connection until the result runs, which it may do several times. Returns null if there is no room. */
    public @Nullable Runnable tryOpen() {
        return outgoing.get() >= OWN_OUTGOING && isFull() ? null : add(outgoing);
    }

    /** Returns whether the remaining room is needed for new clients, and for the connections that all clients share. */
    public boolean isScarce() {
        return used() >= limit.getAsInt() / 4 * 3;
    }

    boolean isFull() {
        return used() >= limit.getAsInt();
    }

    int used() {
        return accepted.get() + Math.max(0, outgoing.get() - OWN_OUTGOING);
    }

    private static Runnable add(AtomicInteger count) {
        count.incrementAndGet();
        AtomicBoolean isOpen = new AtomicBoolean(true);
        return () -> {
            if (isOpen.getAndSet(false)) {
                count.decrementAndGet();
            }
        };
    }
}
