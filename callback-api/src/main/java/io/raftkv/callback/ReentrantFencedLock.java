package io.raftkv.callback;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * A lock of a service that belongs to a thread, which may take it several times. All objects of one client with one name count together.
 *
 * <pre>{@code
 * ReentrantFencedLock lock = service.reentrantLock("invoice-7");
 * lock.lock();
 * try {
 *     store.write(invoice, lock.current().token());
 * } finally {
 *     lock.unlock();
 * }
 * }</pre>
 *
 * <p>{@code tryLock} also returns false if the coordinator has not replied 250 ms after the given time. Without a time, it waits for its one
 * request only while the session is certain, and for those 250 ms.
 *
 * <p>Methods that take the lock fail as {@link ServiceClient#lock} does. Taking it again fails with the code LOST if it is no longer certain.
 *
 * <p>Threads: any.
 */
public final class ReentrantFencedLock implements Lock {
    /** How long a try waits for the coordinator after its time. */
    static final Duration GRACE = Duration.ofMillis(250);

    private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

    private final Holds holds;
    private final String name;
    private final boolean isForReading;

    /** The locks that the threads have taken through one client. */
    static final class Holds {
        private final ThreadLocal<Map<String, Hold>> ofThread = ThreadLocal.withInitial(HashMap::new);
        private final Source source;

        Holds(Source source) {
            this.source = source;
        }
    }

    /** Takes a lock from the coordinator. */
    interface Source {
        Optional<FencedLock> take(String name, int limit, Duration timeout) throws InterruptedException;
    }

    private static final class Hold {
        final FencedLock lock;
        final boolean isShared;
        long reads;
        long writes;

        Hold(FencedLock lock, boolean isShared) {
            this.lock = lock;
            this.isShared = isShared;
        }
    }

    ReentrantFencedLock(Holds holds, String name, boolean isForReading) {
        this.holds = holds;
        this.name = name;
        this.isForReading = isForReading;
    }

    /**
     * Returns the lock that this thread holds, for its token and its loss.
     *
     * @throws IllegalMonitorStateException if this thread has not taken it
     */
    public FencedLock current() {
        return hold().lock;
    }

    private Hold hold() {
        Hold hold = holds.ofThread.get().get(name);
        if (hold == null || (isForReading ? hold.reads : hold.writes) == 0) {
            throw new IllegalMonitorStateException("this thread does not hold the lock " + name);
        }
        return hold;
    }

    /** Waits without a time limit. An interrupt does not end the wait, but costs the place in the queue. */
    @Override
    public void lock() {
        takeUninterruptibly(FOREVER);
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        take(FOREVER);
    }

    @Override
    public boolean tryLock() {
        return takeUninterruptibly(Duration.ZERO);
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        return take(Duration.ofNanos(unit.toNanos(time)));
    }

    private boolean takeUninterruptibly(Duration timeout) {
        boolean isInterrupted = false;
        try {
            while (true) {
                try {
                    return take(timeout);
                } catch (InterruptedException e) {
                    isInterrupted = true;
                }
            }
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private boolean take(Duration timeout) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        Hold hold = holds.ofThread.get().get(name);
        if (hold == null) {
            Optional<FencedLock> taken = ask(timeout);
            if (taken.isEmpty()) {
                return false;
            }
            hold = new Hold(taken.get(), isForReading);
            holds.ofThread.get().put(name, hold);
        } else if (hold.isShared && !isForReading) {
            throw new IllegalStateException(
                    "this thread would wait for itself; release the read lock " + name + " first");
        } else if (!hold.lock.isHeld()) {
            throw hold.lock.notHeld();
        }
        count(hold, 1);
        return true;
    }

    private Optional<FencedLock> ask(Duration timeout) throws InterruptedException {
        try {
            return holds.source.take(name, isForReading ? Integer.MAX_VALUE : 1, timeout);
        } catch (CoordinatorException e) {
            if (e.is(CoordinatorException.TIMEOUT) && !timeout.equals(FOREVER)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private void count(Hold hold, int more) {
        if (isForReading) {
            hold.reads += more;
        } else {
            hold.writes += more;
        }
    }

    /** @throws IllegalMonitorStateException if this thread has not taken the lock */
    @Override
    public void unlock() {
        Hold hold = hold();
        count(hold, -1);
        if (hold.reads + hold.writes == 0) {
            holds.ofThread.get().remove(name);
            hold.lock.close();
        }
    }

    /** @throws UnsupportedOperationException always, because a signal would not reach other processes */
    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("the locks of a service have no conditions");
    }
}
