package io.raftkv.cli.ctl;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.prompt.SystemTerminal;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jline.terminal.Attributes;
import org.jline.terminal.Terminal;
import org.jline.utils.NonBlockingReader;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "top",
        description = {
            "Show the load of the servers and the shards with the most requests, again and again. The key q ends it.",
            "P50 and P99 are the times that 50 %% and 99 %% of the commands did not exceed, SYNC that of the disk. Without a"
                    + " terminal, the command prints one interval."
        })
final class TopCommand implements Callable<Integer> {
    private static final String OPEN = "\033[?1049h\033[?25l"; // Another screen without a cursor.
    private static final String CLOSE = "\033[?25h\033[?1049l";

    private final CtlSession session;

    @Option(names = "--every", paramLabel = "TIME", description = "The length of an interval. Default: 2s.")
    private String interval = "2s";

    TopCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() throws Exception {
        Duration pause = ClusterOptions.duration("--every", interval);
        if (session.console().interactive()) {
            showUntilKey(pause);
        } else {
            LoadView before = LoadView.read(session);
            Poll.pause(pause);
            LoadView.read(session).lines(before, session.console()).forEach(session::print);
        }
        return ExitCode.OK;
    }

    private void showUntilKey(Duration pause) throws IOException {
        try (SystemTerminal opened = SystemTerminal.open()) {
            Terminal terminal = opened.terminal();
            Attributes before = terminal.enterRawMode();
            terminal.writer().print(OPEN);
            try {
                LoadView last = LoadView.read(session);
                show(terminal, List.of("measuring for " + interval + " ..."));
                while (!isEnd(terminal.reader(), pause)) {
                    try {
                        LoadView next = LoadView.read(session);
                        show(terminal, next.lines(last, console(terminal)));
                        last = next;
                    } catch (RuntimeException e) { // The coordinator has no leader, and will have one again.
                        show(terminal, List.of("(error) " + FailureText.of(e), "trying again; q ends"));
                    }
                }
            } finally {
                terminal.writer().print(CLOSE);
                terminal.setAttributes(before);
                terminal.flush();
            }
        }
    }

    /** Returns whether the user has pressed q, ESC or CTRL+C within the pause. */
    private static boolean isEnd(NonBlockingReader keys, Duration pause) throws IOException {
        int key = keys.read(pause.toMillis());
        return key == 'q' || key == 'Q' || key == 3 || key == 27 || key == NonBlockingReader.EOF;
    }

    /** Returns a console with the present width, because users change the size of their windows. */
    private Console console(Terminal terminal) {
        return session.console().withColumns(Math.max(40, terminal.getColumns()));
    }

    private static void show(Terminal terminal, List<String> lines) {
        StringBuilder screen = new StringBuilder("\033[H");
        lines.stream()
                .flatMap(line -> Stream.of(line.split("\n", -1)))
                .limit(Math.max(1, terminal.getRows() - 1))
                .forEach(line -> screen.append(line).append("\033[K\r\n"));
        terminal.writer().print(screen.append("\033[J"));
        terminal.flush();
    }
}
