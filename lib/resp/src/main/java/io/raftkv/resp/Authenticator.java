package io.raftkv.resp;

import org.jspecify.annotations.Nullable;

/**
 * Checks the passwords of AUTH and HELLO, and sets the {@linkplain RespConnection#setUser user} of connections.
 *
 * <p>Threads: the loop of the connection. {@link #isUser}: any thread.
 */
public interface Authenticator {
    /** For servers without passwords. */
    Authenticator NONE = (connection, args, user, password) -> ConnectionCommands.NO_PASSWORDS;

    /**
     * Logs a connection in.
     *
     * @param args of the command
     * @param user null for the default user
     * @return the error text if the password is wrong, else null
     */
    @Nullable
    String authenticate(RespConnection connection, byte[][] args, @Nullable String user, byte[] password);

    /** Returns whether the client must authenticate before other commands. */
    default boolean mustAuthenticate(RespConnection connection) {
        return false;
    }

    /** Gives a connection the user that new connections have. */
    default void reset(RespConnection connection) {}

    /** Returns whether there is a user with this name. */
    default boolean isUser(String name) {
        return name.equals(Credentials.DEFAULT_USER);
    }
}
