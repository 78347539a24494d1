package io.raftkv.kvserver.shard;

import io.raftkv.raft.Bytes;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.Objects;

/**
 * A {@link ShardTask} while its shard serves it. The shard ends it by {@link #replyWith}, and knows nothing of the way to the client.
 *
 * <p>Threads: the loop of the shard.
 */
abstract class Request {
    final ShardTask task;
    /** See {@link SlowWrites}. */
    private long expectedSteps;
    /** From 1, in the order in which the shard received its requests. */
    private long arrival;

    private long arrivalNanos;
    /** See {@link #repeatAt}. */
    private long timeMs;

    Request(ShardTask task) {
        this.task = task;
    }

    /** Sends the reply and ends the request. Threads: any. */
    abstract void replyWith(RespValue result);

    /** Ends the request at this shard, which has not executed it because another one has its hash slot. Threads: any. */
    abstract void turnAway(RespValue wrongShard);

    /**
     * Reserves memory for the reply to a read. Without enough memory the request starts again later, perhaps at another shard group, and the
     * caller must not touch it any more.
     */
    abstract boolean reserveReply(long bytes);

    /** Stops reading from the client until this request has its reply, so that TCP slows the client down. */
    abstract void holdClient();

    /** Returns the place of the reply in its connection. Only {@link #replyWith} may send it. */
    abstract Reply reply();

    public boolean isWrite() {
        return task.write() != null;
    }

    /** Returns what a blocking command needs. */
    BlockingCall call() {
        return Objects.requireNonNull(task.blocking(), "the command never waits for its keys");
    }

    /** Returns the approximate bytes in the heap while the request waits. */
    int bytes() {
        Bytes write = task.write();
        return 128
                + 8 * task.positions().length
                + (write == null ? 0 : write.length())
                + (task.blocking() == null ? 0 : call().bytes());
    }

    /** Notes that the shard has received the request. */
    void arrived(long number, long nowNanos) {
        arrival = number;
        arrivalNanos = nowNanos;
        if (task.blocking() != null) {
            call().arrived(nowNanos);
        }
    }

    /** 0 before {@link #arrived}. */
    long arrival() {
        return arrival;
    }

    long arrivalNanos() {
        return arrivalNanos;
    }

    long expectedSteps() {
        return expectedSteps;
    }

    /** Notes how much work this write is expected to be, while it is proposed. */
    void expectSteps(long steps) {
        expectedSteps = steps;
    }

    /** Lets the read be repeated at the time of its first attempt. Else further keys could expire before each attempt. */
    void repeatAt(long newTimeMs) {
        timeMs = newTimeMs;
    }

    /** Returns the cluster time of a repeated read, or 0. */
    long timeMs() {
        return timeMs;
    }
}
