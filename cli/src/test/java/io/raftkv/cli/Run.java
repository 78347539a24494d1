package io.raftkv.cli;

import io.raftkv.cli.console.Console;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * One run of the launcher within the test.
 *
 * @param code the exit code
 * @param out the standard output
 * @param err the standard error
 */
public record Run(int code, String out, String err) {
    /** Runs the launcher with these lines on standard input. */
    public static Run with(String input, String... args) {
        return with(Map.of(), input, args);
    }

    /** Runs the launcher with an environment and these lines on standard input. */
    public static Run with(Map<String, String> environment, String input, String... args) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Console console = new Console(
                new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                false,
                false,
                0,
                environment::get);
        int code = Main.run(args, console);
        return new Run(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }
}
