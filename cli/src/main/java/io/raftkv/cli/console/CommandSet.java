package io.raftkv.cli.console;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import picocli.CommandLine;

/**
 * Contains commands by name, and creates each only when it is run or listed. Creating all of them would take a large part of the
 * run time of a short command.
 *
 * <p>Threads: one.
 */
public final class CommandSet {
    private final Map<String, Supplier<CommandLine>> makers = new LinkedHashMap<>();

    /** Adds a command: an object with annotations of picocli, or a {@link CommandLine.Model.CommandSpec}. */
    public CommandSet add(String name, Supplier<Object> maker) {
        makers.put(name, () -> new CommandLine(maker.get()));
        return this;
    }

    /** Adds a command that is a method of {@code owner} with this name. */
    public CommandSet addMethod(String name, Object owner) {
        CommandLine.IFactory factory = new CommandLine.IFactory() {
            @Override
            public <K> K create(Class<K> type) throws Exception {
                return type.isInstance(owner)
                        ? type.cast(owner)
                        : CommandLine.defaultFactory().create(type);
            }
        };
        makers.put(
                name,
                () -> new CommandLine(
                        CommandLine.getCommandMethods(owner.getClass(), name).get(0), factory));
        return this;
    }

    /** Returns all names in the order in which they were added. */
    public Set<String> names() {
        return makers.keySet();
    }

    /** Returns whether there is a command with this name. The letter case does not matter. */
    public boolean contains(String name) {
        return makers.containsKey(name.toLowerCase(Locale.ROOT));
    }

    /** Creates the parser of one command. */
    public CommandLine parser(String name) {
        Supplier<CommandLine> maker = makers.get(name.toLowerCase(Locale.ROOT));
        if (maker == null) {
            throw new IllegalArgumentException("there is no command " + name);
        }
        return maker.get();
    }

    /** Creates the parser of {@code root} with the sub-command that {@code args} names, or with all if it names none. */
    public CommandLine under(Object root, String... args) {
        CommandLine line = new CommandLine(root);
        for (Map.Entry<String, Supplier<CommandLine>> command : makers.entrySet()) {
            if (args.length == 0 || !contains(args[0]) || command.getKey().equals(args[0].toLowerCase(Locale.ROOT))) {
                line.addSubcommand(command.getKey(), command.getValue().get());
            }
        }
        return line.setSubcommandsCaseInsensitive(true);
    }

    /** Adds the option --help to a command and its sub-commands, and sets the streams. */
    public static CommandLine prepare(CommandLine line, Console console) {
        addHelp(line);
        return line.setOut(console.outWriter())
                .setErr(console.errWriter())
                .setUsageHelpWidth(console.helpWidth())
                .setCaseInsensitiveEnumValuesAllowed(true);
    }

    private static void addHelp(CommandLine line) {
        line.getCommandSpec()
                .addOption(CommandLine.Model.OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .type(boolean.class)
                        .description("Show this help.")
                        .build());
        line.getSubcommands().values().forEach(CommandSet::addHelp);
    }
}
