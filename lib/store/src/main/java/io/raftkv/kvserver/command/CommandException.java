package io.raftkv.kvserver.command;

import io.raftkv.resp.RespValue;

/** A command that is answered with an error before it changes or reads anything; the message begins with its code. */
public final class CommandException extends Exception {
    private static final long serialVersionUID = 1L;

    @SuppressWarnings("serial") // Never serialised: it does not leave the server as an object.
    private final RespValue reply;

    private final boolean isLimit;

    public CommandException(String message) {
        this(message, false);
    }

    /** Returns an error that Redis does not have. It ends the whole transaction or script of the command. */
    public static CommandException ofLimit(String message) {
        return new CommandException(message, true);
    }

    boolean isLimit() {
        return isLimit;
    }

    private CommandException(String message, boolean isLimit) {
        // An answer, not a defect: no stack trace.
        super(message, null, false, false);
        this.reply = RespValue.error(message);
        this.isLimit = isLimit;
    }

    /** The answer to the client. */
    public RespValue reply() {
        return reply;
    }
}
