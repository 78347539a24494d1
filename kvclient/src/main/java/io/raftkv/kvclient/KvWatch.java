package io.raftkv.kvclient;

import io.raftkv.protocol.ChangePage;
import io.raftkv.resp.RespValue;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the change feed to a listener, see {@link KvClient#watch}. It waits for as long as the cluster is down, and then continues without
 * a gap or a repetition.
 *
 * <p>Threads: any. The listener runs on a daemon thread of this watch.
 */
public final class KvWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KvWatch.class);

    /** After this time, a watch whose selection has no changes gets a newer cursor. */
    private static final int BLOCK_MS = 2_000;

    private static final int PAUSE_MS = 100;

    /** The failures after which the next call may succeed. */
    private static final Set<String> TEMPORARY =
            Set.of(KvException.TIMEOUT, KvException.UNREACHABLE, KvException.BUSY, KvException.CONNECTION_LOST, "OOM");

    private static final AtomicInteger THREADS = new AtomicInteger();

    /** Receives one page after the other. The next one is read when the call has returned, so a slow listener needs no memory. */
    @FunctionalInterface
    public interface Listener {

        /**
         * Handles a page. To get each change once also after a restart, store the cursor of the page atomically with its effects. A page
         * without changes has a newer cursor, which is worth storing too.
         *
         * @throws Exception ends the watch before this page
         */
        void onChanges(ChangePage page) throws Exception;
    }

    private final KvDispatcher dispatcher;
    private final Listener listener;
    private final Thread thread;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private volatile WatchOptions place;
    private volatile @Nullable CompletableFuture<RespValue> call;

    KvWatch(KvDispatcher dispatcher, WatchOptions options, ChangePage first, Listener listener) {
        this.dispatcher = dispatcher;
        this.listener = listener;
        this.place = options;
        this.thread = new Thread(() -> run(first), "raftkv-kvclient-watch-" + THREADS.incrementAndGet());
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Returns the cursor behind the last page that the listener has handled. */
    public String cursor() {
        return place.cursor();
    }

    /**
     * Returns a future that completes when the listener has returned for the last time. It succeeds after {@link #close} or {@link
     * KvClient#close}. It fails with the exception of the listener, or with a {@link KvException}, such as {@link ChangePage#COMPACTED}.
     */
    public CompletableFuture<Void> ended() {
        return ended.copy();
    }

    private void run(ChangePage first) {
        try {
            for (ChangePage page = first; page != null && isOpen(); page = next()) {
                if (!page.changes().isEmpty() || !page.cursor().equals(place.cursor())) {
                    listener.onChanges(page);
                    place = place.at(page.cursor());
                    Thread.interrupted(); // The flag of a listener must not end the watch.
                }
            }
            ended.complete(null);
        } catch (Throwable e) { // An Error of the listener must end the watch too.
            if (isOpen()) {
                LOG.warn("a watch of the change feed has ended at cursor {}: {}", place.cursor(), e.toString());
            }
            ended.completeExceptionally(e);
        }
    }

    private boolean isOpen() {
        return closed.getCount() > 0 && !dispatcher.closed().isDone();
    }

    /** Returns null after the watch or its client was closed. */
    private @Nullable ChangePage next() throws InterruptedException {
        for (boolean hasWarned = false; isOpen(); hasWarned = true) {
            byte[][] command = place.toCommand(BLOCK_MS);
            CompletableFuture<RespValue> reply = dispatcher.call(command, CommandInfo.of(command), false);
            call = reply;
            if (!isOpen()) {
                reply.cancel(false);
            }
            try {
                return ReplyTypes.read(command, KvClient.await(reply), ChangePage::of);
            } catch (CancellationException e) {
                return null;
            } catch (KvException e) {
                if (e.code().equals(KvException.CLOSED)) {
                    return null;
                } else if (!TEMPORARY.contains(e.code())) {
                    throw e;
                } else if (!hasWarned) {
                    LOG.warn("could not read the change feed ({}); retrying", e.getMessage());
                }
            }
            if (closed.await(PAUSE_MS, TimeUnit.MILLISECONDS)) {
                break;
            }
        }
        return null;
    }

    /** Ends the watch. Waits for a listener that runs, at most for the time of a request. A listener may call this too. */
    @Override
    public void close() {
        closed.countDown();
        CompletableFuture<RespValue> open = call;
        if (open != null) {
            open.cancel(false);
        }
        if (!Thread.currentThread().equals(thread)) {
            try {
                thread.join(dispatcher.config().requestTimeoutMs());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
