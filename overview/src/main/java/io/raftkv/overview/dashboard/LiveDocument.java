package io.raftkv.overview.dashboard;

import io.netty.channel.EventLoopGroup;
import io.raftkv.admin.EventStream;
import io.raftkv.admin.Page;
import io.raftkv.admin.PageReply;
import io.raftkv.admin.PageRequest;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a document to all browsers that watch it, again and again. While nobody watches, nothing is read.
 *
 * <p>Threads: any.
 */
final class LiveDocument implements Page, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LiveDocument.class);

    private final EventLoopGroup loops;
    private final int intervalMs;
    private final Supplier<CompletableFuture<String>> reader;
    private final Collection<EventStream> watchers = new CopyOnWriteArrayList<>();
    private volatile @Nullable String last;
    /** Guarded by this. */
    private boolean isReading;
    /** Guarded by this. */
    private boolean closed;

    /** @param reader is called again when the previous result was sent and the interval is over */
    LiveDocument(EventLoopGroup loops, int intervalMs, Supplier<CompletableFuture<String>> reader) {
        this.loops = loops;
        this.intervalMs = intervalMs;
        this.reader = reader;
    }

    @Override
    public void get(PageRequest request, PageReply reply) {
        EventStream stream = reply.stream();
        watchers.add(stream);
        stream.onClose(() -> watchers.remove(stream));
        String known = last;
        if (known != null) {
            stream.send(known); // The browser shows something at once.
        }
        synchronized (this) {
            if (isReading || closed) {
                return;
            }
            isReading = true;
        }
        read();
    }

    private void read() {
        reader.get().whenComplete((document, failure) -> {
            if (failure == null) {
                last = document;
                watchers.forEach(watcher -> watcher.send(document));
            } else {
                LOG.error("the dashboard could not read the state of the cluster", failure);
            }
            synchronized (this) {
                isReading = !watchers.isEmpty() && !closed;
                if (isReading) {
                    loops.next().schedule(this::read, intervalMs, TimeUnit.MILLISECONDS);
                }
            }
        });
    }

    /** Reads no more. */
    @Override
    public synchronized void close() {
        closed = true;
    }
}
