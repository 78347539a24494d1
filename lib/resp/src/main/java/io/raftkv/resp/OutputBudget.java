package io.raftkv.resp;

import io.netty.channel.EventLoop;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Claim;
import io.raftkv.ledger.Ledger;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory for large requests and unread replies of all connections of a server together. A large request or
 * reply reserves its size first, and waits until there is room. {@link BackPressure} limits each connection.
 *
 * <p>The budget is the setting {@code maxmemory-clients}, and also covers buffers outside the heap. What requests and replies take in the heap
 * also needs room in an {@link #account} of the ledger.
 *
 * <p>Half of the budget is reserved for the replies that are next on their connections. Requests and later replies keep
 * their memory until the replies before them have been sent. If they could use the whole budget, connections could wait
 * for each other forever.
 *
 * <p>A request reserves at most {@link #USUAL_REQUEST_BYTES}. A larger one also needs the <em>permit</em>, which one request has at a time.
 * Its size is not known before its last argument, and a reservation of the largest size would stop all other clients.
 *
 * <p>Threads: any.
 */
final class OutputBudget {
    static final int USUAL_REQUEST_BYTES = RespLimits.DEFAULT.maxBulkBytes();

    // The heap and the direct memory have the same limit by default, and a reply is in both for a moment.
    private static final int SHARE_OF_HEAP = 8;

    private static final int PART_FOR_UNSENT = 16;
    private static final int PART_FOR_BLOCKED_INPUT = 4;
    /** Waking thousands of connections for each reply that was sent would use all CPU time. */
    private static final int WOKEN_AT_ONCE = 16;
    /** Enough for a full pipeline of one connection, such as that of another server. */
    private static final int GUARANTEED_BYTES = 512 << 10;

    private final long maxBytes;
    private final Account account;
    /** The ports of a server share it. */
    final DirectMemory direct;

    private final AtomicBoolean isPollPlanned = new AtomicBoolean();
    private final AtomicLong held = new AtomicLong();
    /** The part of {@link #held} that waits for sockets. */
    private final AtomicLong unsent = new AtomicLong();
    /** The connections that have such output. */
    private final AtomicInteger withUnsent = new AtomicInteger();
    /** The part of {@link #held} for large {@link SharedMessage messages}. */
    private final AtomicLong messages = new AtomicLong();
    /** Not part of {@link #held}, because the commands in this input may have to wait for memory. */
    private final AtomicLong keptInput = new AtomicLong();

    private final AtomicBoolean isPermitTaken = new AtomicBoolean();
    /** The requests that hold heap and wait for this budget. */
    private final AtomicInteger waitingWithHeap = new AtomicInteger();

    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    /** @param maxBytes at least twice the size of the largest request */
    OutputBudget(long maxBytes) {
        this(maxBytes, Ledger.ofHeap(), "clients");
    }

    /** @param name of the account */
    OutputBudget(long maxBytes, Ledger ledger, String name) {
        this(maxBytes, ledger, name, new DirectMemory(maxBytes, ledger.heapBytes()));
    }

    private OutputBudget(long maxBytes, Ledger ledger, String name, DirectMemory direct) {
        this.maxBytes = maxBytes;
        this.account = ledger.open(name, Account.Kind.RESERVED, GUARANTEED_BYTES);
        this.direct = direct;
    }

    /** Creates the budget for a further port of the same server. */
    OutputBudget forFurtherPort(Ledger ledger, String name) {
        return new OutputBudget(maxBytes, ledger, name, direct);
    }

    /** Creates a budget of one eighth of the heap, and at least twice the size of the largest request. */
    static OutputBudget of(RespLimits limits, Ledger ledger, String name) {
        return new OutputBudget(Math.max(2L * limits.maxBulkBytes(), ledger.heapBytes() / SHARE_OF_HEAP), ledger, name);
    }

    Account account() {
        return account;
    }

    /** Returns the size of the largest request or reply that can ever be admitted. */
    long maxItemBytes() {
        return maxBytes / 2;
    }

    /** Returns the reserved bytes. */
    long held() {
        return held.get();
    }

    boolean isFull() {
        return held.get() >= maxBytes;
    }

    /**
     * Reserves {@code bytes} if there is room.
     *
     * @param isNext whether they are for the reply that is next on its connection
     */
    boolean tryTake(long bytes, boolean isNext) {
        // Messages may wait for the next reply. Output that a client never reads must not keep out the largest request.
        long limit = isNext
                ? maxBytes + messages.get()
                : maxItemBytes() + Math.min(unsent.get(), maxBytes / PART_FOR_UNSENT);
        long before;
        do {
            before = held.get();
            if (before + bytes > limit) {
                return false;
            }
        } while (!held.compareAndSet(before, before + bytes));
        return true;
    }

    /** Takes the permit, and reserves {@code bytes} for the request. Takes both or nothing, so that requests cannot wait for each other. */
    boolean tryTakePermit(long bytes) {
        if (!isPermitTaken.compareAndSet(false, true)) {
            return false;
        }
        boolean fits = bytes == 0 || tryTake(bytes, false);
        isPermitTaken.set(fits);
        return fits;
    }

    void releasePermit() {
        isPermitTaken.set(false);
        wake();
    }

    void countWaitingWithHeap(int more) {
        waitingWithHeap.addAndGet(more);
    }

    /**
     * Takes back the share of a request that waits for heap, if other requests hold heap and wait for a share. Wakes no task, because two such
     * requests would wake each other without end. The caller must call {@link #pollSoon}.
     */
    boolean tryTakeBack(long bytes, boolean hasPermit) {
        if (waitingWithHeap.get() == 0) {
            return false;
        }
        held.addAndGet(-bytes);
        if (hasPermit) {
            isPermitTaken.set(false);
        }
        return true;
    }

    /** Reserves {@code bytes} for input of a paused connection, if there is room. */
    boolean tryKeepInput(long bytes) {
        if (keptInput.addAndGet(bytes) <= maxBytes) {
            direct.addKeptInput(bytes);
            return true;
        }
        keptInput.addAndGet(-bytes);
        return false;
    }

    /** Returns whether paused connections may read further input. The rest of the budget is for reads that have begun. */
    boolean hasRoomForInput() {
        return hasRoomForBlockedInput() || keptInput.get() < maxBytes - maxBytes / 16 && direct.roomBytes() > 0;
    }

    /** Like {@link #hasRoomForInput}, for connections that may stay blocked for hours. */
    boolean hasRoomForBlockedInput() {
        return keptInput.get() < maxBytes / PART_FOR_BLOCKED_INPUT;
    }

    void releaseInput(long bytes) {
        if (bytes > 0) {
            keptInput.addAndGet(-bytes);
            direct.addKeptInput(-bytes);
            wakeSome();
        }
    }

    /** Changes the reserved bytes; {@code bytes} may be negative. */
    void add(long bytes) {
        held.addAndGet(bytes);
        if (bytes < 0) {
            wakeSome();
        }
    }

    /** Like {@link #add}, for a large message. */
    void addMessage(long bytes) {
        messages.addAndGet(bytes);
        direct.messages.add(bytes);
        add(bytes);
    }

    /** Updates the memory that the unsent output of one connection takes. */
    void changeUnsent(long before, long now) {
        withUnsent.addAndGet(Long.signum(now) - Long.signum(before));
        unsent.addAndGet(now - before);
        add(now - before);
    }

    /** Returns the budget divided by the connections that have unsent output. */
    long shareBytes() {
        return maxBytes / Math.max(1, withUnsent.get());
    }

    /** Calls {@code retry} once, after other connections have released memory, or at the next {@link #wake()}. */
    void await(Runnable retry) {
        waiting.add(retry);
    }

    /** Calls some waiting tasks soon, because other accounts of the ledger do not report that they have freed memory. */
    void pollSoon(EventLoop loop) {
        if (isPollPlanned.compareAndSet(false, true)) {
            loop.schedule(
                    () -> {
                        isPollPlanned.set(false);
                        wakeSome();
                        if (isAwaited()) {
                            pollSoon(loop);
                        }
                    },
                    Claim.POLL_NANOS,
                    TimeUnit.NANOSECONDS);
        }
    }

    boolean isAwaited() {
        return !waiting.isEmpty();
    }

    /** Calls the oldest waiting tasks, because memory was released. */
    void wakeSome() {
        wake(WOKEN_AT_ONCE);
    }

    /** Calls all waiting tasks. */
    void wake() {
        wake(waiting.size());
    }

    private void wake(int most) {
        // Bounded, because tasks that still find no room add themselves again.
        for (int count = most; count > 0; count--) {
            Runnable retry = waiting.poll();
            if (retry == null) {
                return;
            }
            retry.run();
        }
    }
}
