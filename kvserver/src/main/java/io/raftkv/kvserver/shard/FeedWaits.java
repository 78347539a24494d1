package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.FeedEnd;
import io.raftkv.kvserver.apply.ShardFeed;
import io.raftkv.raft.EventLoop;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The servers that wait for the next record of this replica. Each event loop of a server waits once, for all its readers.
 *
 * <p>Threads: the loop of the shard.
 */
final class FeedWaits {

    /** So no wait needs to be cancelled, and a server soon finds a new leader. */
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final EventLoop loop;
    private final ShardFeed feed;
    private final Set<Wait> waits = new LinkedHashSet<>();
    private boolean isPlanned;

    private final class Wait {
        final Consumer<FeedEnd> receiver;
        final EventLoop.Scheduled timer = loop.schedule(MAX_NANOS, this::finish);

        Wait(Consumer<FeedEnd> receiver) {
            this.receiver = receiver;
        }

        void finish() {
            if (waits.remove(this)) {
                timer.cancel();
                receiver.accept(feed.end());
            }
        }
    }

    FeedWaits(EventLoop loop, ShardFeed feed) {
        this.loop = loop;
        this.feed = feed;
    }

    void add(FeedEnd known, Consumer<FeedEnd> receiver) {
        FeedEnd end = feed.end();
        if (end.equals(known)) {
            waits.add(new Wait(receiver));
        } else {
            receiver.accept(end);
        }
    }

    /** Ends the waits after the present entry. */
    void changed() {
        if (!isPlanned && !waits.isEmpty()) {
            isPlanned = true;
            loop.execute(() -> {
                isPlanned = false;
                List.copyOf(waits).forEach(Wait::finish);
            });
        }
    }
}
