package io.raftkv.cli.changes;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.Failures;
import io.raftkv.cli.console.Signals;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.DatabaseSet;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvException;
import io.raftkv.kvclient.KvWatch;
import io.raftkv.kvclient.WatchOptions;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.ChangePage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code raftkv changes}. */
@Command(
        name = "changes",
        description = {
            "Print each change of the keys as a line of JSON, until CTRL+C. It needs: raftkv ctl feed on",
            "Exit code 4: the shards no longer have all changes behind the cursor."
        },
        footer = {
            "",
            "Examples: raftkv changes --match 'user:*' | jq .key",
            "          raftkv changes --cursor-file cursor --append changes.jsonl"
        })
public final class ChangesCommand implements Callable<Integer> {

    /** The exit code after a gap. Unlike other failures, it would come again at the next start. */
    private static final int COMPACTED = 4;

    private final Console console;

    @Mixin
    private final ClusterOptions cluster = new ClusterOptions();

    @Option(
            names = "--from",
            paramLabel = "now|oldest|CURSOR",
            description = "Where to begin, unless the cursor file exists. Default: now.")
    private String from = "now";

    @Option(
            names = "--cursor-file",
            paramLabel = "FILE",
            description = "Keep the cursor in this file, and continue there at the next start.")
    private @Nullable Path cursorFile;

    @Option(
            names = "--append",
            paramLabel = "FILE",
            description = "Add the lines to this file. With --cursor-file, it has each change once also after a crash.")
    private @Nullable Path outputFile;

    @Option(names = "--match", paramLabel = "PATTERN", description = "Only keys that match, as in SCAN.")
    private @Nullable String pattern;

    @Option(
            names = "--database",
            paramLabel = "LIST",
            description = "Only these databases, such as 0,2. The name cluster stands for the keys of cluster clients.")
    private @Nullable List<String> databases;

    @Option(names = "--no-follow", description = "End when all changes until the start of this command are printed.")
    private boolean endsAtPresent;

    public ChangesCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        CursorFile stored = cursorFile == null ? null : CursorFile.read(cursorFile);
        WatchOptions options = options(stored == null ? start() : stored.cursor());
        try (KvClient client = KvClient.connect(cluster.resolve(console));
                ChangeOutput out = ChangeOutput.open(console.out(), outputFile, cursorFile, stored)) {
            return Signals.interrupting(() -> run(client, options, out));
        }
    }

    private String start() {
        return switch (from) {
            case "now" -> ChangePage.NOW;
            case "oldest" -> ChangePage.OLDEST;
            default -> {
                if (!from.matches("[0$]|[\\w-]{16,}")) {
                    throw new IllegalArgumentException(
                            "--from takes now, oldest, or the content of a cursor file, not " + from);
                }
                yield from;
            }
        };
    }

    private WatchOptions options(String cursor) {
        DatabaseSet named = databases == null ? DatabaseSet.ALL : DatabaseSet.parse(String.join(",", databases));
        WatchOptions options = WatchOptions.from(cursor)
                .inDatabases(IntStream.range(Change.CLUSTER, DatabaseLayout.COUNT)
                        .filter(named::contains)
                        .toArray());
        return pattern == null ? options : options.matching(pattern);
    }

    private int run(KvClient client, WatchOptions options, ChangeOutput out) throws InterruptedException {
        try {
            ChangePage first = client.changes(options);
            if (endsAtPresent) {
                printUntilPresent(client, options, first, out);
            } else if (print(first, out)) {
                follow(client, options.at(first.cursor()), out);
            }
            return ExitCode.OK;
        } catch (ExecutionException | IOException | KvException e) {
            Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
            String code = cause instanceof KvException known ? known.code() : "";
            if (code.equals(KvException.INTERRUPTED)) {
                throw new InterruptedException();
            }
            int exitCode = Failures.report(e, console.err());
            return code.equals(ChangePage.COMPACTED) ? COMPACTED : exitCode;
        }
    }

    /** Under load no page is empty. Then the time of the pages shows the end. */
    private void printUntilPresent(KvClient client, WatchOptions options, ChangePage first, ChangeOutput out)
            throws IOException {
        long startMs = client.changes(WatchOptions.fromNow()).untilMs();
        ChangePage page = first;
        while (print(page, out) && !page.changes().isEmpty() && page.untilMs() <= startMs) {
            page = client.changes(options.at(page.cursor()));
        }
    }

    private void follow(KvClient client, WatchOptions options, ChangeOutput out)
            throws ExecutionException, InterruptedException {
        CompletableFuture<Void> outputEnded = new CompletableFuture<>();
        try (KvWatch watch = client.watch(options, page -> {
            if (!outputEnded.isDone() && !print(page, out)) {
                outputEnded.complete(null);
            }
        })) {
            CompletableFuture.anyOf(watch.ended(), outputEnded).get();
        }
    }

    /** Returns false if the reader of the lines has ended. */
    private static boolean print(ChangePage page, ChangeOutput out) throws IOException {
        String lines = page.changes().stream()
                .map(change -> ChangeLine.of(change) + "\n")
                .collect(Collectors.joining());
        return out.write(lines, page.cursor());
    }
}
