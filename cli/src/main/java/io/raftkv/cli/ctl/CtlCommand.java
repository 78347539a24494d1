package io.raftkv.cli.ctl;

import io.raftkv.callback.ClientConfig;
import io.raftkv.cli.ClusterOptions;
import io.raftkv.cli.Console;
import io.raftkv.cli.shell.LineLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code raftkv ctl}. */
@Command(
        name = "ctl",
        description = {
            "Show and change the state of the cluster: at a prompt, by one command given as arguments, or by lines from"
                    + " standard input.",
            "Commands: query, join, leave, move, split, merge, cancel, replace, retire, plan, database, feed, services, watch, remove-service, slots, setslot, clearslot, alive,"
                    + " members, status, servers, top, bigkeys, explain, info, coordinator, upgrade, users, restart-plan, can-stop, wait, help.",
            "With lines from standard input all lines are run, and the exit code is 1 if one of them failed."
        },
        footer = {"", "Help on a command: raftkv ctl COMMAND --help", "Example: raftkv ctl join 1 :7001,:7002,:7003"})
public final class CtlCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private final ClusterOptions cluster = new ClusterOptions();

    @Option(
            names = "--service",
            paramLabel = "NAME",
            defaultValue = CtlSession.KV,
            description = "The service of the coordinator. Default: ${DEFAULT-VALUE}.")
    private String service = CtlSession.KV;

    @Parameters(paramLabel = "COMMAND", description = "One command to run, such as query.")
    private final List<String> command = new ArrayList<>();

    public CtlCommand(Console console) {
        this.console = console;
    }

    /** Returns whether there is a command with this name. */
    public boolean has(String name) {
        try (CtlSession unused = new CtlSession(console, ClientConfig.of(ClusterOptions.DEFAULT), service)) {
            return new CtlInterpreter(unused).has(name);
        }
    }

    @Override
    public Integer call() {
        try (CtlSession session = new CtlSession(console, cluster.resolve(console), service)) {
            CtlInterpreter interpreter = new CtlInterpreter(session);
            return new LineLoop(console, interpreter)
                    .run(command, "shardctl cli > ", interpreter.names(), ".raftkv_ctl_history");
        }
    }
}
