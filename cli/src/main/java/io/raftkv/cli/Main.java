package io.raftkv.cli;

import io.raftkv.admin.BuildInfo;
import io.raftkv.cli.backup.BackupCommand;
import io.raftkv.cli.backup.ExportCommand;
import io.raftkv.cli.backup.RestoreCommand;
import io.raftkv.cli.bench.BenchCommand;
import io.raftkv.cli.certs.CertsCommand;
import io.raftkv.cli.changes.ChangesCommand;
import io.raftkv.cli.combined.CombinedCommand;
import io.raftkv.cli.console.Arguments;
import io.raftkv.cli.console.CommandSet;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Failures;
import io.raftkv.cli.ctl.CtlCommand;
import io.raftkv.cli.log.LogCommand;
import io.raftkv.cli.mirror.MirrorCommand;
import io.raftkv.cli.node.CoordinatorCommand;
import io.raftkv.cli.node.DevCommand;
import io.raftkv.cli.node.JsonLog;
import io.raftkv.cli.node.Logging;
import io.raftkv.cli.node.ServerCommand;
import io.raftkv.cli.redis.CompareCommand;
import io.raftkv.cli.redis.ImportCommand;
import io.raftkv.cli.role.ElectCommand;
import io.raftkv.cli.role.LockCommand;
import io.raftkv.cli.service.ServiceCommand;
import io.raftkv.cli.shell.ShellCommand;
import io.raftkv.net.HostLookup;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The launcher: {@code raftkv <command>}. Only {@link #main} ends the process. */
@Command(
        name = "raftkv",
        synopsisSubcommandLabel = "COMMAND",
        addMethodSubcommands = false, // The command set adds them, in the order of the help text.
        description = "A sharded key-value store that never loses an acknowledged write and speaks the Redis protocol.",
        footer = {"", "Help on a command: raftkv help COMMAND"})
public final class Main {
    // These log from level INFO on. But a node says itself how it is, so its log begins at WARN.
    private static final Set<String> NODES = Set.of("node", "coordinator", "server", "dev");
    private static final Set<String> SHELLS = Set.of("shell", "ctl");
    private static final Set<String> RUNNERS = Set.of("elect", "lock");
    private static final Set<String> VERSION = Set.of("--version", "-v", "-V");

    private final Console console;

    Main(Console console) {
        this.console = console;
    }

    @Command(description = "Print the versions of RaftKV and Java.")
    void version() {
        console.out()
                .println("raftkv " + BuildInfo.OWN.version() + " (commit " + BuildInfo.OWN.commit() + ", Java "
                        + System.getProperty("java.version") + ", " + System.getProperty("java.vm.name") + ")");
    }

    /** Runs a command and ends the process with its exit code. */
    public static void main(String[] args) {
        HostLookup.shortenCache();
        boolean isNode = args.length > 0 && NODES.contains(args[0]);
        Logging.Format format = isNode ? Logging.format(args, System.getenv("RAFTKV_LOG_FORMAT")) : Logging.Format.TEXT;
        Logging.configure(isNode, !isNode ? "ERROR" : args[0].equals("node") ? "WARN" : "INFO", format);
        PrintStream out = stream(FileDescriptor.out);
        PrintStream text = stream(FileDescriptor.err);
        PrintStream err = format == Logging.Format.JSON ? JsonLog.messages(text) : text;
        // The start script sets these properties, because System.console() depends on the version of Java.
        Console console = new Console(
                System.in,
                out,
                err,
                Boolean.getBoolean("raftkv.in.terminal"),
                Boolean.getBoolean("raftkv.out.terminal"),
                Integer.getInteger("raftkv.out.columns", 0),
                System::getenv);
        // The program of a runner gets its arguments from the start script.
        boolean isRunner = args.length > 0 && RUNNERS.contains(args[0].toLowerCase(Locale.ROOT));
        String problem =
                Arguments.problemOf(Stream.of(args).takeWhile(argument -> !isRunner || !argument.equals("--")));
        if (problem != null) {
            err.println("raftkv: " + problem);
        }
        int code = problem == null ? run(args, console) : ExitCode.USAGE;
        out.flush();
        err.flush();
        System.exit(code);
    }

    /** Runs a command with these streams and returns the exit code. */
    public static int run(String[] args, InputStream in, PrintStream out, PrintStream err) {
        return run(args, Console.of(in, out, err));
    }

    /** Runs a command and returns the exit code. */
    public static int run(String[] given, Console unfiltered) {
        Console console = unfiltered.hidingPasswords(given);
        String[] args = normalized(given);
        Main main = new Main(console);
        CommandSet commands = main.commands();
        if (args.length > 0 && !args[0].startsWith("-") && !commands.contains(args[0])) {
            return unknown(args[0], commands, console);
        }
        boolean runsProgram = args.length > 0 && RUNNERS.contains(args[0].toLowerCase(Locale.ROOT));
        if (runsProgram && args.length > 2 && !List.of(args).contains("--")) {
            // Options of the program, such as -h, would count as those of raftkv.
            console.err().println("raftkv: write -- between NAME and the program\nTry: raftkv " + args[0] + " --help");
            return ExitCode.USAGE;
        }
        CommandLine line = commands.under(main, args);
        prepare(line, console);
        // An argument such as @body.json belongs to the program that these commands run, or is the password of a node.
        line.setExpandAtFiles(!runsProgram && (args.length == 0 || !args[0].equalsIgnoreCase("node")));
        line.getCommandSpec()
                .addOption(CommandLine.Model.OptionSpec.builder("-v", "--version")
                        .type(boolean.class)
                        .description("Print the version.")
                        .build());
        if (args.length == 0) {
            line.usage(console.err());
            return ExitCode.USAGE;
        }
        return line.execute(line.isExpandAtFiles() ? ArgumentFiles.escapeText(args, line.getCommandSpec()) : args);
    }

    CommandSet commands() {
        return new CommandSet()
                .add("node", () -> new CombinedCommand(console).spec())
                .add("coordinator", () -> new CoordinatorCommand(console).spec())
                .add("server", () -> new ServerCommand(console).spec())
                .add("shell", () -> new ShellCommand(console))
                .add("ctl", () -> new CtlCommand(console))
                .add("elect", () -> new ElectCommand(console))
                .add("lock", () -> new LockCommand(console))
                .add("bench", () -> new BenchCommand(console))
                .add("dev", () -> new DevCommand(console))
                .add("backup", () -> new BackupCommand(console))
                .add("restore", () -> new RestoreCommand(console))
                .add("export", () -> new ExportCommand(console))
                .add("import", () -> new ImportCommand(console))
                .add("compare", () -> new CompareCommand(console))
                .add("mirror", () -> new MirrorCommand(console))
                .add("changes", () -> new ChangesCommand(console))
                .add("log", () -> new LogCommand(console))
                .add("certs", () -> new CertsCommand(console))
                .add("service", () -> new ServiceCommand(console))
                .addMethod("version", this);
    }

    /** Accepts the spellings of other tools for the version and the help. */
    private static String[] normalized(String[] args) {
        if (args.length > 0 && VERSION.contains(args[0])) {
            return new String[] {"version"};
        }
        if (args.length > 0 && args[0].equalsIgnoreCase("help")) {
            return args.length == 1 ? new String[] {"--help"} : new String[] {args[1], "--help"};
        }
        return args;
    }

    private static int unknown(String word, CommandSet commands, Console console) {
        console.err()
                .println("raftkv: unknown command '" + word + "'"
                        + new CtlCommand(console).suggestion(word, commands.names()) + "\nCommands: "
                        + String.join(", ", commands.names()));
        return ExitCode.USAGE;
    }

    private static void prepare(CommandLine line, Console console) {
        CommandSet.prepare(line, console)
                .setParameterExceptionHandler((wrong, given) -> {
                    String path = wrong.getCommandLine().getCommandSpec().qualifiedName();
                    console.err().println(path + ": " + wrong.getMessage() + "\nTry: " + path + " --help");
                    return ExitCode.USAGE;
                })
                .setExecutionExceptionHandler((failure, command, parsed) -> Failures.report(failure, console.err()));
        // Everything after the first argument belongs to the command of the shell.
        line.getSubcommands().forEach((name, command) -> command.setStopAtPositional(SHELLS.contains(name)));
    }

    private static PrintStream stream(FileDescriptor descriptor) {
        return new PrintStream(
                new BufferedOutputStream(new FileOutputStream(descriptor), 8192), true, StandardCharsets.UTF_8);
    }
}
