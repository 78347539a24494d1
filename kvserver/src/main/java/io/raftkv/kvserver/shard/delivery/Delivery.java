package io.raftkv.kvserver.shard.delivery;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.AbstractEventExecutor;
import io.raftkv.kvserver.shard.ShardFinder;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.ShardService;
import io.raftkv.kvserver.shard.request.BlockingCall;
import io.raftkv.kvserver.shard.request.Request;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Carries a request from the loop of its connection to the loop of its shard, and the reply back.
 *
 * <p>Threads: the loop of the connection or the loop of the shard, one at a time.
 */
public final class Delivery extends Request implements PipelineOrder.Item, Runnable {
    /** A slot moves once while a request waits. More turns mean that no shard has it. */
    public static final int MAX_TURNS = 8;

    /** The reply after so many turns. */
    public static final RespValue NO_OWNER =
            RespValue.error("TRYAGAIN the command was not executed, because no shard serves its slot now");

    /** Null if the connection may belong to several clients. They must not wait for a blocking command. */
    private final @Nullable PipelineOrder order;

    private final ShardFinder shards;
    private final Reply reply;

    /** Null on the loop of the connection before the request has a shard. */
    private @Nullable ShardService shard;
    /** The replica that has received the request last. Only the loop of the connection sets it. */
    private @Nullable ShardGroup target;

    private boolean isTurnedAway;
    private int turns;
    /** The reply of the shard, on its way to the loop of the connection; otherwise null. */
    private @Nullable RespValue value;

    private boolean holdsClient;
    private boolean usesSlot;

    /** Null if the client gets a redirection. */
    private @Nullable Forwarding forwarding;

    /** Gets the reply elsewhere. */
    @FunctionalInterface
    public interface Forwarding {
        /** @param redirection the error of this server */
        void forward(RespValue redirection, Consumer<RespValue> result);

        /** Returns whether a reply of this server is forwarded. */
        default boolean takes(RespValue reply) {
            return isRedirection(reply);
        }
    }

    /**
     * Creates a request that takes its place among the others of its connection.
     *
     * @param order null if the caller keeps the order of the client's commands
     */
    public Delivery(@Nullable PipelineOrder order, ShardFinder shards, ShardTask task, Reply reply) {
        super(task);
        this.order = order;
        this.shards = shards;
        this.reply = reply;
    }

    /** Creates a request whose caller keeps the order of the client's commands. The connection may belong to several clients. */
    public Delivery(ShardFinder shards, ShardTask task, Reply reply) {
        this(null, shards, task, reply);
    }

    /** Sets a task that gets the reply elsewhere if the shard replies MOVED or WRONGSHARD. The request keeps its place in the order meanwhile. */
    public void insteadOfRedirection(@Nullable Forwarding forward) {
        forwarding = forward;
    }

    public void setUsesSlot(boolean isSo) {
        usesSlot = isSo;
    }

    @Override
    public boolean usesSlot() {
        return usesSlot;
    }

    /** Submits the request. If it may wait for its keys, its client executes no further command before the reply. */
    public void submit() {
        if (order == null) {
            start();
            return;
        } else if (mayWait()) {
            holdClient();
            reply.connection().watchEnd();
        }
        if (task.shard() == ShardTask.BY_SLOT) {
            order.routeBy(shards.owners());
        }
        order.submit(this);
    }

    /** Submits the request. The client executes no further command before the reply. */
    public void submitAlone() {
        holdClient();
        submit();
    }

    @Override
    public long[] positions() {
        return task.positions();
    }

    /** Hands the request to its shard. */
    @Override
    public void start() {
        start(order == null ? shards.owners() : order.routes());
    }

    private void start(SlotOwners routes) {
        int number = task.shard() == ShardTask.BY_SLOT ? routes.shardOf(task.hashSlot()) : task.shard();
        ShardGroup group = shards.group(number);
        target = group;
        if (group == null) {
            replyWith(shards.redirect(number, task.hashSlot()));
        } else {
            shard = group.service();
            // Netty wakes the other loop once for all requests of one loop iteration.
            group.execute(this);
        }
    }

    @Override
    public void abandon() {
        reply.nil();
    }

    @Override
    public boolean mayWait() {
        return task.blocking() != null;
    }

    /** Ends the waiting for the keys. The reply is null, unless the command is taking something just now. */
    public void endForwarded(boolean hasClientGone) {
        BlockingCall call = task.blocking();
        if (call != null && hasClientGone) {
            call.forgetEarlierRequests();
        }
        endWaiting(BlockingCall.TIMED_OUT);
    }

    @Override
    public boolean endWaiting(RespValue end) {
        BlockingCall call = task.blocking();
        if (call == null) {
            return false;
        }
        call.end(end);
        ShardGroup group = target;
        if (group != null) { // Otherwise the next shard finds that the waiting has ended.
            group.execute(() -> group.service().endWaiting(this, call));
        }
        return true;
    }

    /** Continues on the loop to which the request was handed. */
    @Override
    public void run() {
        if (value != null) {
            deliver(value);
        } else if (shard != null) {
            shard.serve(this);
        } else {
            start();
        }
    }

    @Override
    public Reply reply() {
        return reply;
    }

    @Override
    public void holdClient() {
        if (!holdsClient && !(order == null && mayWait())) {
            holdsClient = true;
            reply.connection().pauseInput();
        }
    }

    @Override
    public void letOthersPass() {
        reply.willWait();
        if (holdsClient && order == null) {
            holdsClient = false;
            reply.connection().resumeInput();
        }
    }

    @Override
    public boolean isRepeatedBySender() {
        return order == null;
    }

    @Override
    public boolean reserveReply(long bytes) {
        ShardService current = shard;
        shard = null; // Before the loop of the connection may run this request.
        boolean isReserved = reply.reserve(bytes, this, this::replyWith);
        if (isReserved) {
            shard = current; // The read may be repeated, see ShardService#waitForTime.
        }
        return isReserved;
    }

    @Override
    public void replyWith(RespValue result) {
        value = result;
        EventLoop loop = reply.connection().eventLoop();
        if (loop.inEventLoop()) {
            deliver(result);
        } else if (loop instanceof AbstractEventExecutor lazy && target != null && target.wakeAfterTask(loop)) {
            lazy.lazyExecute(this);
        } else {
            loop.execute(this);
        }
    }

    @Override
    public void turnAway(RespValue wrongShard) {
        isTurnedAway = task.shard() == ShardTask.BY_SLOT;
        replyWith(wrongShard);
    }

    private void startAgain() {
        isTurnedAway = false;
        leaveShard();
        if (++turns > MAX_TURNS) {
            replyWith(NO_OWNER);
        } else {
            start(shards.owners());
        }
    }

    private void deliver(RespValue result) {
        value = null; // Raft keeps this request until all entries of its batch are applied.
        if (isTurnedAway) {
            startAgain();
            return;
        }
        Forwarding forward = forwarding;
        if (forward != null && forward.takes(result)) {
            forwarding = null;
            forward.forward(result, this::deliver);
            return;
        }
        reply.send(result);
        if (order != null) {
            order.finished(this);
        }
        if (holdsClient) {
            reply.connection().resumeInput();
        }
    }

    static boolean isRedirection(RespValue reply) {
        ErrorCode code = ErrorCode.of(reply);
        return code == ErrorCode.MOVED || code == ErrorCode.WRONGSHARD;
    }
}
