package io.raftkv.client;

import io.netty.channel.EventLoop;
import io.raftkv.resp.RespValue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Runs the requests of one client on one event loop. Bounds the number of open requests, and ends each request at its deadline.
 *
 * <p>Threads: any.
 */
public final class RequestEngine {
    /** The time between two checks of all deadlines. One check costs less than a timer for each request. */
    private static final int CHECK_MS = 10;

    private final EventLoop loop;
    private final String tooManyOpen;
    private final Backoff backoff;
    private final LongSupplier clock;
    private final RandomGenerator random;
    private final AtomicInteger created = new AtomicInteger();
    private final Semaphore places;
    private final Set<ClientRequest> open = ConcurrentHashMap.newKeySet();
    /** Whether a check is scheduled. Belongs to the loop. */
    private boolean isChecking;

    private volatile boolean closed;

    /**
     * @param loop stays the caller's
     * @param maxOpen the largest number of open requests
     * @param tooManyOpen the error text for further requests
     * @param backoff the pauses between the attempts of a request
     */
    public RequestEngine(EventLoop loop, int maxOpen, String tooManyOpen, Backoff backoff) {
        this(loop, maxOpen, tooManyOpen, backoff, System::nanoTime, () -> ThreadLocalRandom.current()
                .nextLong());
    }

    /**
     * Creates an engine that can run in a simulation.
     *
     * @param clock monotonic, in nanoseconds
     * @param random for the pauses
     */
    public RequestEngine(
            EventLoop loop,
            int maxOpen,
            String tooManyOpen,
            Backoff backoff,
            LongSupplier clock,
            RandomGenerator random) {
        this.clock = clock;
        this.random = random;
        this.loop = loop;
        this.tooManyOpen = tooManyOpen;
        this.backoff = backoff;
        this.places = new Semaphore(maxOpen);
    }

    /** Returns the loop on which all requests run. */
    public EventLoop loop() {
        return loop;
    }

    /** Returns the time of the monotonic clock. */
    public long nowNanos() {
        return clock.getAsLong();
    }

    int nextSerial() {
        return created.incrementAndGet();
    }

    /** Starts a request. Refuses it with the code BUSY if {@code maxOpen} requests are open. */
    public CompletableFuture<RespValue> start(ClientRequest request) {
        return places.tryAcquire() ? begin(request) : busy(request);
    }

    /** Starts a request as soon as fewer than {@code maxOpen} requests are open. Blocks until the request's deadline at most. */
    public CompletableFuture<RespValue> startWaiting(ClientRequest request) {
        try {
            if (request.timeoutMs() == ClientRequest.NO_DEADLINE) {
                places.acquire();
                return begin(request);
            }
            return places.tryAcquire(request.timeoutMs(), TimeUnit.MILLISECONDS) ? begin(request) : busy(request);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return request.refuse("INTERRUPTED", "interrupted before " + request + " was sent");
        }
    }

    private CompletableFuture<RespValue> busy(ClientRequest request) {
        return request.refuse("BUSY", tooManyOpen);
    }

    private CompletableFuture<RespValue> begin(ClientRequest request) {
        open.add(request);
        if (closed || !run(request)) {
            request.failClosed();
        }
        return request.result();
    }

    /** Runs a step on the loop: at once if the caller is on the loop. Returns false if the loop was shut down. */
    public boolean run(Runnable step) {
        if (loop.inEventLoop()) {
            step.run();
            return true;
        }
        try {
            loop.execute(step);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    /** Runs a step on the loop after a pause. Does nothing after {@link #close}. */
    public void after(int ms, Runnable step) {
        Runnable unlessClosed = () -> {
            if (!closed) {
                step.run();
            }
        };
        loop.schedule(unlessClosed, ms, TimeUnit.MILLISECONDS);
    }

    /** Ends all open requests with the code CLOSED, and refuses new ones. Must be called on the loop, or after the loop has ended. */
    public void close() {
        closed = true;
        open.forEach(ClientRequest::failClosed);
    }

    boolean isClosed() {
        return closed;
    }

    /** Runs a step again after a pause, which grows with the number of earlier failures. */
    public void retry(Runnable step, int failures) {
        after(backoff.delayMs(failures, random), step);
    }

    /** Checks the deadlines from now on, while requests are open. */
    void checkDeadlines() {
        if (!isChecking) {
            isChecking = true;
            after(CHECK_MS, this::check);
        }
    }

    private void check() {
        long now = nowNanos();
        for (ClientRequest request : open) {
            request.check(now);
        }
        isChecking = false;
        if (!open.isEmpty()) {
            checkDeadlines();
        }
    }

    /** Removes a request that has ended. Returns false if it was removed before. */
    boolean remove(ClientRequest request) {
        boolean wasOpen = open.remove(request);
        if (wasOpen) {
            places.release();
        }
        return wasOpen;
    }
}
