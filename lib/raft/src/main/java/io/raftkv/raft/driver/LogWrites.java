package io.raftkv.raft.driver;

import io.raftkv.raft.DurationHistogram;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.core.GroupWrite;
import io.raftkv.raft.log.SharedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Collects what the replicas of one event loop write in an iteration, and appends it to the log as one record.
 *
 * <p>A loop without other tasks writes and syncs itself while the disk is quick, because two switches between threads take
 * as long as such a sync. Otherwise the log thread writes.
 *
 * <p>Threads: the event loop.
 */
final class LogWrites {
    /** Is notified of durable writes. */
    interface Listener {
        /** The write with this sequence number, and all before it, are durable. */
        void persisted(long sequence);
    }

    private record Pending(Listener listener, long sequence) {}

    /** Time between a write on the loop and the next cycle of the log thread. */
    private static final long TIDY_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final SharedLog log;
    private final EventLoop loop;
    private final DurationHistogram loopDelays;
    private List<GroupWrite> writes = new ArrayList<>();
    private List<Pending> pending = new ArrayList<>();
    private boolean isTidyUpPlanned;

    /** @param loopDelays receives how long each durable record waits for the loop */
    LogWrites(SharedLog log, EventLoop loop, DurationHistogram loopDelays) {
        this.log = log;
        this.loop = loop;
        this.loopDelays = loopDelays;
    }

    void add(GroupWrite write, long sequence, Listener listener) {
        writes.add(write);
        pending.add(new Pending(listener, sequence));
    }

    /** Appends the collected writes to the log. */
    void flush() {
        if (writes.isEmpty()) {
            return;
        }
        if (!loop.isIdle() || !syncHere()) {
            List<Pending> durable = pending;
            log.append(writes, () -> handOver(durable));
        }
        writes = new ArrayList<>();
        pending = new ArrayList<>();
    }

    /** Threads: the log's. */
    private void handOver(List<Pending> durable) {
        long syncedNanos = loop.nowNanos();
        loop.execute(() -> {
            loopDelays.add(loop.nowNanos() - syncedNanos);
            persisted(durable);
        });
    }

    private static void persisted(List<Pending> durable) {
        durable.forEach(one -> one.listener().persisted(one.sequence()));
    }

    private boolean syncHere() {
        List<Pending> durable = pending;
        if (!log.appendHere(writes, () -> persisted(durable))) {
            return false;
        }
        if (!isTidyUpPlanned) {
            isTidyUpPlanned = true;
            loop.schedule(TIDY_UP_NANOS, this::tidyUp);
        }
        return true;
    }

    private void tidyUp() {
        isTidyUpPlanned = false;
        log.tidyUp();
    }
}
