package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Runs the replicas of one event loop in iterations. In each iteration,
 *
 * <ol>
 *   <li>every replica with work decides: inbound messages and requests become log writes and outbound messages;
 *   <li>the messages of all replicas are sent in one frame per peer, and their writes are appended to the log as one
 *       record;
 *   <li>every replica applies committed entries and completes requests, while disk and network work.
 * </ol>
 *
 * <p>Threads: the event loop.
 */
final class LoopScheduler {
    /** A replica that takes part in iterations. */
    abstract static class Participant {
        private boolean isReady;

        /** Runs step 1 of an iteration. */
        abstract void decide();

        /** Runs step 3 of an iteration. */
        abstract void apply();
    }

    private final EventLoop loop;
    private final LogWrites writes;
    private final OutboundMessages messages;
    private final EntryCacheEvictor caches;
    private final Runnable afterWrites;
    private final Consumer<Throwable> onFailure;
    private final ArrayDeque<Participant> ready = new ArrayDeque<>();
    private final ArrayDeque<Runnable> afterIteration = new ArrayDeque<>();
    private boolean isPlanned;

    /** @param afterWrites runs in each iteration after the writes were appended to the log */
    LoopScheduler(
            EventLoop loop,
            LogWrites writes,
            OutboundMessages messages,
            EntryCacheEvictor caches,
            Runnable afterWrites,
            Consumer<Throwable> onFailure) {
        this.loop = loop;
        this.writes = writes;
        this.messages = messages;
        this.caches = caches;
        this.afterWrites = afterWrites;
        this.onFailure = onFailure;
    }

    /** Returns the scheduler that runs the group. */
    static LoopScheduler of(long groupId, List<LoopScheduler> all) {
        return all.get((int) Math.floorMod(groupId ^ (groupId >>> 32), (long) all.size()));
    }

    EventLoop loop() {
        return loop;
    }

    LogWrites writes() {
        return writes;
    }

    OutboundMessages messages() {
        return messages;
    }

    EntryCacheEvictor caches() {
        return caches;
    }

    /** Includes the participant in the next iteration. */
    void wake(Participant participant) {
        if (!participant.isReady) {
            participant.isReady = true;
            ready.add(participant);
        }
        plan();
    }

    /** Sends a message for a replica that takes no part in iterations, because it was closed. */
    void send(long groupId, ReplicaId from, ReplicaId to, Message message) {
        messages.add(groupId, from, to, message);
        planUnlessEnded();
    }

    /** Runs {@code task} when the replicas have cached or sent the entries of their present inputs. */
    void afterIteration(Runnable task) {
        afterIteration.add(task);
        planUnlessEnded();
    }

    private void planUnlessEnded() {
        try {
            plan();
        } catch (RejectedExecutionException loopEnded) {
            // The server is closed, so no replica has work any more.
        }
    }

    private void plan() {
        if (!isPlanned) {
            isPlanned = true;
            loop.execute(this::iterateOrFail);
        }
    }

    /** Stops the node if an iteration fails, because its writes and messages are lost. */
    private void iterateOrFail() {
        try {
            iterate();
        } catch (Throwable e) {
            onFailure.accept(e);
        }
    }

    private void iterate() {
        isPlanned = false;
        // Nothing else clears a flag that user code has left on the loop.
        Thread.interrupted();
        messages.findCongested();
        List<Participant> participants = new ArrayList<>(ready);
        ready.clear();
        for (Participant participant : participants) {
            participant.isReady = false;
            participant.decide();
        }
        // Messages first: the other servers write while this one does.
        messages.flush();
        writes.flush();
        afterWrites.run();
        for (Participant participant : participants) {
            participant.apply();
        }
        while (!afterIteration.isEmpty()) {
            afterIteration.remove().run();
        }
        caches.shrink();
    }
}
