package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RequestHeap;
import io.raftkv.resp.RespValue;
import java.util.Objects;

/**
 * A {@link ShardTask} while its shard serves it. The shard ends it by {@link #replyWith}, and knows nothing of the way to the client.
 *
 * <p>Threads: the loop of the shard.
 */
public abstract class Request {
    public final ShardTask task;
    /** See {@code StepThrottle}. */
    private long expectedSteps;

    /** See {@link #kind}; -1 until it is known. */
    private int kind = -1;
    /** From 1, in the order in which the shard received its requests. */
    private long arrival;

    private long arrivalNanos;
    /** See {@link #repeatAt}. */
    private long timeMs;

    protected Request(ShardTask task) {
        this.task = task;
    }

    /** Sends the reply and ends the request. Threads: any. */
    public abstract void replyWith(RespValue result);

    /** Ends the request at this shard, which has not executed it because another one has its hash slot. Threads: any. */
    public abstract void turnAway(RespValue wrongShard);

    /**
     * Reserves memory for the reply to a read. Without enough memory the request starts again later, perhaps at another shard group, and the
     * caller must not touch it any more.
     */
    public abstract boolean reserveReply(long bytes);

    /** Stops reading from the client until this request has its reply, so that TCP slows the client down. */
    public abstract void holdClient();

    /** Lets the requests of other clients on the same connection, and their replies, pass this waiting request. */
    public abstract void letOthersPass();

    /** Returns whether the sender is a server, which repeats a write that has met a pause. */
    public abstract boolean isRepeatedBySender();

    /** Returns the place of the reply in its connection. Only {@link #replyWith} may send it. */
    public abstract Reply reply();

    /** Returns whether this is a small write that can as well wait at the server of its client. */
    public boolean canWaitAtSender() {
        return isWrite()
                && isRepeatedBySender()
                && !task.endsTransaction()
                && task.blocking() == null
                && bytes() <= RequestHeap.LARGE_BYTES;
    }

    public boolean isWrite() {
        return task.write() != null;
    }

    /** Returns what a blocking command needs. */
    public BlockingCall call() {
        return Objects.requireNonNull(task.blocking(), "the command never waits for its keys");
    }

    /** Returns the approximate bytes in the heap while the request waits. */
    public int bytes() {
        Bytes write = task.write();
        return 128
                + 8 * task.positions().length
                + (write == null ? 0 : write.length())
                + (task.blocking() == null ? 0 : call().bytes());
    }

    /** Notes that the shard has received the request. */
    public void arrived(long number, long nowNanos) {
        arrival = number;
        arrivalNanos = nowNanos;
        if (task.blocking() != null) {
            call().arrived(nowNanos);
        }
    }

    /** Forgets the attempts at this shard, before the request goes to another one. */
    protected void leaveShard() {
        timeMs = 0;
        if (task.blocking() != null) {
            call().triedAtChange = -1;
        }
    }

    /** 0 before {@link #arrived}. */
    public long arrival() {
        return arrival;
    }

    public long arrivalNanos() {
        return arrivalNanos;
    }

    /** Returns the {@linkplain CommandEncoder#kindOf kind} of this write. It is read once, because its bytes soon leave the processor's cache. */
    public int kind() {
        if (kind < 0) {
            kind = CommandEncoder.kindOf(Objects.requireNonNull(task.write()));
        }
        return kind;
    }

    public long expectedSteps() {
        return expectedSteps;
    }

    /** Notes how much work this write is expected to be, while it is proposed. */
    public void expectSteps(long steps) {
        expectedSteps = steps;
    }

    /** Lets the read be repeated at the time of its first attempt. Else further keys could expire before each attempt. */
    public void repeatAt(long newTimeMs) {
        timeMs = newTimeMs;
    }

    /** Returns the cluster time of a repeated read, or 0. */
    public long timeMs() {
        return timeMs;
    }
}
