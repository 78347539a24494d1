package io.raftkv.resp;

import io.raftkv.ledger.Account;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A reply that is due: one place in a {@link ReplyQueue}. Each request has its own object, so that a second reply to
 * one request is detected and can never be sent for another request.
 *
 * <p>Threads: the connection's loop; calls from other threads are passed to it.
 */
final class PendingReply implements Reply {
    private static final byte[][] NO_ARGS = {};
    /** Lets the caller of {@link #reserve} end the other commands of its batch. No client receives this error. */
    private static final String CLOSED = "ERR the connection is closed";
    /** {@link #keepIn} never refuses so little. Workers must be able to empty the queues of a full server. */
    private static final int ALWAYS_KEPT_BYTES = 1024;

    /** The next place in the queue. */
    @Nullable
    PendingReply next;

    /** The reply, if it was ready before the replies to earlier requests. */
    @Nullable
    RespValue kept;

    /** Bytes of the request and of {@link #kept}. */
    long bytes;
    /** The part of them that is only {@linkplain #expect expected}. */
    long expected;

    /** Bytes reserved in the {@link OutputBudget}, until the reply is written or dropped. */
    long reserved;
    /** Bytes in the account of that budget, for as long. */
    long heap;

    /** Not null if this is the place of messages. */
    @Nullable
    HeldMessages messages;

    /** The number of the request. A message has that of the reply before it. */
    final long order;

    private final ServerConnection connection;
    /**
     * Continues the request after {@link #wanted} more bytes are reserved; null if the request does not wait for
     * memory.
     */
    private @Nullable Runnable parked;
    /** Ends the request instead, if it gets no memory. */
    private @Nullable Consumer<RespValue> refused;

    private long wanted;
    /** How often the reply is in the heap. */
    private int copies = 1;
    /** Runs when all earlier replies are written, or null. */
    private @Nullable Runnable onTurn;

    private @Nullable Runnable atEnd;

    /** Whether the request has the permit of the {@link OutputBudget}. */
    private boolean hasPermit;

    private boolean replied;
    private boolean hasEnded;
    /** Whether the client wants no reply, see {@code CLIENT REPLY}. */
    private boolean silent;

    private @Nullable CommandObserver observer;
    private byte[][] args = NO_ARGS;
    private long startNanos;

    /** @param order see {@link #order} */
    PendingReply(ServerConnection connection, long requestBytes, long order, boolean silent) {
        this.connection = connection;
        this.bytes = requestBytes;
        this.order = order;
        this.silent = silent;
    }

    boolean hasReply() {
        return replied;
    }

    @Override
    public void send(RespValue value) {
        if (value instanceof RespValue.Push) {
            throw new IllegalArgumentException("a push message cannot be a reply");
        }
        if (isTurn(value instanceof RespValue.Error error ? error.message() : null)) {
            connection.encoder().value(value);
            connection.replies().headWritten();
        } else {
            later(value);
        }
    }

    @Override
    public void ok() {
        if (isTurn(null)) {
            connection.encoder().ok();
            connection.replies().headWritten();
        } else {
            later(RespValue.ok());
        }
    }

    @Override
    public void simple(String text) {
        if (isTurn(null)) {
            connection.encoder().simple(text);
            connection.replies().headWritten();
        } else {
            later(RespValue.simple(text));
        }
    }

    @Override
    public void error(String messageWithCode) {
        if (isTurn(messageWithCode)) {
            connection.encoder().error(messageWithCode);
            connection.replies().headWritten();
        } else {
            later(RespValue.error(messageWithCode));
        }
    }

    @Override
    public void integer(long value) {
        if (isTurn(null)) {
            connection.encoder().integer(value);
            connection.replies().headWritten();
        } else {
            later(RespValue.integer(value));
        }
    }

    @Override
    public void bulk(byte @Nullable [] bytesOrNull) {
        if (bytesOrNull == null) {
            nil();
        } else if (isTurn(null)) {
            connection.encoder().bulk(bytesOrNull);
            connection.replies().headWritten();
        } else {
            later(RespValue.bulk(bytesOrNull));
        }
    }

    @Override
    public void nil() {
        if (isTurn(null)) {
            connection.encoder().nil();
            connection.replies().headWritten();
        } else {
            later(RespValue.nil());
        }
    }

    @Override
    public void inOrder(Runnable task) {
        if (!connection.eventLoop().inEventLoop()) {
            connection.runOnLoop(() -> inOrder(task));
        } else if (connection.replies().isHead(this)) {
            task.run();
        } else if (connection.replies().isDropped()) {
            connection.replies().release(this);
        } else {
            onTurn = task;
        }
    }

    /** All earlier replies are written. */
    void takeTurn() {
        Runnable task = onTurn;
        if (task == null) {
            return;
        }
        onTurn = null;
        try {
            task.run();
        } catch (RuntimeException e) {
            ServerConnection.LOG.error("{}: a command failed", connection, e);
            if (!replied) {
                error("ERR internal error (" + e.getClass().getSimpleName() + "); see the server's log");
            }
        }
    }

    @Override
    public void none() {
        if (isTurn(null) || silent && connection.replies().isHead(this)) {
            connection.replies().headWritten();
        } else if (connection.replies().isDropped()) {
            connection.replies().release(this);
        } else {
            throw new IllegalStateException("earlier commands have no reply yet");
        }
    }

    @Override
    public boolean reserve(long size, Runnable retry, Consumer<RespValue> refuse) {
        if (tryReserve(size)) {
            return true;
        }
        connection.runOnLoop(() -> {
            if (hasEnded || connection.replies().isDropped()) {
                refuse.accept(RespValue.error(CLOSED));
                return;
            }
            wanted = Math.max(0, size - reserved);
            parked = retry;
            refused = refuse;
            connection.memory().park(this, connection.replies().head());
        });
        return false;
    }

