package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.WrongShard;
import io.raftkv.raft.EventLoop;
import io.raftkv.resp.RespValue;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns away the requests for hash slots that this shard does not serve. While their slot is on its way, they wait here in their order,
 * because no other shard could serve them either. Requests for other slots pass.
 *
 * <p>A write is turned away only by the log. So the writes of a connection are refused in their order, also at a new leader that has not
 * applied all entries yet, and a session stores the refusal.
 *
 * <p>Threads: the loop of the shard.
 */
public final class Departures {
    /** Enough for the largest slots, and for elections in both shards. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private record Waiting(Request request, RespValue refusal) {}

    private final EventLoop loop;
    private final ShardStateMachine state;
    private final ServerMemory memory;
    private final Queue<Waiting> waiting = new ArrayDeque<>();
    private EventLoop.@Nullable Scheduled timer;

    public Departures(EventLoop loop, ShardStateMachine state, ServerMemory memory) {
        this.loop = loop;
        this.state = state;
        this.memory = memory;
    }

    /** Returns whether the shard does not serve the slot or the database of a request now. */
    public boolean isForeign(Request request) {
        return ownerOf(request) != null || state.log().sharing().isShared(request.task.database());
    }

    /**
     * Returns whether a write that names this shard has to wait, because its slot has left, and this replica has yet to apply that. After a
     * manual recovery, the write would be executed here, and lost.
     */
    public boolean isBehind(Request request, SlotOwners known) {
        int slot = request.task.hashSlot();
        return known.hasChanged()
                && request.task.shard() != ShardTask.BY_SLOT
                && slot != ShardTask.NO_SLOT
                && known.shardOf(slot) != request.task.shard()
                && !isForeign(request)
                && !state.log()
                        .ownership()
                        .owners()
                        .hasReached(
                                new SlotRange(slot, slot, 0, known.rangeAt(slot).epoch()));
    }

    private @Nullable SlotRange ownerOf(Request request) {
        int slot = request.task.hashSlot();
        KeyUse use = request.task.keyUse();
        if (use != null) {
            return use.footprint().foreignTo(state.log().ownership());
        }
        return slot == ShardTask.NO_SLOT ? null : state.log().ownership().elsewhere(slot);
    }

    /** Takes a request that is about to read, unless the shard serves its slot. Returns whether it was taken. */
    public boolean takes(Request request) {
        SlotRange owner = ownerOf(request);
        Sharing sharing = state.log().sharing();
        if (owner != null) {
            add(request, WrongShard.of(owner));
        } else if (sharing.isShared(request.task.database())) {
            request.replyWith(sharing.redirection());
        } else {
            return false;
        }
        return true;
    }

    /** Returns whether the result of a write says that the log has refused its slot. */
    public boolean isRefusal(Request request, RespValue result) {
        return WrongShard.parse(result) != null
                && request.task.hashSlot() != ShardTask.NO_SLOT
                && state.log().ownership().hasGate(state.featureLevel());
    }

    public void add(Request request, RespValue refusal) {
        release();
        if (!state.log().ownership().isLeaving(request.task.hashSlot())) {
            request.turnAway(refusal);
        } else if (memory.hold(request.bytes())) {
            waiting.add(new Waiting(request, refusal));
            timer = timer == null ? loop.schedule(PATIENCE_NANOS, this::giveUp) : timer;
        } else {
            request.replyWith(tryAgain(memory.heldRequests.refusal(request.bytes())));
        }
    }

    /** Lets the requests go if their batch has arrived. */
    public void release() {
        Waiting first = waiting.peek();
        if (first != null && !state.log().ownership().isLeaving(first.request.task.hashSlot())) {
            releaseAll();
        }
    }

    /** Lets all requests go, because this replica may not see the end of the batch. */
    public void releaseAll() {
        end(next -> next.request.turnAway(next.refusal));
    }

    private void giveUp() {
        end(next ->
                next.request.replyWith(tryAgain("the other shard has not received it yet; for more: raftkv ctl explain "
                        + state.log().ownership().shard())));
    }

    private void end(Consumer<Waiting> how) {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
        List<Waiting> all = List.copyOf(waiting);
        waiting.clear();
        for (Waiting next : all) {
            memory.release(next.request.bytes());
            how.accept(next);
        }
    }

    private static RespValue tryAgain(String why) {
        return RespValue.error("TRYAGAIN the command was not executed, because its slot moves, and " + why);
    }
}
