package io.raftkv.resp;

import org.jspecify.annotations.Nullable;

/**
 * Decides whether a client may execute a command. Each command and subcommand has a gate of its own. {@link CommandTable} asks it after the
 * checks of name and number of arguments, as Redis does.
 *
 * <p>Threads: the loop of the connection.
 */
@FunctionalInterface
public interface CommandGate {
    /** Lets all clients execute the command. */
    CommandGate OPEN = (connection, args) -> null;

    /** Returns the error text for a client without the right to this request, or null. */
    @Nullable
    String refusal(RespConnection connection, byte[][] args);

    /** Returns a gate that asks this one, and then the next. */
    default CommandGate before(CommandGate next) {
        return (connection, args) -> {
            String refusal = refusal(connection, args);
            return refusal != null ? refusal : next.refusal(connection, args);
        };
    }
}
