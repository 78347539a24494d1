package io.raftkv.cli.ctl;

import io.raftkv.cli.console.CommandSet;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Suggestion;
import io.raftkv.cli.console.Table;
import io.raftkv.cli.prompt.LineLoop;
import io.raftkv.transfer.text.FailureText;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine;

/**
 * Runs the lines of the coordinator's shell. This class contains the table of the commands. A short command is a method, and a
 * longer one is a class.
 *
 * <p>Threads: one.
 */
final class CtlInterpreter implements LineLoop.Interpreter {
    // Used by start scripts only.
    private static final Set<String> HIDDEN = Set.of("setup");

    private final CtlSession session;
    private final CommandSet commands;

    CtlInterpreter(CtlSession session) {
        this.session = session;
        ShardMapCommands map = new ShardMapCommands(session);
        MigrationCommands migrations = new MigrationCommands(session);
        ServiceCommands services = new ServiceCommands(session);
        this.commands = new CommandSet()
                .addMethod("query", map)
                .addMethod("join", map)
                .addMethod("leave", map)
                .addMethod("move", map)
                .addMethod("split", migrations)
                .addMethod("merge", migrations)
                .addMethod("cancel", migrations)
                .addMethod("replace", map)
                .add("retire", () -> new RetireCommand(session))
                .add("plan", () -> new PlanCommand(session))
                .add("database", () -> new DatabaseCommand(session))
                .add("feed", () -> new FeedCommand(session))
                .add("writes", () -> new WritesCommand(session))
                .add("services", () -> new ServicesCommand(session))
                .add("watch", () -> new WatchCommand(session))
                .add("remove-service", () -> new RemoveServiceCommand(session))
                .add("slots", () -> new SlotsCommand(session))
                .addMethod("setslot", services)
                .addMethod("clearslot", services)
                .addMethod("alive", services)
                .addMethod("members", services)
                .add("status", () -> new StatusCommand(session))
                .add("servers", () -> new ServersCommand(session))
                .add("top", () -> new TopCommand(session))
                .add("bigkeys", () -> new BigKeysCommand(session))
                .add("explain", () -> new ExplainCommand(session))
                .addMethod("info", services)
                .add("coordinator", () -> new NodesCommand(session))
                .add("upgrade", () -> new UpgradeCommand(session))
                .add("config", () -> new ConfigCommand(session))
                .add("users", () -> new UsersCommand(session))
                .add("restart-plan", () -> new RestartPlanCommand(session))
                .add("can-stop", () -> new CanStopCommand(session))
                .add("wait", () -> new WaitCommand(session))
                .add("setup", () -> new SetupCommand(session));
    }

    /** Returns whether there is a command for users with this name. */
    boolean has(String name) {
        return commands.contains(name) && !HIDDEN.contains(name);
    }

    /** Returns the words for completion. */
    Collection<String> names() {
        TreeSet<String> names = new TreeSet<>(commands.names());
        names.removeAll(HIDDEN);
        names.addAll(List.of("help", "exit"));
        return names;
    }

    @Override
    public int run(List<byte[]> words) {
        List<String> texts = words.stream()
                .map(word -> new String(word, StandardCharsets.UTF_8))
                .toList();
        String name = texts.get(0);
        List<String> rest = texts.subList(1, texts.size());
        if (name.equalsIgnoreCase("help")) {
            return help(rest);
        }
        if (!commands.contains(name)) {
            return unknown(name);
        }
        return parser(name).execute(rest.toArray(new String[0]));
    }

    CommandLine parser(String name) {
        return CommandSet.prepare(commands.parser(name), session.console())
                .setUnmatchedOptionsArePositionalParams(true)
                .setParameterExceptionHandler((wrong, given) -> {
                    session.warn(
                            "invalid command: " + complaint(wrong) + "; write " + synopsis(wrong.getCommandLine()));
                    return ExitCode.USAGE;
                })
                .setExecutionExceptionHandler((failure, command, parsed) -> failed(failure, command));
    }

    /** Returns the message of the parser without the positions in the line, which confuse users. */
    private static String complaint(CommandLine.ParameterException wrong) {
        return wrong instanceof CommandLine.MissingParameterException
                ? "arguments are missing"
                : String.valueOf(wrong.getMessage()).replaceFirst("positional parameter at index \\S+ ", "");
    }

    private int failed(Exception failure, CommandLine command) {
        session.console().out().flush();
        if (failure instanceof IllegalArgumentException) {
            session.warn("invalid command: " + failure.getMessage() + "; write " + synopsis(command));
            return ExitCode.USAGE;
        }
        session.warn("(error) " + FailureText.of(failure));
        return ExitCode.FAILED;
    }

    private int unknown(String name) {
        session.warn("invalid command: unknown command '" + name + "'" + Suggestion.of(name, names())
                + "; commands are " + String.join(", ", names()));
        return ExitCode.USAGE;
    }

    int help(List<String> about) {
        if (!about.isEmpty()) {
            if (!commands.contains(about.get(0))) {
                return unknown(about.get(0));
            }
            parser(about.get(0)).usage(session.console().out());
            return ExitCode.OK;
        }
        Table table = new Table();
        for (String name : commands.names()) {
            if (has(name)) {
                CommandLine.Model.UsageMessageSpec usage =
                        parser(name).getCommandSpec().usageMessage();
                String example = usage.footer().length == 0 ? "" : " " + usage.footer()[0];
                table.row("  " + name, usage.description()[0] + example);
            }
        }
        table.row("  exit", "Leave the shell.");
        table.row("  help", "Show this text. \"help COMMAND\" explains one command.");
        table.lines(session.console().helpWidth()).forEach(session::print);
        return ExitCode.OK;
    }

    // Options are left out; "help COMMAND" shows them.
    private static String synopsis(CommandLine line) {
        StringBuilder synopsis = new StringBuilder(line.getCommandSpec().qualifiedName());
        if (!line.getSubcommands().isEmpty()) {
            synopsis.append(' ')
                    .append(String.join("|", new TreeSet<>(line.getSubcommands().keySet())));
        }
        line.getCommandSpec().positionalParameters().forEach(word -> synopsis.append(' ')
                .append(word.paramLabel()));
        return synopsis.toString();
    }
}
