package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.apply.AcrossEntries;
import io.raftkv.kvserver.apply.Footprint;
import io.raftkv.kvserver.apply.Footprints;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.EventLoop;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait at a leader for the locks of transactions across shards. Requests that overlap keep the order of their arrival, so a
 * busy key starves none of them. Others pass.
 *
 * <p>The log refuses a write that meets a lock. The leader avoids that by the locks that it has proposed, so it happens only after an election.
 *
 * <p>Threads: the loop of the shard, except {@link #size}.
 */
public final class LockWaits {
    /** Longer than an election at the home of a transaction, and the recovery after it. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Continues the requests that have waited. */
    public interface Shard {
        /** Returns whether a copy of a write was executed. The write then needs no keys. */
        boolean hasResult(Request request);

        /** Takes back a request that was not executed: with an error, or with null for another attempt. */
        void takeBack(Request request, @Nullable RespValue error);
    }

    /** @param end receives whether the keys are free */
    private record Waiter(
            long arrival,
            long sinceNanos,
            Footprint footprint,
            @Nullable Request request,
            Consumer<Outcome> end) {}

    private enum Outcome {
        FREE,
        OVERDUE,
        NO_LEADER
    }

    private final EventLoop loop;
    private final ShardStateMachine state;
    private final ServerMemory memory;
    private final Shard shard;

    /** By arrival. */
    private final List<Waiter> waiters = new ArrayList<>();

    private final Footprints awaited = new Footprints();
    /** The locks that this leader has proposed, and not applied. */
    private final Footprints proposed = new Footprints();
    /** The request whose turn has come, while it continues. */
    private @Nullable Request released;

    private boolean isReleasePlanned;
    private boolean hasTimer;
    private volatile int size;

    public LockWaits(EventLoop loop, ShardStateMachine state, ServerMemory memory, Shard shard) {
        this.loop = loop;
        this.state = state;
        this.memory = memory;
        this.shard = shard;
    }

    /** Returns the number of waiting requests. Threads: any. */
    public int size() {
        return size;
    }

    private Footprints locked() {
        return state.log().transactions().locked();
    }

    /** Returns null for a request that uses no keys of the cluster. */
    private static @Nullable Footprint footprintOf(Request request) {
        KeyUse use = request.task.keyUse();
        int slot = request.task.hashSlot();
        return use != null ? use.footprint() : slot == ShardTask.NO_SLOT ? null : Footprint.ofSlots(slot, slot);
    }

    /** Returns whether a read would meet a lock now. */
    public boolean isLocked(Request request) {
        Footprint footprint = locked().isEmpty() ? null : footprintOf(request);
        return footprint != null && locked().overlaps(footprint);
    }

    /** Takes a write that must wait, or refuses it. Returns false if it may be proposed now. */
    public boolean takesWrite(Request request, Consumer<Request> resume) {
        KeyUse use = request.task.keyUse();
        boolean isIdle = use == null && waiters.isEmpty() && proposed.isEmpty() && locked().isEmpty();
        Footprint footprint = isIdle ? null : footprintOf(request);
        if (footprint == null
                || !isBlocked(footprint, request) && (request == released || !awaited.overlaps(footprint))
                || shard.hasResult(request)) {
            return false;
        }
        add(request, resume);
        return true;
    }

    private boolean isBlocked(Footprint footprint, @Nullable Request request) {
        boolean isRead = request != null && !request.isWrite();
        return locked().overlaps(footprint) || !isRead && proposed.overlaps(footprint);
    }

    /** Takes a request that has met a lock. If it names no keys, it waits for all locks. */
    public void add(Request request, Consumer<Request> resume) {
        KeyUse use = request.task.keyUse();
        if (use != null && !use.mayWait()) {
            shard.takeBack(request, AcrossEntries.LOCKED);
        } else if (!memory.hold(request.bytes())) {
            shard.takeBack(request, tryAgain(memory.heldRequests.refusal(request.bytes())));
        } else {
            request.reply().willWait();
            Footprint footprint = Objects.requireNonNullElse(footprintOf(request), Footprint.WHOLE);
            add(new Waiter(
                    request.arrival(), loop.nowNanos(), footprint, request, outcome -> end(request, outcome, resume)));
        }
    }

    private void end(Request request, Outcome outcome, Consumer<Request> resume) {
        memory.release(request.bytes());
        if (outcome == Outcome.FREE) {
            released = request;
            resume.accept(request);
            released = null;
        } else {
            String remedy =
                    "for more: raftkv ctl explain " + state.log().ownership().shard();
            shard.takeBack(request, outcome == Outcome.OVERDUE ? tryAgain(remedy) : null);
        }
    }

    private static RespValue tryAgain(String more) {
        return RespValue.error(
                "TRYAGAIN the command was not executed, because a transaction across shards has locked its keys; "
                        + more);
    }

    /**
     * Runs work of the leader itself when some slots have no locks. Later requests for them wait behind it.
     *
     * @param arrival the number of the last request
     * @param giveUp runs instead if the locks do not end in time, or the leader changes
     */
    public void whenFree(long arrival, Footprint footprint, Runnable work, Runnable giveUp) {
        if (isBlocked(footprint, null) || awaited.overlaps(footprint)) {
            add(new Waiter(
                    arrival, loop.nowNanos(), footprint, null, outcome -> (outcome == Outcome.FREE ? work : giveUp)
                            .run()));
        } else {
            work.run();
        }
    }

    private void add(Waiter waiter) {
        int at = waiters.size();
        while (at > 0 && waiters.get(at - 1).arrival > waiter.arrival) {
            at--;
        }
        waiters.add(at, waiter);
        awaited.add(waiter.footprint);
        size = waiters.size();
        planCheck();
        if (!isBlocked(waiter.footprint, waiter.request) && at < waiters.size() - 1 || waiters.size() == 1) {
            releaseSoon(); // Its lock may have ended in the same entry, or only later requests may overlap it.
        }
    }

    private void planCheck() {
        if (!hasTimer && !waiters.isEmpty()) {
            hasTimer = true;
            loop.schedule(CHECK_NANOS, () -> {
                hasTimer = false;
                release();
                planCheck();
            });
        }
    }

    /** Notes that a write is being proposed. {@link #ended} must follow. */
    public void proposes(Request request) {
        KeyUse use = request.task.keyUse();
        if (use != null && use.takesLocks()) {
            proposed.add(use.footprint());
        }
    }

    /** Notes that a write was applied or refused. */
    public void ended(Request request) {
        KeyUse use = request.task.keyUse();
        if (use != null && use.takesLocks()) {
            proposed.remove(use.footprint());
            releaseSoon();
        }
    }

    /** Lets the requests whose keys are free continue after the present entry. */
    public void releaseSoon() {
        if (!isReleasePlanned && !waiters.isEmpty()) {
            isReleasePlanned = true;
            loop.execute(() -> {
                isReleasePlanned = false;
                release();
            });
        }
    }

    private void release() {
        Footprints earlier = new Footprints();
        long now = loop.nowNanos();
        for (Waiter waiter : List.copyOf(waiters)) {
            // A copy of a write may wait for the lock that the original has taken since.
            if (!earlier.overlaps(waiter.footprint) && !isBlocked(waiter.footprint, waiter.request)
                    || waiter.request != null && shard.hasResult(waiter.request)) {
                end(waiter, Outcome.FREE);
            } else if (now - waiter.sinceNanos >= PATIENCE_NANOS) {
                end(waiter, Outcome.OVERDUE);
            } else {
                earlier.add(waiter.footprint);
            }
        }
    }

    /** Gives all requests back, because this replica may not see the end of the locks. */
    public void releaseAll() {
        List.copyOf(waiters).forEach(waiter -> end(waiter, Outcome.NO_LEADER));
    }

    @SuppressWarnings("ReferenceEquality") // To compare footprints would take long.
    private void end(Waiter waiter, Outcome outcome) {
        for (int at = 0; at < waiters.size(); at++) {
            if (waiters.get(at) == waiter) {
                waiters.remove(at);
                awaited.remove(waiter.footprint);
                size = waiters.size();
                waiter.end.accept(outcome);
                return;
            }
        }
    }
}
