package io.raftkv.resp;

import io.raftkv.ledger.Account;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the reply to one command. Call exactly one of the writing methods, exactly once; a second call throws
 * {@link IllegalStateException}.
 *
 * <p>Replies are sent in the order of their requests. A reply that is ready too early is kept until the earlier ones
 * are sent. All replies of one loop iteration are sent with one flush.
 *
 * <p>Threads: the connection's loop. Calls from other threads are passed to the loop, where a second call is logged.
 * {@link #reserve}: any thread.
 */
public interface Reply {
    /** Replies with any value except a {@link RespValue.Push}. */
    void send(RespValue value);

    /** Replies {@code +OK}. */
    void ok();

    /** Replies with a short text without line breaks. */
    void simple(String text);

    /** Replies with an error. {@code messageWithCode} begins with the error code, as in {@code ERR syntax error}. */
    void error(String messageWithCode);

    /** Replies with an integer. */
    void integer(long value);

    /** Replies with a bulk string and takes ownership of {@code bytes}. Null is the same as {@link #nil}. */
    void bulk(byte @Nullable [] bytes);

    /** Replies with null. */
    void nil();

    /**
     * Reserves memory for a reply of about {@code bytes}. Call it before the reply is created, so that a client that
     * does not read its replies cannot fill the server's memory. Only one caller may wait at a time.
     *
     * @param retry called on the connection's loop as soon as there is room, if there is none now; the caller then
     *     calls this method again. Not called if the connection is closed first
     * @return whether the reply may be created now
     */
    default boolean reserve(long bytes, Runnable retry) {
        return reserve(bytes, retry, this::send);
    }

    /**
     * Like {@link #reserve(long, Runnable)}, for a caller that must learn of the end of its request.
     *
     * @param refuse called in place of {@code retry} if the heap has no room in time, or the connection is closed. It must send the error that it receives
     */
    default boolean reserve(long bytes, Runnable retry, Consumer<RespValue> refuse) {
        return true;
    }

    /** Reserves memory if {@link #reserve} would not have to wait, and returns whether it has. Threads: any, also several at once. */
    default boolean tryReserve(long bytes) {
        return true;
    }

    /**
     * Reserves memory as {@link #reserve} does, but never waits. For connections whose later replies must not be delayed. The caller
     * replies with a short error if there is no room. Threads: any.
     */
    default boolean reserveNow(long bytes) {
        return true;
    }

    /** Notes that the reply will be in the heap twice, as values and encoded. Later reservations take that into account. Threads: the connection's loop. */
    default void willBeCopied() {}

    /**
     * Counts {@code bytes} towards the memory of the connection until the reply is written. For commands whose reply
     * size is not known before they are executed. Threads: the connection's loop, within {@link RespHandler#command}.
     */
    default void expect(long bytes) {}

    /**
     * Runs {@code task} on the connection's loop when the request has ended: its reply was written, or dropped with the connection.
     * Threads: the connection's loop, before the reply.
     */
    default void atEnd(Runnable task) {}

    /** Lets messages for the client wait behind this reply, because the command may cause some of them. Threads: as {@link #expect}. */
    default void holdMessages() {}

    /**
     * Counts the request in another account until it ends, because it may wait for hours. Other requests then do not wait for its memory.
     * Threads: as {@link #expect}.
     *
     * @return null, or why that account has no room for the request
     */
    default @Nullable String keepIn(Account lasting) {
        return null;
    }

    /**
     * Notes which command this is the reply to. A later call replaces the earlier one, as a subcommand does with its
     * command. Threads: as {@link #expect}.
     *
     * @param command null if it is unknown
     * @param observer called when the reply is sent; may be null
     */
    default void began(@Nullable CommandSpec command, @Nullable CommandObserver observer, byte[][] args) {}

    /**
     * Measures the time of the command from now on, because it was not executed before, but waited for something.
     * Threads: that which executes the command.
     */
    default void continued() {}

    /** Notes that the reply may take long, because the command waits for others. Threads: that which executes the command. */
    default void willWait() {}

    /** Sets whether the client gets no reply to this command. The command must reply all the same. Threads: as {@link #expect}. */
    default void silence(boolean isSilent) {}

    /**
     * Runs {@code task} on the connection's loop as soon as all earlier replies are written, perhaps at once. The task must reply. It does
     * not run if the connection is closed first.
     */
    default void inOrder(Runnable task) {
        task.run();
    }

    /**
     * Like {@link #inOrder}, and no later command is executed before the task. For commands that change what the connection receives.
     * Threads: as {@link #expect}.
     */
    default void alone(Runnable task) {
        RespConnection connection = connection();
        connection.pauseInput();
        inOrder(() -> {
            try {
                task.run();
            } finally {
                connection.resumeInput();
            }
        });
    }

    /**
     * Ends the command without a reply, because {@link RespConnection#message messages} take its place. Allowed only within
     * {@link #inOrder}.
     */
    void none();

    /** Returns the connection that sent the command. */
    RespConnection connection();
}
