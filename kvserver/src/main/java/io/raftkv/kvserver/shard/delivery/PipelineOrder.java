package io.raftkv.kvserver.shard.delivery;

import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.shard.request.BlockingCall;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the order of the commands that a client pipelines on one connection, where the client can see it. Reads and writes take
 * different ways through Raft: of {@code SET k 1}, {@code GET k}, the read could be served first. So a read waits for earlier
 * writes of the same key, and a write waits for earlier reads. The log orders the writes, and reads need no order. So nearly
 * all requests start at once.
 *
 * <p>A script can write keys of its hash slot that it does not name. So it counts as a write of each key in the slot.
 *
 * <p>A request without keys reads whole shards. It is a barrier: it waits for all earlier requests, and all later requests wait for
 * it.
 *
 * <p>When slots have moved, later requests wait for the earlier ones too. Otherwise {@code SET k 2} could take the new route, and overtake a
 * {@code SET k 1} that is still on the old one.
 *
 * <p>Threads: the loop of the connection.
 */
public final class PipelineOrder {
    private static final long[] NO_KEYS = {};

    /** With a hash slot added, a position beyond all keys. It counts the running reads of the slot, and the writes that use all of it. */
    private static final long SLOT = Position.END;
    /** The same, for all items of the slot that wait. */
    private static final long SLOT_QUEUE = Position.END + Position.firstOf(1);

    private final KeyConflicts pending = new KeyConflicts();
    /** Items that must wait, in their order. */
    private final ArrayDeque<Item> waiting = new ArrayDeque<>();

    private int running;
    /** The number of barriers that run or wait. */
    private int barriers;

    /** The barrier that runs, or null. */
    private @Nullable Item barrier;

    private boolean draining;
    private boolean hasStoppedWaiting;
    /** Null until the input of the connection has ended. */
    private @Nullable RespConnection ending;
    /** The routes of the items that run, and of those that are submitted now. */
    private SlotOwners routes = SlotOwners.founding(1);

    private SlotOwners nextRoutes = routes;

    /**
     * A request in the order. Either {@link #start} is called once, and the item must call {@link #finished}, or {@link #abandon} is
     * called once.
     */
    interface Item {
        /** Returns the positions of the keys; empty for a barrier. */
        long[] positions();

        boolean isWrite();

        /** Returns whether this write can reach further keys of its hash slot. */
        default boolean usesSlot() {
            return false;
        }

        /** Starts the request. Threads: the loop of the connection. */
        void start();

        /**
         * Ends an item that never starts, because the client has left. It must still reply, to release the memory of the reply.
         * Threads: the loop of the connection.
         */
        void abandon();

        /** Returns whether this is a command that may wait for its keys. */
        default boolean mayWait() {
            return false;
        }

        /**
         * Ends a command that waits for its keys, see {@link PipelineOrder#endWaiting}. Threads: the loop of the connection.
         *
         * @return false if this command never waits
         */
        default boolean endWaiting(RespValue end) {
            return false;
        }

        private boolean isBarrier() {
            return positions().length == 0;
        }
    }

    /** Lets the following items take these routes. */
    @SuppressWarnings("ReferenceEquality") // Another object means other routes.
    void routeBy(SlotOwners owners) {
        if (owners != nextRoutes) {
            nextRoutes = owners;
            barrier(() -> {}, done -> {
                routes = owners;
                done.run();
            });
        }
    }

    /** Returns the routes for an item that starts now. */
    SlotOwners routes() {
        return routes;
    }

    /** Starts {@code item} as soon as the order allows. */
    void submit(Item item) {
        if (item.isBarrier() ? running == 0 && waiting.isEmpty() : barriers == 0 && isFree(item, true)) {
            barriers += item.isBarrier() ? 1 : 0;
            launch(item);
        } else {
            barriers += item.isBarrier() ? 1 : 0;
            markWaiting(item, KeyConflicts.WAIT);
            waiting.add(item);
        }
    }

    /**
     * Runs {@code work} as a barrier. It receives a task that ends the barrier, and must run this task once, on the loop of the
     * connection.
     *
     * @param abandon called instead of {@code work} if the client has disconnected, see {@link Item#abandon}
     */
    public void barrier(Runnable abandon, Consumer<Runnable> work) {
        barrier(abandon, work, null);
    }

    /**
     * Like {@link #barrier(Runnable, Consumer)}, for a command that may wait for its keys.
     *
     * @param end receives what the client gets in place of further waiting, see {@link #endWaiting}; null if the command never waits
     */
    public void barrier(Runnable abandon, Consumer<Runnable> work, @Nullable Consumer<RespValue> end) {
        submit(new Item() {
            @Override
            public long[] positions() {
                return NO_KEYS;
            }

            @Override
            public boolean isWrite() {
                return false;
            }

            @Override
            public void start() {
                work.accept(() -> finished(this));
            }

            @Override
            public void abandon() {
                abandon.run();
            }

            @Override
            public boolean mayWait() {
                return end != null;
            }

            @Override
            public boolean endWaiting(RespValue value) {
                if (end != null) {
                    end.accept(value);
                }
                return end != null;
            }
        });
    }

