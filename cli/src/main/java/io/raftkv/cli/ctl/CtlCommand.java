package io.raftkv.cli.ctl;

import io.raftkv.callback.ClientConfig;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.Suggestion;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.prompt.LineLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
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
            "Commands: query, join, leave, move, split, merge, cancel, replace, retire, plan, database, feed, writes, services, watch, remove-service, slots, setslot, clearslot, alive,"
                    + " members, status, servers, top, bigkeys, explain, info, coordinator, upgrade, config, users, restart-plan, can-stop, wait, help.",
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
        return withoutCluster(interpreter -> interpreter.has(name));
    }

    /** Prints the help on a command. Returns the exit code. */
    public int help(String name) {
        return withoutCluster(interpreter -> interpreter.help(List.of(name)));
    }

    /** Returns a hint for an unknown word: a command of ctl with this name, or a similar one of {@code names}. */
    public String suggestion(String word, Collection<String> names) {
        return has(word) ? "; did you mean 'raftkv ctl " + word + "'?" : Suggestion.of(word, names);
    }

    private <T> T withoutCluster(Function<CtlInterpreter, T> question) {
        try (CtlSession unconnected = new CtlSession(console, ClientConfig.of(ClusterOptions.DEFAULT), service)) {
            return question.apply(new CtlInterpreter(unconnected));
        }
    }

    @Override
    public Integer call() {
        boolean isHelp = command.indexOf("help") == 0 || command.contains("--help") && !command.contains("--");
        ClientConfig config = isHelp ? cluster.resolveWithoutSearch(console) : cluster.resolve(console);
        try (CtlSession session = new CtlSession(console, config, service)) {
            CtlInterpreter interpreter = new CtlInterpreter(session);
            return new LineLoop(console, interpreter)
                    .run(command, "shardctl cli > ", interpreter.names(), ".raftkv_ctl_history");
        }
    }
}
