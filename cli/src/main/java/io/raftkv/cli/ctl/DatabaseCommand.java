package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.options.FormatOption;
import io.raftkv.config.DatabaseLayout;
import io.raftkv.overview.Json;
import io.raftkv.protocol.Feature;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.share.SharingLock;
import io.raftkv.transfer.share.SharingState;
import io.raftkv.transfer.share.SharingState.Phase;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code database status | check | share}. */
@Command(
        name = "database",
        description = {
            "Show, check or share a database of the plain port: status, check, share.",
            "A shared database shows the keys of the cluster port, and so uses all shards. At most one is shared, and it stays"
                    + " shared."
        })
final class DatabaseCommand implements Callable<Integer> {
    private static final String NUMBER = "The number of the database, 0 to 15.";

    private final CtlSession session;

    DatabaseCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() throws IOException {
        return status(new FormatOption());
    }

    @Command(name = "status", description = "Show which database is shared, or is being shared.")
    int status(@Mixin FormatOption format) throws IOException {
        SharingState state = SharingState.NONE;
        if (Feature.ONE_KEYSPACE.isIn(session.coordinator().level())) {
            try (ClusterServers cluster = new ClusterServers(session.config())) {
                state = SharingState.of(cluster);
            }
        }
        boolean isPaused = state.phase() == Phase.FROZEN || state.phase() == Phase.COPYING;
        Optional<String> run = isPaused ? SharingLock.holder(session.coordinator()) : Optional.empty();
        if (format.json()) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields.put("database", state.phase() == Phase.WHOLE ? null : state.database());
            fields.put("phase", state.phase().word());
            fields.put("running", run.isPresent());
            session.print(Json.of(fields));
        } else if (isPaused) {
            session.print("database " + state.database() + " is being shared ("
                    + state.phase().word() + "), and its writes wait");
            session.print(run.map(label -> label + " is at work, or has just died")
                    .orElse("the run was interrupted; " + SharingState.remedy(state.database())));
        } else {
            session.print(
                    state.phase() == Phase.WHOLE
                            ? "no database is shared"
                            : "database " + state.database() + " is shared");
        }
        return ExitCode.OK;
    }

    @Command(
            name = "check",
            description = {
                "Watch the commands of the applications, and list those that would be refused if the database were shared.",
                "It uses MONITOR at all servers, which slows them down. CTRL+C ends it early.",
                "Exit code 0: none was found; 1: some were found; 3: unknown, because no traffic or only a part was seen."
            },
            footer = "Example: database check 0 --for 10m")
    int check(
            @Parameters(paramLabel = "N", description = NUMBER) int number,
            @Option(
                            names = "--for",
                            paramLabel = "TIME",
                            defaultValue = "60s",
                            description = "How long to watch. Default: ${DEFAULT-VALUE}.")
                    String time,
            @Mixin FormatOption format) {
        return new DatabaseCheck(session, checked(number), format).run(ClusterOptions.duration("--for", time));
    }

    @Command(
            name = "share",
            description = {
                "Make a database a view of the cluster's keys. This cannot be taken back.",
                "Its keys are copied. Meanwhile reads work, and each write waits for up to 60 s. A key on both sides refuses"
                        + " the command. CTRL+C goes back. After a crash, repeat the command, or add --cancel."
            },
            footer = "Example: database share 0")
    int share(
            @Parameters(paramLabel = "N", description = NUMBER) int number,
            @Option(
                            names = "--cancel",
                            description = "Remove the copies of an interrupted run, and allow writes again.")
                    boolean cancels,
            @Option(
                            names = "--for",
                            paramLabel = "TIME",
                            defaultValue = "30s",
                            description = "The longest time to wait for another run. Default: ${DEFAULT-VALUE}.")
                    String longest,
            @Mixin FormatOption format) {
        return new DatabaseShare(session, checked(number), format)
                .run(cancels, ClusterOptions.duration("--for", longest));
    }

    private static int checked(int number) {
        if (number < 0 || number >= DatabaseLayout.COUNT) {
            throw new IllegalArgumentException("the databases are 0 to " + (DatabaseLayout.COUNT - 1));
        }
        return number;
    }
}
