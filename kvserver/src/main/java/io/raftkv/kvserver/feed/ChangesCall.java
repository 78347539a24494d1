package io.raftkv.kvserver.feed;

import io.netty.util.concurrent.Future;
import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.command.feed.FeedFilter;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One RKV.CHANGES, from its turn in the order of its connection to its reply.
 *
 * <p>Threads: the loop of the connection.
 */
final class ChangesCall {

    /** A page grows beyond this only with reserved memory. So a reader that waits holds none. */
    private static final long SMALL_BYTES = 32 << 10;

    private final ChangesRequest request;
    private final Leaders leaders;
    private final FeedWatch watch;
    private final Supplier<FeedFilter> filter;
    private final Reply reply;

    private Runnable done = () -> {};
    private @Nullable PageAssembly page;
    private @Nullable Future<?> timer;

    /** Ends the pause, or removes this call from the watch; null unless it waits. */
    private @Nullable Runnable waiting;

    private boolean mayWait;
    private boolean hasWaited;
    private boolean hasEnded;

    ChangesCall(ChangesRequest request, Leaders leaders, FeedWatch watch, Supplier<FeedFilter> filter, Reply reply) {
        this.request = request;
        this.leaders = leaders;
        this.watch = watch;
        this.filter = filter;
        this.reply = reply;
        this.mayWait = request.blockMs() != ChangesRequest.NO_WAIT;
    }

    /** @param atEnd runs after the reply */
    void start(Runnable atEnd) {
        done = atEnd;
        if (request.blockMs() > 0) {
            timer = reply.connection()
                    .eventLoop()
                    .schedule(() -> endWaiting(RespValue.nil()), request.blockMs(), TimeUnit.MILLISECONDS);
        }
        FeedCursor cursor = request.cursor();
        if (cursor != null) {
            new UnknownShards(leaders, cursor, this::read, this::finish).check();
        } else {
            FeedStart.find(leaders, request.isPresent(), this::begin, this::finish);
        }
    }

    private void begin(FeedCursor cursor, long timeMs) {
        if (request.isPresent() && request.blockMs() == ChangesRequest.NO_WAIT) {
            finish(cursor.toPage(List.of(), timeMs));
        } else {
            read(cursor);
        }
    }

    private void read(FeedCursor cursor) {
        PageAssembly next = new PageAssembly(leaders, cursor, request.count(), request.asDump(), filter);
        page = next;
        fill(next);
    }

    private void fill(PageAssembly open) {
        open.fill(SMALL_BYTES, () -> filled(open), this::finish);
    }

    private void filled(PageAssembly open) {
        if (open.isEmpty() && mayWait && !hasEnded) {
            pauseAndWait(open);
        } else if (!hasEnded && open.mayGrow() && reply.reserveNow(largeBytes())) {
            open.fill(largeBytes(), () -> finish(open.toReply()), this::finish);
        } else {
            finish(open.toReply());
        }
    }

    private void pauseAndWait(PageAssembly open) {
        if (hasWaited) {
            Future<?> pause = reply.connection()
                    .eventLoop()
                    .schedule(() -> await(open), watch.pauseNanos(), TimeUnit.NANOSECONDS);
            waiting = () -> pause.cancel(false);
        } else {
            hasWaited = true;
            watch.countCall(1);
            await(open);
        }
    }

    /** Asks all shards with new records, so that a busy shard does not keep the reader from the others. */
    private void await(PageAssembly open) {
        Map<Integer, FeedEnd> ends = open.ends();
        IntConsumer wake = shard -> {
            leaveWatch();
            open.reopen(List.of(shard));
            open.reopen(watch.ahead(ends));
            fill(open);
        };
        waiting = watch.add(ends, wake);
        watch.ahead(ends).stream().findFirst().ifPresent(wake::accept);
    }

    private long largeBytes() {
        return Math.min(FeedWork.MAX_BYTES, reply.connection().maxReplyBytes());
    }

    /** Ends the waiting. The reader gets an error, or else a page, because its cursor may have advanced. */
    void endWaiting(RespValue end) {
        mayWait = false;
        if (end.isError()) {
            finish(end);
        } else if (waiting != null && page != null) {
            finish(page.toReply());
        }
    }

    private void leaveWatch() {
        if (waiting != null) {
            waiting.run();
            waiting = null;
            reply.continued();
        }
    }

    private void finish(RespValue value) {
        if (!hasEnded) {
            hasEnded = true;
            watch.countCall(hasWaited ? -1 : 0);
            leaveWatch();
            if (timer != null) {
                timer.cancel(false);
            }
            reply.send(value);
            done.run();
        }
    }
}
