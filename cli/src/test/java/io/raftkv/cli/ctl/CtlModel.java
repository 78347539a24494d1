package io.raftkv.cli.ctl;

import io.raftkv.callback.ClientConfig;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.options.ClusterOptions;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** Describes the commands of {@code raftkv ctl}, which are no sub-commands in the model of picocli. */
public final class CtlModel {
    private CtlModel() {}

    /** Returns the commands for users, by name. Opens no connection. */
    public static List<CommandSpec> commands(Console console) {
        try (CtlSession session = new CtlSession(console, ClientConfig.of(ClusterOptions.DEFAULT), CtlSession.KV)) {
            CtlInterpreter interpreter = new CtlInterpreter(session);
            return interpreter.names().stream()
                    .filter(interpreter::has)
                    .map(name -> interpreter.parser(name).getCommandSpec())
                    .toList();
        }
    }
}
