package io.raftkv.cli;

import io.raftkv.cli.console.CommandSet;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.ctl.CtlModel;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.testkit.GeneratedPage;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates docs/reference/cli.md from the model of the command line. */
class ReferencePageTest {
    private static final String HEAD = """
            # The `raftkv` command

            `raftkv COMMAND --help` prints the same texts. Results go to standard output, and messages to standard error.
            The exit code is 0 for success, 1 for a failure, and 2 for a wrong command line, unless a command states other codes.
            The head of [bin/raftkv](../../bin/raftkv) lists the environment variables. `ReferencePageTest` generates this page.

            """;

    private final Console console = Console.of(InputStream.nullInputStream(), System.out, System.err);
    private final List<OptionSpec> connection =
            CommandSpec.forAnnotatedObject(new ClusterOptions()).options();
    private final StringBuilder page = new StringBuilder(HEAD);

    @Test
    void theReferenceIsCurrent() throws IOException {
        CommandSet commands = new Main(console).commands();
        page.append(commands.names().stream()
                .map(name -> "[" + name + "](#raftkv-" + name + ")")
                .collect(Collectors.joining(", ", "Commands: ", ".\n")));
        page.append("\n## Connection options\n");
        table(List.copyOf(connection));
        for (String name : commands.names()) {
            section("##", "raftkv " + name, commands.parser(name).getCommandSpec());
            if (name.equals("ctl")) {
                CtlModel.commands(console).forEach(command -> section("###", "raftkv ctl " + command.name(), command));
            }
        }
        // The links in the texts of settings start from the folder config.
        GeneratedPage.check("docs/reference/cli.md", page.toString().replace("](../docs/", "](../"));
    }

    private void section(String level, String path, CommandSpec command) {
        page.append("\n" + level + " " + path + "\n");
        for (String paragraph : command.usageMessage().description()) {
            page.append("\n" + escaped(paragraph.formatted()) + "\n"); // Descriptions are format strings.
        }
        boolean connects = connection.stream().allMatch(option -> command.findOption(option.longestName()) != null);
        if (connects) {
            page.append("\nTakes the [connection options](#connection-options).\n");
        }
        Stream<OptionSpec> options = command.options().stream()
                .filter(option -> !option.usageHelp() && !(connects && isForConnection(option)));
        table(Stream.<ArgSpec>concat(command.positionalParameters().stream(), options)
                .filter(argument -> !argument.hidden())
                .toList());
        String footer = String.join("\n", command.usageMessage().footer()).strip();
        if (!footer.isEmpty()) {
            page.append("\n```\n" + footer + "\n```\n");
        }
        for (CommandLine child : command.subcommands().values()) {
            section(level + "#", path + " " + child.getCommandName(), child.getCommandSpec());
        }
    }

    private boolean isForConnection(OptionSpec option) {
        return connection.stream().anyMatch(shared -> shared.longestName().equals(option.longestName()));
    }

    private void table(List<ArgSpec> arguments) {
        if (!arguments.isEmpty()) {
            page.append("\n| argument | meaning |\n|---|---|\n");
        }
        for (ArgSpec argument : arguments) {
            String meaning = escaped(String.join(" ", argument.description()));
            String row = "`" + form(argument) + "`\t" + meaning;
            page.append("| " + row.replace("|", "\\|").replace("\t", " | ") + " |\n");
        }
    }

    private static String form(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            return String.join(", ", option.names()) + (option.typeInfo().isBoolean() ? "" : " " + option.paramLabel());
        }
        return argument.paramLabel();
    }

    private static String escaped(String text) {
        return text.replace("*", "\\*").replace("<", "\\<");
    }
}
