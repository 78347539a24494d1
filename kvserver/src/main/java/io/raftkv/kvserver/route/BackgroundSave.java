package io.raftkv.kvserver.route;

import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshots that BGSAVE has requested, at any port.
 *
 * <p>Threads: any.
 */
public final class BackgroundSave {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundSave.class);

    private final AtomicInteger running = new AtomicInteger();
    private volatile boolean hasFailed;

    /** Lets each replica write a snapshot. Returns false if those of the last call have not ended. */
    public boolean begin(List<ShardGroup> shards) {
        if (!running.compareAndSet(0, shards.size())) {
            return false;
        }
        hasFailed = false;
        shards.forEach(shard -> shard.group().takeSnapshot(new Completion() {
            @Override
            public void succeeded(@Nullable Object index) {
                running.decrementAndGet();
            }

            @Override
            public void failed(RaftException failure) {
                hasFailed = true;
                running.decrementAndGet();
                LOG.warn(
                        "BGSAVE wrote no snapshot of shard {}, whose log still has the data: {}",
                        shard.shard(),
                        failure.getMessage());
            }
        }));
        return true;
    }

    public boolean isRunning() {
        return running.get() > 0;
    }

    /** Returns whether a snapshot of the last call has failed. */
    public boolean hasFailed() {
        return hasFailed;
    }
}
