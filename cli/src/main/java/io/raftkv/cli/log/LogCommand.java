package io.raftkv.cli.log;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code raftkv log}. */
@Command(
        name = "log",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {InspectCommand.class, VerifyCommand.class, RecoverCommand.class, SkipCommand.class},
        description = {
            "Inspect and repair the data folder of a stopped server. Only --execute changes files.",
            "Exit codes: 0 no damage, 1 damaged, 2 the folder is in use or is not a data folder."
        },
        footer = {"", "Help on a command: raftkv log COMMAND --help"})
public final class LogCommand implements Callable<Integer> {
    private final Console console;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    public LogCommand(Console console) {
        this.console = console;
    }

    Console console() {
        return console;
    }

    @Override
    public Integer call() {
        spec.commandLine().usage(console.err());
        return ExitCode.USAGE;
    }
}
