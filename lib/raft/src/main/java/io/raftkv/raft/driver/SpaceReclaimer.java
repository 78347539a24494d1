package io.raftkv.raft.driver;

import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.log.SharedLog;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the whole log by snapshots while it is larger than half of the free disk space. In each round, every group with new entries
 * takes a snapshot, and deletes its log and its older snapshots. Unlike {@link LogTrimmer}, this also frees the space of deleted
 * data, because a few bytes of log can make a snapshot much smaller.
 *
 * <p>Threads: the first event loop, unless stated otherwise.
 */
final class SpaceReclaimer {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long PAUSE_AFTER_FAILURE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final EventLoop loop;
    private final SharedLog log;
    private final OpenReplicas replicas;
    private final BooleanSupplier isStopped;
    /** Whether a round or the pause after it is in progress. */
    private final AtomicBoolean isBusy = new AtomicBoolean();

    /** The bytes that the log had written when the last complete round began. */
    private volatile long coveredBytes;

    private long beganNanos;
    private long beganBytes;
    private boolean hasFailed;

    SpaceReclaimer(EventLoop loop, SharedLog log, OpenReplicas replicas, BooleanSupplier isStopped) {
        this.loop = loop;
        this.log = log;
        this.replicas = replicas;
        this.isStopped = isStopped;
    }

    /** Begins a round if one is due. Cheap. Threads: any. */
    void reclaimIfShort() {
        if (log.isSpaceShort() && !isBusy.get() && !isStopped.getAsBoolean() && isBusy.compareAndSet(false, true)) {
            loop.execute(this::begin);
        }
    }

    /**
     * Returns whether new data have to wait for a round. Snapshots can grow by the size of the new entries before the log is deleted.
     * Without room for that, no round could end. Cheap. Threads: any.
     */
    boolean isBehind() {
        return log.isSpaceShort()
                && !log.fits(Math.min(log.fileBytes(), log.stats().bytesWritten() - coveredBytes));
    }

    private void begin() {
        if (!isStopped.getAsBoolean()) {
            LOG.debug("replacing the log by snapshots, because {} bytes are left above the reserve", log.freeBytes());
            beganNanos = loop.nowNanos();
            beganBytes = log.stats().bytesWritten();
            hasFailed = false;
            log.endFile();
            trimNext(replicas.groupIds().iterator());
        }
    }

    private void trimNext(Iterator<Long> groups) {
        if (isStopped.getAsBoolean()) {
            return;
        }
        while (groups.hasNext()) {
            ReplicaDriver replica = replicas.get(groups.next());
            if (replica != null && !replica.replica().isClosed()) {
                replica.trim(new Input.TrimLog(true), thenNext(groups));
                return;
            }
        }
        coveredBytes = beganBytes;
        // Rounds take at most half of the time.
        long pause = Math.max(hasFailed ? PAUSE_AFTER_FAILURE_NANOS : PAUSE_NANOS, loop.nowNanos() - beganNanos);
        loop.schedule(pause, this::end);
    }

    private Completion thenNext(Iterator<Long> groups) {
        return new Completion() {
            @Override
            public void succeeded(@Nullable Object index) {
                loop.execute(() -> trimNext(groups));
            }

            /** The replica has logged the cause. The other groups may free the space that it needs. */
            @Override
            public void failed(RaftException why) {
                loop.execute(() -> {
                    hasFailed = true;
                    trimNext(groups);
                });
            }
        };
    }

    /** Runs after the pause, when the log has stored the new starts of all groups. */
    private void end() {
        if (!isStopped.getAsBoolean()) {
            log.deleteOldFiles(() -> isBusy.set(false));
        }
    }
}
