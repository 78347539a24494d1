package io.raftkv.raft.driver;

import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.log.SharedLog;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the shared log of a node short (Raft §5.1). Each group deletes its old entries when its own log has grown. An
 * idle group never does, and so keeps old log files. When there are too many files, the groups with entries in the
 * oldest one take a snapshot and delete their log before it, one group after the other.
 *
 * <p>The limit is {@link RaftOptions#maxSegments} files, or twice the size of the newest snapshots of all groups if that
 * is more. Without the second term, large states would be written again and again.
 *
 * <p>While a snapshot is being sent, and while its receiver catches up, the log may be longer by
 * {@link #transferBytes}. Otherwise a log that grows faster than snapshots are sent would make the receiver request one
 * snapshot after the other.
 *
 * <p>The entries of {@link io.raftkv.raft.RaftGroup#keepLog} stay until the log exceeds its limit by {@link RaftOptions#maxKeptBytes}.
 *
 * <p>Threads: the first event loop, except {@link #trimIfTooLong}.
 */
final class LogTrimmer {
    private static final Logger LOG = LoggerFactory.getLogger(LogTrimmer.class);

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long PAUSE_AFTER_FAILURE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final NodeResources node;
    private final SharedLog log;
    private final OpenReplicas replicas;
    private final EventLoop loop;
    private final AtomicBoolean isTrimming = new AtomicBoolean();
    private boolean hasFailed;

    LogTrimmer(NodeResources node, OpenReplicas replicas) {
        this.node = node;
        this.log = node.log();
        this.replicas = replicas;
        this.loop = node.options().loops().get(0);
    }

    /**
     * Called in each iteration of each event loop, because disk space can become short without writes. Threads: any.
     */
    void trimIfTooLong() {
        if (!isTrimming.get()
                && !node.isStopped().getAsBoolean()
                && isTooLong()
                && isTrimming.compareAndSet(false, true)) {
            hasFailed = false;
            log.findGroupsToSnapshot(groups -> loop.execute(() -> trimNext(new ArrayDeque<>(groups))));
        }
    }

    private boolean isTooLong() {
        return isTooLongWithout(0);
    }

    private boolean isTooLongWithout(long keptBytes) {
        RaftOptions options = node.raft();
        long segments = log.stats().segments() - keptBytes / options.segmentBytes;
        return segments > options.maxSegments
                && segments > 2 * node.snapshots().store().newestBytes() / options.segmentBytes
                && segments > options.maxSegments + transferBytes() / options.segmentBytes;
    }

    /** At most half of the free disk space, because the snapshots that replace the log need space too. */
    private long transferBytes() {
        long bytes =
                replicas.all().stream().mapToLong(ReplicaDriver::transferBytes).sum();
        return Math.min(bytes, log.freeBytes() / 2);
    }

    private void trimNext(Deque<Long> holders) {
        Long groupId = isTooLong() ? holders.poll() : null;
        if (groupId == null) {
            // The deletions may not be written yet, or may be impossible. Without a pause this could repeat forever.
            loop.schedule(hasFailed ? PAUSE_AFTER_FAILURE_NANOS : PAUSE_NANOS, () -> {
                isTrimming.set(false);
                trimIfTooLong();
            });
            return;
        }
        Completion next = new Completion() {
            @Override
            public void succeeded(@Nullable Object index) {
                LOG.debug(
                        "group {}: deleted its log up to index {}, because the shared log is too long", groupId, index);
                loop.execute(() -> trimNext(holders));
            }

            @Override
            public void failed(RaftException why) {
                LOG.warn(
                        "group {}: could not shorten the log ({}); the log stays above its limit, retrying",
                        groupId,
                        why.getMessage());
                loop.execute(() -> {
                    hasFailed = true;
                    trimNext(holders);
                });
            }
        };
        ReplicaDriver replica = replicas.get(groupId);
        if (replica == null) {
            next.failed(new RaftException.Stopped("group " + groupId + " is not open on this server"));
        } else {
            replica.trim(new Input.TrimLog(false, !isTooLongWithout(node.raft().maxKeptBytes)), next);
        }
    }
}
