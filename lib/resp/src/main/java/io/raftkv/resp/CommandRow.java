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

    void begin(byte[][] args, Reply reply) {
        reply.began(spec, observer, args);
    }

    /** Executes the command if the number of arguments is correct and the client may do so. */
    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        begin(args, reply);
        if (!spec.accepts(args.length)) {
            reply.error(CommandTable.wrongArity(spec.name()));
            return;
        }
        String refusal = gate.refusal(connection, args);
        if (refusal == null) {
            handler.command(connection, args, reply);
        } else {
            reply.error(refusal);
        }
    }
}
