package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes one step after the other while a replica leads. Each step decides from the committed state alone, so a failed one is simply followed
 * by the next.
 *
 * <p>Threads: the loop of the shard, except {@link #wake}.
 */
abstract class Stepper implements Completion {
    static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final Logger LOG = LoggerFactory.getLogger(Stepper.class);

    final ShardTable table;
    final ShardGroup shard;

    /** Whether a step has begun that ends with this completion. */
    private boolean isBusy;

    private boolean hasTimer;

    Stepper(ShardTable table, ShardGroup shard) {
        this.table = table;
        this.shard = shard;
    }

    /** Does what is due. It may call {@link #begin} or {@link #stepAfter}. */
    abstract void step();

    /** Looks for a step after the present task of the shard. Threads: any. */
    final void wake() {
        try {
            shard.group().loop().execute(this::run);
        } catch (RejectedExecutionException closed) {
            LOG.debug("shard {}: no further step, because this server stops", shard.shard());
        }
    }

    private void run() {
        if (!isBusy && shard.view().ready() && table.group(shard.shard()) == shard) {
            step();
        }
    }

    /** Returns the completion that ends the present step, on the loop of the shard. */
    final Completion begin() {
        isBusy = true;
        return this;
    }

    final void stepAfter(long nanos) {
        if (!hasTimer) {
            hasTimer = true;
            shard.group().loop().schedule(nanos, () -> {
                hasTimer = false;
                run();
            });
        }
    }

    @Override
    public final void succeeded(@Nullable Object result) {
        isBusy = false;
        wake();
    }

    @Override
    public final void failed(RaftException failure) {
        LOG.debug("shard {}: a step of a migration has failed: {}", shard.shard(), failure.getMessage());
        isBusy = false;
        stepAfter(RETRY_NANOS);
    }
}
