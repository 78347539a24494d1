package io.raftkv.resp;

/**
 * Handles the commands of all connections of a server. Use {@link RespConnection#attach} for state of one connection.
 *
 * <p>Threads: called on the event loop of the connection, so calls for different connections run concurrently. An
 * implementation must not block.
 */
public interface RespHandler {
    /** A server is about to listen. Called once, before all other calls. */
    default void opened(OpenConnections connections) {}

    /** Called every second while the server listens, on one of its loops. */
    default void everySecond() {}

    /** A connection was opened. Called once, before all other calls for this connection. */
    default void connected(RespConnection connection) {}

    /**
     * A command was received. Exactly one writing method of {@code reply} must be called, now or later, in every case.
     *
     * @param args at least one; {@code args[0]} is the name as the client sent it. The handler owns the arrays, but
     *     must not write to empty ones, which may be shared
     */
    void command(RespConnection connection, byte[][] args, Reply reply);

    /**
     * A request was skipped, because it is larger than {@link RespLimits#maxBulkBytes}. The handler must reply as to a command.
     *
     * @param error names the size and the limit
     */
    default void tooLarge(RespConnection connection, String error, Reply reply) {
        reply.error(error);
    }

    /**
     * Like {@link #tooLarge(RespConnection, String, Reply)}, for a handler that needs to know the command.
     *
     * @param head see {@link #noMemory}
     */
    default void tooLarge(RespConnection connection, byte[][] head, String error, Reply reply) {
        tooLarge(connection, error, reply);
    }

    /**
     * A request was skipped, because the heap has no room for it. The handler must reply as to a command.
     *
     * @param head the first few arguments, as far as they are short; may be empty
     * @param reason names the account and the settings, without the code of an error
     */
    default void noMemory(RespConnection connection, byte[][] head, String reason, Reply reply) {
        reply.error("OOM " + reason);
    }

    /**
     * The client has closed its output, while the execution of commands is paused. The due replies are still sent, and
     * the connection is closed then. Most such clients are gone.
     */
    default void inputEnded(RespConnection connection) {}

    /**
     * Returns whether the rest of a short pipeline is executed although its socket has broken. Its replies are discarded, and {@link #disconnected}
     * is called afterwards, or when the pipeline stalls.
     */
    default boolean finishesPipeline(RespConnection connection) {
        return false;
    }

    /**
     * The server is closing. No further command of this connection is executed, and the due replies can still be sent for a short time. So a
     * command that waits for something should end now.
     */
    default void serverCloses(RespConnection connection) {}

    /** A connection was closed. Called once, after all other calls for this connection. Later replies are dropped. */
    default void disconnected(RespConnection connection) {}
}
