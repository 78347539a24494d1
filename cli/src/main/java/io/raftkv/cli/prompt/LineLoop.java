package io.raftkv.cli.prompt;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Failures;
import io.raftkv.transfer.text.ArgumentSplitter;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads lines and runs them until {@code exit} or the end of the input. A line that fails does not end the loop. With lines from
 * a pipe, the exit code shows whether a line failed.
 *
 * <p>Threads: one.
 */
public final class LineLoop {
    private static final Set<String> LEAVE = Set.of("exit", "quit");

    private final Console console;
    private final Interpreter interpreter;

    public LineLoop(Console console, Interpreter interpreter) {
        this.console = console;
        this.interpreter = interpreter;
    }

    /** Runs the lines of one shell. */
    public interface Interpreter {
        /** Runs one line with at least one argument, and returns the exit code. Failures are printed or thrown. */
        int run(List<byte[]> words);

        /** Notes that a line was not run, because it is malformed. */
        default void skipLine() {}
    }

    /**
     * Runs one command, or all lines of the input, and returns the exit code.
     *
     * @param command the arguments of the command; empty: read lines
     * @param names the words for completion
     * @param history the name of the history file in the home folder
     */
    public int run(List<String> command, String prompt, Collection<String> names, String history) {
        if (!command.isEmpty()) {
            return run(command.stream()
                    .map(word -> word.getBytes(StandardCharsets.UTF_8))
                    .toList());
        }
        try (LineSource lines = console.interactive()
                ? new TerminalLines(prompt, names, Path.of(System.getProperty("user.home"), history))
                : LineSource.of(console.in())) {
            int code = ExitCode.OK;
            for (byte[] line = lines.next(); line != null; line = lines.next()) {
                List<byte[]> words = words(line);
                if (words == null) {
                    interpreter.skipLine();
                    code = ExitCode.FAILED;
                } else if (words.size() == 1 && LEAVE.contains(lower(words.get(0)))) {
                    break;
                } else if (!words.isEmpty() && lines.run(() -> run(words)) != ExitCode.OK) {
                    code = ExitCode.FAILED;
                }
                console.out().flush();
            }
            return console.interactive() ? ExitCode.OK : code;
        } catch (IOException e) {
            return Failures.report(e, console.err());
        }
    }

    private int run(List<byte[]> words) {
        try {
            return interpreter.run(words);
        } catch (RuntimeException e) {
            console.out().flush();
            console.err().println("(error) " + FailureText.of(e));
            return ExitCode.FAILED;
        }
    }

    private @Nullable List<byte[]> words(byte[] line) {
        try {
            List<byte[]> words = ArgumentSplitter.split(line);
            if (!words.isEmpty()) {
                checkName(words.get(0));
            }
            return words;
        } catch (IllegalArgumentException e) {
            console.err().println("invalid command: " + e.getMessage());
            return null;
        }
    }

    /** Text that is copied from a page may contain characters that only look like spaces. */
    private static void checkName(byte[] name) {
        new String(name, StandardCharsets.UTF_8)
                .codePoints()
                .filter(character -> Character.isSpaceChar(character) && character != ' '
                        || Character.getType(character) == Character.FORMAT)
                .findFirst()
                .ifPresent(character -> {
                    throw new IllegalArgumentException(String.format(
                            "the name contains U+%04X (%s); separate words by spaces",
                            character, Character.getName(character)));
                });
    }

    private static String lower(byte[] word) {
        return new String(word, StandardCharsets.UTF_8).toLowerCase(Locale.ROOT);
    }
}