    @Override
    public boolean tryReserve(long size) {
        return take(size, false);
    }

    @Override
    public boolean reserveNow(long size) {
        // As for the next reply of a connection: the largest reply must fit beside small ones.
        boolean fits = take(size, true);
        if (!fits) {
            connection.runOnLoop(connection.memory()::awaitServer);
        }
        return fits;
    }

    private boolean take(long size, boolean isNext) {
        long more = size - reserved;
        if (more <= 0 || connection.memory().isSmall(size)) {
            return true;
        }
        int times = copies;
        if (!connection.memory().tryReserve(more, times, isNext)) {
            return false;
        }
        if (connection.eventLoop().inEventLoop()) {
            hold(more, times);
        } else {
            connection.runBeforeNextTask(() -> hold(more, times)); // The result wakes the loop.
        }
        return true;
    }

    /** Notes reserved memory. A shard may reserve late, when the client has already got an error in place of its result. */
    private void hold(long more, int times) {
        reserved += more;
        heap += times * more;
        if (hasEnded) {
            connection.replies().releaseReserved(this);
        }
    }

    @Override
    public void willBeCopied() {
        copies = 2;
    }

    int copies() {
        return copies;
    }

    @Override
    public void expect(long size) {
        expected += size;
        connection.replies().grow(this, size);
    }

    @Override
    public void atEnd(Runnable task) {
        Runnable earlier = atEnd;
        atEnd = earlier == null
                ? task
                : () -> {
                    earlier.run();
                    task.run();
                };
    }

    @Override
    public void holdMessages() {
        connection.replies().holdMessagesBehind(this);
    }

    @Override
    public @Nullable String keepIn(Account lasting) {
        long request = bytes - expected;
        long kept = heap + ReplyMemory.COPIES_OF_DUE * request;
        if (kept > ALWAYS_KEPT_BYTES && !lasting.hasLastingRoomFor(kept)) {
            return lasting.refusal(kept);
        }
        lasting.add(kept);
        connection.replies().releaseReserved(this);
        connection.replies().grow(this, -request);
        atEnd(() -> lasting.release(kept));
        return null;
    }

    /** The connection is closed, and the command is still executed. It counts itself until its reply comes. */
    void outliveConnection() {
        heap += connection.memory().keepDue(bytes - expected);
        if (parked != null) {
            refuse(CLOSED);
        }
    }

    /**
     * The reply was written, or will not be sent. No account counts it any longer, but a pipeline may still refer to this object. So all
     * references to the request and its result end here.
     */
    void ended() {
        hasEnded = true;
        if (parked != null) {
            refuse(CLOSED);
        }
        kept = null;
        if (messages != null) {
            messages.release();
            messages = null;
        }
        refused = null;
        args = NO_ARGS;
        Runnable task = atEnd;
        atEnd = null;
        if (task != null) {
            task.run();
        }
    }

    /** Returns whether the request waits for its turn. It then gets no reply if the connection is closed. */
    boolean waitsForTurn() {
        return onTurn != null;
    }

    /** Takes over the memory that was reserved for the request. It is released together with the reply's. */
    void adopt(long requestBytes, long heapBytes, boolean hasPermit) {
        heap += heapBytes;
        reserved += requestBytes;
        this.hasPermit = hasPermit;
    }

    /** The reserved bytes were released. */
    void released() {
        connection.memory().releaseHeap(heap);
        heap = 0;
        reserved = 0;
        if (hasPermit) {
            hasPermit = false;
            connection.memory().budget().releasePermit();
        }
    }

    boolean isParked() {
        return parked != null;
    }

    long wanted() {
        return wanted;
    }

    /**
     * Continues the request after its memory was reserved. Runs as a separate task, because the request may complete
     * within the call.
     */
    void resume() {
        Runnable retry = Objects.requireNonNull(parked);
        hold(wanted, copies);
        parked = null;
        connection.runOnLoop(retry);
    }

    /** Ends the parked request with an error, in a separate task. */
    void refuse(String error) {
        Consumer<RespValue> end = Objects.requireNonNull(refused);
        parked = null;
        connection.runOnLoop(() -> end.accept(RespValue.error(error)));
    }

    @Override
    public RespConnection connection() {
        return connection;
    }

    @Override
    public void began(@Nullable CommandSpec command, @Nullable CommandObserver newObserver, byte[][] newArgs) {
        connection.began(command);
        observer = newObserver;
        args = newArgs;
        startNanos = connection.inputNanos();
    }

    @Override
    public void continued() {
        startNanos = System.nanoTime();
    }

    @Override
    public void silence(boolean isSilent) {
        silent = isSilent;
    }

    boolean isSilent() {
        return silent;
    }

    /**
     * Returns whether this reply is next and can be written now. On the loop, this counts as the one permitted reply.
     */
    private boolean isTurn(@Nullable String error) {
        if (!connection.eventLoop().inEventLoop()) {
            return false;
        }
        if (replied) {
            throw new IllegalStateException("a second reply to one request");
        }
        replied = true;
        if (observer != null) {
            observer.replied(connection, args, System.nanoTime() - startNanos, error);
            args = NO_ARGS; // The reply may have to wait for earlier ones.
        }
        return !silent && connection.replies().isHead(this);
    }

    private void later(RespValue value) {
        if (connection.eventLoop().inEventLoop()) {
            connection.replies().keep(this, value);
        } else {
            connection.runOnLoop(() -> send(value));
        }
    }
}
