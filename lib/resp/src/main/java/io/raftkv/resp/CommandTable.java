package io.raftkv.resp;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches commands by name, ignoring case, after a check of their number of arguments. Also implements
 * {@code COMMAND} from the same rows.
 *
 * <pre>{@code
 * CommandTable commands = new CommandTable()
 *         .register(new ConnectionCommands(Map.of()))
 *         .register(CommandSpec.keyless("time", 1, "server", "Returns the time."), (connection, args, reply) -> reply.integer(now()));
 * }</pre>
 *
 * <p>Threads: filled by one thread before the server starts, then used by any.
 */
public final class CommandTable implements RespHandler {
    private static final int SHOWN_CHARS = 128;

    private final CommandNameMap<CommandRow> rows = new CommandNameMap<>();
    private final CommandNameMap<String> unsupported = new CommandNameMap<>();
    private @Nullable CommandObserver ofUnknown;

    /** Creates a table that contains only {@code COMMAND}. */
    public CommandTable() {
        register(new CommandDocs(this).table());
    }

    /** Adds a command. Replaces an earlier one with the same name. */
    public CommandTable register(CommandSpec spec, CommandHandler handler) {
        rows.put(spec.name(), new CommandRow(spec, handler));
        return this;
    }

    /** Adds a command with subcommands. Replaces an earlier one with the same name. */
    public CommandTable register(SubcommandTable command) {
        return register(command.spec(), command);
    }

    /** Replaces the function of a command without subcommands by one that may call it. */
    public CommandTable wrap(String name, UnaryOperator<CommandHandler> wrapper) {
        CommandRow row = Objects.requireNonNull(rows.get(name.getBytes(StandardCharsets.US_ASCII)), name);
        return register(row.spec(), wrapper.apply(row.handler()));
    }

    /** Sets the error text for commands of Redis that this server does not have. */
    public CommandTable explain(Iterable<String> names, String why) {
        names.forEach(name -> unsupported.put(name, why));
        return this;
    }

    /** Like {@link #explain}, for names such as {@code cluster|meet}. Concerns only the commands that are in the table now. */
    public void explainSubcommands(Iterable<String> names, String why) {
        for (String name : names) {
            int bar = name.indexOf('|');
            CommandRow row = rows.get(name.substring(0, bar).getBytes(StandardCharsets.US_ASCII));
            SubcommandTable subcommands = row == null ? null : row.subcommands();
            if (subcommands != null) {
                subcommands.explain(name.substring(bar + 1), why);
            }
        }
    }

    /** Adds {@code HELLO}, {@code PING} and the other commands about the connection itself. */
    public CommandTable register(ConnectionCommands commands) {
        commands.rows().forEach(row -> register(row.spec(), row.handler()));
        return register(commands.client()); // Again, because the server may have added subcommands.
    }

    /** Replaces the descriptions of all commands. Arity and flags of subcommands must stay. */
    public void describe(UnaryOperator<CommandSpec> describer) {
        for (CommandRow row : List.copyOf(rows.all())) {
            register(describer.apply(row.spec()), row.handler());
        }
    }

    /**
     * Sets the observers of all commands and subcommands that are in the table now.
     *
     * @param observers returns the observer of a command
     * @param ofUnknownCommands observes requests for commands that the table does not have
     */
    public void observe(Function<CommandSpec, CommandObserver> observers, CommandObserver ofUnknownCommands) {
        ofUnknown = ofUnknownCommands;
        for (CommandRow row : rows.all()) {
            row.observe(observers.apply(row.spec()));
            SubcommandTable subcommands = row.subcommands();
            if (subcommands != null) {
                subcommands.rows().forEach(sub -> sub.observe(observers.apply(sub.spec())));
                subcommands.observeUnknown(ofUnknownCommands);
            }
        }
    }

    /**
     * Sets the gates of all commands and subcommands that are in the table now. The gate of a command with subcommands is only asked if a
     * request names none of them.
     *
     * @param gates returns the gate of a command
     */
    public void guard(Function<CommandSpec, CommandGate> gates) {
        for (CommandRow row : rows.all()) {
            SubcommandTable subcommands = row.subcommands();
            if (subcommands == null) {
                row.guard(gates.apply(row.spec()));
            } else {
                subcommands.guard(gates);
            }
        }
    }

