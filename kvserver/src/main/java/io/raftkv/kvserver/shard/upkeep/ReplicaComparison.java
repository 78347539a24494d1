package io.raftkv.kvserver.shard.upkeep;

import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the leader of a shard write a mark into the log once a minute, if there were writes. At each mark, the replicas compare their data, see
 * {@link io.raftkv.kvserver.apply.CommandLog#mark}. A difference is a defect of RaftKV or of the machine.
 *
 * <p>Threads: the loop of the shard.
 */
public final class ReplicaComparison {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaComparison.class);

    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final RaftGroup group;
    private final ShardStateMachine state;
    private EventLoop.@Nullable Scheduled next;
    /** The entry of the last mark, after which there may be nothing to compare. */
    private long lastIndex;

    private boolean isReported;
    private boolean isClosed;

    public ReplicaComparison(RaftGroup group, ShardStateMachine state) {
        this.group = group;
        this.state = state;
    }

    public void start() {
        next = group.loop().schedule(INTERVAL_NANOS, () -> {
            if (!isClosed) {
                check();
                start();
            }
        });
    }

    private void check() {
        String difference = state.difference();
        if (difference != null && !isReported) {
            LOG.error(
                    "shard {}: this replica or the leader must be replaced, because {}; see docs/operate/recovery.md",
                    ShardIds.shardOf(group.id()),
                    difference);
        }
        isReported = difference != null;
        if (group.isLeader()
                && Feature.REPLICA_COMPARISON.isIn(state.featureLevel())
                && state.log().lastIndex() > lastIndex) {
            group.propose(state.mark(), new Completion() {
                @Override
                public void succeeded(@Nullable Object result) {
                    lastIndex = state.log().lastIndex();
                }

                /** The leader repeats the attempt at its next check. */
                @Override
                public void failed(RaftException failure) {}
            });
        }
    }

    public void close() {
        isClosed = true;
        if (next != null) {
            next.cancel();
        }
    }
}
