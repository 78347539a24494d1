package io.raftkv.raft.transfer;

import io.raftkv.raft.replica.Replica;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Tracks which replicas of a node still lead while the node gives up all its leaderships. Threads: any. */
public final class NodeDrain {
    private final Set<Replica> open = ConcurrentHashMap.newKeySet();
    private final AtomicInteger stillLed = new AtomicInteger();
    private final CompletableFuture<Integer> ended = new CompletableFuture<>();

    public NodeDrain(Collection<Replica> replicas) {
        open.addAll(replicas);
        endIfNothingIsOpen();
    }

    /**
     * Another replica leads the group, or no other voter can take over. Only the first call for a replica counts.
     *
     * @param isLeader whether {@code replica} still leads
     */
    void settled(Replica replica, boolean isLeader) {
        if (open.remove(replica)) {
            stillLed.addAndGet(isLeader ? 1 : 0);
            endIfNothingIsOpen();
        }
    }

    private void endIfNothingIsOpen() {
        if (open.isEmpty()) {
            ended.complete(stillLed.get());
        }
    }

    /** Ends the drain. Replicas that have not settled count as leaders. */
    public void timeOut() {
        ended.complete(stillLed.get() + open.size());
    }

    boolean isEnded() {
        return ended.isDone();
    }

    /** Completes with the number of groups that this node still leads. */
    public CompletionStage<Integer> ended() {
        return ended;
    }
}