    /** Returns the error text for a client that may not execute a request, or null. There must be no {@link #mistake}. */
    public @Nullable String refusal(RespConnection connection, byte[][] args) {
        CommandRow row = rows.get(args[0]);
        if (row == null) {
            return null;
        }
        SubcommandTable subcommands = row.subcommands();
        return (subcommands == null ? row.gate() : subcommands.gate(args)).refusal(connection, args);
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        CommandRow row = rows.get(args[0]);
        if (row == null) {
            refuse(args, missing(args), reply);
        } else {
            row.command(connection, args, reply);
        }
    }

    /**
     * Replies with an error in place of {@link #command}. The observer of the request's command learns of it.
     *
     * @param head the first arguments of the request; none if its command counts as unknown
     */
    public void refuse(byte[][] head, String error, Reply reply) {
        CommandRow row = head.length == 0 ? null : rowOf(head);
        if (row == null || row.subcommands() != null && head.length > 1) {
            reply.began(null, ofUnknown, head);
            reply.error(error);
        } else {
            row.refuse(head, error, reply);
        }
    }

    /** Returns the description of a command, or null. */
    public @Nullable CommandSpec find(byte[] name) {
        CommandRow row = rows.get(name);
        return row == null ? null : row.spec();
    }

    /** Returns all commands, ordered by name. */
    public Collection<CommandSpec> specs() {
        return rows.all().stream().map(CommandRow::spec).toList();
    }

    /** Returns the most precise description for a request: of the subcommand, the command, or null. */
    public @Nullable CommandSpec find(byte[][] args) {
        CommandRow row = rowOf(args);
        return row == null ? null : row.spec();
    }

    private @Nullable CommandRow rowOf(byte[][] args) {
        CommandRow row = rows.get(args[0]);
        SubcommandTable subcommands = row == null ? null : row.subcommands();
        CommandRow sub = subcommands == null || args.length < 2 ? null : subcommands.find(args[1]);
        return sub != null ? sub : row;
    }

    /**
     * Returns the error text for a request whose command or subcommand does not exist or gets another number of
     * arguments, or null if the request is correct.
     */
    public @Nullable String mistake(byte[][] args) {
        CommandRow row = rows.get(args[0]);
        if (row == null) {
            return missing(args);
        } else if (!row.spec().accepts(args.length)) {
            return wrongArity(row.spec().name());
        }
        SubcommandTable subcommands = args.length < 2 ? null : row.subcommands();
        return subcommands == null ? null : subcommands.mistake(args);
    }

    /**
     * Returns the error text for a command that is not in the table. Commands of Redis that are missing have an
     * explanation, but the text begins like that for an unknown command, because client libraries look for these words.
     */
    public String missing(byte[][] args) {
        String name = CommandSpec.lowerCase(args[0]);
        String why = explanation(name.substring(0, name.indexOf('.') + 1));
        why = why == null ? explanation(name) : why;
        return why == null ? unknown(args) : "ERR unknown command '" + shown(args[0], SHOWN_CHARS) + "': " + why;
    }

    private @Nullable String explanation(String name) {
        return unsupported.get(name.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Returns Redis's error text for an unknown command. Client libraries look for its first words. */
    public static String unknown(byte[][] args) {
        StringBuilder shown = new StringBuilder();
        for (int i = 1; i < args.length && shown.length() < SHOWN_CHARS; i++) {
            shown.append('\'')
                    .append(shown(args[i], SHOWN_CHARS - shown.length()))
                    .append("' ");
        }
        return "ERR unknown command '" + shown(args[0], SHOWN_CHARS) + "'"
                + (args.length == 1 ? "" : ", with args beginning with: " + shown);
    }

    /** Returns Redis's error text for a wrong number of arguments. */
    public static String wrongArity(String name) {
        return "ERR wrong number of arguments for '" + name + "' command";
    }

    /** Returns Redis's error text for an unknown subcommand, which is the second argument. */
    public static String unknownSubcommand(byte[][] args) {
        return "ERR unknown subcommand '" + shown(args[1], SHOWN_CHARS) + "'. Try "
                + shown(args[0], SHOWN_CHARS).toUpperCase(Locale.ROOT) + " HELP.";
    }

    /** Returns the text before the first NUL byte, as Redis does. */
    private static String shown(byte[] arg, int maxBytes) {
        int end = 0;
        while (end < arg.length && end < maxBytes && arg[end] != 0) {
            end++;
        }
        return new String(arg, 0, end, StandardCharsets.UTF_8);
    }
}
