package io.raftkv.kvserver.route;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.SubcommandTable;
import java.util.List;

/** Adds the functions of commands to tables. Threads: the thread that fills the table. */
public final class Handlers {
    private Handlers() {}

    /** A function that may refuse its request. It must not have replied then. */
    public interface Checked {
        void command(RespConnection connection, byte[][] args, Reply reply) throws CommandException;
    }

    /** Returns a handler that replies with the refusal. */
    public static CommandHandler checked(Checked handler) {
        return (connection, args, reply) -> {
            try {
                handler.command(connection, args, reply);
            } catch (CommandException e) {
                reply.send(e.reply());
            }
        };
    }

    /** Adds the function of a row of {@link KvCommands}. */
    public static void add(CommandTable rows, String name, CommandHandler handler) {
        add(rows, KvCommands.get(name), handler);
    }

    /** Registers a command. If it has subcommands, the handler executes all of them. */
    public static void add(CommandTable rows, CommandSpec command, CommandHandler handler) {
        List<CommandSpec> subcommands = command.details().subcommands();
        if (subcommands.isEmpty()) {
            rows.register(command, handler);
            return;
        }
        SubcommandTable table = new SubcommandTable(command);
        subcommands.forEach(row -> table.register(row, handler));
        rows.register(table);
    }
}
