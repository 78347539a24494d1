package io.raftkv.cli.prompt;

import io.raftkv.transfer.text.ArgumentSplitter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.function.IntSupplier;
import org.jline.reader.EOFError;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.ParsedLine;
import org.jline.reader.Parser;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.DefaultParser;
import org.jline.reader.impl.completer.StringsCompleter;
import org.jline.terminal.Terminal;
import org.jspecify.annotations.Nullable;

/**
 * Reads lines at a prompt, with history, completion of the first word, and quotes over several lines.
 *
 * <p>Threads: one.
 */
final class TerminalLines implements LineSource {
    private final SystemTerminal opened;
    private final Terminal terminal;
    private final LineReader reader;
    private final String prompt;

    TerminalLines(String prompt, Collection<String> commands, Path history) throws IOException {
        this.prompt = prompt;
        this.opened = SystemTerminal.open();
        this.terminal = opened.terminal();
        this.reader = LineReaderBuilder.builder()
                .terminal(terminal)
                .completer(new StringsCompleter(commands))
                .parser(new OpenQuoteParser())
                .history(new ShellHistory(history))
                .variable(LineReader.HISTORY_FILE, history)
                .variable(LineReader.SECONDARY_PROMPT_PATTERN, "... ")
                .option(LineReader.Option.CASE_INSENSITIVE, true)
                .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                .build();
    }

    @Override
    public byte @Nullable [] next() {
        while (true) {
            try {
                return reader.readLine(prompt).getBytes(StandardCharsets.UTF_8);
            } catch (UserInterruptException e) {
                if (e.getPartialLine().isEmpty()) {
                    return null;
                }
                // CTRL+C discards the typed text. On an empty line it ends the shell.
            } catch (EndOfFileException e) {
                return null;
            }
        }
    }

    @Override
    public int run(IntSupplier command) {
        Thread caller = Thread.currentThread();
        Terminal.SignalHandler before = terminal.handle(Terminal.Signal.INT, signal -> caller.interrupt());
        try {
            return command.getAsInt();
        } finally {
            terminal.handle(Terminal.Signal.INT, before);
            Thread.interrupted(); // CTRL+C may have arrived after the end of the command.
        }
    }

    @Override
    public void close() throws IOException {
        reader.getHistory().save();
        opened.close();
    }

    /** Requests another line while a quote is open. {@link ArgumentSplitter} does the rest. */
    private static final class OpenQuoteParser extends DefaultParser {
        OpenQuoteParser() {
            setEscapeChars(null);
            setQuoteChars(null);
        }

        @Override
        public ParsedLine parse(String line, int cursor, Parser.ParseContext context) {
            if (context == Parser.ParseContext.ACCEPT_LINE) {
                try {
                    ArgumentSplitter.split(line.getBytes(StandardCharsets.UTF_8));
                } catch (ArgumentSplitter.UnclosedQuote open) {
                    throw new EOFError(-1, -1, open.getMessage());
                } catch (IllegalArgumentException wrong) {
                    return super.parse(line, cursor, context); // The shell reports the error when it splits the line.
                }
            }
            return super.parse(line, cursor, context);
        }
    }
}
