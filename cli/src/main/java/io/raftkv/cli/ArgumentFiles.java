package io.raftkv.cli;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Picocli replaces {@code @FILE} by the arguments in that file, and {@code @@} by {@code @}. Keys, patterns and passwords must stay as they are. */
final class ArgumentFiles {
    private ArgumentFiles() {}

    /** Returns the arguments with an escape before the value of each option, and before each further parameter that the command expects. */
    static String[] escapeText(String[] args, CommandSpec top) {
        String[] escaped = args.clone();
        CommandSpec command = top;
        boolean isValue = false;
        int parameters = 0;
        for (int i = 0; i < args.length; i++) {
            String arg = args[i];
            OptionSpec option = isValue ? null : command.optionsMap().get(arg);
            CommandLine subcommand = isValue ? null : command.subcommands().get(arg);
            if (arg.startsWith("@") && (isValue || parameters > 0 && expects(command, parameters))) {
                escaped[i] = "@" + arg;
            } else if (subcommand != null && parameters == 0) {
                command = subcommand.getCommandSpec();
                continue;
            }
            if (!isValue && !arg.startsWith("-") && (parameters > 0 || !arg.startsWith("@"))) {
                parameters++;
            }
            isValue = option != null && option.arity().min() > 0;
        }
        return escaped;
    }

    private static boolean expects(CommandSpec command, int index) {
        return command.positionalParameters().stream()
                .anyMatch(parameter -> parameter.index().contains(index));
    }
}
