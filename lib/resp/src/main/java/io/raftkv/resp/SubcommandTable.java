package io.raftkv.resp;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches a command by its second word, such as GET in {@code CONFIG GET}, after a check of the number of arguments. Implements
 * HELP from the descriptions.
 *
 * <pre>{@code
 * new SubcommandTable(CommandSpec.keyless("config", -2, "server", "A container for settings."))
 *         .register(CommandSpec.subcommand("config|get", -3, "server", "<pattern>", "Returns settings."), this::get);
 * }</pre>
 *
 * <p>Threads: filled by one thread before the server starts, then used by any.
 */
public final class SubcommandTable implements CommandHandler {
    private final CommandSpec command;
    private final CommandNameMap<CommandRow> rows = new CommandNameMap<>();
    private @Nullable CommandHandler alone;
    private @Nullable CommandObserver ofUnknown;
    private CommandGate gate = CommandGate.OPEN;
    private Function<byte[][], String> unknown = CommandTable::unknownSubcommand;

    /** Creates the table of a command. Its description may already contain subcommands, see {@link #on}. */
    public SubcommandTable(CommandSpec command) {
        this.command = command;
        CommandSpec help = CommandSpec.subcommand(
                command.name() + "|help", 2, command.group(), "", "Returns this text.", "loading", "stale");
        Set<String> categories = command.details().categories();
        register(
                help.with(new CommandDetails("", categories, List.of(), List.of(), List.of())),
                (connection, args, reply) -> reply.send(help()));
    }

    /** Returns the description that a command has in a table: with HELP, if the command has subcommands. */
    public static CommandSpec complete(CommandSpec command) {
        if (command.details().subcommands().isEmpty()) {
            return command;
        }
        SubcommandTable table = new SubcommandTable(command);
        for (CommandSpec subcommand : command.details().subcommands()) {
            table.register(subcommand, (connection, args, reply) -> reply.nil());
        }
        return table.spec();
    }

    /** Adds a subcommand. Replaces an earlier one with the same name. */
    public SubcommandTable register(CommandSpec spec, CommandHandler handler) {
        rows.put(spec.lastWord(), new CommandRow(spec, handler));
        return this;
    }

    /** Adds the function of a subcommand that the description of the command contains. */
    public SubcommandTable on(String name, CommandHandler handler) {
        CommandSpec spec = command.details().subcommands().stream()
                .filter(row -> row.lastWord().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(command.name() + " has no subcommand " + name));
        return register(spec, handler);
    }

    /** Replaces the function of a subcommand by one that may call it. */
    public SubcommandTable wrap(String name, UnaryOperator<CommandHandler> wrapper) {
        CommandRow row = Objects.requireNonNull(find(name.getBytes(StandardCharsets.US_ASCII)), name);
        return register(row.spec(), wrapper.apply(row.handler()));
    }

    /** Sets what returns the error text for an unknown subcommand. */
    public SubcommandTable otherwise(Function<byte[][], String> error) {
        unknown = error;
        return this;
    }

    /** Says why a subcommand is missing. The text begins as that for an unknown subcommand. */
    void explain(String name, String why) {
        Function<byte[][], String> others = unknown;
        unknown = args -> CommandSpec.lowerCase(args[1]).equals(name)
                ? "ERR unknown subcommand '" + name + "': " + why
                : others.apply(args);
    }

    /** Sets the function of the command without a second word. Then its arity must be -1. */
    SubcommandTable alone(CommandHandler handler) {
        alone = handler;
        return this;
    }

    /** Returns the description of the command, with all subcommands of this table. */
    public CommandSpec spec() {
        List<CommandSpec> all = rows.all().stream().map(CommandRow::spec).toList();
        CommandDetails details = command.details();
        return command.with(new CommandDetails(
                        details.usage(), details.categories(), details.tips(), details.keySpecs(), List.of()))
                .withSubcommands(all);
    }

    /** Sets the gates of all subcommands, and that of the command without a second word. */
    void guard(Function<CommandSpec, CommandGate> gates) {
        gate = gates.apply(command);
        rows.all().forEach(row -> row.guard(gates.apply(row.spec())));
    }

    void observeUnknown(CommandObserver observer) {
        ofUnknown = observer;
    }

    CommandGate gate(byte[][] args) {
        CommandRow row = args.length < 2 ? null : rows.get(args[1]);
        return row == null ? gate : row.gate();
    }

    @Nullable
    CommandRow find(byte[] name) {
        return rows.get(name);
    }

    Collection<CommandRow> rows() {
        return rows.all();
    }

    /** See {@link CommandTable#mistake}. */
    @Nullable
    String mistake(byte[][] args) {
        CommandRow row = rows.get(args[1]);
        if (row == null) {
            return unknown.apply(args);
        }
        return row.spec().accepts(args.length)
                ? null
                : CommandTable.wrongArity(row.spec().name());
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        if (args.length == 1 && alone != null) {
            String refusal = gate.refusal(connection, args);
            if (refusal == null) {
                alone.command(connection, args, reply);
            } else {
                reply.error(refusal);
            }
            return;
        }
        CommandRow row = rows.get(args[1]);
        if (row == null) {
            reply.began(null, ofUnknown, args);
            reply.error(unknown.apply(args));
        } else {
            row.command(connection, args, reply);
        }
    }

    private RespValue help() {
        List<RespValue> lines = new ArrayList<>();
        lines.add(RespValue.simple(
                command.name().toUpperCase(Locale.ROOT) + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"));
        for (CommandRow row : rows.all()) {
            String name = row.spec().lastWord().toUpperCase(Locale.ROOT);
            lines.add(RespValue.simple((name + " " + row.spec().details().usage()).strip()));
            lines.add(RespValue.simple("    " + row.spec().summary()));
        }
        return RespValue.array(lines);
    }
}
