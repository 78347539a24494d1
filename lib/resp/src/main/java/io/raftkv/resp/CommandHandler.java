package io.raftkv.resp;

/** Executes one command of a {@link CommandTable}. */
@FunctionalInterface
public interface CommandHandler {
    /**
     * Executes the command. The number of arguments matches the command's arity. The other rules are those of
     * {@link RespHandler#command}.
     */
    void command(RespConnection connection, byte[][] args, Reply reply);
}
