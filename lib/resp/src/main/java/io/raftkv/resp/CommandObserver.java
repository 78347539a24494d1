package io.raftkv.resp;

import org.jspecify.annotations.Nullable;

/**
 * Receives the end of each execution of a command, for statistics.
 *
 * <p>Threads: the loop of the connection.
 */
@FunctionalInterface
public interface CommandObserver {
    /**
     * The command has its reply.
     *
     * @param nanos the time since the server has read the command from the socket
     * @param error the error text, or null if the reply is none
     */
    void replied(RespConnection connection, byte[][] args, long nanos, @Nullable String error);

    /** Is called in place of {@link #replied} if the command was refused before its execution. */
    default void refused(RespConnection connection, byte[][] args, String error) {
        replied(connection, args, 0, error);
    }
}
