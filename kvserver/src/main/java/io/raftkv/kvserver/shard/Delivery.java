package io.raftkv.kvserver.shard;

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
    private final PipelineOrder order;
    private final ShardFinder shards;
    private final Reply reply;
    /** Whether the connection belongs to several clients, which must not wait for this request. */
    private final boolean isShared;

    /** Null on the loop of the connection before the request has a shard. */
    private @Nullable ShardService shard;
    /** Null until the shard has replied. */
    private @Nullable RespValue value;

    private boolean holdsClient;

    /** Null if the client gets a redirection. */
    private @Nullable Consumer<Consumer<RespValue>> forwarding;

    /** Creates a request that takes its place among the others of its connection. */
    public Delivery(PipelineOrder order, ShardFinder shards, ShardTask task, Reply reply) {
        this(order, shards, task, reply, false);
    }

    /** Creates a request whose caller keeps the order of the client's commands. The connection may belong to several clients. */
    public Delivery(ShardFinder shards, ShardTask task, Reply reply) {
        this(new PipelineOrder(), shards, task, reply, task.blocking() != null);
    }

    private Delivery(PipelineOrder order, ShardFinder shards, ShardTask task, Reply reply, boolean isShared) {
        super(task);
        this.order = order;
        this.shards = shards;
        this.reply = reply;
        this.isShared = isShared;
    }

    /** Sets a task that gets the reply elsewhere if the shard replies MOVED. The request keeps its place in the order meanwhile. */
    public void insteadOfRedirection(Consumer<Consumer<RespValue>> forward) {
        forwarding = forward;
    }

    /** Submits the request. If it may wait for its keys, its client executes no further command before the reply. */
    public void submit() {
        if (mayWait() && !isShared) {
            holdClient();
            reply.connection().watchEnd();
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
        ShardGroup target = shards.groupOf(task.hashSlot());
        if (target == null) {
            replyWith(shards.redirect(task.hashSlot()));
        } else {
            shard = target.service();
            // Netty wakes the other loop once for all requests of one loop iteration.
            target.execute(this);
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
    public void endWaiting() {
        endWaiting(BlockingCall.TIMED_OUT);
    }

    @Override
    public boolean endWaiting(RespValue end) {
        BlockingCall call = task.blocking();
        if (call == null) {
            return false;
        }
        call.end(end);
        ShardGroup target = shards.groupOf(task.hashSlot());
        if (target != null) { // Otherwise the shard moves away, which ends the waiting too.
            target.execute(() -> target.service().endWaiting(this, call));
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
    Reply reply() {
        return reply;
    }

    @Override
    void holdClient() {
        if (!holdsClient && !isShared) {
            holdsClient = true;
            reply.connection().pauseInput();
        }
    }

    @Override
    boolean reserveReply(long bytes) {
        ShardService current = shard;
        shard = null; // Before the loop of the connection may run this request.
        boolean isReserved = reply.reserve(bytes, this);
        if (isReserved) {
            shard = current; // The read may be repeated, see ShardService#waitForTime.
        }
        return isReserved;
    }

    @Override
    void replyWith(RespValue result) {
        value = result;
        if (reply.connection().eventLoop().inEventLoop()) {
            deliver(result);
        } else {
            reply.connection().eventLoop().execute(this);
        }
    }

    private void deliver(RespValue result) {
        Consumer<Consumer<RespValue>> forward = forwarding;
        if (forward != null
                && result instanceof RespValue.Error error
                && error.code().equals("MOVED")) {
            forwarding = null;
            forward.accept(this::deliver);
            return;
        }
        reply.send(result);
        order.finished(this);
        if (holdsClient) {
            reply.connection().resumeInput();
        }
    }
}
