package io.raftkv.resp;

import io.netty.channel.EventLoop;
import java.net.SocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client's connection, on the server's side.
 *
 * <p>Threads: the connection's event loop. {@link #id}, {@link #protocol}, {@link #name}, {@link #push},
 * {@link #message}, {@link #messageBehindReplies}, {@link #sendBetweenReplies}, {@link #close}, {@link #closeAfterReplies},
 * {@link #pauseInput}, {@link #resumeInput}, {@link #eventLoop}, {@link #runOnLoop},
 * {@link #remoteAddress} and {@link #peers}: any thread.
 */
public interface RespConnection {
    /** Which replies the client wants, see {@code CLIENT REPLY}. */
    enum Replies {
        ALL,
        NONE,
        ALL_BUT_NEXT
    }

    /** Returns the id of this connection. The server never uses it again. */
    long id();

    /** Returns the protocol version: 2 (initially) or 3. */
    int protocol();

    /** Sets the protocol version for all values written from now on. */
    void setProtocol(int protocol);

    /** Returns the name that the client has set, or null. */
    @Nullable
    String name();

    /** Sets the name; an empty string removes it. */
    void setName(String name);

    /**
     * Returns the object of the last {@link #attach}, or null. A caller that may call this method before {@code attach}
     * needs a nullable variable.
     */
    @SuppressWarnings("TypeParameterUnusedInFormals") // Saves a cast at each of the many callers, which know the type.
    <T extends @Nullable Object> T attachment();

    /** Stores an object of the handler with this connection, and replaces the previous one. */
    void attach(@Nullable Object attachment);

    /**
     * Sends a push message, independently of the order of replies. The message is dropped if the connection is closed.
     * If too much unread output has accumulated (32 MiB, or 8 MiB for a minute), the connection is closed.
     *
     * @throws IllegalStateException if the connection uses protocol 2
     */
    void push(RespValue.Push push);

    /** Lets the limits of replies apply to all further messages, because these are results of commands, which must not be lost. */
    default void willPushResults() {}

    /**
     * Sends a value that is no reply, as MONITOR does. Works with both protocols. Other rules are those of {@link #push}.
     */
    default void sendBetweenReplies(RespValue value) {}

    /** Sets which of the following commands get a reply. {@code ALL_BUT_NEXT} does not end {@code NONE}. */
    default void setReplies(Replies wanted) {}

    /** Returns whether {@link Replies#NONE} is set. */
    default boolean wantsNoReplies() {
        return false;
    }

    /** Notes what the client says about its library. {@code attribute} is {@code lib-name} or {@code lib-ver}. */
    default void setLibrary(String attribute, String value) {}

    /** Describes the connection for CLIENT LIST. */
    default void describe(ClientFields fields) {}

    /** Returns the time since the client has sent something, in ns. */
    default long idleNanos() {
        return 0;
    }

    /**
     * Like {@link #push}, for a client that has subscribed to something. With protocol 2, the message is an array.
     */
    void message(RespValue.Push message);

    /**
     * Like {@link #message}, but after all replies that are ready. Some of them may wait for replies to earlier commands. So a client gets
     * the message that a value has changed after each reply with the old value.
     */
    void messageBehindReplies(RespValue.Push message);

    /**
     * Stops the execution of further commands until {@link #resumeInput}. Each call needs a call of
     * {@code resumeInput}.
     */
    void pauseInput();

    /**
     * Lets a paused connection notice that the client has closed it, see {@link RespHandler#inputEnded}. For this, the
     * server reads the client's further input, as far as it has memory. Valid until the pause ends. Threads: the connection's loop.
     */
    default void watchEnd() {}

    /** Reverts one {@link #pauseInput}. */
    void resumeInput();

    /** Executes no further commands, and closes the connection after all due replies are written. */
    void closeAfterReplies();

    /** Returns whether no further commands are received, mostly because the client has gone. Threads: any. */
    default boolean isClosing() {
        return false;
    }

    /**
     * Returns whether the socket is closed, or the client has closed its output. Then a reply would probably be lost.
     * Threads: the connection's loop.
     */
    default boolean hasClientLeft() {
        return false;
    }

    /** Returns whether input has arrived behind the command that is being executed, as in a pipeline. */
    default boolean hasFurtherInput() {
        return false;
    }

    /** Closes the connection immediately and drops due replies. */
    void close();

    /**
     * Returns whether the other side has proved by the peer key that it is a member of the cluster. Without a peer key, no
     * connection is a member's.
     */
    default boolean isMember() {
        return false;
    }

    /** Returns the user whom the client's TLS certificate names; null for none. */
    default @Nullable String certificateUser() {
        return null;
    }

    /** Returns the user for whom the client sends commands; null if it must authenticate first, or if the server has no users. */
    default @Nullable ConnectionUser user() {
        return null;
    }

    /** Sets the user. Null means that the client must authenticate. Until then the server accepts only short requests. */
    default void setUser(@Nullable ConnectionUser user) {}

    EventLoop eventLoop();

    /** Runs a task on the loop, behind all tasks that wait there. */
    default void runOnLoop(Runnable task) {
        eventLoop().execute(task);
    }

    SocketAddress remoteAddress();

    /** Returns whether the client has connected to {@link RespServer.Builder#secondPort}. Threads: any. */
    default boolean isAtSecondPort() {
        return false;
    }

    /** Returns the port to which the client has connected, or 0. */
    default int localPort() {
        return 0;
    }

    /**
     * Sends bytes outside of the protocol, within {@link Reply#inOrder}. The caller must not change them. The default fails, because
     * implementations for earlier releases lack this method.
     *
     * @return completes on the loop when the socket has accepted them, or the connection is closed
     */
    default CompletableFuture<Void> sendRaw(byte[] bytes) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("this connection has no socket"));
    }

    /** Returns the number of commands without a written reply. */
    int pendingReplies();

    /** Returns whether the client reads its replies, and the server has memory for further ones. Threads: any. */
    default boolean hasRoomForReplies() {
        return true;
    }

    /** Returns the size in bytes of the largest reply that {@link Reply#reserve} can ever admit. */
    default long maxReplyBytes() {
        return Long.MAX_VALUE;
    }

    /** Returns all open connections of the server, including this one. */
    default Collection<RespConnection> peers() {
        return List.of(this);
    }
}
