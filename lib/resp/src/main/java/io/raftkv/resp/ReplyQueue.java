package io.raftkv.resp;

import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The replies that are due on a connection, in the order of their requests. The first one is written as soon as it is
 * ready. Later ones that are ready earlier are kept.
 *
 * <p>Threads: the connection's loop.
 */
final class ReplyQueue {
    private final RespEncoder encoder;
    private final Runnable onProgress;
    private final LongConsumer onReleased;
    private @Nullable PendingReply head;
    private @Nullable PendingReply tail;
    private int count;
    private long bytes;
    /** The number of replies that are ready and wait for earlier ones. */
    private int keptReplies;

    /** The last of them, or null. */
    private @Nullable PendingReply lastKept;
    /** The place behind which all messages wait, or null. */
    private @Nullable PendingReply holder;
    /** The bytes of the messages that wait. */
    private long messageBytes;

    /** The number of requests until now. */
    private long added;

    private boolean dropped;
    private boolean advancing;

    /**
     * @param onProgress called after each call that has written replies
     * @param onReleased receives the number of reserved bytes that were released, because a reply was written or
     *     dropped
     */
    ReplyQueue(RespEncoder encoder, Runnable onProgress, LongConsumer onReleased) {
        this.encoder = encoder;
        this.onProgress = onProgress;
        this.onReleased = onReleased;
    }

    /** Returns the number of due replies. */
    int count() {
        return count;
    }

    /** Returns the bytes of unfinished requests and kept replies. */
    long bytes() {
        return bytes;
    }

    PendingReply add(ServerConnection connection, long requestBytes) {
        PendingReply reply = new PendingReply(
                connection, requestBytes + RespConstants.OBJECT_BYTES, ++added, connection.takeSilence());
        if (tail == null) {
            head = reply;
        } else {
            tail.next = reply;
        }
        tail = reply;
        count++;
        bytes += reply.bytes;
        return reply;
    }

    /** Lets all further messages wait until this reply is written. */
    void holdMessagesBehind(PendingReply reply) {
        holder = reply;
    }

    boolean holdsMessages() {
        return holder != null;
    }

    long messageBytes() {
        return messageBytes;
    }

    /**
     * Adds a message directly behind the last reply that is ready or holds messages. Such a reply must exist. The message does not wait for
     * later commands, which may take any time.
     *
     * @param add adds the message, and returns the heap that this takes
     */
    void addMessage(ServerConnection connection, ToLongFunction<HeldMessages> add) {
        PendingReply before = holder == null || lastKept != null && lastKept.order > holder.order
                ? Objects.requireNonNull(lastKept)
                : holder;
        PendingReply place = before.messages == null ? addPlaceBehind(before, connection) : before;
        HeldMessages messages = Objects.requireNonNull(place.messages);
        messageBytes -= messages.bytes();
        grow(place, add.applyAsLong(messages));
        messageBytes += messages.bytes();
    }

    private PendingReply addPlaceBehind(PendingReply before, ServerConnection connection) {
        PendingReply place = new PendingReply(connection, RespConstants.OBJECT_BYTES, before.order, false);
        place.next = before.next;
        before.next = place;
        tail = tail == before ? place : tail;
        count++;
        bytes += place.bytes;
        holder = holder == null ? null : place;
        place.messages = new HeldMessages(connection);
        keep(place, RespValue.nil());
        return place;
    }

    /** Returns the place of the next reply, or null. */
    @Nullable
    PendingReply head() {
        return head;
    }

    boolean isHead(PendingReply reply) {
        return head == reply;
    }

    /** The head's reply was written. Writes the following ones, as far as they are ready. */
    void headWritten() {
        removeHead();
        if (advancing) {
            return; // A task below has replied.
        }
        advancing = true;
        try {
            for (PendingReply next = head; next != null && advance(next); next = head) {
                // The head has changed.
            }
        } finally {
            advancing = false;
        }
        onProgress.run();
    }

    /** Writes the next reply if it is ready, or runs its task. Returns whether the reply is written. */
    private boolean advance(PendingReply next) {
        if (next.kept == null) {
            next.takeTurn();
            return head != next;
        }
        keptReplies--;
        if (next.isSilent()) {
            removeHead();
            return true;
        } else if (next.messages != null) {
            next.messages.write();
        } else {
            encoder.value(next.kept);
        }
        removeHead();
        return true;
    }

    /** Returns whether replies are ready and wait for earlier ones. */
    boolean keepsReplies() {
        return keptReplies > 0;
    }

    /** Counts more bytes for {@code reply}, until it is written. */
    void grow(PendingReply reply, long more) {
        reply.bytes += more;
        bytes += more;
    }

    /** Keeps a reply until the earlier ones are written. */
    void keep(PendingReply reply, RespValue value) {
        if (dropped) {
            release(reply);
        } else if (reply.isSilent() && reply == head) {
            headWritten();
        } else {
            reply.kept = reply.isSilent() ? RespValue.nil() : value;
            keptReplies++;
            lastKept = lastKept == null || reply.order >= lastKept.order ? reply : lastKept;
            grow(reply, reply.kept.heapBytes());
        }
    }

    /** Drops all replies, and those that are still to come, because the connection is closed. */
    void drop() {
        dropped = true;
        for (PendingReply reply = head; reply != null; reply = reply.next) {
            if (reply.kept != null || reply.waitsForTurn()) {
                release(reply);
            } else {
                reply.outliveConnection();
            }
        }
        head = null;
        tail = null;
        count = 0;
        keptReplies = 0;
        lastKept = null;
        holder = null;
        messageBytes = 0;
        bytes = 0;
    }

    private void removeHead() {
        PendingReply gone = head;
        if (gone == null) {
            return; // The queue was dropped while the reply was written.
        }
        head = gone.next;
        gone.next = null;
        lastKept = gone == lastKept ? null : lastKept;
        holder = gone == holder ? null : holder;
        messageBytes -= gone.messages == null ? 0 : gone.messages.bytes();
        if (head == null) {
            tail = null;
        }
        count--;
        bytes -= gone.bytes;
        release(gone);
    }

    /** Returns whether the connection is closed. */
    boolean isDropped() {
        return dropped;
    }

    /** Releases the memory of a reply that was written or will not be sent. */
    void release(PendingReply reply) {
        releaseReserved(reply);
        reply.ended();
    }

    void releaseReserved(PendingReply reply) {
        if (reply.reserved > 0 || reply.heap > 0) {
            onReleased.accept(reply.reserved);
            reply.released();
        }
    }
}
