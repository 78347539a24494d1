package io.raftkv.callback;

/**
 * What only a leader or the holder of a lock may do. The library interrupts it when the role is no longer certain, and gives the role away
 * only after it has returned. See {@link ServiceClient#lead}, {@link ServiceClient#every} and {@link FencedLock#run}.
 *
 * <p>If the coordinator is out of reach, the work has a fifth of {@link ClientConfig#sessionTimeoutMs()} to stop. After that only the token
 * keeps it from acting beside its successor.
 *
 * @param <E> what it may throw
 */
@FunctionalInterface
public interface Work<E extends Exception> {
    /**
     * Does the work, and ends soon after an interrupt.
     *
     * @param token the fencing token of the role
     */
    void run(long token) throws E, InterruptedException;
}
