package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.shard.request.Request;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the followers report their memory again before a write is refused for it. The client may have raised the limit since their last reports,
 * or deleted keys of another shard.
 *
 * <p>Threads: the loop of the shard.
 */
final class MemoryReports implements Completion {
    /** After this time, the old reports decide. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftGroup group;
    private final LongSupplier arrivals;
    private final Runnable onRenewed;
    /** The last {@link Request#arrival} before the last question. */
    private long asked;
    /** The same, for the last question that has ended. */
    private long answered;

    MemoryReports(RaftGroup group, LongSupplier arrivals, Runnable onRenewed) {
        this.group = group;
        this.arrivals = arrivals;
        this.onRenewed = onRenewed;
    }

    /** Returns whether a write must wait for new reports, and asks for them. All writes that have arrived share one question. */
    boolean holds(Request request) {
        if (request.arrival() <= answered || group.loop().nowNanos() - request.arrivalNanos() >= PATIENCE_NANOS) {
            return false;
        }
        if (asked == answered) {
            asked = arrivals.getAsLong();
            group.read(this);
        }
        return true;
    }

    @Override
    public void succeeded(@Nullable Object result) {
        answered = asked;
        onRenewed.run();
    }

    /** The old reports decide, unless the write meets the same failure. */
    @Override
    public void failed(RaftException failure) {
        succeeded(null);
    }
}
