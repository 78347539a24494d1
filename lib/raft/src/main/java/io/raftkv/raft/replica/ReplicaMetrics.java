package io.raftkv.raft.replica;

import io.raftkv.raft.DurationHistogram;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftMetrics;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the metrics of one replica to the {@link RaftMetrics} of its node, and measures how long requests take.
 *
 * <p>Threads: the group's event loop.
 */
public final class ReplicaMetrics {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaMetrics.class);

    /** How long the requests of all replicas of a node take. */
    public record RequestTimes(DurationHistogram writes, DurationHistogram reads) {
        public RequestTimes() {
            this(new DurationHistogram(), new DurationHistogram());
        }
    }

    private final RaftMetrics metrics;
    private final RequestTimes times;
    private final long groupId;
    private final EventLoop loop;
    /** Index of the entry whose latency is being measured, 0 for none. */
    private long measured;

    private long measuredSince;
    private boolean leads;
    private boolean isBehind;

    public ReplicaMetrics(RaftMetrics metrics, RequestTimes times, long groupId, EventLoop loop) {
        this.metrics = metrics;
        this.times = times;
        this.groupId = groupId;
        this.loop = loop;
    }

    public void role(boolean nowLeads, long term) {
        measured = 0;
        if (nowLeads && !leads) {
            metrics.leadershipWon(groupId, term);
        } else if (leads && !nowLeads) {
            metrics.leadershipLost(groupId, term);
        }
        leads = nowLeads;
    }

    /** This leader has appended an entry. */
    public void appended(long index) {
        if (measured == 0) {
            measured = index;
            measuredSince = loop.nowNanos();
        }
    }

    public void applied(long index) {
        if (measured == index) {
            measured = 0;
            long nanos = loop.nowNanos() - measuredSince;
            times.writes().add(nanos);
            metrics.entryApplied(groupId, nanos);
        }
    }

    /** Reads were served that had been requested at {@code sinceNanos}. */
    public void served(long sinceNanos) {
        times.reads().add(loop.nowNanos() - sinceNanos);
    }

    /** Called in each loop iteration. The replica has caught up when {@code bytes} is a tenth of {@code tooMuch}. */
    public void unapplied(long bytes, long tooMuch) {
        if (!isBehind && bytes > tooMuch) {
            isBehind = true;
            LOG.warn(
                    "group {}: {} bytes of committed entries wait to be applied; the state machine is slow",
                    groupId,
                    bytes);
            metrics.applyFellBehind(groupId, bytes);
        } else if (isBehind && bytes <= tooMuch / 10) {
            isBehind = false;
            LOG.info("group {}: has applied the waiting entries", groupId);
        }
    }

    public void snapshotTaken(long bytes, long nanos) {
        metrics.snapshotTaken(groupId, bytes, nanos);
    }

    public void snapshotFailed() {
        metrics.snapshotFailed(groupId);
    }

    public void snapshotInstalled() {
        measured = 0;
        metrics.snapshotInstalled(groupId);
    }

    public void dropped(String why) {
        metrics.dropped(why);
    }

    /** Counts a refused request. Returns its argument. */
    public RaftException refused(RaftException why) {
        if (why instanceof RaftException.Busy) {
            metrics.refused(groupId);
        }
        return why;
    }
}
