package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.config.DatabaseSet;
import io.raftkv.config.units.Sizes;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.FeedStatus;
import io.raftkv.transfer.ClusterServers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code feed status | on | off | forget}. */
@Command(
        name = "feed",
        description = {
            "Show, start or stop the change feed, and show the lag of mirrors and archives: status, on, off, forget.",
            "The feed has each change of the keys, for raftkv changes, raftkv mirror and RKV.CHANGES."
        })
final class FeedCommand implements Callable<Integer> {

    private static final Duration LONGEST_AGE = Duration.ofDays(36_500);

    private final CtlSession session;

    FeedCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() throws IOException {
        return status(new FormatOption());
    }

    @Command(name = "status", description = "Show the settings, what the shards keep, and the mirrors and archives.")
    int status(@Mixin FormatOption output) throws IOException {
        return run(output, List.of("STATUS"));
    }

    /** The options of {@code on}. */
    static final class Settings {
        @Option(
                names = "--database",
                paramLabel = "LIST",
                description =
                        "Only these databases, such as 0,2. The name cluster stands for the keys of cluster clients.")
        private final List<String> databases = new ArrayList<>();

        @Option(names = "--prefix", paramLabel = "TEXT", description = "Only keys with this prefix. May be repeated.")
        private final List<String> prefixes = new ArrayList<>();

        @Option(names = "--all", description = "All databases and keys, as in a new feed.")
        private boolean selectsAll;

        @Option(
                names = "--max-bytes",
                paramLabel = "SIZE",
                description =
                        "How much each shard keeps, or default: up to 64mb, while all share an eighth of the heap.")
        private @Nullable String maxBytes;

        @Option(names = "--max-age", paramLabel = "TIME", description = "How long a change is kept. Default: 7d.")
        private @Nullable String maxAge;

        @Option(
                names = "--restart",
                description = "Drop all records. Another selection of keys needs this. All readers get COMPACTED.")
        private boolean restarts;

        List<String> toArguments() {
            if (selectsAll && !(databases.isEmpty() && prefixes.isEmpty())) {
                throw new IllegalArgumentException("use either --all, or --database and --prefix");
            }
            List<String> args = new ArrayList<>(List.of("ON"));
            if (selectsAll) {
                args.addAll(List.of("DB", DatabaseSet.ALL.toString(), "PREFIX", ""));
            } else if (!databases.isEmpty()) {
                args.addAll(List.of(
                        "DB", DatabaseSet.parse(String.join(",", databases)).toString()));
            }
            prefixes.forEach(prefix -> args.addAll(List.of("PREFIX", prefix)));
            if (maxBytes != null) {
                args.addAll(List.of(
                        "MAXBYTES", maxBytes.equals("default") ? maxBytes : Long.toString(Sizes.parse(maxBytes))));
            }
            if (maxAge != null) {
                long ms = ClusterOptions.duration("--max-age", maxAge, Duration.ofMillis(1), LONGEST_AGE)
                        .toMillis();
                args.addAll(List.of("MAXAGE", Long.toString(ms)));
            }
            if (restarts) {
                args.add("RESTART");
            }
            return args;
        }
    }

    @Command(
            name = "on",
            description = {
                "Start the feed, or change its settings. What is not named stays as it is.",
                "If the command is interrupted, repeat it."
            },
            footer = "Example: feed on --database 0 --prefix user: --max-bytes 256mb")
    int on(@Mixin Settings settings, @Mixin FormatOption output) throws IOException {
        return run(output, settings.toArguments());
    }

    @Command(name = "off", description = "Stop the feed, and drop its records. Mirrors stop too.")
    int off(@Mixin FormatOption output) throws IOException {
        return run(output, List.of("OFF"));
    }

    @Command(
            name = "forget",
            description =
                    "Forget a mirror or an archive that has ended for good. Its alert ends, and the servers keep no log for it.",
            footer = "Example: feed forget mirror:10.0.0.9:6379")
    int forget(@Parameters(paramLabel = "NAME", description = "As feed status shows it.") String name)
            throws IOException {
        try (ClusterServers cluster = new ClusterServers(session.config())) {
            FeedStatus status = send(cluster, List.of("STATUS"));
            List<String> names = status.bookmarks().stream().map(Bookmark::name).toList();
            if (!names.contains(name)) {
                throw new IOException("there is no mirror or archive " + name + "; the cluster has "
                        + (names.isEmpty() ? "none" : String.join(", ", names)));
            }
            for (FeedStatus.Shard shard : status.shards()) {
                cluster.ask(link -> link.call("RKV.BOOKMARK", "DEL", Integer.toString(shard.shard()), name));
            }
        }
        session.print("forgot " + name + "; it returns if its program still runs");
        return ExitCode.OK;
    }

    private int run(FormatOption output, List<String> arguments) throws IOException {
        try (ClusterServers cluster = new ClusterServers(session.config())) {
            FeedReport report = new FeedReport(send(cluster, arguments));
            (output.json() ? List.of(report.json()) : report.lines(session.console())).forEach(session::print);
        }
        return ExitCode.OK;
    }

    private static FeedStatus send(ClusterServers cluster, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("RKV.FEED"));
        command.addAll(arguments);
        return FeedStatus.of(cluster.ask(link -> link.call(command.toArray(String[]::new))));
    }
}
