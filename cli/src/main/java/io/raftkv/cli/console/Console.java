package io.raftkv.cli.console;

import io.raftkv.overview.Severity;
import io.raftkv.transfer.TransferListener;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The streams and the environment of a command. Results go to {@code out}, messages to {@code err}.
 *
 * <p>Threads: any.
 *
 * @param in standard input
 * @param out standard output, UTF-8
 * @param err standard error, UTF-8
 * @param inTerminal whether {@code in} is a terminal
 * @param outTerminal whether {@code out} is a terminal; bytes that are not text are then escaped
 * @param columns the width of the terminal; 0 without a terminal
 * @param environment reads an environment variable
 */
public record Console(
        InputStream in,
        PrintStream out,
        PrintStream err,
        boolean inTerminal,
        boolean outTerminal,
        int columns,
        Function<String, @Nullable String> environment)
        implements TransferListener {
    @Override
    public void result(String line) {
        out.println(line);
    }

    @Override
    public void message(String line) {
        err.println(line);
    }

    @Override
    public Progress progress() {
        return new ProgressLine(this);
    }

    /** Returns whether to show a prompt, with history and completion. */
    public boolean interactive() {
        return inTerminal && outTerminal;
    }

    /** Returns the text in the colour of a severity, if the terminal supports it. */
    public String paint(String text, Severity severity) {
        boolean plain =
                !outTerminal || environment.apply("NO_COLOR") != null || "dumb".equals(environment.apply("TERM"));
        return plain || severity == Severity.OK
                ? text
                : (severity == Severity.TROUBLE ? "\033[1;31m" : "\033[33m") + text + "\033[0m"; // Red or yellow.
    }

    /** Returns this console with another width. */
    public Console withColumns(int width) {
        return new Console(in, out, err, inTerminal, outTerminal, width, environment);
    }

    /** Returns this console with messages that show no password, see {@link PasswordFilter}. */
    public Console hidingPasswords(String... arguments) {
        PrintStream filter = new PasswordFilter(err, List.of(arguments));
        return new Console(in, out, filter, inTerminal, outTerminal, columns, environment);
    }

    /** Returns the width for help texts, which are always wrapped. */
    public int helpWidth() {
        return columns == 0 ? 110 : Math.max(60, Math.min(110, columns));
    }

    /** Returns a writer for {@code out}. */
    public PrintWriter outWriter() {
        return new PrintWriter(new OutputStreamWriter(out, StandardCharsets.UTF_8), true);
    }

    /** Returns a writer for {@code err}. */
    public PrintWriter errWriter() {
        return new PrintWriter(new OutputStreamWriter(err, StandardCharsets.UTF_8), true);
    }

    /** Returns a console without a terminal and with an empty environment. */
    public static Console of(InputStream in, PrintStream out, PrintStream err) {
        return new Console(in, out, err, false, false, 0, name -> null);
    }
}
