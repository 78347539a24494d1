package io.raftkv.cli.shell;

import io.raftkv.callback.ClientConfig;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.prompt.LineLoop;
import io.raftkv.kvclient.KvClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code raftkv shell}. */
@Command(
        name = "shell",
        description = {
            "Read and write keys: at a prompt, or one command given as arguments, or lines from standard input.",
            "With lines from standard input all lines are run, and the exit code is 1 if one of them failed."
        },
        footer = {"", "Example: raftkv shell PUT hello world"})
public final class ShellCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private final ClusterOptions cluster = new ClusterOptions();

    @Parameters(paramLabel = "COMMAND", description = "One command to run, such as GET hello.")
    private final List<String> command = new ArrayList<>();

    public ShellCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() {
        boolean isHelp = !command.isEmpty() && command.get(0).equalsIgnoreCase("help");
        ClientConfig config = isHelp ? cluster.resolveWithoutSearch(console) : cluster.resolve(console);
        try (KvInterpreter interpreter = new KvInterpreter(console, () -> KvClient.connect(config))) {
            return run(console, interpreter, command);
        }
    }

    /** Runs one command, or the lines from the terminal or from standard input if {@code command} is empty. */
    public static int run(Console console, KvInterpreter interpreter, List<String> command) {
        return new LineLoop(console, interpreter)
                .run(command, "raftkv cli > ", ShellHelp.commands(), ".raftkv_history");
    }
}
