package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.EventLoop;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Lets the writes of clients wait at a leader, so that several shards can be frozen at one moment (docs/adr/0046). The ends of transactions
 * pass. A hold is not replicated: it ends with the leadership, or after {@value #LIMIT_SECONDS} s. {@link #end} tells its owner whether it
 * has lasted.
 *
 * <p>Threads: the loop of the shard.
 */
public final class WriteHold {
    /** Far below the time after which a held request gets an error. */
    private static final int LIMIT_SECONDS = 3;

    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final EventLoop loop;
    private final ShardStateMachine state;
    private final Runnable onBegin;
    /** When the hold of each owner ends, in nanoseconds of the loop. */
    private final Map<Long, Long> owners = new HashMap<>();
    /** The writes of clients that were proposed, and have no outcome yet. */
    private int proposed;

    private boolean leads;

    WriteHold(EventLoop loop, ShardStateMachine state, Runnable onBegin) {
        this.loop = loop;
        this.state = state;
        this.onBegin = onBegin;
    }

    /**
     * Holds all further writes.
     *
     * @param owner a number that is used only once
     * @param result receives true when the earlier writes have taken effect in all their shards, or false if the hold has ended before
     */
    public void begin(long owner, Consumer<Boolean> result) {
        if (leads) {
            owners.put(owner, loop.nowNanos() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS));
            onBegin.run();
        }
        awaitRest(owner, result);
    }

    /** The home of a transaction keeps its commit until all other shards have executed their parts. */
    private void awaitRest(long owner, Consumer<Boolean> result) {
        boolean rests = proposed == 0
                && state.log().transactions().counts().commits() == 0
                && state.log().ownership().outgoing() == null;
        boolean lasts = isOn() && owners.containsKey(owner);
        if (rests || !lasts) {
            result.accept(lasts);
        } else {
            loop.schedule(CHECK_NANOS, () -> awaitRest(owner, result));
        }
    }

    /** Ends a hold. Returns whether it has lasted until now. */
    public boolean end(long owner) {
        return owners.remove(owner) != null;
    }

    /** Ends the holds that have reached their limit. Returns whether one remains. */
    boolean isOn() {
        if (!owners.isEmpty()) {
            owners.values().removeIf(endNanos -> loop.nowNanos() - endNanos >= 0);
        }
        return !owners.isEmpty();
    }

    void writeProposed() {
        proposed++;
    }

    boolean hasProposedWrites() {
        return proposed > 0;
    }

    void writeEnded() {
        proposed--;
    }

    /** @param isReady whether this replica leads, and has applied the entries of earlier leaders */
    void leaderChanged(boolean isReady) {
        leads = isReady;
        owners.clear();
    }
}
