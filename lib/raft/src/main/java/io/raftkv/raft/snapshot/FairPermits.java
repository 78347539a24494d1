package io.raftkv.raft.snapshot;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Grants a limited number of permits, in the order of the first requests.
 *
 * <p>A refused holder must repeat its request, or it loses its place in the queue. An unused permit passes to the next
 * holder after a while. So a holder that has disappeared does not block the others.
 *
 * <p>Threads: any.
 */
public final class FairPermits {
    /** Longer than the pause between two requests of any holder. */
    private static final long PLACE_NANOS = 5_000_000_000L;

    private final int limit;
    private final long idleNanos;
    private final Map<Object, Long> holders = new LinkedHashMap<>();
    private final Map<Object, Long> waiting = new LinkedHashMap<>();

    /** @param idleNanos time without {@link #use} after which others can take over a permit */
    public FairPermits(int limit, long idleNanos) {
        this.limit = limit;
        this.idleNanos = idleNanos;
    }

    /** Requests a permit. Returns whether {@code holder} has one now. */
    public synchronized boolean enter(Object holder, long nowNanos) {
        if (holders.containsKey(holder)) {
            return true;
        }
        waiting.put(holder, nowNanos);
        waiting.values().removeIf(asked -> nowNanos - asked > PLACE_NANOS);
        if (holders.size() >= limit) {
            holders.values().removeIf(used -> nowNanos - used > idleNanos);
        }
        Iterator<Object> first = waiting.keySet().iterator();
        for (int free = limit - holders.size(); free > 0 && first.hasNext(); free--) {
            if (first.next().equals(holder)) {
                first.remove();
                holders.put(holder, nowNanos);
                return true;
            }
        }
        return false;
    }

    /** Keeps the permit of {@code holder}, if it has one, from becoming idle. */
    public synchronized void use(Object holder, long nowNanos) {
        holders.replace(holder, nowNanos);
    }

    /** Returns the permit of {@code holder}, or removes it from the queue. */
    public synchronized void leave(Object holder) {
        holders.remove(holder);
        waiting.remove(holder);
    }
}
