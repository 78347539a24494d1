package io.raftkv.kvserver;

import io.netty.util.concurrent.EventExecutorGroup;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.shard.LeaderView;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.ReplicaId;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the leaders of the shards. The new leader writes one line per change. A shard without a leader gets a warning only after
 * two seconds, because each leadership transfer takes some milliseconds.
 *
 * <p>Threads: any.
 */
final class LeaderChangeLog {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderChangeLog.class);

    /** Longer than a successful election. */
    private static final int WARN_AFTER_MS = 2_000;

    private final ShardTable table;
    private final EventExecutorGroup timers;
    /** The last known leader, by shard. */
    private final Map<Integer, String> last = new ConcurrentHashMap<>();

    LeaderChangeLog(ShardTable table, EventExecutorGroup timers) {
        this.table = table;
        this.timers = timers;
    }

    /** Notes that the leader of a shard changed from {@code before}. */
    void changed(ShardGroup shard, LeaderView before) {
        LeaderView now = shard.view();
        ReplicaId leader = now.leader();
        if (now.ready()) {
            String self = table.self().toString();
            String former = last.put(shard.shard(), self);
            String was = former == null || former.equals(self) ? "" : " (was " + former + ")";
            LOG.info("shard {}: leader is now {} in term {}{}", shard.shard(), self, now.term(), was);
        } else if (leader == null && before.leader() != null) {
            warnLater(shard);
        } else if (leader != null && !leader.equals(shard.group().self())) {
            last.put(shard.shard(), table.nameOf(leader));
        }
    }

    private void warnLater(ShardGroup shard) {
        try {
            timers.schedule(() -> warn(shard), WARN_AFTER_MS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException closing) {
            LOG.debug("shard {}: has no leader; not checked again, because this server stops", shard.shard());
        }
    }

    private void warn(ShardGroup shard) {
        if (shard.view().leader() == null && table.group(shard.shard()) == shard) {
            String former = last.get(shard.shard());
            LOG.warn(
                    "shard {}: no leader{}; its servers elect one when a majority of them is up",
                    shard.shard(),
                    former == null ? "" : " (was " + former + ")");
        }
    }
}
