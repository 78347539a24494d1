package io.raftkv.resp;

import org.jspecify.annotations.Nullable;

/**
 * A command of a table: its description, its function and its observer.
 *
 * <p>Threads: as {@link CommandTable}.
 */
final class CommandRow implements CommandHandler {
    private final CommandSpec spec;
    private final CommandHandler handler;
    private CommandGate gate = CommandGate.OPEN;
    private @Nullable CommandObserver observer;

    CommandRow(CommandSpec spec, CommandHandler handler) {
        this.spec = spec;
        this.handler = handler;
    }

    CommandSpec spec() {
        return spec;
    }

    CommandHandler handler() {
        return handler;
    }

    /** Returns the subcommands, or null if the command has none. */
    @Nullable
    SubcommandTable subcommands() {
        return handler instanceof SubcommandTable table ? table : null;
    }

    void observe(CommandObserver newObserver) {
        observer = newObserver;
    }

    void guard(CommandGate newGate) {
        gate = newGate;
    }

    CommandGate gate() {
        return gate;
    }

    /** Replies with an error in place of an execution. */
    void refuse(byte[][] args, String error, Reply reply) {
        CommandObserver counts = observer;
        reply.began(
                spec, counts == null ? null : (connection, _, _, _) -> counts.refused(connection, args, error), args);
        reply.error(error);
    }

    /** Executes the command if the number of arguments is correct and the client may do so. */
    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        reply.began(spec, observer, args); // Before the gate, whose log names the last command of the client.
        String refusal =
                spec.accepts(args.length) ? gate.refusal(connection, args) : CommandTable.wrongArity(spec.name());
        if (refusal == null) {
            handler.command(connection, args, reply);
        } else {
            refuse(args, refusal, reply);
        }
    }
}
