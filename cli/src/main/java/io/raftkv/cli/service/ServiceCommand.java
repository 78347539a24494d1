package io.raftkv.cli.service;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.console.ProgressLine;
import io.raftkv.cli.console.Table;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.overview.Severity;
import io.raftkv.service.MemberStatus;
import io.raftkv.service.ServiceAdmin;
import io.raftkv.service.StatusRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code raftkv service}. */
@Command(
        name = "service",
        synopsisSubcommandLabel = "COMMAND",
        description = "Operate a program that is built on RaftService, the service of the Raft library.",
        footer = {
            "",
            "Example: raftkv service found 10.0.0.1:7101,10.0.0.2:7101,10.0.0.3:7101",
            "Example: raftkv service add 10.0.0.1:7101 10.0.0.4:7101"
        })
public final class ServiceCommand implements Callable<Integer> {
    private static final String MEMBER = "The address of the member, as host:port.";

    private final Console console;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    public ServiceCommand(Console console) {
        this.console = console;
    }

    /** The arguments of all commands. */
    static final class Target {
        @Parameters(
                index = "0",
                paramLabel = "ADDRESSES",
                description = "Members of the service, as host:port,host:port.")
        private String addresses = "";

        @Option(
                names = "--peer-key",
                paramLabel = "FILE",
                description = "The peer key of the members, if they use TLS.")
        private @Nullable Path peerKey;

        @Option(
                names = "--timeout",
                paramLabel = "TIME",
                description = "How long to wait for a reply or a leader. Default: 10s.")
        private String timeout = "10s";

        @Option(
                names = "--wait",
                paramLabel = "TIME",
                description = "How long to wait for a copy of the state. Default: 60m.")
        private String wait = "60m";
    }

    private interface Work {
        String run(ServiceAdmin admin) throws IOException;
    }

    @Override
    public Integer call() {
        spec.commandLine().usage(console.err());
        return ExitCode.USAGE;
    }

    @Command(
            description =
                    "Found a service whose voters are ADDRESSES. All must run. Changes nothing if they have a service.")
    int found(
            @Mixin Target target,
            @Option(names = "--from", paramLabel = "FILE", description = "Begin with the state in this export.")
                    @Nullable
                    Path snapshot)
            throws IOException {
        return run(target, admin -> {
            if (snapshot != null) {
                admin.found(snapshot);
            }
            return snapshot != null || admin.found()
                    ? "founded the service"
                    : "the service exists; nothing was changed";
        });
    }

    @Command(
            description =
                    "Show the members, and the OLDEST codecs in each log. The exit code is 1 if there is no leader.")
    int status(@Mixin Target target) throws IOException {
        try (ServiceAdmin admin = connect(target)) {
            List<StatusRow> rows = admin.statusRows();
            Table table =
                    new Table("ADDRESS", "ID", "STATE", "APPLIED", "CODECS", "OLDEST", "PROBLEM").dispensable(1, 3);
            for (StatusRow row : rows) {
                MemberStatus member = row.member();
                boolean hasReplied = member.state() != MemberStatus.State.UNREACHABLE;
                table.row(
                        member.problem().isEmpty() ? Severity.OK : Severity.TROUBLE,
                        member.address(),
                        member.id().isEmpty() ? "-" : member.id(),
                        member.state().name().toLowerCase(Locale.ROOT).replace('_', '-'),
                        hasReplied ? member.appliedIndex() : "-",
                        hasReplied ? member.codecVersion() : "-",
                        row.oldestInLog() > 0 ? row.oldestInLog() : "-",
                        member.problem().replaceAll("\\p{Cntrl}", " "));
            }
            table.lines(console).forEach(console.out()::println);
            return rows.stream().anyMatch(row -> row.member().state() == MemberStatus.State.LEADER)
                    ? ExitCode.OK
                    : ExitCode.FAILED;
        }
    }

    @Command(
            description =
                    "Add a member that runs with an empty folder, or let a read-only member vote. One that has moved keeps its role.")
    int add(
            @Mixin Target target,
            @Parameters(index = "1", paramLabel = "MEMBER", description = MEMBER) String member,
            @Option(names = "--read-only", description = "It serves queries, but never votes or leads.")
                    boolean isReadOnly)
            throws IOException {
        return run(
                target,
                admin -> member + (admin.addOrMove(member, isReadOnly) ? " is a voter" : " is a read-only member"));
    }

    @Command(description = "Store ADDRESSES as the new addresses of the members that run there. Needs no leader.")
    int move(@Mixin Target target) throws IOException {
        return run(target, admin -> {
            admin.move();
            return "stored the addresses " + target.addresses;
        });
    }

    @Command(description = "Replace the log of each member by a snapshot, so that old codecs can go. All must run.")
    int snapshot(@Mixin Target target) throws IOException {
        return run(target, admin -> {
            admin.snapshot();
            return "each member has replaced its log by a snapshot";
        });
    }

    @Command(description = "Remove a member for good. It may be down.")
    int remove(
            @Mixin Target target, @Parameters(index = "1", paramLabel = "MEMBER", description = MEMBER) String member)
            throws IOException {
        return run(target, admin -> {
            admin.remove(member);
            return member + " is removed";
        });
    }

    @Command(description = "Make a voter the leader.")
    int lead(@Mixin Target target, @Parameters(index = "1", paramLabel = "MEMBER", description = MEMBER) String member)
            throws IOException {
        return run(target, admin -> {
            admin.moveLeader(member);
            return member + " leads";
        });
    }

    @Command(description = "Write a snapshot with all acknowledged commands, for found --from.")
    int export(
            @Mixin Target target,
            @Parameters(index = "1", paramLabel = "FILE", description = "Replaced if it exists.") Path file)
            throws IOException {
        return run(target, admin -> {
            admin.export(file);
            return "wrote " + Files.size(file) + " bytes to " + file;
        });
    }

    private static ServiceAdmin connect(Target target) throws IOException {
        Duration patience = ClusterOptions.duration("--wait", target.wait);
        return ServiceAdmin.connect(
                        target.addresses, target.peerKey, ClusterOptions.duration("--timeout", target.timeout))
                .patience(patience);
    }

    private int run(Target target, Work work) throws IOException {
        String result;
        try (ServiceAdmin admin = connect(target);
                ProgressLine progress = new ProgressLine(console)) {
            result = work.run(admin.onProgress(progress::show));
        }
        console.out().println(result);
        return ExitCode.OK;
    }
}
