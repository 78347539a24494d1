package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes changed pages to a {@link PageStore} in the background, one batch after the other. Until a page is in the store, every thread finds it
 * here.
 *
 * <p>If the disk is full, the batches wait until there is room. After any other failure of the store, nothing is written, and {@link #check}
 * throws the failure. It is an {@link IllegalStateException}, because other exceptions only end a command, not the replica.
 *
 * <p>Threads: any.
 */
final class PageWriter {
    private static final Logger LOG = LoggerFactory.getLogger(PageWriter.class);

    /** The time between two attempts to write to a full disk. */
    private static final long RETRY_MS = 500;
    /** A full disk is a failure after so many attempts if the loop of the shard waits, because it serves nothing meanwhile. */
    private static final int MAX_ATTEMPTS_OF_LOOP = 60;
    /** How long pages are written after {@link #willClose}. A server has 10 s to end. */
    private static final long CLOSING_NANOS = TimeUnit.SECONDS.toNanos(4);

    private final PageStore store;
    private final Executor background;
    private final LongSupplier nanoTime;
    /** The newest content of all pages that the store does not have yet. */
    private final ConcurrentMap<Long, byte[]> unwritten = new ConcurrentHashMap<>();

    /** The batches that the store does not have yet, with the one that is being written. */
    private final ArrayDeque<PageBatch> waiting = new ArrayDeque<>();

    private final ArrayDeque<PageBatch> written = new ArrayDeque<>();
    /** Whether {@link #written} contains a batch. */
    private volatile boolean hasWritten;
    /** The bytes of the waiting batches. */
    private long waitingBytes;

    /** Whether {@link #run} will be called, or runs. */
    private boolean isScheduled;

    private boolean isWriting;
    /** The number of attempts to write the present batch to a full disk. */
    private int attempts;

    private boolean isLoopWaiting;
    /** Whether {@link #willClose} was called, and when. */
    private volatile boolean isClosing;

    private long closingSinceNanos;
    /** Once a batch has failed, no later one is written: it may need the pages of the failed one. */
    private volatile @Nullable IllegalStateException failure;

    /** @param nanoTime the clock for {@link #willClose} */
    PageWriter(PageStore store, Executor background, LongSupplier nanoTime) {
        this.store = store;
        this.background = background;
        this.nanoTime = nanoTime;
    }

    /** Notes the content of a page that will be in a later batch. The page may still change. */
    void changed(long number, byte[] page) {
        unwritten.put(number, page);
    }

    /** Forgets a page that was freed and is in no batch. */
    void forget(long number) {
        unwritten.remove(number);
    }

    /**
     * Returns a page as its last change has left it.
     *
     * @throws DamagedPageException if the page is missing or damaged
     */
    byte[] read(long number) {
        checkTime(); // Another thread may be reading a large frozen state.
        byte[] page = unwritten.get(number);
        if (page != null) {
            return page;
        }
        try {
            return store.read(number);
        } catch (IOException e) {
            throw fail(new IllegalStateException("a page could not be read: " + e.getMessage(), e));
        } catch (DamagedPageException e) {
            throw fail(e);
        }
    }

    boolean hasFailed() {
        return failure != null;
    }

    /** Throws the failure of an earlier call, if there is one. */
    void check() {
        IllegalStateException why = failure;
        if (why != null) {
            throw why;
        }
    }

    /** Like {@link #check}, but ignores a damaged page, because the disk still works then. */
    void checkDisk() {
        IllegalStateException why = failure;
        if (why != null && !(why instanceof DamagedPageException)) {
            throw why;
        }
    }

    /** Writes a batch after all earlier ones. */
    void submit(PageBatch batch) {
        synchronized (this) {
            if (failure != null) {
                batch.done().completeExceptionally(failure);
                return;
            }
            waiting.addLast(batch);
            waitingBytes += batch.bytes();
            if (isScheduled) {
                return;
            }
            isScheduled = true;
        }
        schedule(background);
    }

    private void schedule(Executor executor) {
        try {
            executor.execute(this::run);
        } catch (RejectedExecutionException e) {
            fail(new IllegalStateException("the server is closing", e));
        }
    }

    /** Writes one batch. The next one waits behind those of other engines. */
    private void run() {
        PageBatch batch = begin();
        if (batch == null) {
            return;
        }
        boolean isFull = false;
        try {
            batch.writeTo(store, this::checkTime);
            written(batch);
        } catch (DiskFullException e) {
            isFull = waitForRoom(e);
        } catch (DamagedPageException e) {
            fail(e);
        } catch (IOException e) {
            fail(new IllegalStateException("the pages could not be written: " + e.getMessage(), e));
        } catch (RuntimeException | Error e) {
            fail(new IllegalStateException("the pages could not be written: " + e, e));
        }
        if (end()) {
            schedule(
                    isFull
                            ? CompletableFuture.delayedExecutor(RETRY_MS, TimeUnit.MILLISECONDS, background)
                            : background);
        }
    }

    private synchronized @Nullable PageBatch begin() {
        PageBatch next = waiting.peekFirst();
        isWriting = next != null;
        isScheduled = isWriting;
        return next;
    }

    /** Returns whether there is another batch. */
    private synchronized boolean end() {
        isWriting = false;
        isScheduled = !waiting.isEmpty();
        notifyAll();
        return isScheduled;
    }

    private void written(PageBatch batch) {
        batch.forEach(unwritten::remove);
        synchronized (this) {
            waiting.pollFirst();
            waitingBytes -= batch.bytes();
            written.addLast(batch);
            hasWritten = true;
            if (attempts > 0) {
                LOG.info("the disk has room again; the changed pages were written");
            }
            attempts = 0;
        }
        batch.done().complete(null);
    }

    /** Returns false if the full disk is a failure now. */
    private boolean waitForRoom(DiskFullException why) {
        IllegalStateException failed;
        synchronized (this) {
            attempts++;
            if (isClosing) {
                // Without the exception of the disk, because the other engines can still wait.
                failed = new IllegalStateException(why.getMessage());
            } else if (isLoopWaiting && attempts > MAX_ATTEMPTS_OF_LOOP) {
                failed = new IllegalStateException(why);
            } else {
                if (attempts == 1) {
                    LOG.warn("{}; changed pages stay in memory until there is room", why.getMessage());
                }
                return true;
            }
        }
        fail(failed);
        return false;
    }

    /** Writes no further batch. Returns the first failure: after {@link #close}, pages may be missing because the store was cleared. */
    private IllegalStateException fail(IllegalStateException why) {
        List<PageBatch> given;
        IllegalStateException first;
        synchronized (this) {
            if (failure == null) {
                failure = why;
                if (why instanceof DamagedPageException) {
                    store.setAsideAtNextStart();
                }
            }
            first = failure;
            given = List.copyOf(waiting);
            waiting.clear();
            notifyAll();
        }
        given.forEach(batch -> batch.done().completeExceptionally(first));
        return first;
    }

    /** Returns the next batch that is in the store, or null. Each batch is returned once. */
    @Nullable
    PageBatch takeWritten() {
        return hasWritten ? pollWritten() : null;
    }

    private synchronized @Nullable PageBatch pollWritten() {
        PageBatch batch = written.pollFirst();
        hasWritten = !written.isEmpty();
        return batch;
    }

    /** Returns whether more than {@code maxBytes} have to be written, and the writer has not failed. */
    synchronized boolean isBehind(long maxBytes) {
        return failure == null && waitingBytes > maxBytes;
    }

    /** Waits while {@link #isBehind}. */
    synchronized void await(long maxBytes) {
        isLoopWaiting = true;
        attempts = Math.min(attempts, 1); // The earlier ones have delayed no command.
        waitFor(() -> !isBehind(maxBytes));
        isLoopWaiting = false;
    }

    /** The engine will be closed soon. From now on, a full or slow disk is a failure of this engine alone. */
    synchronized void willClose() {
        if (!isClosing) {
            closingSinceNanos = nanoTime.getAsLong();
            isClosing = true;
        }
    }

    private void checkTime() {
        if (isClosing && nanoTime.getAsLong() - closingSinceNanos > CLOSING_NANOS) {
            throw new IllegalStateException("the replica is being closed, and the disk is too slow");
        }
    }

    /** Writes no further batch, and returns when the present one has ended. */
    void close() {
        fail(new IllegalStateException("the pages were closed"));
        waitFor(() -> !isWriting);
    }

    private synchronized void waitFor(BooleanSupplier condition) {
        boolean interrupted = false;
        while (!condition.getAsBoolean()) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