    /** Ends an item. Must be called once for each started item. */
    void finished(Item item) {
        running--;
        markRunning(item, item.isWrite() ? -KeyConflicts.WRITE : -KeyConflicts.READ);
        if (item.isBarrier()) {
            barriers--;
            barrier = null;
        }
        drain();
    }

    /** Returns whether no request runs or waits. */
    public boolean isIdle() {
        return running == 0 && waiting.isEmpty();
    }

    /** Returns whether a command runs that may wait for its keys. Then no other command of this connection runs. */
    public boolean isBlocked() {
        return barrier != null && barrier.mayWait();
    }

    /**
     * Ends a command that waits for its keys. If it is taking something from a key just now, the client gets this instead of {@code end}.
     *
     * @return whether there is such a command
     */
    public boolean endWaiting(RespValue end) {
        return barrier != null && barrier.endWaiting(end);
    }

    /** Lets no command of this connection wait for its keys any more. Each such command gets null instead, now or later. */
    public void stopWaiting() {
        hasStoppedWaiting = true;
        endWaiting(BlockingCall.TIMED_OUT);
    }

    /** Returns whether null from a blocking command may mean that it could not wait, and not that its time is over. */
    public boolean hasStoppedWaiting() {
        return hasStoppedWaiting;
    }

    /**
     * Ends the pipeline at its first blocking command, because the client is probably gone, and an element would be lost. A command that is
     * taking one just now still sends it.
     */
    public void inputEnded(RespConnection connection) {
        ending = connection;
        if (isBlocked()) {
            connection.closeAfterReplies();
        }
        stopWaiting();
    }

    public boolean hasInputEnded() {
        return ending != null;
    }

    /** Abandons the waiting items, because the client has disconnected. */
    public void close() {
        endWaiting(RespValue.nil());
        for (Item item = waiting.poll(); item != null; item = waiting.poll()) {
            markWaiting(item, -KeyConflicts.WAIT);
            item.abandon();
        }
    }

    private void drain() {
        if (draining) {
            return; // An item that finishes within start() must not start the next one recursively.
        }
        draining = true;
        try {
            for (Item head = waiting.peek(); head != null && mayStartFirst(head); head = waiting.peek()) {
                waiting.remove();
                markWaiting(head, -KeyConflicts.WAIT);
                launch(head);
            }
        } finally {
            draining = false;
        }
    }

    /** Returns whether the first waiting item may start. Items that wait behind it do not matter. */
    private boolean mayStartFirst(Item head) {
        return head.isBarrier() ? running == 0 : barrier == null && isFree(head, false);
    }

    private boolean isFree(Item item, boolean countWaiting) {
        boolean write = item.isWrite();
        for (long position : item.positions()) {
            long count = pending.get(position);
            if (count != 0
                    && (countWaiting && KeyConflicts.hasWaiting(count)
                            || (write ? KeyConflicts.hasReads(count) : KeyConflicts.hasWrites(count)))) {
                return false;
            }
        }
        long inSlot = pending.get(SLOT + slotOf(item));
        if (countWaiting
                && KeyConflicts.hasWaiting(item.usesSlot() ? pending.get(SLOT_QUEUE + slotOf(item)) : inSlot)) {
            return false;
        }
        return write ? !item.usesSlot() || !KeyConflicts.hasReads(inSlot) : !KeyConflicts.hasWrites(inSlot);
    }

    private static int slotOf(Item item) {
        return Position.hashSlotOf(item.positions()[0]);
    }

    private void launch(Item item) {
        if (ending != null && item.mayWait()) {
            ending.closeAfterReplies();
            item.abandon();
            return;
        }
        running++;
        markRunning(item, item.isWrite() ? KeyConflicts.WRITE : KeyConflicts.READ);
        barrier = item.isBarrier() ? item : barrier;
        item.start();
        if (hasStoppedWaiting) {
            item.endWaiting(BlockingCall.TIMED_OUT);
        }
    }

    private void markRunning(Item item, long change) {
        mark(item, change);
        if (!item.isBarrier() && (item.usesSlot() || !item.isWrite())) {
            pending.add(SLOT + slotOf(item), change);
        }
    }

    private void markWaiting(Item item, long change) {
        mark(item, change);
        if (!item.isBarrier()) {
            pending.add(SLOT_QUEUE + slotOf(item), change);
            if (item.usesSlot()) {
                pending.add(SLOT + slotOf(item), change);
            }
        }
    }

    private void mark(Item item, long change) {
        for (long position : item.positions()) {
            pending.add(position, change);
        }
    }
}
